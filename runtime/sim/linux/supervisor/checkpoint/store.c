/*
 * The process that holds the folder of images. The folder is a file system in memory that only this process has mounted, so
 * only its user can reach it, and it disappears with ftest, however that ends.
 *
 * An overlay cannot use a file system of another namespace, so shared volumes are in a real folder, which this process removes.
 */
#include "checkpoint.h"
#include <ftw.h>
#include <sched.h>
#include <sys/mount.h>

enum { OPEN_FOLDERS_MAX = 16 };

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *walk) {
  (void)status, (void)type, (void)walk;
  remove(path);
  return 0;
}

static int mount_folder(const char *size, const char *options) {
  return mount("tmpfs", "/tmp", "tmpfs", MS_NOSUID | MS_NODEV, format_text("size=%s,mode=700%s", size, options));
}

/*
 * Writes a line once its working folder is the new file system, and exits at the end of its input. The link `volumes` in it
 * names a new real folder, unless mkdtemp(3) fails with the template.
 */
_Noreturn void hold_image_folder(const char *size, char *template) {
  char byte;
  close_channel();
  enter_namespaces();
  CHECKED(unshare(CLONE_NEWNS));
  CHECKED(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL));
  const char *volumes = mkdtemp(template);
  // Huge pages are mapped and unmapped ten times as fast. A kernel may lack them.
  if (mount_folder(size, ",huge=always") < 0) CHECKED(mount_folder(size, ""));
  CHECKED(chdir("/tmp"));
  if (volumes != NULL) CHECKED(symlink(volumes, "volumes"));
  CHECKED(write(STDOUT_FILENO, "\n", 1));
  while (read(STDIN_FILENO, &byte, 1) > 0) continue;
  CHECKED(umount2("/tmp", MNT_DETACH));
  if (volumes != NULL) nftw(volumes, remove_entry, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS);
  _exit(0);
}
