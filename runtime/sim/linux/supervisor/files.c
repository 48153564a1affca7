/* Files. The kernel keeps the machine's own files in memory; the supervisor hides their real times. */
#include "supervisor.h"
#include <sys/file.h>

/* Set if the simulator follows every change, in order to model what a power failure would lose. */
SAVED bool forwards_file_changes;

/* The time of the real machine's folders and devices. It is the start of 2025. */
static const int64_t fixed_time = 1735689600 * SECOND;

/* The device number of the private files. The real one depends on what else is mounted. */
enum { VISIBLE_DEVICE = 0xf000 };

/* The wall time of the last write to each private file, by inode number. The kernel assigns those in order. */
static int64_t *change_times;
static size_t change_time_count;

static dev_t private_device(void) {
  static struct stat root;
  if (root.st_dev == 0) check(stat("/", &root), "inspect the root folder");
  return root.st_dev;
}

bool is_private_file(const struct stat *status) {
  return status->st_dev == private_device() && (S_ISREG(status->st_mode) || S_ISDIR(status->st_mode));
}

static int64_t *change_time_of(ino_t inode) {
  if (inode >= change_time_count) {
    change_times = resize(change_times, 2 * (inode + 1) * sizeof *change_times);
    while (change_time_count < 2 * (inode + 1)) change_times[change_time_count++] = 0;
  }
  return &change_times[inode];
}

void handle_file_change(struct thread *thread) {
  if (forwards_file_changes) forward_call(thread);
  else proceed(thread);
}

/* The simulator delays a write that also syncs, even if it does not follow every change. */
void write_to_file(struct thread *thread, const struct stat *status, bool may_sync) {
  *change_time_of(status->st_ino) = shared->now + shared->wall_clock_offset;
  notice_write(status);
  if (may_sync) forward_call(thread);
  else handle_file_change(thread);
}

/* A real file keeps the time of its last change, because Python compares it with that of the compiled module. */
static struct timespec visible_time(const struct stat *status) {
  int64_t time = fixed_time;
  if (status->st_dev == private_device()) {
    int64_t *changed = change_time_of(status->st_ino);
    if (*changed == 0) *changed = shared->now + shared->wall_clock_offset;
    time = *changed;
  } else if (S_ISREG(status->st_mode) && status->st_size > 0 && status->st_nlink > 0) {
    return status->st_mtim;
  }
  return (struct timespec){time / SECOND, time % SECOND};
}

static ino_t *seen;
static size_t count;

/* The kernel numbers pipes and sockets across the real machine. They are numbered again, in the order of first sight. */
static ino_t visible_inode(ino_t inode) {
  for (size_t i = count; i > 0; i--) {
    if (seen[i - 1] == inode) return i;
  }
  seen = resize(seen, (count + 1) * sizeof *seen);
  seen[count] = inode;
  return ++count;
}

void handle_stat(struct thread *thread) {
  uint64_t address = thread->call.arguments[thread->call.number == SYS_newfstatat ? 2 : 1];
  struct stat status;
  long result = execute_call(thread, &thread->call);
  if (result == 0 && read_memory(thread, address, &status, sizeof status) > 0) {
    status.st_atim = status.st_ctim = status.st_mtim = visible_time(&status);
    if (status.st_dev == private_device()) status.st_dev = VISIBLE_DEVICE;
    else if (S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode)) status.st_ino = visible_inode(status.st_ino);
    write_memory(thread, address, &status, sizeof status);
  }
  finish_call(thread, result);
}

void handle_open(struct thread *thread) {
  int path_index = thread->call.number == SYS_openat ? 1 : 0;
  int flags = thread->call.arguments[path_index + 1];
  if (flags & (O_CREAT | O_TRUNC)) handle_file_change(thread);
  else proceed(thread);
}

void handle_pwrite(struct thread *thread) {
  struct stat status;
  int copy = copy_descriptor(thread, thread->call.arguments[0]);
  bool is_private = copy >= 0 && fstat(copy, &status) == 0 && is_private_file(&status);
  if (is_private) write_to_file(thread, &status, fcntl(copy, F_GETFL) & O_DSYNC);
  else proceed(thread);
  if (copy >= 0) close(copy);
}

/* Repeats a call that takes a lock without blocking, once per millisecond. */
static void wait_for_lock(struct thread *thread, uint64_t nonblocking_operation) {
  struct call call = thread->call;
  call.arguments[1] = nonblocking_operation;
  bool is_interrupted = check_signals(thread, 0) == INTERRUPTING_SIGNAL;
  long result = execute_call(thread, &call);
  if (result != -EAGAIN) {
    finish_call(thread, result);
  } else if (is_interrupted) {
    interrupt_call(thread, true);
  } else {
    reenter_call(thread);
    suspend(thread, AWAITS_EVENT, shared->now + MILLISECOND);
  }
}

void handle_flock(struct thread *thread) {
  if (thread->call.arguments[1] & (LOCK_NB | LOCK_UN)) proceed(thread);
  else wait_for_lock(thread, thread->call.arguments[1] | LOCK_NB);
}

/* The filter stops only the two commands that wait. */
void handle_fcntl(struct thread *thread) {
  wait_for_lock(thread, (int)thread->call.arguments[1] == F_SETLKW ? F_SETLK : F_OFD_SETLK);
}

void transfer_file_identities(void) {
  TRANSFER_ARRAY(change_times, change_time_count);
  TRANSFER_ARRAY(seen, count);
  for (size_t i = 0; i < count && !is_saving; i++) seen[i] = restored_inode(seen[i]);
}
