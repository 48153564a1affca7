/*
 * Anonymous memory that a restore maps privately from the image, so that only the pages which a run writes are copied.
 *
 * Two calls could tell the difference. madvise would bring back the image's data instead of zeros, and mremap would extend
 * the mapping with other data, or refuse a range that now has several mappings. They therefore stop in restored processes,
 * and their range becomes anonymous first. These stops take no virtual time, so they do not change the schedule.
 */
#include "checkpoint.h"
#include <sys/ioctl.h>
#include <sys/sysmacros.h>

/* The argument of the ioctl PROCMAP_QUERY of Linux 6.11, which older headers do not declare. */
struct area {
  uint64_t size, query_flags, query_address;
  uint64_t start, end, flags, page_size, offset, inode;
  uint32_t major, minor;
  uint64_t unused[3];
};
#define QUERY_AREA _IOWR('f', 17, struct area)
enum { PROTECTION_FLAGS = PROT_READ | PROT_WRITE | PROT_EXEC, COVERING_OR_NEXT = 0x10 };

bool maps_image;
static dev_t image_device;

/* Finds the first mapping that ends after the address. `maps` is an open /proc/PID/maps. */
static bool find_area(int maps, uint64_t address, struct area *area) {
  *area = (struct area){.size = sizeof *area, .query_flags = COVERING_OR_NEXT, .query_address = address};
  return ioctl(maps, QUERY_AREA, area) == 0;
}

/* An older kernel could only list all mappings at each stop, which would cost more than copying the pages. */
void choose_image_mapping(void) {
  struct stat status;
  struct area area;
  int maps = CHECKED(open("/proc/self/maps", O_RDONLY));
  maps_image = find_area(maps, 0, &area);
  close(maps);
  CHECKED(fstat(image, &status));
  image_device = status.st_dev;
}

bool is_image_device(dev_t device) {
  return maps_image && device == image_device;
}

static bool is_from_image(const struct area *area) {
  return is_image_device(makedev(area->major, area->minor));
}

static int open_process_file(const struct thread *thread, const char *name) {
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/%s", thread->id, name);
  return CHECKED(open(path, O_RDONLY));
}

static void execute_first(struct thread *thread, struct call call) {
  long result = execute_before_call(thread, call);
  errno = -result;
  check(result, "replace the memory of a restored process");
}

static void replace_with_zeros(struct thread *thread, uint64_t start, uint64_t end, int protection) {
  const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED | MAP_NORESERVE;
  execute_first(thread, (struct call){SYS_mmap, {start, end - start, protection, flags, -1}});
}

/* The range may be huge and mostly unused, so only the pages with data are kept. */
static void replace_with_copy(struct thread *thread, uint64_t start, uint64_t end, int protection) {
  static char page[PAGE_BYTES_MAX];
  LIST(uint64_t) addresses = {0};
  char *pages = NULL;
  int memory = open_process_file(thread, "mem");
  for (uint64_t address = start; address < end; address += page_bytes) {
    CHECKED(pread(memory, page, page_bytes, address));
    if (is_zero_page(page)) continue;
    pages = grow_list(pages, addresses.count, page_bytes);
    memcpy(pages + addresses.count * page_bytes, page, page_bytes);
    *APPEND(addresses) = address;
  }
  replace_with_zeros(thread, start, end, PROT_READ | PROT_WRITE);
  for (size_t i = 0; i < addresses.count; i++) {
    CHECKED(write_memory(thread, addresses.items[i], pages + i * page_bytes, page_bytes));
  }
  execute_first(thread, (struct call){SYS_mprotect, {start, end - start, protection}});
  free(addresses.items);
  free(pages);
  close(memory);
}

static void prepare_advice(struct thread *thread, int maps, uint64_t start, uint64_t end) {
  bool discards = (int)thread->call.arguments[2] == MADV_DONTNEED;
  for (struct area area; start < end && find_area(maps, start, &area) && area.start < end; start = area.end) {
    if (!is_from_image(&area)) continue;
    uint64_t from = area.start > start ? area.start : start, to = area.end < end ? area.end : end;
    (discards ? replace_with_zeros : replace_with_copy)(thread, from, to, area.flags & PROTECTION_FLAGS);
  }
}

/* Joins the parts of what would be one anonymous mapping. The kernel may keep them apart even if none is from the image. */
static void prepare_remapping(struct thread *thread, int maps, uint64_t start, uint64_t end) {
  struct area first, area;
  if (!find_area(maps, start, &first) || (first.end >= end && !is_from_image(&first))) return;
  for (uint64_t address = start; address < end; address = area.end) {
    if (!find_area(maps, address, &area) || area.start > address || area.flags != first.flags) return;
    bool is_anonymous = area.major == 0 && area.minor == 0;
    if (!is_anonymous && !is_from_image(&area)) return;
  }
  replace_with_copy(thread, start, end, first.flags & PROTECTION_FLAGS);
}

/* Called at the entry of madvise or mremap, which the kernel can then execute. */
void detach_from_image(struct thread *thread) {
  thread->has_executed_call = false;
  uint64_t start = thread->call.arguments[0], end = round_up_to_page(start + thread->call.arguments[1]);
  if (start % page_bytes != 0 || end <= start) return;
  int maps = open_process_file(thread, "maps");
  (thread->call.number == SYS_mremap ? prepare_remapping : prepare_advice)(thread, maps, start, end);
  close(maps);
}
