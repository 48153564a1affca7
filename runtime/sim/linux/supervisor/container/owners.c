/* The virtual owners, modes, and inode numbers of files. */
#include "container.h"

enum { BLOCK_BYTES = 4096, SECTOR_BYTES = 512, KEPT_FILES_MAX = 8192 };

/* The real numbers differ between unpackings, so files get theirs in the order in which programs see them. */
SAVED static uint32_t last_number = 1;

uint32_t visible_number(const struct stat *status) {
  struct ownership *file = ownership_of(status);
  if (file->number == 0) file->number = ++last_number;
  return file->number;
}

static int compare_with_record(const void *inode, const void *record) {
  uint64_t wanted = *(const uint64_t *)inode, found = ((const struct owner_record *)record)->inode;
  return (wanted > found) - (wanted < found);
}

/* Returns the ownership of a file that no call has changed. */
struct ownership initial_ownership(const struct stat *status) {
  struct ownership of_root = {.mode = status->st_mode & ALLPERMS};
  if (!has_real_origin(status)) return of_root;
  const struct owner_table *table = owner_table_of(status);
  // The real owners of a bind mount, and the umask of its checkout, would differ between machines.
  of_root.is_unrestricted = table == NULL;
  if (table == NULL && !(of_root.mode & S_IWOTH)) of_root.mode &= ~S_IWGRP;
  if (table == NULL || table->count == 0) return of_root;
  uint64_t inode = status->st_ino % REAL_INODE_BIT;
  const struct owner_record *record = bsearch(&inode, table->records, table->count, sizeof *record, compare_with_record);
  return record == NULL ? of_root : (struct ownership){record->user, record->group, .mode = record->mode};
}

/* Completes the status that a program sees. Devices belong to root, and pipes and the files in /proc to the caller. */
void show_ownership(const struct thread *thread, const struct stat *real, struct stat *visible) {
  if (private_inode(real) == 0) {
    visible->st_uid = S_ISCHR(real->st_mode) ? 0 : thread->credentials.user.effective;
    visible->st_gid = S_ISCHR(real->st_mode) ? 0 : thread->credentials.group.effective;
    // The devices in /dev are mounts of the real machine's.
    if (S_ISCHR(real->st_mode) && !is_terminal(real)) visible->st_dev = visible->st_ino = real->st_rdev;
    return;
  }
  visible->st_ino = visible_number(real);
  const struct ownership *file = ownership_of(real);
  bool belongs_to_caller = file->is_unrestricted && file->user == 0;
  visible->st_uid = belongs_to_caller ? thread->credentials.user.file : file->user;
  visible->st_gid = belongs_to_caller ? thread->credentials.group.file : file->group;
  visible->st_mode = (real->st_mode & S_IFMT) | file->mode;
  visible->st_blksize = BLOCK_BYTES;
  if (has_real_origin(real)) visible->st_blocks = (visible->st_size + BLOCK_BYTES - 1) / BLOCK_BYTES * (BLOCK_BYTES / SECTOR_BYTES);
}

/* Sets the virtual mode. The real one changes only if it must, because an overlay copies the file for that. */
static void set_mode(const char *place, const struct stat *status, mode_t mode) {
  if (S_ISLNK(status->st_mode)) return;
  ownership_of(status)->mode = mode;
  bool is_executable = S_ISDIR(status->st_mode) || mode & (S_IXUSR | S_IXGRP | S_IXOTH);
  mode_t needed = S_IRUSR | S_IWUSR | (is_executable ? S_IXUSR : 0);
  struct stat changed;
  if ((status->st_mode & S_IRWXU) == needed || TEMP_FAILURE_RETRY(chmod(place, needed)) < 0 || stat(place, &changed) < 0) return;
  keep_times(status, &changed);
  keep_inode_number(place, &changed);
}

/* The real mode of a file in a bind mount may refuse a write that the virtual user may make. */
void allow_writing(const struct lookup *file) {
  if (!file->exists || !S_ISREG(file->status.st_mode) || file->status.st_mode & S_IWUSR || private_inode(&file->status) == 0) return;
  set_mode(file->place, &file->status, ownership_of(&file->status)->mode);
}

/* Gives a new file to the thread that has created it. */
void adopt_file(const struct thread *thread, const char *place, const struct stat *status, const struct stat *folder) {
  struct ownership parent = *ownership_of(folder), *file = ownership_of(status);
  bool inherits_group = parent.mode & S_ISGID;
  file->user = thread->credentials.user.file;
  file->group = inherits_group ? parent.group : thread->credentials.group.file;
  set_mode(place, status, (status->st_mode & ALLPERMS) | (inherits_group && S_ISDIR(status->st_mode) ? S_ISGID : 0));
}

/*
 * The overlay knows that a copy has the number of its original only while the kernel caches its name. The file would then lose
 * its owner, so the supervisor keeps it open.
 */
void keep_inode_number(const char *place, const struct stat *status) {
  static size_t count;
  if (!S_ISREG(status->st_mode) || !has_real_origin(status) || ownership_of(status)->is_kept_open || count == KEPT_FILES_MAX) return;
  ownership_of(status)->is_kept_open = true;
  count += open(place, O_PATH | O_CLOEXEC) >= 0;
}

