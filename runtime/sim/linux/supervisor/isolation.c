/*
 * Separates programs from the real machine. They have no real network, and their root folder is in memory. The real
 * files are visible read-only below /.host, from where the simulator mounts them at their usual paths.
 */
#include "supervisor.h"
#include <sched.h>
#include <sys/mount.h>

/* Servers such as PostgreSQL refuse to run as root, and every system has an entry for this user. */
enum { NOBODY = 65534 };

/* The argument of mount_setattr(2), which older C libraries do not declare. */
struct mount_attributes {
  uint64_t set, clear, propagation, user_namespace;
};
enum { READ_ONLY = 1, NO_SETUID = 2, NO_DEVICES = 4, RECURSIVE = 0x8000 };

int first_root;

static void write_setting(const char *path, const char *text) {
  int fd = open(path, O_WRONLY);
  check(fd, "configure a user namespace");
  check(write(fd, text, strlen(text)), "configure a user namespace");
  close(fd);
}

static void map_to_nobody(const char *path, unsigned id) {
  char mapping[32];
  snprintf(mapping, sizeof mapping, "%d %u 1", NOBODY, id);
  write_setting(path, mapping);
}

void enter_namespaces(void) {
  uid_t user = geteuid();
  gid_t group = getegid();
  check(unshare(CLONE_NEWUSER | CLONE_NEWNET), "create a user namespace");
  write_setting("/proc/self/setgroups", "deny");
  map_to_nobody("/proc/self/uid_map", user);
  map_to_nobody("/proc/self/gid_map", group);
}

/* The new mount inherits the restrictions of its source. */
void bind_mount(const char *source, const char *target) {
  check(mount(source, target, NULL, MS_BIND | MS_REC, NULL), "mount a file or folder");
}

static void restrict_mounts(const char *path, uint64_t restrictions) {
  struct mount_attributes attributes = {.set = restrictions};
  check(syscall(SYS_mount_setattr, AT_FDCWD, path, RECURSIVE, &attributes, sizeof attributes), "restrict a mount");
}

/* The mounts below the path stay as they are. */
void make_read_only(const char *path) {
  struct mount_attributes attributes = {.set = READ_ONLY};
  check(syscall(SYS_mount_setattr, AT_FDCWD, path, 0, &attributes, sizeof attributes), "make a mount read-only");
}

static void add_device(const char *path) {
  char source[64];
  snprintf(source, sizeof source, "/.host%s", path);
  check(mknod(path, S_IFREG | 0666, 0), "create a device");
  bind_mount(source, path);
  make_read_only(path);
}

void build_root(void) {
  static const char *const devices[] = {"/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom"};
  umask(022);
  check(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), "make the mounts private");
  // Any existing folder can hold the new root until the two are swapped.
  check(mount("tmpfs", "/tmp", "tmpfs", MS_NOSUID, "size=4g,mode=755"), "mount a file system in memory");
  check(chdir("/tmp") | mkdir(".host", 0755) | mkdir("proc", 0755) | mkdir("dev", 0755), "create the root folder");
  check(mount("proc", "proc", "proc", MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL), "mount /proc");
  check(syscall(SYS_pivot_root, ".", ".host"), "change the root folder");
  for (size_t i = 0; i < COUNT(devices); i++) add_device(devices[i]);
  check(mkdir("/dev/pts", 0755) | mkdir("/.ftest", 0755), "create the root folder");
  check(mount("devpts", "/dev/pts", "devpts", MS_NOSUID | MS_NOEXEC, "ptmxmode=666"), "mount /dev/pts");
  // A link to this device hides a real file in an overlay. The simulator cannot create devices.
  check(mknod(WHITEOUT, S_IFCHR, 0), "create a whiteout");
  restrict_mounts("/.host", READ_ONLY | NO_SETUID | NO_DEVICES);
  check(first_root = open("/", O_PATH | O_CLOEXEC), "open the root folder");
}
