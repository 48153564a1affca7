/* The calls other than write(2) that put data into a file: vectored calls with flags, copies, and shared mappings. */
#include "supervisor.h"
#include <sys/mman.h>

/* Whether mprotect(2) could make the shared mapping of a private file writable. */
SAVED static bool has_read_only_mapping;

/* Describes the descriptor in any argument, without keeping a copy. Returns false if there is no such descriptor. */
static bool describe(const struct thread *thread, int index, struct descriptor *descriptor) {
  int copy = copy_descriptor(thread, thread->call.arguments[index]);
  if (copy < 0) return false;
  *descriptor = (struct descriptor){.copy = -1, .flags = fcntl(copy, F_GETFL)};
  fstat(copy, &descriptor->status);
  close(copy);
  return true;
}

static bool has_flags(const struct thread *thread) {
  return (int)thread->call.arguments[5] != 0;
}

/* Without flags and without an offset, preadv2 and pwritev2 are the older calls, which may block. */
static void handle_as(struct thread *thread, long older_number, handler *handle_older) {
  if (has_flags(thread)) return forward_call(thread);
  if ((int64_t)thread->call.arguments[3] != -1) return proceed(thread);
  thread->call.number = older_number;
  handle_older(thread);
}

void handle_preadv2(struct thread *thread) {
  handle_as(thread, SYS_readv, handle_readv);
}

void handle_pwritev2(struct thread *thread) {
  struct descriptor target;
  if (describe(thread, 0, &target) && is_private_file(&target.status)) {
    write_to_file(thread, &target.status, has_flags(thread) || target.flags & O_DSYNC);
  } else {
    handle_as(thread, SYS_writev, handle_writev);
  }
}

static void copy_to(struct thread *thread, const struct descriptor *target) {
  if (is_private_file(&target->status)) return write_to_file(thread, &target->status, target->flags & O_DSYNC);
  notice_write(&target->status);
  proceed(thread);
}

void handle_copy_file_range(struct thread *thread) {
  struct descriptor target;
  if (describe(thread, 2, &target)) copy_to(thread, &target);
  else proceed(thread);
}

static bool is_file_or_pipe(const struct descriptor *descriptor) {
  return S_ISREG(descriptor->status.st_mode) || S_ISFIFO(descriptor->status.st_mode);
}

static bool is_nonblocking_pipe(const struct descriptor *descriptor) {
  return S_ISFIFO(descriptor->status.st_mode) && descriptor->flags & O_NONBLOCK;
}

static bool may_splice_block(const struct thread *thread, const struct descriptor *source,
                             const struct descriptor *target) {
  if (thread->call.arguments[4] == 0 || thread->call.arguments[5] & SPLICE_F_NONBLOCK) return false;
  if ((source->flags & O_ACCMODE) == O_WRONLY || (target->flags & O_ACCMODE) == O_RDONLY) return false;
  return !is_nonblocking_pipe(source) && !is_nonblocking_pipe(target);
}

/* Makes the call wait for the descriptor in an argument, unless that is ready. Returns whether it did. */
static bool wait_unless_ready(struct thread *thread, int index, short events) {
  watch(thread, thread->call.arguments[index], events);
  bool is_ready = is_any_watched_ready(thread);
  unwatch_all(thread);
  if (is_ready) return false;
  if (check_signals(thread, 0) == INTERRUPTING_SIGNAL) {
    interrupt_call(thread, true);
  } else {
    watch(thread, thread->call.arguments[index], events);
    suspend(thread, AWAITS_EVENT, NEVER);
  }
  return true;
}

/* The kernel moves what it can without waiting, once both ends are ready. The simulator reports sockets and devices. */
void handle_splice(struct thread *thread) {
  struct descriptor source, target;
  if (!describe(thread, 0, &source) || !describe(thread, 2, &target)) return proceed(thread);
  if (!is_file_or_pipe(&source) || !is_file_or_pipe(&target)) return forward_call(thread);
  bool waits = may_splice_block(thread, &source, &target) &&
               (wait_unless_ready(thread, 0, POLLIN) || wait_unless_ready(thread, 2, POLLOUT));
  if (!waits) copy_to(thread, &target);
}

/* The filter stops only shared mappings. */
void handle_mmap(struct thread *thread) {
  struct descriptor file;
  bool may_change_file = forwards_file_changes && (thread->call.arguments[3] & MAP_ANONYMOUS) == 0 &&
                         describe(thread, 4, &file) && is_private_file(&file.status) &&
                         (file.flags & O_ACCMODE) == O_RDWR;
  if (!may_change_file) return proceed(thread);
  has_read_only_mapping |= (thread->call.arguments[2] & PROT_WRITE) == 0;
  forward_call(thread);
}

/* The filter stops this call only if the simulator follows every change. */
void handle_mprotect(struct thread *thread) {
  if (has_read_only_mapping && thread->call.arguments[2] & PROT_WRITE) forward_call(thread);
  else proceed(thread);
}
