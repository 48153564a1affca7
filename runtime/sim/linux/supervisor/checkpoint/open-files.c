/* Open files, each of which several descriptors may share. The supervisor opens them again, and new processes inherit them. */
#include "checkpoint.h"
#include <linux/kcmp.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>

struct open_file {
  enum { FILE_WITH_PATH, MEMORY_FILE, PIPE, SOCKET, EVENTFD, SIGNALFD, EPOLL, INOTIFY, PIDFD, FILE_IN_PROC } kind;
  int fd, flags;
  mode_t mode;
  dev_t device;
  ino_t inode, new_inode, lasting_inode;
  off_t position;
  /* The receiver of SIGIO, if its id is not 0. */
  struct f_owner_ex signal_owner;
  struct timespec modified;
  /* Empty for an unnamed pipe. */
  struct blob path;
  union {
    /* In the list of sockets or of shared memory. */
    int index;
    pid_t process;
    uint64_t signals;
    struct {
      int capacity;
      struct blob unread;
    } pipe;
    struct {
      uint64_t count;
      bool is_semaphore;
    } event;
  };
};
TRANSIENT static LIST(struct open_file) files;

static char *path_of_descriptor(int fd) {
  return format_text("/proc/self/fd/%d", fd);
}

/* A restore changes the kernel's number for a changed file of the project, but not the one that programs see. */
static ino_t lasting_inode_of(const struct stat *status) {
  return is_in_project(status) ? project_inode(status) : status->st_ino;
}

/* The first open file of a pipe takes its data. */
static void save_pipe(struct open_file *file) {
  file->kind = PIPE;
  file->pipe.capacity = CHECKED(fcntl(file->fd, F_GETPIPE_SZ));
  int reader = CHECKED(open(path_of_descriptor(file->fd), O_RDONLY | O_NONBLOCK));
  char *bytes = resize(NULL, file->pipe.capacity);
  long count = read(reader, bytes, file->pipe.capacity);
  if (count > 0) file->pipe.unread = store_bytes(bytes, count);
  free(bytes);
  close(reader);
}

static void save_named_file(struct open_file *file, const char *path, const struct stat *status) {
  enum { MEMORY_DEVICES = 1 };
  if (strncmp(path, "/memfd:", strlen("/memfd:")) == 0) {
    file->kind = MEMORY_FILE;
    file->index = save_memory_file(file->fd);
    return;
  }
  if (S_ISCHR(status->st_mode) && major(status->st_rdev) != MEMORY_DEVICES) refuse_state("an open terminal");
  if (strncmp(path, "/proc/", strlen("/proc/")) == 0) file->kind = FILE_IN_PROC;
  else if (strstr(path, " (deleted)") != NULL) path = save_deleted_file(file->fd);
  file->path = store_text(path);
  if (is_container && file->kind != FILE_IN_PROC) return;
  // A position among the entries of a folder would mean another entry after a restore.
  char entries[4096];
  if (S_ISDIR(status->st_mode) && file->position != 0 && syscall(SYS_getdents64, file->fd, entries, sizeof entries) > 0) {
    refuse_state(format_text("the folder %s while it is being read", path));
  }
}

static void save_anonymous_file(struct open_file *file, const char *name, const char *info) {
  if (strstr(name, "eventfd") != NULL) {
    file->kind = EVENTFD;
    file->event.count = number_after(info, "eventfd-count:", 16);
    // Only newer kernels list the flag, but a semaphore always reads as 1.
    eventfd_t value;
    if (file->event.count < 2) CHECKED(eventfd_write(file->fd, 2));
    CHECKED(eventfd_read(file->fd, &value));
    file->event.is_semaphore = value == 1;
  } else if (strstr(name, "signalfd") != NULL) {
    file->kind = SIGNALFD;
    file->signals = number_after(info, "sigmask:", 16);
  } else if (strstr(name, "eventpoll") != NULL) {
    file->kind = EPOLL;
  } else if (strstr(name, "pidfd") != NULL) {
    file->kind = PIDFD;
    file->process = number_after(info, "Pid:", 10);
    if (file->process <= 0) refuse_state("a descriptor of a process that has gone");
  } else if (strstr(name, "inotify") != NULL) {
    file->kind = INOTIFY;
    if (strstr(info, "wd:") != NULL) refuse_state("an inotify watch (turn off the program's file watcher)");
  } else {
    refuse_state(format_text("a descriptor of %s", name));
  }
}

/* Reading the state of a file changes it, so this must follow the inspection of all epoll instances. */
static void save_state(struct open_file *file) {
  struct stat status;
  CHECKED(fstat(file->fd, &status));
  const char *name = read_link_at(AT_FDCWD, path_of_descriptor(file->fd));
  const char *info = read_whole_file(format_text("/proc/self/fdinfo/%d", file->fd));
  file->lasting_inode = lasting_inode_of(&status);
  file->modified = status.st_mtim;
  file->flags = CHECKED(fcntl(file->fd, F_GETFL));
  file->position = number_after(info, "pos:", 10);
  if (name[0] == '/') save_named_file(file, name, &status);
  if (file->flags & O_PATH) return;
  CHECKED(fcntl(file->fd, F_GETOWN_EX, &file->signal_owner));
  // The kernel does not reveal the events of F_NOTIFY, and a signal from F_SETSIG would name the supervisor's descriptor.
  if (file->signal_owner.pid != 0 && (S_ISDIR(status.st_mode) || fcntl(file->fd, F_GETSIG) != 0)) {
    refuse_state("a descriptor with F_NOTIFY or F_SETSIG");
  }
  if (S_ISFIFO(status.st_mode)) {
    save_pipe(file);
  } else if (S_ISSOCK(status.st_mode)) {
    file->kind = SOCKET;
    file->index = save_socket(file->fd);
  } else if (name[0] != '/') {
    save_anonymous_file(file, name, info);
  }
}

