/*
 * Makes an image the root folder. Its overlay is mounted on top of the former root, so no path leads to the real machine's
 * files any longer. Only the supervisor keeps a descriptor of that root, and programs may not look at its descriptors.
 */
#include "container.h"
#include <sys/mount.h>

SAVED bool is_container;

/* `layers` is the folder of an overlay that has the mount points. An upgrade calls this again, and covers the old image. */
void enter_image(const char *layers) {
  static const char *const kept_folders[] = {"/proc", "/dev", "/sys", "/.ftest"};
  check(chdir(layers), "enter an image");
  bind_mount("merged", "root");
  // The recursive mount of /.ftest must not copy the new root into itself.
  check(mount(NULL, "root", NULL, MS_UNBINDABLE, NULL), "enter an image");
  check(chdir("root"), "enter an image");
  for (size_t i = 0; i < COUNT(kept_folders); i++) bind_mount(kept_folders[i], kept_folders[i] + strlen("/"));
  check(mount(".", "/", NULL, MS_MOVE, NULL), "make an image the root folder");
  check(chroot("."), "make an image the root folder");
}
