/* Refuses the file calls that a thread's virtual user may not make. Any other error is left to the kernel. */
#include "container.h"
#include <sys/socket.h>
#include <sys/un.h>

static void refuse_if(struct thread *thread, int error) {
  if (error != 0) finish_call(thread, -error);
}

static int access_error(const struct credentials *credentials, const struct lookup *file, int wanted) {
  return file->exists && !may_access(credentials, &file->status, wanted) ? EACCES : file->error;
}

static int folder_change_error(const struct credentials *credentials, const struct lookup *file) {
  if (file->error != 0 || !file->has_folder || may_access(credentials, &file->folder_status, W_OK)) return file->error;
  char folder[PLACE_BYTES];
  char *slash = strrchr(strcpy(folder, file->place), '/');
  if (slash != NULL) slash[1] = '\0';
  return is_read_only(folder) ? EROFS : EACCES;
}

static int creation_error(const struct credentials *credentials, const struct lookup *file) {
  return file->exists ? 0 : folder_change_error(credentials, file);
}

static int removal_error(const struct credentials *credentials, const struct lookup *file) {
  if (!file->exists || !file->has_folder) return file->error;
  int error = folder_change_error(credentials, file);
  if (error != 0 || !(ownership_of(&file->folder_status)->mode & S_ISVTX)) return error;
  return is_owner(credentials, &file->status) || is_owner(credentials, &file->folder_status) ? 0 : EPERM;
}

static int open_error(const struct credentials *credentials, const struct lookup *file, int flags) {
  int access = flags & O_ACCMODE;
  int wanted = (access != O_WRONLY ? R_OK : 0) | (access != O_RDONLY || flags & O_TRUNC ? W_OK : 0);
  if (flags & O_PATH) return file->error;
  if (!file->exists) return flags & O_CREAT ? creation_error(credentials, file) : file->error;
  if ((flags & O_TMPFILE) == O_TMPFILE) return access_error(credentials, file, W_OK | X_OK);
  bool fails_anyway = (flags & O_CREAT && flags & O_EXCL) || (S_ISDIR(file->status.st_mode) ? wanted & W_OK : flags & O_DIRECTORY);
  if (fails_anyway) return 0;
  if (!may_access(credentials, &file->status, wanted)) return flags & O_TRUNC && is_read_only(file->place) ? EROFS : EACCES;
  return flags & O_NOATIME && !is_owner(credentials, &file->status) ? EPERM : 0;
}

void check_open(struct thread *thread) {
  const struct file_call *call = file_call_of(thread->call.number);
  const struct credentials *credentials = &thread->credentials;
  char name[PATH_MAX];
  struct lookup file;
  int flags = open_flags_of(thread, call), folder = read_operand(thread, call->file, name);
  // A log file may be a link to the output of process 1.
  bool may_reach_proc = flags & O_ACCMODE || strncmp(name, "/proc/", strlen("/proc/")) == 0;
  if (name[0] == '\0' || (is_capable(credentials, CAP_DAC_OVERRIDE) && !may_reach_proc)) return;
  follow_name(thread, credentials, folder, name, follows_link(thread, call), &file);
  redirect_to_first_process(thread, call->file.path, file.place);
  if (thread->is_in_call) refuse_if(thread, open_error(credentials, &file, flags));
  if (thread->is_in_call && flags & O_ACCMODE) allow_writing(&file);
}

/* Checks the path of a call that `path_call_of` describes. */
static void check_path(struct thread *thread, const struct credentials *credentials, bool follows, int wanted) {
  if (is_capable(credentials, CAP_DAC_OVERRIDE)) return;
  const struct path_call *call = path_call_of(thread->call.number);
  char name[PATH_MAX];
  struct lookup file;
  int folder = read_operand(thread, call->has_descriptor ? (struct operand){0, 1} : (struct operand){NO_ARGUMENT, 0}, name);
  if (name[0] == '\0') return;
  follow_name(thread, credentials, folder, name, follows, &file);
  if (thread->call.number == SYS_chdir && file.exists && !S_ISDIR(file.status.st_mode)) return;
  refuse_if(thread, wanted == F_OK ? file.error : access_error(credentials, &file, wanted));
}

void check_stat(struct thread *thread) {
  const struct call *call = &thread->call;
  bool follows = call->number == SYS_newfstatat ? !(call->arguments[3] & AT_SYMLINK_NOFOLLOW) : call->number == SYS_stat;
  check_path(thread, &thread->credentials, follows, F_OK);
}

/* Without AT_EACCESS, the real user counts. */
void check_access(struct thread *thread) {
  const struct call *call = &thread->call;
  struct credentials credentials = thread->credentials;
  int flags = call->number == SYS_faccessat2 ? call->arguments[3] : 0;
  if (!(flags & AT_EACCESS)) {
    credentials.user.file = credentials.user.real;
    credentials.group.file = credentials.group.real;
    credentials.effective = credentials.user.real == 0 ? credentials.permitted : 0;
  }
  check_path(thread, &credentials, !(flags & AT_SYMLINK_NOFOLLOW), call->arguments[call->number == SYS_access ? 1 : 2] & S_IRWXO);
}

