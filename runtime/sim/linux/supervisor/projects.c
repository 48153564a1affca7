/*
 * Project folders, images, and bind mounts. Each is an overlay file system: it shows a real folder, and keeps all changes in the machine's root
 * folder. Nothing is copied until it is changed. See Documentation/filesystems/overlayfs.rst in Linux.
 */
#include "supervisor.h"
#include <dirent.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/xattr.h>

static struct project {
  char path[PATH_MAX], layers[48];
  /* The overlay's device, or 0 if the folder has stayed read-only. */
  dev_t device;
  int mount_error;
  /* Without extended attributes, the overlay cannot record that a real folder has been replaced. */
  bool has_attributes;
  bool is_from_image;
  struct owner_table owners;
} *projects;
static size_t project_count;

/*
 * The overlay gives a new hard link to a real file the inode number of its copy, whereas the old name keeps the real one.
 * After a restore has mounted the overlay again, all names of a changed file have the number of the copy.
 */
static struct joined_link {
  uint64_t copy, real;
} *joined_links;
static size_t joined_link_count;

/* Opens a file of the real machine, even if an image covers the root folder. */
static int open_real(const char *path) {
  char relative[PLACE_BYTES];
  snprintf(relative, sizeof relative, ".host%s", path);
  return openat(first_root, relative, O_RDONLY | O_CLOEXEC);
}

