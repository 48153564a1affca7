/*
 * Opens named pipes; see fifo(7). A blocking open waits for the other end, and meanwhile already counts as a reader or
 * a writer. So the thread gets its descriptor at once, and the supervisor delays the return of the call.
 */
#include "supervisor.h"

/* Until a program has made one, an open for reading need not be inspected. */
SAVED bool has_named_pipes;

bool is_named_pipe(const struct stat *status) {
  return S_ISFIFO(status->st_mode) && private_inode(status) != 0;
}

/* tee(2) distinguishes an empty pipe from one that has ended, without consuming data. */
bool has_writer(int reader) {
  int scratch[2] = {-1, -1};
  check(pipe(scratch), "create a pipe");
  bool has_ended = tee(reader, scratch[1], 1, SPLICE_F_NONBLOCK) == 0;
  close(scratch[0]);
  close(scratch[1]);
  return !has_ended;
}

static bool has_reader(int writer) {
  struct pollfd state = {writer, POLLOUT, 0};
  while (poll(&state, 1, 0) < 0 && errno == EINTR) continue;
  return (state.revents & POLLERR) == 0;
}

/* A waiting open succeeds even if its partner closes the pipe again before it runs. */
static void release_partners(uint64_t inode, int access) {
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    struct pipe_opening *opening = &thread->pipe_opening;
    if (opening->inode != inode || opening->access == access) continue;
    opening->has_partner = true;
    wake(thread);
  }
}

void await_pipe_partner(struct thread *thread) {
  struct pipe_opening *opening = &thread->pipe_opening;
  if (opening->has_partner) {
    finish_call(thread, opening->descriptor);
  } else if (check_signals(thread, 0) == INTERRUPTING_SIGNAL) {
    execute_before_call(thread, (struct call){SYS_close, {opening->descriptor}});
    interrupt_call(thread, true);
  } else {
    return suspend(thread, AWAITS_EVENT, NEVER);
  }
  opening->inode = 0;
}

/* A nonblocking open for writing needs a reader, which the supervisor provides for a call that would wait for one. */
static long open_at_once(struct thread *thread, struct operand operand, const char *place, int flags) {
  const uint64_t *arguments = thread->call.arguments;
  uint64_t folder = operand.descriptor == NO_ARGUMENT ? (uint64_t)AT_FDCWD : arguments[operand.descriptor];
  int reader = (flags & (O_ACCMODE | O_NONBLOCK)) == O_WRONLY ? open(place, O_RDONLY | O_NONBLOCK) : -1;
  long result = execute_call(thread, &(struct call){SYS_openat, {folder, arguments[operand.path], flags | O_NONBLOCK}});
  if (reader >= 0) close(reader);
  return result;
}

void open_named_pipe(struct thread *thread, struct operand operand, const char *place, const struct stat *status,
                     int flags) {
  if (check_signals(thread, 0) == INTERRUPTING_SIGNAL) {
    // The signal has arrived before the call, so its handler runs first.
    rewind_call(thread);
    return proceed(thread);
  }
  int access = flags & O_ACCMODE;
  long result = open_at_once(thread, operand, place, flags);
  if (result >= 0) release_partners(private_inode(status), access);
  if (result < 0 || flags & O_NONBLOCK) return finish_call(thread, result);
  int copy = copy_descriptor(thread, result);
  fcntl(copy, F_SETFL, fcntl(copy, F_GETFL) & ~O_NONBLOCK);
  bool has_partner = access == O_RDWR || (access == O_RDONLY ? has_writer(copy) : has_reader(copy));
  close(copy);
  if (has_partner) return finish_call(thread, result);
  thread->pipe_opening = (struct pipe_opening){private_inode(status), result, access, false};
  reenter_call(thread);
  suspend(thread, AWAITS_EVENT, NEVER);
}
