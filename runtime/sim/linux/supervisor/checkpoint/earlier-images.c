/*
 * A machine that has been restored still maps most of its pages from images. Its next image refers to those pages instead of
 * copying them. It gets a hard link to each such earlier image, so that it outlives their checkpoints.
 */
#include "checkpoint.h"

/* Each link keeps a whole image in memory, although a long chain of checkpoints uses less and less of it. */
enum { LINKS_MAX = 12 };

struct image_file {
  ino_t inode;
  char path[512];
  /* Valid only during a restore. */
  int fd;
};

/* The images that the processes map. */
static LIST(struct image_file) mapped;

/* The earlier images to which the image of this transfer refers. */
TRANSIENT static LIST(struct image_file) links;

/* Returns false if the file's checkpoint has been removed or made again. */
static bool add_link(const struct image_file *file) {
  struct image_file link = {.inode = file->inode};
  struct stat status;
  const char *slash = strrchr(image_path, '/');
  int folder_length = slash == NULL ? 0 : slash + 1 - image_path;
  snprintf(link.path, sizeof link.path, "%.*s@%lu.image", folder_length, image_path, file->inode);
  if (linkat(IMAGE_FOLDER, file->path, IMAGE_FOLDER, link.path, 0) < 0) return false;
  if (fstatat(IMAGE_FOLDER, link.path, &status, 0) < 0 || status.st_ino != file->inode) return false;
  *APPEND(links) = link;
  return true;
}

/* Returns the `source` of an extent in a mapped image, or OWN_IMAGE if its pages must be copied. */
int link_earlier_image(ino_t inode) {
  FOR_EACH(link, links) {
    if (link->inode == inode) return link - links.items + 1;
  }
  FOR_EACH(file, mapped) {
    if (file->inode == inode && links.count < LINKS_MAX && add_link(file)) return links.count;
  }
  return OWN_IMAGE;
}

void transfer_earlier_images(void) {
  TRANSFER_LIST(links);
  if (is_saving) return;
  struct stat status;
  CHECKED(fstat(image, &status));
  struct image_file *own = APPEND(mapped);
  own->inode = status.st_ino;
  snprintf(own->path, sizeof own->path, "%s", image_path);
  FOR_EACH(link, links) {
    link->fd = move_to_spare(checked(openat(IMAGE_FOLDER, link->path, O_RDONLY), "open an earlier image"));
    *APPEND(mapped) = *link;
  }
}

int descriptor_of_extent(const struct extent *extent) {
  return extent->source == OWN_IMAGE ? image : links.items[extent->source - 1].fd;
}

void close_earlier_images(void) {
  FOR_EACH(link, links) close(link->fd);
}
