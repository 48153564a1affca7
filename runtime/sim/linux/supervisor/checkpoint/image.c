/* The file of an image: a header, then blobs in any order, then the extents and the records that `transfer` has written. */
#include "checkpoint.h"
#include <sys/sendfile.h>

enum { IMAGE_BYTES_MAX = 1 << 30, CHUNK_BYTES = 1 << 20 };

struct header {
  struct blob records, extents;
};

bool is_saving;
int image;
const char *image_path;
TRANSIENT struct extent *extents;

TRANSIENT static size_t extent_count;
static off_t image_length;
static char *mapped_image;
TRANSIENT static char *records;
TRANSIENT static size_t records_length, records_capacity;

long checked(long result, const char *action) {
  check(result, action);
  return result;
}

/* Makes room for one more item, and clears it. The capacity is the next power of two. */
void *grow_list(void *items, size_t count, size_t item_size) {
  if ((count & (count - 1)) == 0) items = resize(items, (count == 0 ? 1 : 2 * count) * item_size);
  memset((char *)items + count * item_size, 0, item_size);
  return items;
}

/* `state` is a noun phrase. */
_Noreturn void refuse_state(const char *state) {
  errno = 0;
  fail(format_text("%s %s", is_saving ? "save" : "restore", state));
}

void create_image(const char *path) {
  image_length = sizeof(struct header);
  image_path = path;
  is_saving = true;
  // Processes may still map an earlier image of this name.
  unlinkat(IMAGE_FOLDER, path, 0);
  image = checked(openat(IMAGE_FOLDER, path, O_CREAT | O_EXCL | O_WRONLY, 0600), "create an image");
}

void open_image(const char *path) {
  image_path = path;
  image = checked(openat(IMAGE_FOLDER, path, O_RDONLY), "open an image");
  image_length = CHECKED(lseek(image, 0, SEEK_END));
  mapped_image = (char *)CHECKED(mmap(NULL, image_length, PROT_READ, MAP_SHARED, image, 0));
  const struct header *header = (const struct header *)mapped_image;
  records = mapped_image + header->records.offset;
  extents = (struct extent *)(mapped_image + header->extents.offset);
}

void close_image(void) {
  if (is_saving) {
    struct header header;
    header.records = store_bytes(records, records_length);
    header.extents = store_bytes(extents, extent_count * sizeof *extents);
    CHECKED(pwrite(image, &header, sizeof header, 0));
  } else {
    munmap(mapped_image, image_length);
  }
  close(image);
}

void transfer(void *bytes, size_t length) {
  if (length == 0) return;
  if (is_saving && records_length + length > records_capacity) {
    records_capacity = 2 * (records_length + length);
    records = resize(records, records_capacity);
  }
  if (is_saving) memcpy(records + records_length, bytes, length);
  else memcpy(bytes, records + records_length, length);
  records_length += length;
}

/* Transfers allocated memory, and returns its address, which is a new one after a restore. */
void *transfer_block(void *bytes, size_t length) {
  if (!is_saving) bytes = length == 0 ? NULL : resize(NULL, length);
  transfer(bytes, length);
  return bytes;
}

static struct blob store_aligned(const void *bytes, size_t length, size_t alignment) {
  struct blob blob = {(image_length + alignment - 1) / alignment * alignment, length};
  image_length = blob.offset + length;
  if (image_length > IMAGE_BYTES_MAX) refuse_state("more than 1 GiB of memory and files");
  for (size_t done = 0; done < length;) {
    done += checked(pwrite(image, (const char *)bytes + done, length - done, blob.offset + done), "write an image");
  }
  return blob;
}

struct blob store_bytes(const void *bytes, size_t length) {
  return store_aligned(bytes, length, sizeof(uint64_t));
}

struct blob store_text(const char *text) {
  return store_bytes(text, strlen(text) + 1);
}

/* Valid only during a restore. */
const char *bytes_of(struct blob blob) {
  return mapped_image + blob.offset;
}

uint64_t round_up_to_page(uint64_t bytes) {
  return (bytes + page_bytes - 1) / page_bytes * page_bytes;
}

bool is_zero_page(const char *page) {
  static const char zeros[PAGE_BYTES_MAX];
  return memcmp(page, zeros, page_bytes) == 0;
}

void add_extent(struct content *content, struct extent extent) {
  if (content->count == 0) {
    content->first = extent_count;
  } else {
    struct extent *last = &extents[extent_count - 1];
    if (last->source == extent.source && last->position + last->pages.length == extent.position) {
      last->pages.length += extent.pages.length;
      return;
    }
  }
  extents = grow_list(extents, extent_count, sizeof *extents);
  extents[extent_count++] = extent;
  content->count++;
}

/*
 * Adds a range of a file, as far as it can be read, to the content at `position`. Nothing else may be stored between two
 * additions to one content.
 */
void store_pages(struct content *content, int fd, uint64_t start, uint64_t end, uint64_t position, bool keeps_zeros) {
  static char chunk[CHUNK_BYTES];
  while (start < end) {
    long count = pread(fd, chunk, end - start < sizeof chunk ? end - start : sizeof chunk, start);
    // The pages of a mapping beyond the end of its file cannot be read.
    if (count == 0 || (count < 0 && errno == EIO)) return;
    size_t length = round_up_to_page(checked(count, "read memory or a file"));
    memset(chunk + count, 0, length - count);
    for (size_t first = 0, next; first < length; first = next + page_bytes) {
      next = first;
      while (next < length && (keeps_zeros || !is_zero_page(chunk + next))) next += page_bytes;
      if (next == first) continue;
      add_extent(content, (struct extent){position + first, store_aligned(chunk + first, next - first, page_bytes), OWN_IMAGE});
    }
    start += length;
    position += length;
  }
}

/* Keeps holes, and also pages of zeros, because programs can tell the two apart. */
struct content store_file(int fd) {
  struct content content = {0};
  for (off_t start, end = 0; (start = lseek(fd, end, SEEK_DATA)) >= 0;) {
    end = CHECKED(lseek(fd, start, SEEK_HOLE));
    store_pages(&content, fd, start, end, start, true);
  }
  return content;
}

/*
 * Fills a new file, and returns its size. It may end up longer than it was, because it gets whole pages. sendfile is faster than
 * writing from `mapped_image`, whose pages would first have to be mapped.
 */
off_t write_content(int fd, struct content content) {
  off_t size = 0;
  FOR_EACH_EXTENT(extent, content) {
    if ((off_t)extent->position != size) CHECKED(lseek(fd, extent->position, SEEK_SET));
    // A signal may end a call early.
    for (off_t offset = extent->pages.offset, end = offset + extent->pages.length; offset < end;) {
      if (checked(sendfile(fd, image, &offset, end - offset), "write a file") == 0) refuse_state("an incomplete image");
    }
    size = extent->position + extent->pages.length;
  }
  return size;
}
