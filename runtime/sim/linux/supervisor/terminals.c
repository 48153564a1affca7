/*
 * Pseudo-terminals. A kernel thread passes written data to the other end, at a real time of its choice. A poll or a read
 * that finds no input waits for that thread, and the supervisor uses both to hide the delay.
 */
#include "supervisor.h"
#include <dirent.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <termios.h>

enum { SLAVE_MAJOR = 136, DELIVERY_MICROSECONDS = 2000 };

static bool is_master(const struct stat *status) {
  return status->st_rdev == makedev(5, 2);
}

bool is_terminal(const struct stat *status) {
  return S_ISCHR(status->st_mode) && (is_master(status) || major(status->st_rdev) == SLAVE_MAJOR);
}

/* Polls a process's masters or slaves. Returns whether any has input. */
static bool poll_ends_of(const struct thread *leader, bool polls_masters) {
  char path[32];
  bool has_input = false;
  snprintf(path, sizeof path, "/proc/%d/fd", leader->id);
  DIR *descriptors = opendir(path);
  if (descriptors == NULL) return false;
  for (const struct dirent *entry; (entry = readdir(descriptors)) != NULL;) {
    struct stat status;
    if (fstatat(dirfd(descriptors), entry->d_name, &status, 0) < 0) continue;
    if (!is_terminal(&status) || is_master(&status) != polls_masters) continue;
    struct pollfd end = {copy_descriptor(leader, atoi(entry->d_name)), POLLIN, 0};
    while (poll(&end, 1, 0) < 0 && errno == EINTR) continue;
    has_input |= end.revents & POLLIN;
    close(end.fd);
  }
  closedir(descriptors);
  return has_input;
}

/* The supervisor cannot open the other end itself, because the master would notice when it is closed again. */
static bool poll_ends(bool polls_masters) {
  bool has_input = false;
  for (const struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread == thread->leader) has_input |= poll_ends_of(thread, polls_masters);
  }
  return has_input;
}

/*
 * Called after a write. Input for a slave may cause an echo and signals. Linux has no call that waits for the rest once
 * a slave is readable, so the supervisor then pauses in real time.
 */
void deliver_terminal_data(const struct stat *written) {
  if (is_master(written) && poll_ends(false)) {
    while (usleep(DELIVERY_MICROSECONDS) < 0) continue;
  }
  poll_ends(true);
  notice_signals(0);
}

/* Returns false for a master, whose own input is always raw. */
static bool read_slave_settings(const struct descriptor *terminal, struct termios *settings) {
  return !is_master(&terminal->status) && tcgetattr(terminal->copy, settings) == 0;
}

/* Returns the time after which a read returns 0, by VMIN and VTIME in termios(3). */
int64_t terminal_timeout(const struct descriptor *terminal) {
  struct termios settings;
  if (!read_slave_settings(terminal, &settings) || settings.c_lflag & ICANON || settings.c_cc[VMIN] > 0) return NEVER;
  return settings.c_cc[VTIME] * 100 * MILLISECOND;
}

/* Reads one line, or all data that has been written, without waiting. Returns the result for the call. */
long read_terminal(struct thread *thread, const struct descriptor *terminal, struct iovec buffer) {
  static char bytes[65536];
  struct termios settings = {0};
  bool reads_line = read_slave_settings(terminal, &settings) && settings.c_lflag & ICANON;
  if (!reads_line && settings.c_cc[VMIN] > 1 && settings.c_cc[VTIME] > 0) {
    report_unmodelled(thread, "a terminal's timeout between bytes", 0);
  }
  size_t length = 0, wanted = buffer.iov_len < sizeof bytes ? buffer.iov_len : sizeof bytes;
  long count;
  fcntl(terminal->copy, F_SETFL, terminal->flags | O_NONBLOCK);
  do {
    count = read(terminal->copy, bytes + length, wanted - length);
    if (count < 0) count = -errno;
    else length += count;
  } while (count == -EINTR || (count > 0 && length < wanted && !reads_line));
  // This waits for the data that did not fit into the terminal's buffer before.
  poll(&(struct pollfd){terminal->copy, POLLIN, 0}, 1, 0);
  fcntl(terminal->copy, F_SETFL, terminal->flags);
  return length == 0 ? count : write_memory(thread, (uint64_t)buffer.iov_base, bytes, length);
}