/* Returns the index of the open file behind a descriptor of the supervisor, which must stay open. */
int list_open_file(int fd) {
  struct stat status;
  CHECKED(fstat(fd, &status));
  FOR_EACH(file, files) {
    if (file->inode != status.st_ino) continue;
    if (CHECKED(syscall(SYS_kcmp, getpid(), getpid(), KCMP_FILE, fd, file->fd)) == 0) return file - files.items;
  }
  *APPEND(files) = (struct open_file){.fd = fd, .mode = status.st_mode, .device = status.st_dev, .inode = status.st_ino};
  return files.count - 1;
}

void save_open_files(void) {
  FOR_EACH(file, files) save_state(file);
}

static void adopt(struct open_file *file, int fd) {
  struct stat status;
  CHECKED(fstat(fd, &status));
  file->new_inode = status.st_ino;
  // SQLite, for one, stops writing to a file whose number has changed.
  bool is_same = lasting_inode_of(&status) == file->lasting_inode &&
                 memcmp(&status.st_mtim, &file->modified, sizeof file->modified) == 0;
  if (file->kind == FILE_WITH_PATH && S_ISREG(file->mode) && !is_same) {
    refuse_state(format_text("the open file %s, which has changed", bytes_of(file->path)));
  }
  if ((file->flags & O_PATH) == 0) CHECKED(fcntl(fd, F_SETFL, file->flags));
  file->fd = move_to_spare(fd);
}

static int open_again(const struct open_file *file, const char *path) {
  int flags = S_ISDIR(file->mode) ? file->flags : file->flags & ~O_TMPFILE;
  int fd = checked(open(path, flags), format_text("open %s", path));
  char entries[4096];
  if (file->position == 0) return fd;
  if (!S_ISDIR(file->mode) || (is_container && file->kind != FILE_IN_PROC)) CHECKED(lseek(fd, file->position, SEEK_SET));
  else while (CHECKED(syscall(SYS_getdents64, fd, entries, sizeof entries)) > 0) continue;
  return fd;
}

/* Creates all open files of a pipe. The first of each direction is an original end, because it has other flags than a reopened one. */
static void create_pipe(const struct open_file *first) {
  bool is_named = first->path.length > 0, is_taken[2] = {is_named, is_named};
  int ends[2];
  if (is_named) {
    for (int end = 0; end < 2; end++) ends[end] = CHECKED(open(bytes_of(first->path), O_RDWR));
  } else {
    CHECKED(pipe(ends));
    CHECKED(fchmod(ends[0], first->mode));
  }
  CHECKED(fcntl(ends[0], F_SETPIPE_SZ, first->pipe.capacity));
  CHECKED(write(ends[1], bytes_of(first->pipe.unread), first->pipe.unread.length));
  FOR_EACH(file, files) {
    if (file->kind != PIPE || file->device != first->device || file->inode != first->inode) continue;
    int access = file->flags & O_ACCMODE, end = access != O_RDONLY;
    bool is_original = !is_taken[end] && access != O_RDWR;
    adopt(file, CHECKED(is_original ? dup(ends[end]) : open(path_of_descriptor(ends[end]), access)));
    is_taken[end] |= is_original;
  }
  close(ends[0]);
  close(ends[1]);
}

static void create(struct open_file *file) {
  switch (file->kind) {
    case FILE_WITH_PATH:
    case FILE_IN_PROC:
      return adopt(file, open_again(file, bytes_of(file->path)));
    case MEMORY_FILE:
      return adopt(file, open_again(file, path_of_descriptor(shared_memory_descriptor(file->index))));
    case PIPE:
      return create_pipe(file);
    case SOCKET:
      return adopt(file, take_socket(file->index));
    case EVENTFD:
      adopt(file, CHECKED(eventfd(0, file->event.is_semaphore ? EFD_SEMAPHORE : 0)));
      CHECKED(eventfd_write(file->fd, file->event.count));
      return;
    case SIGNALFD:
      return adopt(file, CHECKED(syscall(SYS_signalfd4, -1, &file->signals, sizeof file->signals, 0)));
    case EPOLL:
      return adopt(file, CHECKED(epoll_create1(0)));
    case INOTIFY:
      return adopt(file, CHECKED(inotify_init()));
    case PIDFD:
      return adopt(file, CHECKED(syscall(SYS_pidfd_open, file->process, 0)));
  }
}

void transfer_open_files(void) {
  TRANSFER_LIST(files);
  if (is_saving) return;
  FOR_EACH(file, files) file->fd = -1;
  FOR_EACH(file, files) {
    if (file->fd < 0 && file->kind != PIDFD && file->kind != FILE_IN_PROC) create(file);
  }
}

/* A file that refers to a process is opened only here, once all processes exist, and separately in each that has it. */
int descriptor_of_open_file(int index) {
  if (files.items[index].fd < 0) create(&files.items[index]);
  return files.items[index].fd;
}

/* Returns the number that a saved pipe or socket has now, or 0. */
ino_t restored_inode(ino_t saved) {
  FOR_EACH(file, files) {
    if (file->inode == saved && file->path.length == 0 && (file->kind == PIPE || file->kind == SOCKET)) return file->new_inode;
  }
  return 0;
}

/* Called once the processes exist. */
void restore_signal_owners(void) {
  FOR_EACH(file, files) {
    if (file->fd >= 0 && file->signal_owner.pid != 0) CHECKED(fcntl(file->fd, F_SETOWN_EX, &file->signal_owner));
  }
}

void close_open_files(void) {
  FOR_EACH(file, files) {
    if (file->fd >= 0) close(file->fd);
  }
}
