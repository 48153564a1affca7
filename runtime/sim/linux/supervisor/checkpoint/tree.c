/*
 * The machine's own files. Programs see inode numbers and the order of a folder's entries, and tmpfs assigns both in
 * sequence. A restore therefore creates the files in the order of their numbers. If that would give a folder's entries another
 * order, it creates them in a staging folder, and then moves them in the order of their entries.
 */
#include "checkpoint.h"
#include <sys/mount.h>
#include <sys/xattr.h>

#define STAGING_FOLDER "/dev"

/* Higher than every inode number. */
#define STAGED ((ino_t)-1)

struct inode {
  ino_t number;
  mode_t mode;
  off_t size;
  struct timespec times[2];
  struct blob link_target;
  struct content content;
  /* The path of its only entry, if it can be created there. Otherwise the length is 0. */
  struct blob place;
  /* The number of its entries that are still to be made. */
  int links;
  /* Whether it is open under a name that has been deleted. It then keeps its staging name until it has been opened. */
  bool stays_staged;
};
/* Indexed by number. The mode of an unused number is 0. */
TRANSIENT static LIST(struct inode) inodes;

/* The entries of the files that are staged. */
struct entry {
  ino_t inode;
  struct blob path;
};
TRANSIENT static LIST(struct entry) entries;

struct attribute {
  ino_t inode;
  struct blob name, value;
};
TRANSIENT static LIST(struct attribute) attributes;

/* The root folder without the mounts that cover parts of it. */
static int bare_root;
static dev_t own_device;

void open_tree_for_transfer(void) {
  struct stat status;
  bare_root = CHECKED(syscall(SYS_open_tree, first_root, ".", OPEN_TREE_CLONE | O_CLOEXEC));
  CHECKED(fstat(bare_root, &status));
  own_device = status.st_dev;
}

static char *staging_name_of(ino_t inode) {
  return format_text(".inode-%lu", inode);
}

static char *staging_path_of(ino_t inode) {
  return format_text(STAGING_FOLDER "/%s", staging_name_of(inode));
}

/* Uses up the next inode number, and returns it. */
static ino_t skip_inode(void) {
  struct stat status;
  int fd = CHECKED(openat(bare_root, ".", O_TMPFILE | O_RDWR, 0600));
  CHECKED(fstat(fd, &status));
  close(fd);
  return status.st_ino;
}

static void save_attributes(int fd, ino_t inode) {
  static char names[XATTR_LIST_MAX], value[XATTR_SIZE_MAX];
  long length = flistxattr(fd, names, sizeof names);
  for (const char *name = names; name < names + length; name += strlen(name) + 1) {
    // A security module labels the new files itself.
    if (strncmp(name, "security.", strlen("security.")) == 0) continue;
    struct blob stored = store_bytes(value, CHECKED(fgetxattr(fd, name, value, sizeof value)));
    *APPEND(attributes) = (struct attribute){inode, store_text(name), stored};
  }
}

static struct inode *save_inode(const char *path, const struct stat *status) {
  while (inodes.count <= status->st_ino) (void)APPEND(inodes);
  struct inode *inode = &inodes.items[status->st_ino];
  if (inode->mode != 0) return inode;
  *inode = (struct inode){.number = status->st_ino, .mode = status->st_mode, .size = status->st_size};
  inode->times[0] = status->st_atim;
  inode->times[1] = status->st_mtim;
  if (S_ISLNK(inode->mode)) inode->link_target = store_text(read_link_at(bare_root, path));
  if (!S_ISREG(inode->mode) && !S_ISDIR(inode->mode)) return inode;
  int fd = CHECKED(openat(bare_root, path, O_RDONLY));
  if (S_ISREG(inode->mode)) inode->content = store_file(fd);
  save_attributes(fd, inode->number);
  close(fd);
  return inode;
}

