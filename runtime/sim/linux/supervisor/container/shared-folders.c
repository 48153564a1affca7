/*
 * Reports the changes to files that other machines share. The step ends after each, and the simulator copies it to those machines
 * before any of them runs.
 */
#include "container.h"
#include <sys/mman.h>

SAVED bool has_shared_folders;

/* Each path ends with a null byte. */
static char *shared_paths;
static size_t shared_length;

void share_paths(const char *paths, size_t length) {
  shared_paths = memcpy(resize(shared_paths, length), paths, length);
  shared_length = length;
  has_shared_folders = true;
}

void transfer_shared_paths(void) {
  TRANSFER_ARRAY(shared_paths, shared_length);
}

static bool is_shared(const char *path) {
  for (const char *each = shared_paths; each < shared_paths + shared_length; each += strlen(each) + 1) {
    size_t length = strlen(each);
    if (strncmp(path, each, length) == 0 && (path[length] == '/' || path[length] == '\0')) return true;
  }
  return false;
}

/* Resolves all but the last name of a place, unless that is a descriptor. Returns false if its folder does not exist. */
static bool resolve_place(const char *place, char path[2 * PATH_MAX]) {
  char folder[PLACE_BYTES];
  const char *name = strrchr(place, '/');
  if (name == NULL) return false;
  snprintf(folder, sizeof folder, "%.*s/", (int)(name - place), place);
  if (realpath(folder, path) == NULL) return false;
  if (strncmp(path, "/proc/", strlen("/proc/")) == 0) return realpath(place, path) != NULL;
  snprintf(path + (strcmp(path, "/") == 0 ? 0 : strlen(path)), PATH_MAX, "%s", name);
  return true;
}

static void report_use(enum shared_use use, off_t offset, const char *place, const char *new_place) {
  char paths[4 * PATH_MAX];
  if (!has_shared_folders || !resolve_place(place, paths) || !is_shared(paths)) return;
  size_t length = strlen(paths);
  if (new_place != NULL && resolve_place(new_place, paths + length + 1)) length += 1 + strlen(paths + length + 1);
  send_event(SHARED_USE, use, offset, shared->now, paths, length);
  ends_step = true;
}

void note_shared_use(enum shared_use use, const char *place, const char *new_place) {
  report_use(use, -1, place, new_place);
}

static void report_descriptor(const struct thread *thread, int index, enum shared_use use, off_t offset) {
  char place[PLACE_BYTES];
  if (!has_shared_folders) return;
  locate(thread, (struct operand){index, NO_ARGUMENT}, place);
  report_use(use, offset, place, NULL);
}

/* Returns an offset before which the thread's call changes nothing. */
static off_t first_written_offset(const struct thread *thread, const struct stat *status) {
  long number = thread->call.number;
  if (number == SYS_pwrite64 || number == SYS_pwritev) return thread->call.arguments[3];
  if (number != SYS_write && number != SYS_writev && number != SYS_sendfile) return 0;
  int copy = copy_descriptor(thread, thread->call.arguments[0]);
  off_t offset = fcntl(copy, F_GETFL) & O_APPEND ? status->st_size : lseek(copy, 0, SEEK_CUR);
  close(copy);
  return offset;
}

/* Called before a write. */
void note_shared_write(const struct thread *thread, const struct stat *status) {
  bool is_copy = thread->call.number == SYS_splice || thread->call.number == SYS_copy_file_range;
  if (has_shared_folders) report_descriptor(thread, is_copy ? 2 : 0, CHANGED, first_written_offset(thread, status));
}

void note_lock(struct thread *thread) {
  report_descriptor(thread, 0, COORDINATED, -1);
}

void note_mapping(struct thread *thread) {
  const uint64_t *arguments = thread->call.arguments;
  if (arguments[2] & PROT_WRITE && !(arguments[3] & MAP_ANONYMOUS)) report_descriptor(thread, 4, MAPPED, -1);
}
