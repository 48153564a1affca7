/* Follows paths with virtual permissions, as in path_resolution(7). */
#include "container.h"

enum { LINKS_MAX = 40 };

/* Whether the thread may do what only a file's owner may. */
bool is_owner(const struct credentials *credentials, const struct stat *status) {
  const struct ownership *file = ownership_of(status);
  return file->is_unrestricted || file->user == credentials->user.file || is_capable(credentials, CAP_FOWNER);
}

/* `wanted` combines R_OK, W_OK, and X_OK. The kernel itself refuses to execute a file without any such bit. */
bool may_access(const struct credentials *credentials, const struct stat *status, int wanted) {
  if (is_capable(credentials, CAP_DAC_OVERRIDE)) return true;
  const struct ownership *file = ownership_of(status);
  int shift = file->user == credentials->user.file ? 6 : is_member(credentials, file->group) ? 3 : 0;
  int granted = file->mode >> shift;
  if (is_capable(credentials, CAP_DAC_READ_SEARCH)) granted |= S_ISDIR(status->st_mode) ? R_OK | X_OK : R_OK;
  return file->is_unrestricted || (wanted & ~granted) == 0;
}

bool is_read_only(const char *place) {
  return syscall(SYS_faccessat2, AT_FDCWD, place, W_OK, AT_EACCESS | AT_SYMLINK_NOFOLLOW) < 0 && errno == EROFS;
}

/* Puts the target of the link at `place` before the names that are left. Returns false if that fails. */
static bool expand_link(const char *place, const char *rest, char names[PATH_MAX]) {
  char target[PATH_MAX];
  ssize_t length = readlink(place, target, sizeof target);
  if (length <= 0 || length + strlen(rest) >= sizeof target) return false;
  strcpy(target + length, rest);
  strcpy(names, target);
  return true;
}

static void start_at(struct lookup *lookup, const char *place) {
  strcpy(lookup->place, place);
  lookup->exists = stat(place[0] == '\0' ? "/" : place, &lookup->status) == 0;
}

/* The links in /proc lead to open files rather than to paths, so the kernel follows the rest. */
static void end_in_proc(const struct thread *thread, const char *rest, bool follows_last, struct lookup *lookup) {
  char path[PLACE_BYTES];
  snprintf(path, sizeof path, "/proc%s", rest);
  locate_absolute(thread, path, lookup->place);
  lookup->has_folder = false;
  lookup->exists = fstatat(AT_FDCWD, lookup->place, &lookup->status, follows_last ? 0 : AT_SYMLINK_NOFOLLOW) == 0;
}

/* A relative name starts at the thread's descriptor `folder`, and an empty one stands for that descriptor. */
void follow_name(const struct thread *thread, const struct credentials *credentials, int folder, const char *name, bool follows_last,
                 struct lookup *lookup) {
  char names[PATH_MAX], start[64] = "";
  if (name[0] != '/' && folder == AT_FDCWD) snprintf(start, sizeof start, "/proc/%d/cwd", thread->id);
  else if (name[0] != '/') snprintf(start, sizeof start, "/proc/%d/fd/%d", thread->id, folder);
  lookup->error = 0;
  lookup->has_folder = false;
  start_at(lookup, start);

  int links = 0;
  for (const char *rest = strcpy(names, name); *(rest += strspn(rest, "/")) != '\0';) {
    size_t length = strcspn(rest, "/"), folder_length = strlen(lookup->place);
    lookup->has_folder = lookup->exists && S_ISDIR(lookup->status.st_mode) && folder_length + length < PATH_MAX;
    lookup->exists = false;
    if (!lookup->has_folder) return;
    lookup->folder_status = lookup->status;
    if (!may_access(credentials, &lookup->folder_status, X_OK)) {
      lookup->error = EACCES;
      return;
    }
    sprintf(lookup->place + folder_length, "/%.*s", (int)length, rest);
    rest += length;
    if (strcmp(lookup->place, "/proc") == 0) return end_in_proc(thread, rest, follows_last, lookup);
    lookup->exists = lstat(lookup->place, &lookup->status) == 0;
    if (!lookup->exists || !S_ISLNK(lookup->status.st_mode) || (*rest == '\0' && !follows_last)) continue;

    if (++links > LINKS_MAX || !expand_link(lookup->place, rest, names)) {
      lookup->exists = lookup->has_folder = false;
      return;
    }
    rest = names;
    lookup->place[folder_length] = '\0';
    lookup->status = lookup->folder_status;
    if (names[0] == '/') start_at(lookup, "");
  }
  if (lookup->place[0] == '\0') strcpy(lookup->place, "/");
}

void follow_operand(const struct thread *thread, struct operand operand, bool follows_last, struct lookup *lookup) {
  char name[PATH_MAX];
  int folder = read_operand(thread, operand, name);
  follow_name(thread, &thread->credentials, folder, name, follows_last, lookup);
}
