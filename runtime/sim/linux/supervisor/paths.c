/* Resolves the paths in calls, and reports them, so that the simulator knows on which real files a result depends. */
#include "supervisor.h"

/* The second adds stops, which change the schedule. */
SAVED bool reports_paths, stops_at_all_paths;

/* The paths of this step, each after a byte with its use. An event for each would end the step early. */
static char *used_paths;
static size_t used_length;

/* These names would lead the supervisor to its own descriptors. Each has a replacement below a thread's folder in /proc. */
static const char *const own_names[][2] = {
  {"/proc/self/", ""},    {"/proc/thread-self/", ""}, {"/dev/fd/", "fd/"},
  {"/dev/stdin", "fd/0"}, {"/dev/stdout", "fd/1"},    {"/dev/stderr", "fd/2"},
};

void locate_absolute(const struct thread *thread, const char *name, char place[PLACE_BYTES]) {
  strcpy(place, name);
  for (size_t i = 0; i < COUNT(own_names); i++) {
    size_t length = strlen(own_names[i][0]);
    if (strncmp(name, own_names[i][0], length) != 0) continue;
    snprintf(place, PLACE_BYTES, "/proc/%d/%s%s", thread->id, own_names[i][1], name + length);
  }
}

/* Reads a string from the thread. Each page must be pinned, so the second is read only if the string reaches it. */
static void read_name(const struct thread *thread, uint64_t address, char name[PATH_MAX]) {
  size_t in_first_page = page_bytes - address % page_bytes;
  long length = read_memory(thread, address, name, in_first_page < PATH_MAX ? in_first_page : PATH_MAX - 1);
  if (length > 0 && memchr(name, 0, length) == NULL) read_memory(thread, address, name, PATH_MAX - 1);
}

/* Reads the name of a call's file, which may be empty. Returns the descriptor at which a relative name starts. */
int read_operand(const struct thread *thread, struct operand operand, char name[PATH_MAX]) {
  const uint64_t *arguments = thread->call.arguments;
  memset(name, 0, PATH_MAX);
  if (operand.path != NO_ARGUMENT) read_name(thread, arguments[operand.path], name);
  return operand.descriptor == NO_ARGUMENT ? AT_FDCWD : (int)arguments[operand.descriptor];
}

/* Writes the path under which the supervisor reaches a call's file. Returns false if only a descriptor names the file. */
bool locate(const struct thread *thread, struct operand operand, char place[PLACE_BYTES]) {
  char name[PATH_MAX];
  int descriptor = read_operand(thread, operand, name);
  for (size_t length = strlen(name); length > 1 && name[length - 1] == '/';) name[--length] = '\0';
  const char *separator = name[0] == '\0' ? "" : "/";
  if (name[0] == '/') locate_absolute(thread, name, place);
  else if (descriptor == AT_FDCWD) snprintf(place, PLACE_BYTES, "/proc/%d/cwd%s%s", thread->id, separator, name);
  else snprintf(place, PLACE_BYTES, "/proc/%d/fd/%d%s%s", thread->id, descriptor, separator, name);
  return name[0] != '\0';
}

static void add_used_path(const char *path, int use) {
  size_t length = strlen(path) + 1;
  used_paths = resize(used_paths, used_length + 1 + length);
  used_paths[used_length] = '0' + use;
  memcpy(used_paths + used_length + 1, path, length);
  used_length += 1 + length;
}

/* Called at the end of a step. */
void send_used_paths(void) {
  if (used_length > 0) send_event(USED_PATHS, 0, 0, shared->now, used_paths, used_length - 1);
  used_length = 0;
}

/* Called when a process has a new image. */
void report_executable(const struct thread *thread) {
  char link[32], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/%d/exe", thread->id);
  if (reports_paths && readlink(link, path, sizeof path - 1) > 0) add_used_path(path, TESTED);
}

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
    read_name(thread, made->arguments[call->has_descriptor ? 1 : 0], name);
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

/* Whether this is a usual name for a list of certificate authorities, which the simulator may replace. */
static bool is_trust_store(const char *path) {
  static const char *const endings[] = {"/ca-certificates.crt", "/ca-bundle.crt", "/cacert.pem", "/security/cacerts"};
  size_t length = strlen(path);
  for (size_t i = 0; i < COUNT(endings); i++) {
    if (length >= strlen(endings[i]) && strcmp(path + length - strlen(endings[i]), endings[i]) == 0) return true;
  }
  return false;
}

/* Lets the simulator decide what a program finds in /proc. Returns whether that has ended the call. */
bool answer_for_proc(struct thread *thread) {
  const struct path_call *call = path_call_of(thread->call.number);
  char path[2 * PATH_MAX + 1];
  bool always_stops = traced_call_of(thread->call.number).handle != NULL;
  if (call == NULL || call->use == LISTED || !always_stops || !read_path(thread, call, path)) return false;
  // /etc/mtab is a link into /proc.
  if (strstr(path, "/proc/") != NULL || strcmp(path, "/etc/mtab") == 0 || is_trust_store(path)) {
    forward_proc_call(thread, path);
  }
  return !thread->is_in_call;
}

/* Reports a path, so that the simulator can cache a result for as long as its file is unchanged. */
void report_path(const struct thread *thread, const struct path_call *call) {
  char path[2 * PATH_MAX + 1];
  if (read_path(thread, call, path)) add_used_path(path, call->use);
}
