/* Finds the absolute paths that calls use. */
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

/* Returns false if the call has no path. The result is not normalized. */
static bool read_path(const struct thread *thread, const struct path_call *call, char path[2 * PATH_MAX + 1]) {
  const struct call *made = &thread->call;
  char name[PATH_MAX] = "";
  if (call->use != LISTED) {
    read_memory(thread, made->arguments[call->has_descriptor ? 1 : 0], name, sizeof name - 1);
    // An empty name stands for the descriptor, which was reported when it was opened.
    if (name[0] == '\0') return false;
  }
  ssize_t length = 0;
  if (name[0] != '/') {
    length = read_descriptor_path(thread, call->has_descriptor ? (int)made->arguments[0] : AT_FDCWD, path);
    if (length < 0) return false;
    if (name[0] != '\0') path[length++] = '/';
  }
  strcpy(path + length, name);
  return true;
}

/* Lets the simulator decide what a program finds in /proc. Returns whether that has ended the call. */
bool answer_for_proc(struct thread *thread) {
  const struct path_call *call = path_call_of(thread->call.number);
  char path[2 * PATH_MAX + 1];
  bool always_stops = traced_call_of(thread->call.number).handle != NULL;
  if (call == NULL || call->use == LISTED || !always_stops || !read_path(thread, call, path)) return false;
  // /etc/mtab is a link into /proc.
  if (strstr(path, "/proc/") != NULL || strcmp(path, "/etc/mtab") == 0) forward_proc_call(thread, path);
  return !thread->is_in_call;
}

/* Reports a path, so that the simulator can cache a result for as long as its file is unchanged. */
void report_path(const struct thread *thread, const struct path_call *call) {
  char path[2 * PATH_MAX + 1];
  if (read_path(thread, call, path)) send_event(USED_PATH, 0, call->use, shared->now, path, strlen(path));
}
