/* Reports the paths that programs use, so that the simulator can cache a result for as long as they are unchanged. */
#include "supervisor.h"
#include <limits.h>

SAVED bool reports_paths;

/* Returns the length of the path of a descriptor or of the working folder, or -1. */
static ssize_t read_descriptor_path(const struct thread *thread, int descriptor, char path[PATH_MAX]) {
  char link[64];
  if (descriptor == AT_FDCWD) snprintf(link, sizeof link, "/proc/%d/cwd", thread->id);
  else snprintf(link, sizeof link, "/proc/%d/fd/%d", thread->id, descriptor);
  return readlink(link, path, PATH_MAX);
}

void report_path(const struct thread *thread, const struct path_call *call) {
  const struct call *made = &thread->call;
  char name[PATH_MAX] = "", path[2 * PATH_MAX + 1];
  if (call->use != LISTED) {
    read_memory(thread, made->arguments[call->has_descriptor ? 1 : 0], name, sizeof name - 1);
    // An empty name stands for the descriptor, which was reported when it was opened.
    if (name[0] == '\0') return;
  }
  ssize_t length = 0;
  if (name[0] != '/') {
    length = read_descriptor_path(thread, call->has_descriptor ? (int)made->arguments[0] : AT_FDCWD, path);
    if (length < 0) return;
    if (name[0] != '\0') path[length++] = '/';
  }
  strcpy(path + length, name);
  send_event(USED_PATH, 0, call->use, shared->now, path, strlen(path));
}