static struct owner_table map_owners(const char *path) {
  struct stat status;
  int fd = open_real(path);
  if (fd < 0 || fstat(fd, &status) < 0) fail("read the owners of an image");
  struct owner_table table = {NULL, status.st_size / sizeof *table.records};
  if (table.count > 0) table.records = mmap(NULL, status.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
  if (table.records == MAP_FAILED) fail("read the owners of an image");
  close(fd);
  return table;
}

/*
 * Mounts the overlay of a real folder at `layers`/merged. Returns 0 or a negated error number. Without `xino`, the inode
 * numbers of folders would come from a counter of the real machine.
 */
long mount_project(const char *words) {
  const char *real = words, *layers = real + strlen(real) + 1, *path = layers + strlen(layers) + 1, *owners = path + strlen(path) + 1;
  char merged[64], options[256];
  struct stat status;
  projects = resize(projects, (project_count + 1) * sizeof *projects);
  struct project *project = &projects[project_count++];
  *project = (struct project){.has_attributes = getxattr(layers, "user.absent", NULL, 0) < 0 && errno == ENODATA};
  snprintf(project->path, sizeof project->path, "%s/", strcmp(path, "/") == 0 ? "" : path);
  snprintf(project->layers, sizeof project->layers, "%s", layers);
  project->is_from_image = owners[0] != '\0';
  if (project->is_from_image) project->owners = map_owners(owners);
  snprintf(merged, sizeof merged, "%s/merged", layers);
  // The real path is not among the options, because it may contain their separators.
  snprintf(options, sizeof options, "lowerdir=.,upperdir=%s/upper,workdir=%s/work,userxattr,xino=on", layers, layers);
  int lower = open_real(real);
  bool is_mounted = lower >= 0 && fchdir(lower) == 0 && mount("overlay", merged, "overlay", MS_NOSUID | MS_NODEV, options) == 0;
  if (is_mounted && stat(merged, &status) == 0) project->device = status.st_dev;
  else project->mount_error = errno;
  if (lower >= 0) close(lower);
  check(chdir("/"), "enter the root folder");
  return -project->mount_error;
}

static const struct project *overlay_of(const struct stat *status) {
  for (size_t i = 0; i < project_count; i++) {
    if (projects[i].device == status->st_dev) return &projects[i];
  }
  return NULL;
}

bool is_in_project(const struct stat *status) {
  return overlay_of(status) != NULL;
}

/* Returns NULL unless the file is in an overlay of an image. */
const struct owner_table *owner_table_of(const struct stat *status) {
  const struct project *project = overlay_of(status);
  return project != NULL && project->is_from_image ? &project->owners : NULL;
}

/* Whether a project's file came from the real folder. The overlay puts the layer into the top bits of inode numbers. */
bool has_real_origin(const struct stat *status) {
  return status->st_ino >= REAL_INODE_BIT && is_in_project(status);
}

/* Returns the `private_inode` of a project's file. */
uint64_t project_inode(const struct stat *status) {
  // The overlays of a container may show the same real file, or different file systems.
  uint64_t offset = is_container ? (uint64_t)(overlay_of(status) - projects) << 40 : 0;
  if (has_real_origin(status)) return status->st_ino % REAL_INODE_BIT + REAL_INODE_BIT + offset;
  for (size_t i = 0; i < joined_link_count; i++) {
    if (joined_links[i].copy == status->st_ino) return joined_links[i].real;
  }
  return status->st_ino;
}

static void join(uint64_t copy, const struct stat *real) {
  uint64_t inode = project_inode(real);
  joined_links = resize(joined_links, (joined_link_count + 1) * sizeof *joined_links);
  joined_links[joined_link_count++] = (struct joined_link){copy, inode};
}

/* Called with the status of a file before it got a new name. A file with several real names is separated from them. */
void join_link(const struct stat *source, const struct stat *link) {
  if (!has_real_origin(source) || source->st_nlink > 1) return;
  join(link->st_ino, source);
}

/* Called for each of the machine's own files before it is saved, so that a copy of a real file keeps its visible number. */
void join_copy(const char *path, uint64_t copy) {
  for (size_t i = 0; i < project_count; i++) {
    char upper[64], merged[PLACE_BYTES];
    struct stat status;
    int length = snprintf(upper, sizeof upper, "%s/upper/", projects[i].layers);
    if (strncmp(path, upper, length) != 0) continue;
    snprintf(merged, sizeof merged, "%s/merged/%s", projects[i].layers, path + length);
    if (lstat(merged, &status) == 0 && has_real_origin(&status)) join(copy, &status);
  }
}

void transfer_joined_links(void) {
  TRANSFER_ARRAY(joined_links, joined_link_count);
}

static int is_child(const struct dirent *entry) {
  return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

/* Returns whether all entries have moved. */
static bool move_entries(const char *from, const char *to) {
  struct dirent **entries = NULL;
  int count = scandir(from, &entries, is_child, alphasort);
  bool has_moved = count >= 0;
  for (int i = 0; i < count; i++) {
    char source[PLACE_BYTES], target[PLACE_BYTES];
    snprintf(source, sizeof source, "%s/%s", from, entries[i]->d_name);
    snprintf(target, sizeof target, "%s/%s", to, entries[i]->d_name);
    struct stat before, after;
    if (has_moved) detach_folder(source);
    has_moved = has_moved && lstat(source, &before) == 0;
    // The overlay copies a real file first, which a tick of the supervisor's timer can interrupt.
    has_moved = has_moved && TEMP_FAILURE_RETRY(rename(source, target)) == 0;
    if (has_moved && is_container && lstat(target, &after) == 0) {
      keep_times(&before, &after);
      keep_inode_number(target, &after);
    }
    free(entries[i]);
  }
  free(entries);
  return has_moved;
}

/*
 * Replaces a folder of real origin with a new one that has the same entries, because an unprivileged overlay can rename
 * only new folders. Returns whether it did.
 */
bool detach_folder(const char *place) {
  char copy[PLACE_BYTES + 32];
  struct stat before, after;
  if (lstat(place, &before) < 0 || !S_ISDIR(before.st_mode) || !has_real_origin(&before)) return false;
  snprintf(copy, sizeof copy, "%s.ftest-copy", place);
  if (mkdir(copy, 0) < 0) return false;
  if (chmod(copy, before.st_mode) == 0 && move_entries(place, copy) && rename(copy, place) == 0) {
    if (lstat(place, &after) == 0) keep_times(&before, &after);
    return true;
  }
  move_entries(copy, place);
  rmdir(copy);
  return false;
}

static const struct project *project_of(const char *folder) {
  char path[PATH_MAX + 1];
  if (realpath(folder, path) == NULL) return NULL;
  strcat(path, "/");
  for (size_t i = project_count; i > 0; i--) {
    if (strncmp(path, projects[i - 1].path, strlen(projects[i - 1].path)) == 0) return &projects[i - 1];
  }
  return NULL;
}

/* The supervisor may write to any file, unless its user or group is not the one that runs ftest. */
static bool has_foreign_owner(const char *place) {
  return syscall(SYS_faccessat2, AT_FDCWD, place, W_OK, AT_EACCESS) < 0 && errno == EACCES;
}

/* Returns the limit of the overlay that has caused an error, or NULL. */
static const char *limit_behind(const struct project *project, const char *folder, const char *place, int error) {
  if (error == EROFS && project->mount_error == EINVAL) {
    return "a change to a project folder that overlayfs rejects, as it does if the folder contains a mount";
  }
  if (error == EROFS && project->mount_error != 0) {
    return "a change to the project folder on a system that does not let users mount overlayfs";
  }
  if (error == EOVERFLOW || (error == EACCES && (has_foreign_owner(folder) || has_foreign_owner(place)))) {
    return "a change to a part of the project folder that belongs to another user or group";
  }
  if ((error == EIO || error == EXDEV) && !project->has_attributes) {
    return "the replacement of a folder of the project on Linux before 6.6";
  }
  return NULL;
}

/* Reports a change to `place`, an entry of `folder`, if it has failed only because the project is simulated. */
void explain_failed_change(const struct thread *thread, const char *folder, const char *place, int error) {
  if (error == ENOENT || error == EEXIST) return;
  const struct project *project = project_of(folder);
  const char *limit = project == NULL ? NULL : limit_behind(project, folder, place, error);
  if (limit != NULL) report_unmodelled(thread, limit, error);
}