/* Checks chdir(2) and execve(2), which have no other handler. */
void check_execution(struct thread *thread) {
  check_path(thread, &thread->credentials, true, X_OK);
  if (thread->is_in_call) proceed(thread);
}

static int rename_error(const struct credentials *credentials, const struct lookup *from, const struct lookup *to) {
  if (!from->exists || !from->has_folder || !to->has_folder) return from->error;
  if (to->error != 0 || from->folder_status.st_dev != to->folder_status.st_dev) return to->error;
  int error = removal_error(credentials, from);
  if (error == 0) error = to->exists ? removal_error(credentials, to) : creation_error(credentials, to);
  bool gets_new_parent = S_ISDIR(from->status.st_mode) && from->folder_status.st_ino != to->folder_status.st_ino;
  return error == 0 && gets_new_parent ? access_error(credentials, from, W_OK) : error;
}

/* Anyone who may write to a file may set both of its times to the present. */
static int times_error(const struct thread *thread, const struct file_call *call, const struct lookup *file) {
  if (!file->exists || is_owner(&thread->credentials, &file->status) || is_read_only(file->place)) return file->error;
  struct timespec times[2] = {0};
  uint64_t address = call_detail(thread, call, 0);
  if (call->number == SYS_utimensat) read_memory(thread, address, times, sizeof times);
  if (times[0].tv_nsec == UTIME_OMIT && times[1].tv_nsec == UTIME_OMIT) return 0;
  bool is_present = address == 0 || (times[0].tv_nsec == UTIME_NOW && times[1].tv_nsec == UTIME_NOW);
  return is_present ? access_error(&thread->credentials, file, W_OK) : EPERM;
}

static int file_call_error(const struct thread *thread, const struct file_call *call) {
  const struct credentials *credentials = &thread->credentials;
  struct lookup file, new_name;
  follow_operand(thread, call->file, follows_link(thread, call), &file);
  switch (call->effect) {
    case CREATES:
    case CREATES_NODE:
      return creation_error(credentials, &file);
    case REMOVES:
      return removal_error(credentials, &file);
    case LINKS:
      follow_operand(thread, call->new_name, false, &new_name);
      return file.exists ? creation_error(credentials, &new_name) : file.error;
    case RENAMES:
      follow_operand(thread, call->new_name, false, &new_name);
      return rename_error(credentials, &file, &new_name);
    case SETS_TIMES:
      return times_error(thread, call, &file);
    default:
      return access_error(credentials, &file, W_OK);
  }
}

void check_file_call(struct thread *thread) {
  const struct file_call *call = file_call_of(thread->call.number);
  bool may_do_all = is_capable(&thread->credentials, CAP_DAC_OVERRIDE) && is_capable(&thread->credentials, CAP_FOWNER);
  if (!may_do_all && call->file.path != NO_ARGUMENT) refuse_if(thread, file_call_error(thread, call));
}

/* An access control list would change the real mode. Without them, programs such as cp(1) use chmod(2). */
void check_setxattr(struct thread *thread) {
  char name[PATH_MAX];
  read_operand(thread, (struct operand){NO_ARGUMENT, 1}, name);
  if (strncmp(name, "system.", strlen("system.")) == 0) finish_call(thread, -EOPNOTSUPP);
  else check_file_call(thread);
}

/* Returns false unless the address in the call is the path of a Unix socket. */
static bool follow_address(const struct thread *thread, bool follows_last, struct lookup *file) {
  struct sockaddr_un address = {0};
  char name[sizeof address.sun_path + 1] = "";
  socklen_t length = thread->call.arguments[2];
  read_memory(thread, thread->call.arguments[1], &address, length < sizeof address ? length : sizeof address);
  if (address.sun_family != AF_UNIX || address.sun_path[0] == '\0') return false;
  follow_name(thread, &thread->credentials, AT_FDCWD, memcpy(name, address.sun_path, sizeof address.sun_path), follows_last, file);
  return true;
}

void check_bind(struct thread *thread) {
  struct lookup file;
  if (!follow_address(thread, false, &file)) return;
  int error = creation_error(&thread->credentials, &file);
  long result = error != 0 ? -error : execute_call(thread, &thread->call);
  finish_call(thread, result);
  if (result < 0 || !file.has_folder || lstat(file.place, &file.status) < 0) return;
  touch_file(&file.status, ALL_TIMES);
  adopt_file(thread, file.place, &file.status, &file.folder_status);
  note_shared_use(COORDINATED, file.place, NULL);
}

void check_connect(struct thread *thread) {
  struct lookup file;
  if (!follow_address(thread, true, &file)) return;
  note_shared_use(COORDINATED, file.place, NULL);
  refuse_if(thread, access_error(&thread->credentials, &file, W_OK));
}
