/*
 * The process that holds the folder of images. The folder is a file system in memory that only this process has mounted, so
 * only its user can reach it, and it disappears with ftest, however that ends.
 */
#include "checkpoint.h"
#include <sched.h>
#include <sys/mount.h>

/* Writes a line once its working folder is the new file system, and exits at the end of its input. */
_Noreturn void hold_image_folder(const char *size) {
  char byte;
  close_channel();
  enter_namespaces();
  CHECKED(unshare(CLONE_NEWNS));
  CHECKED(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL));
  CHECKED(mount("tmpfs", "/tmp", "tmpfs", MS_NOSUID | MS_NODEV, format_text("size=%s,mode=700", size)));
  CHECKED(chdir("/tmp"));
  CHECKED(write(STDOUT_FILENO, "\n", 1));
  while (read(STDIN_FILENO, &byte, 1) > 0) continue;
  _exit(0);
}
