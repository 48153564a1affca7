/* Files. The kernel keeps the machine's own files in memory; the supervisor hides what differs between runs. */
#include "supervisor.h"
#include <linux/capability.h>
#include <linux/openat2.h>

/* Set if the simulator follows every change, in order to model what a power failure would lose. */
SAVED bool forwards_file_changes;

/* The device number of the private files. The real one depends on what else is mounted. */
enum { VISIBLE_DEVICE = 0xf000, TERMINAL_DEVICE, MEMORY_DEVICE };

enum { FOLDER_BYTES = 4096, BLOCK_BYTES = 512 };

static dev_t private_device(void) {
  static struct stat root;
  if (root.st_dev == 0) check(fstat(first_root, &root), "inspect the root folder");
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
  if (is_container) notice_container_write(thread, status);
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

/* netstat ignores a socket whose inode number has only one digit. */
enum { VISIBLE_INODE_OFFSET = 10 };

static ino_t *seen;
static size_t count;

/* The kernel numbers pipes, sockets, and memfds across the real machine. They get numbers in the order of first sight. */
ino_t visible_inode(ino_t inode) {
  for (size_t i = count; i > 0; i--) {
    if (seen[i - 1] == inode) return VISIBLE_INODE_OFFSET + i;
  }
  seen = resize(seen, (count + 1) * sizeof *seen);
  seen[count] = inode;
  return VISIBLE_INODE_OFFSET + ++count;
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

/* On Linux, /dev/shm is a mount point. MariaDB never syncs a log that has the same device, because that would be in memory. */
static bool is_memory_folder(const struct stat *status) {
  struct stat folder;
  if (!S_ISDIR(status->st_mode) || status->st_dev != private_device()) return false;
  return stat("/dev/shm", &folder) == 0 && folder.st_ino == status->st_ino;
}

static void make_repeatable(struct stat *status) {
  uint64_t inode = private_inode(status);
  if (is_in_proc(status)) status->st_size = 0;
  show_times(status);
  if (S_ISDIR(status->st_mode) && is_in_project(status)) hide_entry_count(status);
  if (inode != 0) {
    status->st_dev = is_memory_folder(status) ? MEMORY_DEVICE : VISIBLE_DEVICE;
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

/* Looks up a path with a program's permissions. It follows no symbolic link, because /proc/self would mean the supervisor. */
static int open_as_program(const char *path) {
  static struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
  static struct __user_cap_data_struct all[2];
  if (all[0].permitted == 0) check(syscall(SYS_capget, &header, all), "read its capabilities");
  struct __user_cap_data_struct none[2] = {{.permitted = all[0].permitted}, {.permitted = all[1].permitted}};
  struct open_how how = {.flags = O_PATH, .resolve = RESOLVE_NO_SYMLINKS};
  check(syscall(SYS_capset, &header, none), "suspend its capabilities");
  int fd = syscall(SYS_openat2, AT_FDCWD, path, &how, sizeof how), error = errno;
  check(syscall(SYS_capset, &header, all), "resume its capabilities");
  return fd < 0 ? -error : fd;
}

/* Returns the supervisor's descriptor for the file of a call like stat(2), -ENOENT, or another negative number if it cannot tell. */
static int open_inspected_file(const struct thread *thread) {
  const uint64_t *arguments = thread->call.arguments;
  char path[512];
  if (thread->call.number == SYS_fstat) return copy_descriptor(thread, arguments[0]);
  bool has_flags = thread->call.number == SYS_newfstatat;
  int flags = has_flags ? arguments[3] : 0;
  long length = read_memory(thread, arguments[has_flags ? 1 : 0], path, sizeof path);
  if (length <= 0 || memchr(path, 0, length) == NULL || flags & ~(AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW)) return -EINVAL;
  if (path[0] == '\0' && flags & AT_EMPTY_PATH) return copy_descriptor(thread, arguments[0]);
  return path[0] == '/' ? open_as_program(path) : -EINVAL;
}

/* Most calls of a start-up inspect files. If the supervisor does that itself, the thread need not stop a second time. */
void handle_stat(struct thread *thread) {
  uint64_t address = thread->call.arguments[thread->call.number == SYS_newfstatat ? 2 : 1];
  struct stat status = {0};
  int fd = open_inspected_file(thread);
  long result = fd;
  if (fd >= 0) {
    result = fstat(fd, &status) < 0 ? -errno : 0;
    close(fd);
  } else if (fd != -ENOENT) {
    result = execute_call(thread, &thread->call);
    if (result == 0) read_memory(thread, address, &status, sizeof status);
  }
  if (result == 0) {
    struct stat real = status;
    make_repeatable(&status);
    if (is_container) show_ownership(thread, &real, &status);
    // Unlike the thread's own call, a write from outside cannot grow its stack.
    bool is_written = write_memory(thread, address, &status, sizeof status) == sizeof status;
    if (!is_written && (result = execute_call(thread, &thread->call)) == 0) write_memory(thread, address, &status, sizeof status);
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
  TRANSFER_ARRAY(seen, count);
  for (size_t i = 0; i < count && !is_saving; i++) seen[i] = restored_inode(seen[i]);
}
