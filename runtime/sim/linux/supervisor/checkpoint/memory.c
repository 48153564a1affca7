/* The address spaces of processes. A restore maps most pages from the image (see image-pages.c), and copies the rest. */
#include "checkpoint.h"
#include <sys/shm.h>
#include <sys/sysmacros.h>

enum { MAPPED_PAGES_MIN = 3 };

/* Fewer unchanged pages between changed ones are copied, because every restore pays for each extent. */
enum { REUSED_PAGES_MIN = 24 };

struct mapping {
  pid_t process;
  uint64_t start, end, offset;
  int protection, flags;
  enum { ANONYMOUS, MAPPED_FILE, SHARED_MEMORY, SEGMENT } kind;
  /* The index in `files`, the index of the shared memory, or the segment's id. */
  int source;
  bool is_not_forked, is_wiped_on_fork;
  struct content content;
};
TRANSIENT static LIST(struct mapping) mappings;

/* The supervisor opens each file once, and all new processes inherit it. */
struct mapped_file {
  /* Valid only while saving. */
  const char *name;
  struct blob path;
  int access, fd;
  bool has_code;
  off_t size;
  struct timespec modified;
};
TRANSIENT static LIST(struct mapped_file) files;

/* One entry of /proc/PID/smaps. */
struct listed_mapping {
  uint64_t start, end, offset;
  char permissions[5];
  dev_t device;
  ino_t inode;
  const char *path, *flags;
  bool has_own_pages;
};

static struct listed_mapping parse_mapping(char **rest) {
  struct listed_mapping listed = {0};
  unsigned major, minor;
  int path_offset = 0;
  const char *line = strsep(rest, "\n"), *details = *rest;
  sscanf(line, "%lx-%lx %4s %lx %x:%x %lu %n", &listed.start, &listed.end, listed.permissions, &listed.offset, &major,
         &minor, &listed.inode, &path_offset);
  *rest = strstr(details, "VmFlags:");
  listed.flags = strsep(rest, "\n");
  listed.device = makedev(major, minor);
  listed.path = line + path_offset;
  listed.has_own_pages = number_after(details, "Anonymous:", 10) + number_after(details, "Swap:", 10) > 0;
  return listed;
}

static int index_of_file(const char *path, int access) {
  FOR_EACH(file, files) {
    if (file->access == access && strcmp(file->name, path) == 0) return file - files.items;
  }
  // The path of a deleted file exists only during a restore.
  struct stat status = {.st_size = -1};
  stat(path, &status);
  *APPEND(files) = (struct mapped_file){path, store_text(path), access, -1, false, status.st_size, status.st_mtim};
  return files.count - 1;
}

/* See Documentation/admin-guide/mm/pagemap.rst. */
static bool is_own_page(uint64_t entry) {
  const uint64_t present = 1UL << 63, swapped = 1UL << 62, of_file = 1UL << 61;
  return (entry & (present | swapped)) != 0 && (entry & of_file) == 0;
}

/* Clears the page map's entries for code that equals its file again, as it does once its breakpoints are removed. */
static void skip_original_code(const struct mapping *mapping, int memory, uint64_t base, uint64_t *entries, size_t count) {
  static char page[PAGE_BYTES_MAX], original[PAGE_BYTES_MAX];
  if (!has_planted_breakpoints || mapping->kind != MAPPED_FILE || mapping->protection != (PROT_READ | PROT_EXEC)) return;
  int file = open(files.items[mapping->source].name, O_RDONLY);
  ssize_t length = page_bytes;
  for (size_t i = 0; i < count; i++) {
    uint64_t address = base + i * page_bytes;
    if (!is_own_page(entries[i]) || pread(memory, page, length, address) != length) continue;
    if (pread(file, original, length, mapping->offset + address - mapping->start) != length) continue;
    if (memcmp(page, original, length) == 0) entries[i] = 0;
  }
  close(file);
}

/* Stores the pages of a private mapping that the process has written. */
static void save_own_pages(struct mapping *mapping, int memory, int page_map) {
  static uint64_t entries[4096];
  for (uint64_t base = mapping->start; base < mapping->end; base += COUNT(entries) * page_bytes) {
    size_t count = (mapping->end - base) / page_bytes;
    if (count > COUNT(entries)) count = COUNT(entries);
    CHECKED(pread(page_map, entries, count * sizeof *entries, base / page_bytes * sizeof *entries));
    skip_original_code(mapping, memory, base, entries, count);
    for (size_t first = 0, next; first < count; first = next + 1) {
      next = first;
      while (next < count && is_own_page(entries[next])) next++;
      uint64_t start = base + first * page_bytes;
      store_pages(&mapping->content, memory, start, base + next * page_bytes, start, mapping->kind != ANONYMOUS);
    }
  }
}

