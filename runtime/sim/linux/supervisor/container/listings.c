/*
 * Lists folders in an order that does not depend on the real file system. As in ext4, the order is that of a hash of the names,
 * and the position of a descriptor is a hash. It therefore stays valid while entries are added or removed.
 */
#include "container.h"
#include <dirent.h>
#include <stddef.h>

/* "." and ".." come first. Every file system accepts positions of 31 bits. */
enum { FIRST_HASH = 2, HASHES = 1 << 30, END_POSITION = FIRST_HASH + HASHES, BATCH_BYTES_MAX = 65536 };

/* The latest listing. A large folder needs many calls. */
static struct entry {
  off_t position;
  char *name;
} *entries;
static size_t entry_count, entry_capacity;
static uint64_t listed_inode;

/* FNV-1a. */
static off_t position_of(const char *name) {
  if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0) return strlen(name) - 1;
  uint32_t hash = 2166136261;
  for (; *name != '\0'; name++) hash = (hash ^ (unsigned char)*name) * 16777619;
  return FIRST_HASH + hash % HASHES;
}

static int compare_entries(const void *a, const void *b) {
  const struct entry *first = a, *second = b;
  return first->position != second->position ? first->position - second->position : strcmp(first->name, second->name);
}

static bool is_root_folder(const struct stat *status) {
  struct stat root;
  return stat("/", &root) == 0 && private_inode(&root) == private_inode(status);
}

/* Returns false if the folder cannot be read. */
static bool read_entries(const struct descriptor *folder) {
  char link[32];
  snprintf(link, sizeof link, "/proc/self/fd/%d", folder->copy);
  DIR *stream = opendir(link);
  if (stream == NULL) return false;
  while (entry_count > 0) free(entries[--entry_count].name);
  for (const struct dirent *found; (found = readdir(stream)) != NULL;) {
    if (strcmp(found->d_name, ".ftest") == 0 && is_root_folder(&folder->status)) continue;
    if (entry_count == entry_capacity) entries = resize(entries, (entry_capacity = 2 * entry_capacity + 64) * sizeof *entries);
    size_t size = strlen(found->d_name) + 1;
    entries[entry_count++] = (struct entry){position_of(found->d_name), memcpy(resize(NULL, size), found->d_name, size)};
  }
  closedir(stream);
  if (entry_count > 0) qsort(entries, entry_count, sizeof *entries, compare_entries);
  listed_inode = private_inode(&folder->status);
  return true;
}

static size_t record_length(const struct entry *entry) {
  return (offsetof(struct dirent64, d_name) + strlen(entry->name) + 1 + 7) / 8 * 8;
}

static off_t position_at(size_t index) {
  return index < entry_count ? entries[index].position : END_POSITION;
}

/* Entries with the same hash must be in one batch, because no position lies between them. */
static size_t group_length(size_t first) {
  size_t length = 0;
  for (size_t i = first; position_at(i) == entries[first].position; i++) length += record_length(&entries[i]);
  return length;
}

/* Returns the record's length, or 0 if the entry has gone. The older call has the type at the end of the record. */
static size_t write_record(int folder, size_t index, bool is_older_call, char *record) {
  const struct entry *entry = &entries[index];
  struct stat status;
  if (fstatat(folder, entry->name, &status, AT_SYMLINK_NOFOLLOW) < 0) return 0;
  size_t length = record_length(entry), type_offset = offsetof(struct dirent64, d_type);
  struct dirent64 header = {private_inode(&status) == 0 ? 1 : visible_number(&status), position_at(index + 1), .d_reclen = length};
  memcpy(memset(record, 0, length), &header, type_offset);
  strcpy(record + (is_older_call ? type_offset : offsetof(struct dirent64, d_name)), entry->name);
  record[is_older_call ? length - 1 : type_offset] = IFTODT(status.st_mode);
  return length;
}

static long list_batch(struct thread *thread, const struct descriptor *folder) {
  static char batch[BATCH_BYTES_MAX];
  off_t position = lseek(folder->copy, 0, SEEK_CUR);
  if (position < 0) return -errno;
  if (position >= END_POSITION) return 0;
  if ((position == 0 || listed_inode != private_inode(&folder->status)) && !read_entries(folder)) return -errno;

  size_t capacity = (uint32_t)thread->call.arguments[2], length = 0, index = 0;
  if (capacity > sizeof batch) capacity = sizeof batch;
  while (position_at(index) < position) index++;
  for (; index < entry_count && length + group_length(index) <= capacity; index++) {
    length += write_record(folder->copy, index, thread->call.number == SYS_getdents, batch + length);
  }
  if (length == 0 && index < entry_count) return -EINVAL;
  if (write_memory(thread, thread->call.arguments[1], batch, length) != (long)length) return -EFAULT;
  check(lseek(folder->copy, position_at(index), SEEK_SET), "move within a folder");
  return length;
}

void handle_getdents(struct thread *thread) {
  struct descriptor folder;
  if (!inspect(thread, 0, &folder)) return;
  if (S_ISDIR(folder.status.st_mode) && private_inode(&folder.status) != 0) finish_call(thread, list_batch(thread, &folder));
  else proceed(thread);
  close(folder.copy);
}