/* Finds the file of chmod(2) or chown(2). Returns false if that has decided the call. */
static bool find_changeable(struct thread *thread, const struct file_call *call, struct lookup *file) {
  char name[PATH_MAX];
  int folder = read_operand(thread, call->file, name);
  bool may_be_empty = call->file.path == NO_ARGUMENT || (call->link_flags && thread->call.arguments[call->link_flags] & AT_EMPTY_PATH);
  follow_name(thread, &thread->credentials, folder, name, follows_link(thread, call), file);
  if (file->error != 0) finish_call(thread, -file->error);
  else if (!file->exists || (name[0] == '\0' && !may_be_empty)) proceed(thread);
  // Entry scripts give their output to the user whom they become.
  else if (private_inode(&file->status) == 0) finish_call(thread, 0);
  else if (!S_ISLNK(file->status.st_mode) && access(file->place, W_OK) < 0 && errno == EROFS) finish_call(thread, -EROFS);
  return thread->is_in_call;
}

void handle_chmod(struct thread *thread) {
  const struct file_call *call = file_call_of(thread->call.number);
  const struct credentials *credentials = &thread->credentials;
  struct lookup file;
  if (!find_changeable(thread, call, &file)) return;
  if (!is_owner(credentials, &file.status)) return finish_call(thread, -EPERM);
  mode_t mode = call_detail(thread, call, 0) & ALLPERMS;
  if (!is_member(credentials, ownership_of(&file.status)->group) && !is_capable(credentials, CAP_FSETID)) mode &= ~S_ISGID;
  touch_file(&file.status, CHANGE_TIME);
  set_mode(file.place, &file.status, mode);
  note_shared_use(CHANGED, file.place, NULL);
  finish_call(thread, 0);
}

static void clear_set_id_bits(struct ownership *file) {
  file->mode &= file->mode & S_IXGRP ? ~(S_ISUID | S_ISGID) : ~S_ISUID;
}

/* Called before a write to a file. */
void notice_container_write(const struct thread *thread, const struct stat *status) {
  if (!is_capable(&thread->credentials, CAP_FSETID)) clear_set_id_bits(ownership_of(status));
  note_shared_write(thread, status);
}

static bool may_give_away(const struct credentials *credentials, const struct ownership *file, uint32_t user, uint32_t group) {
  if (is_capable(credentials, CAP_CHOWN) || (user == UNCHANGED_ID && group == UNCHANGED_ID)) return true;
  bool is_own_user = user == UNCHANGED_ID || user == credentials->user.file;
  bool is_own_group = group == UNCHANGED_ID || group == file->group || is_member(credentials, group);
  return (file->user == credentials->user.file || file->is_unrestricted) && is_own_user && is_own_group;
}

void handle_chown(struct thread *thread) {
  const struct file_call *call = file_call_of(thread->call.number);
  uint32_t user = call_detail(thread, call, 0), group = call_detail(thread, call, 1);
  struct lookup found;
  if (!find_changeable(thread, call, &found)) return;
  struct ownership *file = ownership_of(&found.status);
  if (!may_give_away(&thread->credentials, file, user, group)) return finish_call(thread, -EPERM);
  if (user != UNCHANGED_ID) file->user = user;
  if (group != UNCHANGED_ID) file->group = group;
  if (!S_ISDIR(found.status.st_mode)) clear_set_id_bits(file);
  touch_file(&found.status, CHANGE_TIME);
  note_shared_use(CHANGED, found.place, NULL);
  finish_call(thread, 0);
}

/* Handles DESCRIBE_FILE. The text is valid until the next call. */
const char *describe_file(const char *path) {
  static char text[96];
  struct stat status;
  if (lstat(path, &status) < 0) return "";
  struct ownership file = *ownership_of(&status);
  show_times(&status);
  snprintf(text, sizeof text, "%u %u %u %d %ld", file.user, file.group, file.mode, file.is_unrestricted,
           status.st_mtim.tv_sec * (SECOND / MICROSECOND) + status.st_mtim.tv_nsec / MICROSECOND);
  return text;
}

static void apply_description(const char *path, const char *description) {
  unsigned user, group, mode, is_unrestricted;
  long microseconds;
  struct stat status;
  if (sscanf(description, "%u %u %u %u %ld", &user, &group, &mode, &is_unrestricted, &microseconds) != 5) fail("understand an owner");
  if (lstat(path, &status) < 0) return;
  struct ownership *file = ownership_of(&status);
  file->user = user;
  file->group = group;
  file->is_unrestricted = is_unrestricted;
  status.st_mtim = (struct timespec){microseconds / (SECOND / MICROSECOND), microseconds % (SECOND / MICROSECOND) * MICROSECOND};
  if (microseconds != 0) accept_times(&status, MODIFICATION_TIME);
  set_mode(path, &status, mode);
}

/* Handles SET_OWNERS. */
void set_owners(const char *payload, size_t length) {
  for (const char *path = payload; path < payload + length;) {
    const char *description = path + strlen(path) + 1;
    apply_description(path, description);
    path = description + strlen(description) + 1;
  }
}
