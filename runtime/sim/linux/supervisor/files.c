/* Files. The kernel keeps the machine's own files in memory; the supervisor hides what differs between runs. */
#include "supervisor.h"

/* Set if the simulator follows every change, in order to model what a power failure would lose. */
SAVED bool forwards_file_changes;

/* The device number of the private files. The real one depends on what else is mounted. */
enum { VISIBLE_DEVICE = 0xf000, TERMINAL_DEVICE };

enum { FOLDER_BYTES = 4096, BLOCK_BYTES = 512 };

static dev_t private_device(void) {
  static struct stat root;
  if (root.st_dev == 0) check(stat("/", &root), "inspect the root folder");
  return root.st_dev;
}

/*
 * Returns the inode number of a file that the machine can change, or 0 for any other. It fits into a double, unlike the
 * overlay's number for a real file.
 */
uint64_t private_inode(const struct stat *status) {
  if (is_in_project(status)) return project_inode(status);
  return status->st_dev == private_device() ? status->st_ino : 0;
}

bool is_private_file(const struct stat *status) {
  return private_inode(status) != 0 && (S_ISREG(status->st_mode) || S_ISDIR(status->st_mode));
}

/* The simulator delays a write that also syncs, even if it does not follow every change. */
void write_to_file(struct thread *thread, const struct stat *status, bool may_sync) {
  touch_file(status, CONTENT_TIMES);
  notice_write(status);
  if (may_sync || forwards_file_changes) forward_call(thread);
  else proceed(thread);
}

/* Called before a read of at least one byte. */
void notice_read(const struct descriptor *descriptor) {
  const struct stat *status = &descriptor->status;
  if (!S_ISREG(status->st_mode) || !is_private_file(status) || !is_access_time_stale(status)) return;
  if ((fcntl(descriptor->copy, F_GETFL) & (O_WRONLY | O_NOATIME | O_PATH)) == 0) touch_file(status, ACCESS_TIME);
}

/* The device is the one that /proc/self/mountinfo names. */
enum { PROC_DEVICE = 1, PROC_ROOT_INODE = 1 };

static ino_t *seen;
static size_t count;

/* The kernel numbers pipes, sockets, and memfds across the real machine. They get numbers in the order of first sight. */
static ino_t visible_inode(ino_t inode) {
  for (size_t i = count; i > 0; i--) {
    if (seen[i - 1] == inode) return i;
  }
  seen = resize(seen, (count + 1) * sizeof *seen);
  seen[count] = inode;
  return ++count;
}

/*
 * The size and the link count of a real folder depend on entries that the machine does not see, such as ftest's store.
 * A count of 1 means that it is unknown, as on Btrfs.
 */
static void hide_entry_count(struct stat *folder) {
  if (has_real_origin(folder)) folder->st_nlink = folder->st_nlink > 0;
  folder->st_size = FOLDER_BYTES;
  folder->st_blocks = FOLDER_BYTES / BLOCK_BYTES;
}

static bool is_in_proc(const struct stat *status) {
  static struct stat proc;
  if (proc.st_dev == 0) check(stat("/proc", &proc), "inspect /proc");
  return status->st_dev == proc.st_dev;
}

static void make_repeatable(struct stat *status) {
  uint64_t inode = private_inode(status);
  if (is_in_proc(status)) status->st_size = 0;
  show_times(status);
  if (S_ISDIR(status->st_mode) && is_in_project(status)) hide_entry_count(status);
  if (inode != 0) {
    status->st_dev = VISIBLE_DEVICE;
    status->st_ino = inode;
  } else if (is_in_proc(status)) {
    // The link count of /proc itself includes the processes of the real machine.
    if (status->st_ino == PROC_ROOT_INODE) status->st_nlink = 1;
    else status->st_ino = PROC_ROOT_INODE + visible_inode(status->st_ino);
    status->st_dev = PROC_DEVICE;
  } else if (is_terminal(status)) {
    status->st_dev = TERMINAL_DEVICE;
  } else if (S_ISFIFO(status->st_mode) || S_ISSOCK(status->st_mode) || status->st_nlink == 0) {
    status->st_ino = visible_inode(status->st_ino);
  }
}

void handle_stat(struct thread *thread) {
  uint64_t address = thread->call.arguments[thread->call.number == SYS_newfstatat ? 2 : 1];
  struct stat status;
  long result = execute_call(thread, &thread->call);
  if (result == 0 && read_memory(thread, address, &status, sizeof status) > 0) {
    make_repeatable(&status);
    write_memory(thread, address, &status, sizeof status);
  }
  finish_call(thread, result);
}

/* An empty or refused write leaves the file's times alone. The call's third argument counts bytes or buffers. */
void write_buffers_to_file(struct thread *thread, int copy, const struct stat *status) {
  int flags = fcntl(copy, F_GETFL);
  if (thread->call.arguments[2] == 0 || (flags & O_ACCMODE) == O_RDONLY) proceed(thread);
  else write_to_file(thread, status, flags & O_DSYNC);
}

void handle_pwrite(struct thread *thread) {
  struct stat status;
  int copy = copy_descriptor(thread, thread->call.arguments[0]);
  bool is_private = copy >= 0 && fstat(copy, &status) == 0 && is_private_file(&status);
  if (is_private) write_buffers_to_file(thread, copy, &status);
  else proceed(thread);
  if (copy >= 0) close(copy);
}

void transfer_file_identities(void) {
  transfer_file_times();
  TRANSFER_ARRAY(seen, count);
  for (size_t i = 0; i < count && !is_saving; i++) seen[i] = restored_inode(seen[i]);
}