/* Whether a file is stored in the machine's memory. A new file in an overlay has the inode number of its upper layer. */
static bool is_own_file(dev_t device, ino_t inode) {
  struct stat status = {.st_dev = device, .st_ino = inode};
  return device == own_device || (is_container && is_in_project(&status) && !has_real_origin(&status));
}

/* Returns the path that an open but deleted file has during a restore. */
const char *save_deleted_file(int fd) {
  struct stat status;
  const char *link = format_text("/proc/self/fd/%d", fd);
  CHECKED(fstat(fd, &status));
  if (!is_own_file(status.st_dev, status.st_ino)) {
    refuse_state(format_text("the open file %s (keep temporary files in /tmp)", read_link_at(AT_FDCWD, link)));
  }
  save_inode(link, &status)->stays_staged = true;
  return staging_path_of(status.st_ino);
}

/* Like `save_deleted_file`, for a mapping. Returns NULL if the file has neither another name nor a descriptor. */
const char *saved_path_of(dev_t device, ino_t inode) {
  if (!is_own_file(device, inode) || inode >= inodes.count || inodes.items[inode].mode == 0) return NULL;
  inodes.items[inode].stays_staged = true;
  return staging_path_of(inode);
}

static int is_real_entry(const struct dirent *entry) {
  return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

/* The order differs between versions of Linux. */
static bool lists_newest_first(void) {
  struct dirent **names;
  int count = CHECKED(scandirat(bare_root, ".", &names, is_real_entry, NULL));
  return names[0]->d_ino > names[count - 1]->d_ino;
}

/* Whether a file's inode and its only entry can be made by one call. A socket's path could be too long for that. */
static bool is_made_with_entry(const struct stat *status) {
  return S_ISDIR(status->st_mode) || (status->st_nlink == 1 && !S_ISSOCK(status->st_mode));
}

/*
 * An entry is created in place if its folder and all earlier entries are, and if they have lower numbers. `previous` is the
 * number of the folder, or STAGED.
 */
static void save_folder(const char *folder, ino_t previous, bool is_newest_first) {
  struct dirent **names;
  int count = CHECKED(scandirat(bare_root, folder, &names, is_real_entry, NULL));
  for (int i = 0; i < count; i++) {
    const char *path = format_text("%s/%s", folder, names[is_newest_first ? count - 1 - i : i]->d_name);
    struct stat status;
    CHECKED(fstatat(bare_root, path, &status, AT_SYMLINK_NOFOLLOW));
    struct inode *inode = save_inode(path, &status);
    // Every new supervisor has this entry.
    if (strcmp(path, "." WHITEOUT) == 0) continue;
    previous = status.st_ino > previous && is_made_with_entry(&status) ? status.st_ino : STAGED;
    if (previous == STAGED) {
      inode->links++;
      *APPEND(entries) = (struct entry){status.st_ino, store_text(path)};
    } else {
      inode->place = store_text(path);
    }
    if (S_ISDIR(status.st_mode)) save_folder(path, previous, is_newest_first);
    else join_copy(path + strlen("."), status.st_ino);
  }
}

void save_tree(void) {
  save_folder(".", 0, lists_newest_first());
  for (ino_t next = skip_inode(); inodes.count < next;) (void)APPEND(inodes);
}

/* Returns the path at which a restore creates an inode, relative to the root folder. */
static const char *first_path_of(const struct inode *inode) {
  return inode->place.length > 0 ? bytes_of(inode->place) : staging_path_of(inode->number) + strlen("/");
}

/* Returns whether the new inode's mode is already right. The umask and the folder may have changed it. */
static bool check_new_inode(const struct inode *inode, int folder, const char *path) {
  struct stat status;
  CHECKED(fstatat(folder, path, &status, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH));
  if (status.st_ino != inode->number) refuse_state("the inode numbers of files");
  return status.st_mode == inode->mode;
}

/* A database has thousands of files, so this resolves the path only once. */
static void create_file(const struct inode *inode, const char *path) {
  int fd = CHECKED(openat(bare_root, path, O_CREAT | O_WRONLY, inode->mode));
  if (write_content(fd, inode->content) != inode->size) CHECKED(ftruncate(fd, inode->size));
  if (!check_new_inode(inode, fd, "")) CHECKED(fchmod(fd, inode->mode));
  CHECKED(futimens(fd, inode->times));
  close(fd);
}

static void create_other_inode(const struct inode *inode, const char *path, int staging) {
  if (S_ISDIR(inode->mode)) CHECKED(mkdirat(bare_root, path, inode->mode));
  else if (S_ISLNK(inode->mode)) CHECKED(symlinkat(bytes_of(inode->link_target), bare_root, path));
  else if (S_ISSOCK(inode->mode)) CHECKED(create_socket_file(inode->number, staging, staging_name_of(inode->number)));
  else CHECKED(mknodat(bare_root, path, inode->mode, 0));
  if (!check_new_inode(inode, bare_root, path)) CHECKED(fchmodat(bare_root, path, inode->mode, 0));
  CHECKED(utimensat(bare_root, path, inode->times, AT_SYMLINK_NOFOLLOW));
}

static void create_inode(const struct inode *inode, int staging) {
  const char *path = first_path_of(inode);
  if (S_ISREG(inode->mode)) create_file(inode, path);
  else create_other_inode(inode, path, staging);
  if (inode->stays_staged && inode->place.length > 0) {
    CHECKED(linkat(bare_root, path, bare_root, staging_path_of(inode->number) + strlen("/"), 0));
  }
}

static void create_entry(const struct entry *entry) {
  struct inode *inode = &inodes.items[entry->inode];
  const char *from = staging_path_of(entry->inode) + strlen("/"), *to = bytes_of(entry->path);
  if (--inode->links > 0 || inode->stays_staged) CHECKED(linkat(bare_root, from, bare_root, to, 0));
  else CHECKED(renameat(bare_root, from, bare_root, to));
}

/* Returns the highest inode number of the files that every new supervisor has. */
static ino_t last_inode_below(const char *folder) {
  struct dirent **names;
  ino_t last = 0;
  for (int i = CHECKED(scandirat(bare_root, folder, &names, is_real_entry, NULL)); i-- > 0;) {
    ino_t inner = names[i]->d_type == DT_DIR ? last_inode_below(format_text("%s/%s", folder, names[i]->d_name)) : 0;
    if (inner > last) last = inner;
    if (names[i]->d_ino > last) last = names[i]->d_ino;
  }
  return last;
}

static void create_tree(void) {
  ino_t first = last_inode_below(".") + 1;
  int staging = CHECKED(open(STAGING_FOLDER, O_PATH));
  for (ino_t number = first; number < inodes.count; number++) {
    if (inodes.items[number].mode == 0) skip_inode();
    else create_inode(&inodes.items[number], staging);
  }
  FOR_EACH(each, attributes) {
    const char *path = format_text("/%s", first_path_of(&inodes.items[each->inode]));
    CHECKED(setxattr(path, bytes_of(each->name), bytes_of(each->value), each->value.length, 0));
  }
  FOR_EACH(entry, entries) {
    if (entry->inode >= first) create_entry(entry);
    else if (S_ISCHR(inodes.items[entry->inode].mode)) CHECKED(linkat(bare_root, "." WHITEOUT, bare_root, bytes_of(entry->path), 0));
  }
  close(staging);
}

void transfer_tree(void) {
  TRANSFER_LIST(inodes);
  TRANSFER_LIST(entries);
  TRANSFER_LIST(attributes);
  if (!is_saving) create_tree();
}

/* Called once all files have been opened again. */
void finish_tree(void) {
  FOR_EACH(inode, inodes) {
    if (inode->stays_staged) CHECKED(remove(staging_path_of(inode->number)));
  }
  close(bare_root);
}
