/* The descriptor tables of processes and of the supervisor, with their locks and the entries of their epoll instances. */
#include "checkpoint.h"
#include <linux/kcmp.h>
#include <sys/epoll.h>
#include <sys/file.h>

struct slot {
  pid_t process;
  int number, open_file;
  bool closes_on_exec;
};
TRANSIENT static LIST(struct slot) slots;

struct lock {
  pid_t process;
  int number;
  enum { POSIX_LOCK, OPEN_FILE_LOCK, WHOLE_FILE_LOCK } kind;
  struct flock range;
};
TRANSIENT static LIST(struct lock) locks;

/* The oldest process that has an epoll instance adds its entries. */
struct epoll_entry {
  pid_t process;
  int epoll, number;
  /* The entry's place among those that have an unreported event, from 1, or 0. */
  int ready_rank;
  struct epoll_event event;
};
TRANSIENT static LIST(struct epoll_entry) entries;

/* A variable of the supervisor that is to get a descriptor once the processes exist. */
struct own_descriptor {
  int *variable;
  int open_file;
};
TRANSIENT static LIST(struct own_descriptor) own_descriptors;

/* From this number on, no process has a descriptor, and the supervisor keeps those that new processes inherit. */
static int first_spare_descriptor = 64;

static struct epoll_event events[16384];

int move_to_spare(int fd) {
  int moved = CHECKED(fcntl(fd, F_DUPFD, first_spare_descriptor));
  close(fd);
  return moved;
}

static void save_locks(const struct slot *slot, const char *info) {
  for (const char *line = info; (line = strstr(line + 1, "\nlock:")) != NULL;) {
    char kind[16] = "", type[16] = "";
    long start = 0, last = -1;
    sscanf(line, " lock: %*s %15s %*s %15s %*s %*s %ld %ld", kind, type, &start, &last);
    struct lock lock = {.process = slot->process, .number = slot->number};
    if (strcmp(kind, "OFDLCK") == 0) lock.kind = OPEN_FILE_LOCK;
    else if (strcmp(kind, "FLOCK") == 0) lock.kind = WHOLE_FILE_LOCK;
    else if (strcmp(kind, "POSIX") != 0) refuse_state("a lease on a file");
    lock.range.l_type = strcmp(type, "WRITE") == 0 ? F_WRLCK : F_RDLCK;
    lock.range.l_start = start;
    lock.range.l_len = last < 0 ? 0 : last - start + 1;
    *APPEND(locks) = lock;
  }
}

/* The kernel lists entries by the addresses of their files, which differ between boots. */
static int compare_entries(const void *a, const void *b) {
  const struct epoll_entry *first = a, *second = b;
  return first->ready_rank != second->ready_rank ? first->ready_rank - second->ready_rank : first->number - second->number;
}

static void save_epoll_entries(const struct slot *slot, int copy, const char *info) {
  if (strstr(info, "tfd:") == NULL) return;
  size_t first = entries.count;
  int ready_count = CHECKED(epoll_wait(copy, events, COUNT(events), 0));
  for (const char *line = info; (line = strstr(line + 1, "tfd:")) != NULL;) {
    struct epoll_entry entry = {.process = slot->process, .epoll = slot->number, .number = number_after(line, "tfd:", 10)};
    struct kcmp_epoll_slot target = {entry.epoll, entry.number, 0};
    if (syscall(SYS_kcmp, entry.process, entry.process, KCMP_EPOLL_TFD, entry.number, &target) != 0) {
      refuse_state("an epoll entry whose descriptor has been closed");
    }
    entry.event.events = number_after(line, "events:", 16);
    entry.event.data.u64 = number_after(line, "data:", 16);
    for (int i = 0; i < ready_count; i++) {
      if (events[i].data.u64 == entry.event.data.u64) entry.ready_rank = i + 1;
    }
    *APPEND(entries) = entry;
  }
  qsort(entries.items + first, entries.count - first, sizeof *entries.items, compare_entries);
}

static bool is_in_slot(int open_file) {
  FOR_EACH(slot, slots) {
    if (slot->open_file == open_file) return true;
  }
  return false;
}

void save_descriptors(const struct thread *leader) {
  int *numbers;
  size_t count = list_numbers(format_text("/proc/%d/fd", leader->id), &numbers);
  for (size_t i = 0; i < count; i++) {
    const char *info = read_whole_file(format_text("/proc/%d/fdinfo/%d", leader->id, numbers[i]));
    int copy = copy_descriptor(leader, numbers[i]);
    struct slot slot = {leader->id, numbers[i], list_open_file(copy), number_after(info, "flags:", 8) & O_CLOEXEC};
    if (slot.number >= first_spare_descriptor) first_spare_descriptor = slot.number + 1;
    save_locks(&slot, info);
    if (!is_in_slot(slot.open_file)) save_epoll_entries(&slot, copy, info);
    *APPEND(slots) = slot;
  }
}

/* Transfers a descriptor of the supervisor. The variable must not move until the restore ends. */
void transfer_descriptor(int *variable) {
  int open_file = is_saving ? list_open_file(*variable) : 0;
  TRANSFER(open_file);
  *APPEND(own_descriptors) = (struct own_descriptor){variable, open_file};
}

void restore_own_descriptors(void) {
  FOR_EACH(own, own_descriptors) *own->variable = CHECKED(fcntl(descriptor_of_open_file(own->open_file), F_DUPFD_CLOEXEC, 0));
}

void transfer_descriptor_tables(void) {
  TRANSFER(first_spare_descriptor);
  TRANSFER_LIST(slots);
  TRANSFER_LIST(locks);
  TRANSFER_LIST(entries);
}

/* Runs in the new process, because an epoll entry for a signalfd follows the signals of the process that added it. */
void install_descriptors(pid_t process) {
  FOR_EACH(slot, slots) {
    if (slot->process == process) descriptor_of_open_file(slot->open_file);
  }
  CHECKED(syscall(SYS_close_range, 0, first_spare_descriptor - 1, 0));
  FOR_EACH(slot, slots) {
    if (slot->process == process) CHECKED(dup2(descriptor_of_open_file(slot->open_file), slot->number));
  }
  FOR_EACH(entry, entries) {
    if (entry->process != process) continue;
    CHECKED(epoll_ctl(entry->epoll, EPOLL_CTL_ADD, entry->number, &entry->event));
    // Adding an entry reports an edge that the program has already seen.
    if (entry->ready_rank == 0) CHECKED(epoll_wait(entry->epoll, events, COUNT(events), 0));
  }
}

static void script_lock(const struct lock *lock) {
  if (lock->kind == WHOLE_FILE_LOCK) {
    SCRIPT(SYS_flock, lock->number, LOCK_NB | (lock->range.l_type == F_WRLCK ? LOCK_EX : LOCK_SH));
  } else {
    int command = lock->kind == POSIX_LOCK ? F_SETLK : F_OFD_SETLK;
    SCRIPT(SYS_fcntl, lock->number, command, script_data(&lock->range, sizeof lock->range));
  }
}

/* Closing any descriptor of a file releases its POSIX locks, so they come last. */
void script_descriptors(pid_t process) {
  SCRIPT(SYS_close_range, first_spare_descriptor, ~0U);
  FOR_EACH(slot, slots) {
    if (slot->process == process && slot->closes_on_exec) SCRIPT(SYS_fcntl, slot->number, F_SETFD, FD_CLOEXEC);
  }
  FOR_EACH(lock, locks) {
    if (lock->process == process) script_lock(lock);
  }
}
