/*
 * Recognizes the descriptors of nonblocking streams, which most reads and writes of a server use.
 *
 * A program can close or change a descriptor without a stop, so each use must be checked. Inspecting a copy takes five system
 * calls, whereas reading an open file in /proc/PID/fdinfo takes one. That file describes whatever has the number at that time,
 * with its flags and its inode, and does not keep the socket open.
 */
#include "supervisor.h"

enum { ENTRY_COUNT = 256, DESCRIPTION_BYTES = 128 };

/* A restored machine starts with no entries, which affects only its speed. */
static struct entry {
  /* The entry is unused if this is 0. */
  pid_t process;
  int number;
  /* The open file in /proc, or -1. */
  int info;
  /* The stream that has this description, or 0. */
  int stream;
  char description[DESCRIPTION_BYTES];
} entries[ENTRY_COUNT];

static struct entry *entry_of(pid_t process, int number) {
  const unsigned spread = 37;
  return &entries[(spread * process + number) % ENTRY_COUNT];
}

static bool describe(const struct entry *entry, char description[DESCRIPTION_BYTES]) {
  ssize_t length = pread(entry->info, description, DESCRIPTION_BYTES - 1, 0);
  description[length < 0 ? 0 : length] = '\0';
  return length > 0;
}

/* Returns the nonblocking stream in the call's first argument, or 0 if that is unknown. */
int known_stream_of(const struct thread *thread) {
  int number = thread->call.arguments[0];
  struct entry *entry = entry_of(thread->leader->id, number);
  char description[DESCRIPTION_BYTES];
  if (entry->process != thread->leader->id || entry->number != number || entry->stream == 0) return 0;
  if (!describe(entry, description) || strcmp(description, entry->description) != 0) entry->stream = 0;
  return entry->stream;
}

static void open_entry(struct entry *entry, pid_t process, int number) {
  char path[64];
  if (entry->process != 0) close(entry->info);
  snprintf(path, sizeof path, "/proc/%d/fdinfo/%d", process, number);
  *entry = (struct entry){.process = process, .number = number, .info = open(path, O_RDONLY | O_CLOEXEC)};
}

/* Notes that the call's first argument is a nonblocking stream. */
void remember_stream(const struct thread *thread, int stream) {
  int number = thread->call.arguments[0];
  struct entry *entry = entry_of(thread->leader->id, number);
  bool is_open = entry->process == thread->leader->id && entry->number == number;
  // The file of a process that has ended cannot be read, even if another has its id.
  if (!is_open || !describe(entry, entry->description)) {
    open_entry(entry, thread->leader->id, number);
    describe(entry, entry->description);
  }
  // Linux before 5.14 does not show the inode.
  entry->stream = strstr(entry->description, "\nino:") == NULL ? 0 : stream;
}