/* Stores a mapping of an earlier image, and refers to that image for the long ranges that have not changed. */
static void save_changed_pages(struct mapping *mapping, int source, int memory, int page_map) {
  size_t count = (mapping->end - mapping->start) / page_bytes;
  uint64_t *entries = resize(NULL, count * sizeof *entries), saved_end = mapping->start;
  long length = CHECKED(pread(page_map, entries, count * sizeof *entries, mapping->start / page_bytes * sizeof *entries));
  if ((size_t)length != count * sizeof *entries) refuse_state("a process whose pages cannot be listed");
  for (size_t first = 0, next; first < count; first = next + 1) {
    next = first;
    while (next < count && !is_own_page(entries[next])) next++;
    if (next - first < REUSED_PAGES_MIN && next - first < count) continue;
    uint64_t start = mapping->start + first * page_bytes;
    struct blob pages = {mapping->offset + first * page_bytes, (next - first) * page_bytes};
    store_pages(&mapping->content, memory, saved_end, start, saved_end, false);
    add_extent(&mapping->content, (struct extent){start, pages, source});
    saved_end = start + pages.length;
  }
  store_pages(&mapping->content, memory, saved_end, mapping->end, saved_end, false);
  free(entries);
}

static struct mapping describe_mapping(pid_t process, const struct listed_mapping *listed) {
  struct mapping mapping = {.process = process, .start = listed->start, .end = listed->end, .offset = listed->offset};
  if (listed->permissions[0] == 'r') mapping.protection |= PROT_READ;
  if (listed->permissions[1] == 'w') mapping.protection |= PROT_WRITE;
  if (listed->permissions[2] == 'x') mapping.protection |= PROT_EXEC;
  mapping.flags = MAP_FIXED | (listed->permissions[3] == 's' ? MAP_SHARED : MAP_PRIVATE);
  if (strstr(listed->flags, " gd") != NULL) mapping.flags |= MAP_GROWSDOWN;
  if (strstr(listed->flags, " nr") != NULL) mapping.flags |= MAP_NORESERVE;
  mapping.is_not_forked = strstr(listed->flags, " dc") != NULL;
  mapping.is_wiped_on_fork = strstr(listed->flags, " wf") != NULL;
  return mapping;
}

static void save_mapping(pid_t process, const struct listed_mapping *listed, int memory, int page_map) {
  struct mapping mapping = describe_mapping(process, listed);
  bool is_shared = mapping.flags & MAP_SHARED;
  bool has_no_path = strstr(listed->path, " (deleted)") != NULL || is_image_device(listed->device);
  const char *path = has_no_path ? saved_path_of(listed->device, listed->inode) : listed->path;
  if (path != NULL && path[0] == '/') {
    mapping.kind = MAPPED_FILE;
    mapping.source = index_of_file(path, is_shared && strstr(listed->flags, " mw") != NULL ? O_RDWR : O_RDONLY);
    if (mapping.protection & PROT_EXEC) files.items[mapping.source].has_code = true;
  } else if (strncmp(listed->path, "/SYSV", strlen("/SYSV")) == 0) {
    if (mapping.offset != 0) refuse_state("a part of a shared memory segment");
    mapping.kind = SEGMENT;
    mapping.source = listed->inode;
  } else if (is_shared) {
    mapping.kind = SHARED_MEMORY;
    mapping.source = save_shared_mapping(listed->device, listed->inode, memory, mapping.start, mapping.end, mapping.offset);
  }
  int source = is_image_device(listed->device) ? link_earlier_image(listed->inode) : OWN_IMAGE;
  // An earlier image becomes anonymous memory. So does a library that was deleted after it was loaded, as the JVM does.
  if (source != OWN_IMAGE) save_changed_pages(&mapping, source, memory, page_map);
  else if (mapping.kind == ANONYMOUS && has_no_path) store_pages(&mapping.content, memory, mapping.start, mapping.end, mapping.start, false);
  else if (!is_shared && listed->has_own_pages) save_own_pages(&mapping, memory, page_map);
  *APPEND(mappings) = mapping;
}

struct kernel_mappings save_memory(pid_t process) {
  struct kernel_mappings kernel = {0};
  int memory = CHECKED(open(format_text("/proc/%d/mem", process), O_RDONLY));
  int page_map = CHECKED(open(format_text("/proc/%d/pagemap", process), O_RDONLY));
  for (char *rest = read_whole_file(format_text("/proc/%d/smaps", process)); *rest != 0;) {
    struct listed_mapping listed = parse_mapping(&rest);
    if (listed.start == shared_page_address() || listed.start >= address_space_end()) continue;
    bool is_vdso = strcmp(listed.path, "[vdso]") == 0;
    if (!is_vdso && strncmp(listed.path, "[vvar", strlen("[vvar")) != 0) {
      save_mapping(process, &listed, memory, page_map);
      continue;
    }
    if (is_vdso) kernel.vdso = listed.start;
    if (kernel.start == 0) kernel.start = listed.start;
    kernel.end = listed.end;
  }
  close(memory);
  close(page_map);
  return kernel;
}

