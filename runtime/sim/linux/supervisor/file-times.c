/* The times of the machine's own files, on its virtual wall clock. The kernel's times are real, and stay hidden. */
#include "supervisor.h"

/* The time of the real machine's folders and devices. It is the start of 2025. */
static const struct timespec fixed_time = {1735689600, 0};

enum { SECONDS_PER_DAY = 86400, FIRST_CAPACITY = 256 };

struct file_times {
  /* The result of `private_inode`, or 0 in a free slot. */
  uint64_t inode;
  struct timespec accessed, modified, changed;
  /* Used only in a container. It must survive the same changes of the inode number as the times. */
  struct ownership ownership;
};

/* A hash table with linear probing. Entries are never removed, because the kernel does not reuse these inode numbers. */
static struct file_times *table;
static size_t capacity, count;

/* The time of the files that the simulator has created. */
SAVED static struct timespec first_start;

static struct timespec wall_time(void) {
  int64_t time = shared->now + shared->wall_clock_offset;
  return (struct timespec){time / SECOND, time % SECOND};
}

/* Called whenever the clocks have been set. */
void start_file_times(void) {
  if (first_start.tv_sec == 0) first_start = wall_time();
}

static struct file_times *slot_of(uint64_t inode) {
  const uint64_t golden_ratio = 0x9e3779b97f4a7c15;
  size_t index = (inode * golden_ratio >> 32) % capacity;
  while (table[index].inode != 0 && table[index].inode != inode) index = (index + 1) % capacity;
  return &table[index];
}

static void grow_table(void) {
  struct file_times *old = table;
  size_t old_capacity = capacity;
  capacity = capacity == 0 ? FIRST_CAPACITY : 2 * capacity;
  table = memset(resize(NULL, capacity * sizeof *table), 0, capacity * sizeof *table);
  for (size_t i = 0; i < old_capacity; i++) {
    if (old[i].inode != 0) *slot_of(old[i].inode) = old[i];
  }
  free(old);
}

/* A real file keeps the time of its last change, because Python compares it with that of the compiled module. */
static struct timespec initial_time(const struct stat *status) {
  // A container must not depend on the time of a checkout, and the simulator prepares its files before the clock starts.
  if (is_container && (!has_real_origin(status) || owner_table_of(status) == NULL)) return fixed_time;
  if (private_inode(status) != 0 && !has_real_origin(status)) return first_start;
  return S_ISREG(status->st_mode) && status->st_size > 0 && status->st_nlink > 0 ? status->st_mtim : fixed_time;
}

/* The result is valid until the next call. Changes to it are kept only for a file of the machine. */
static struct file_times *times_of(const struct stat *status) {
  static struct file_times unrecorded;
  struct timespec time = initial_time(status);
  unrecorded = (struct file_times){private_inode(status), time, time, time, {.is_unrestricted = true}};
  // A real time may be in the machine's future, and no read would then update it.
  if (has_real_origin(status)) unrecorded.accessed = fixed_time;
  if (unrecorded.inode == 0) return &unrecorded;
  if (2 * count >= capacity) grow_table();
  struct file_times *slot = slot_of(unrecorded.inode);
  if (slot->inode == 0) {
    *slot = unrecorded;
    if (is_container) slot->ownership = initial_ownership(status);
    count++;
  }
  return slot;
}

/* Like `times_of`. */
struct ownership *ownership_of(const struct stat *status) {
  return &times_of(status)->ownership;
}

/* Replaces the kernel's times in a status. */
void show_times(struct stat *status) {
  const struct file_times *times = times_of(status);
  status->st_atim = times->accessed;
  status->st_mtim = times->modified;
  status->st_ctim = times->changed;
}

/* Sets some of a file's times to the present. */
void touch_file(const struct stat *status, enum file_time which) {
  struct file_times *times = times_of(status);
  if (which & ACCESS_TIME) times->accessed = wall_time();
  if (which & MODIFICATION_TIME) times->modified = wall_time();
  if (which & CHANGE_TIME) times->changed = wall_time();
}

/* Accepts some of the kernel's times, because a program has chosen them. */
void accept_times(const struct stat *status, enum file_time which) {
  struct file_times *times = times_of(status);
  if (which & ACCESS_TIME) times->accessed = status->st_atim;
  if (which & MODIFICATION_TIME) times->modified = status->st_mtim;
}

/* Preserves the times of a project's file across a call that may have copied it, which can change its inode number. */
void keep_times(const struct stat *before, const struct stat *after) {
  struct file_times times = *times_of(before);
  bool is_separated = times.inode != private_inode(after) && S_ISREG(before->st_mode) && before->st_nlink > after->st_nlink;
  if (is_separated) times.ownership.number = 0;
  times.inode = private_inode(after);
  *times_of(after) = times;
}

/* Preserves the times of a file that a power failure has brought back. The payload has its former inode and its path. */
void inherit_times(const char *payload) {
  struct stat after;
  if (lstat(payload + sizeof after.st_ino, &after) < 0) return;
  struct stat before = after;
  memcpy(&before.st_ino, payload, sizeof before.st_ino);
  keep_times(&before, &after);
}

static bool is_later(struct timespec first, struct timespec second) {
  return first.tv_sec != second.tv_sec ? first.tv_sec > second.tv_sec : first.tv_nsec > second.tv_nsec;
}

/* Whether the simulator has created the file, and no call has changed it since. */
bool is_pristine(const struct stat *status) {
  struct timespec changed = times_of(status)->changed, prepared = is_container ? fixed_time : first_start;
  return changed.tv_sec == prepared.tv_sec && changed.tv_nsec == prepared.tv_nsec;
}

/* Whether a read updates the time of access, by the rule of `relatime` in mount(8). */
bool is_access_time_stale(const struct stat *status) {
  const struct file_times *times = times_of(status);
  bool is_latest = is_later(times->accessed, times->modified) && is_later(times->accessed, times->changed);
  return !is_latest || times->accessed.tv_sec <= wall_time().tv_sec - SECONDS_PER_DAY;
}

void transfer_file_times(void) {
  TRANSFER_ARRAY(table, capacity);
  TRANSFER(count);
}