/* Old memory with a new library would crash the program, and that would look like its own bug. */
static void open_mapped_file(struct mapped_file *file) {
  const char *path = bytes_of(file->path);
  struct stat status;
  file->fd = move_to_spare(checked(open(path, file->access), format_text("open %s", path)));
  CHECKED(fstat(file->fd, &status));
  bool is_same = status.st_size == file->size && memcmp(&status.st_mtim, &file->modified, sizeof file->modified) == 0;
  if (file->size >= 0 && !is_same) refuse_state(format_text("%s, which has changed", path));
}

void transfer_memory(void) {
  TRANSFER_LIST(mappings);
  TRANSFER_LIST(files);
  if (is_saving) return;
  choose_image_mapping();
  FOR_EACH(file, files) open_mapped_file(file);
}

/* Mapped pages count as anonymous. That suits the variables of a library, but a program may discard its changes to a data file. */
static bool may_map_image(const struct mapping *mapping) {
  if (!maps_image || mapping->flags & MAP_GROWSDOWN || mapping->is_wiped_on_fork) return false;
  return mapping->kind == ANONYMOUS || (files.items[mapping->source].has_code && !(mapping->protection & PROT_EXEC));
}

static void script_content(const struct mapping *mapping, int protection) {
  FOR_EACH_EXTENT(extent, mapping->content) {
    int fd = descriptor_of_extent(extent);
    if (may_map_image(mapping) && extent->pages.length >= MAPPED_PAGES_MIN * page_bytes) {
      SCRIPT(SYS_mmap, extent->position, extent->pages.length, protection, mapping->flags, fd, extent->pages.offset);
      continue;
    }
    // One call is cheaper than a fault for each page.
    if (extent->pages.length > 2 * page_bytes) SCRIPT(SYS_madvise, extent->position, extent->pages.length, MADV_POPULATE_WRITE);
    SCRIPT(SYS_pread64, fd, extent->position, extent->pages.length, extent->pages.offset);
  }
}

/* Returns the extent that has all pages of a mapping, if they may be mapped. Most libraries have two such mappings. */
static const struct extent *only_extent_of(const struct mapping *mapping) {
  if (mapping->content.count != 1 || !may_map_image(mapping)) return NULL;
  const struct extent *extent = &extents[mapping->content.first];
  return extent->pages.length == mapping->end - mapping->start ? extent : NULL;
}

static void script_source_and_content(const struct mapping *mapping) {
  uint64_t start = mapping->start, length = mapping->end - start;
  int protection = mapping->protection | (mapping->content.count > 0 ? PROT_READ | PROT_WRITE : 0);
  switch (mapping->kind) {
    case ANONYMOUS:
      SCRIPT(SYS_mmap, start, length, protection, mapping->flags | MAP_ANONYMOUS, -1);
      break;
    case MAPPED_FILE:
      SCRIPT(SYS_mmap, start, length, protection, mapping->flags, files.items[mapping->source].fd, mapping->offset);
      break;
    case SHARED_MEMORY:
      SCRIPT(SYS_mmap, start, length, protection, mapping->flags, shared_memory_descriptor(mapping->source), mapping->offset);
      break;
    case SEGMENT:
      SCRIPT(SYS_shmat, mapping->source, start);
      protection = PROT_READ | PROT_WRITE;
      break;
  }
  script_content(mapping, protection);
  if (protection != mapping->protection) SCRIPT(SYS_mprotect, start, length, mapping->protection);
}

static void script_mapping(const struct mapping *mapping) {
  uint64_t start = mapping->start, length = mapping->end - start;
  const struct extent *whole = only_extent_of(mapping);
  if (whole != NULL) SCRIPT(SYS_mmap, start, length, mapping->protection, mapping->flags, descriptor_of_extent(whole), whole->pages.offset);
  else script_source_and_content(mapping);
  if (mapping->is_not_forked) SCRIPT(SYS_madvise, start, length, MADV_DONTFORK);
  if (mapping->is_wiped_on_fork) SCRIPT(SYS_madvise, start, length, MADV_WIPEONFORK);
}

/* Adds the calls that replace all memory of a process that has just executed its file. */
void script_memory(pid_t process, struct kernel_mappings kernel) {
  SCRIPT(SYS_munmap, 0, kernel.start);
  // On arm64, the vDSO of a statically linked program ends at the shared page.
  if (kernel.end < shared_page_address()) SCRIPT(SYS_munmap, kernel.end, shared_page_address() - kernel.end);
  SCRIPT(SYS_munmap, script_area_end(), address_space_end() - script_area_end());
  FOR_EACH(mapping, mappings) {
    if (mapping->process == process) script_mapping(mapping);
  }
}

void close_mapped_files(void) {
  FOR_EACH(file, files) close(file->fd);
}
