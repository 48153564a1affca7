/*
 * Reports the visits of instructions that the simulator chooses for each executable, and stalls a thread there if it says so.
 *
 * Until a thread stalls, a run must be the same without these breakpoints. They therefore take no virtual time and no random number, end
 * no step, and are in neither the tape nor the image of a checkpoint. The simulator chooses none on arm64.
 */
#include "supervisor.h"

enum { TRAP = 0xcc, CHUNK_BYTES = 65536 };

bool has_planted_breakpoints;

/* Set until the machine has a second thread, if visits are to be counted only from then on. */
SAVED bool defers_counting;

/* The values of `kind`. A visit of a counted breakpoint may cause a stall, so only the thread's own run may make one. */
enum { ONE_SHOT, COUNTED, REMOVED };

struct breakpoint {
  /* The distance from the executable's entry point. */
  int32_t offset;
  uint8_t original_byte, kind;
};

/* Sorted by offset. */
struct breakpoint_list {
  struct breakpoint *items;
  size_t count;
};

static struct breakpoint_table {
  struct stat file;
  /* The simulator's number for the executable. */
  int64_t id;
  struct breakpoint_list list;
  struct breakpoint_table *next;
} *tables;

static bool is_same_file(const struct stat *a, const struct stat *b) {
  return a->st_dev == b->st_dev && a->st_ino == b->st_ino && memcmp(&a->st_ctim, &b->st_ctim, sizeof a->st_ctim) == 0;
}

/* Returns NULL if the process has ended. */
static struct breakpoint_table *table_of(pid_t process) {
  char link[32], path[PATH_MAX] = "";
  struct stat file;
  snprintf(link, sizeof link, "/proc/%d/exe", process);
  if (stat(link, &file) < 0 || readlink(link, path, sizeof path - 1) < 0) return NULL;
  for (struct breakpoint_table *table = tables; table != NULL; table = table->next) {
    if (is_same_file(&table->file, &file)) return table;
  }
  struct frame answer;
  struct breakpoint *items = ask_out_of_band((struct frame){EXECUTED, strlen(path), {process}}, path, &answer);
  struct breakpoint_table *table = resize(NULL, sizeof *table);
  *table = (struct breakpoint_table){file, answer.values[0], {items, answer.length / sizeof *items}, tables};
  return tables = table;
}

/* The machine's /proc is read-only, so this uses a second one that has no mount point. Returns -1 if the kernel refuses. */
static int open_memory(pid_t process) {
  enum { CLOSE_ON_EXEC = 1, CREATE = 6, NO_SETUID_DEVICES_OR_EXEC = 14 };
  static int proc = -1;
  if (proc < 0) {
    int context = syscall(SYS_fsopen, "proc", CLOSE_ON_EXEC);
    syscall(SYS_fsconfig, context, CREATE, NULL, NULL, 0);
    proc = syscall(SYS_fsmount, context, CLOSE_ON_EXEC, NO_SETUID_DEVICES_OR_EXEC);
    close(context);
  }
  char path[32];
  snprintf(path, sizeof path, "%d/mem", process);
  return openat(proc, path, O_WRONLY | O_CLOEXEC);
}

/* Returns the last breakpoint that one write can include without copying a page that has none. */
static const struct breakpoint *last_of_chunk(const struct thread *leader, const struct breakpoint *first,
                                              const struct breakpoint *end) {
  const struct breakpoint *last = first;
  for (; last + 1 < end && last[1].offset - first->offset < CHUNK_BYTES; last++) {
    uint64_t page_end = (leader->entry_point + last->offset) | (page_bytes - 1);
    if (leader->entry_point + last[1].offset > page_end + page_bytes) break;
  }
  return last;
}

static void write_chunk(const struct thread *leader, int memory, const struct breakpoint *first, const struct breakpoint *last,
                        bool plants) {
  static uint8_t code[CHUNK_BYTES];
  uint64_t start = leader->entry_point + first->offset;
  long length = last->offset - first->offset + 1;
  if (read_memory(leader, start, code, length) != length) return;
  for (const struct breakpoint *each = first; each <= last; each++) {
    uint8_t *byte = &code[each->offset - first->offset];
    bool is_due = each->kind == ONE_SHOT || (each->kind == COUNTED && !defers_counting);
    if (plants && is_due && *byte == each->original_byte) *byte = TRAP;
    if (!plants && *byte == TRAP) *byte = each->original_byte;
  }
  if (pwrite(memory, code, length, start) == length) return;
  for (const struct breakpoint *each = first; each <= last; each++) {
    patch_code(leader, leader->entry_point + each->offset, code[each->offset - first->offset], 1);
  }
}

static void write_all(const struct thread *leader, struct breakpoint_list list, bool plants) {
  if (list.count == 0) return;
  has_planted_breakpoints = true;
  int memory = open_memory(leader->id);
  for (const struct breakpoint *first = list.items, *end = first + list.count, *last; first < end; first = last + 1) {
    last = last_of_chunk(leader, first, end);
    write_chunk(leader, memory, first, last, plants);
  }
  close(memory);
}

/* Called after an exec and after a restore. */
void plant_breakpoints(struct thread *leader) {
  // A process without an entry point is still a copy of the supervisor.
  leader->breakpoints = leader->entry_point != 0 ? table_of(leader->id) : NULL;
  if (leader->breakpoints != NULL) write_all(leader, leader->breakpoints->list, true);
}

/* Called when a thread has started another thread or a process. */
void begin_counting(void) {
  if (!defers_counting) return;
  defers_counting = false;
  for (const struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread == thread->leader && thread->breakpoints != NULL) write_all(thread, thread->breakpoints->list, true);
  }
}

bool has_breakpoints(const struct thread *thread) {
  return thread->leader->breakpoints != NULL && thread->leader->breakpoints->list.count > 0;
}

void remove_breakpoints(const struct thread *leader) {
  if (has_breakpoints(leader)) write_all(leader, leader->breakpoints->list, false);
}

/* An added breakpoint replaces one with the same offset. */
static void merge(struct breakpoint_list *list, struct breakpoint_list added) {
  struct breakpoint *merged = resize(NULL, (list->count + added.count + 1) * sizeof *merged);
  size_t count = 0, old = 0;
  for (size_t i = 0; i < added.count; i++) {
    for (; old < list->count && list->items[old].offset <= added.items[i].offset; old++) {
      if (list->items[old].offset < added.items[i].offset) merged[count++] = list->items[old];
    }
    merged[count++] = added.items[i];
  }
  while (old < list->count) merged[count++] = list->items[old++];
  free(list->items);
  *list = (struct breakpoint_list){merged, count};
}

/* Adds breakpoints to an executable, and to the processes that run it. */
void add_breakpoints(int64_t id, void *items, size_t bytes) {
  struct breakpoint_list added = {items, bytes / sizeof *added.items};
  for (struct breakpoint_table *table = tables; table != NULL; table = table->next) {
    if (table->id != id) continue;
    merge(&table->list, added);
    for (const struct thread *thread = threads; thread != NULL; thread = thread->next) {
      if (thread == thread->leader && thread->breakpoints == table) write_all(thread, added, true);
    }
  }
}

static int compare_offsets(const void *offset, const void *item) {
  int64_t wanted = *(const int64_t *)offset, found = ((const struct breakpoint *)item)->offset;
  return (wanted > found) - (wanted < found);
}

/* Returns NULL unless the thread's process has a trap of the supervisor at the address. */
static struct breakpoint *breakpoint_at(const struct thread *thread, uint64_t address) {
  if (!has_breakpoints(thread)) return NULL;
  struct breakpoint_list list = thread->leader->breakpoints->list;
  int64_t offset = address - thread->leader->entry_point;
  struct breakpoint *found = bsearch(&offset, list.items, list.count, sizeof *found, compare_offsets);
  uint8_t byte;
  return found != NULL && read_memory(thread, address, &byte, 1) == 1 && byte == TRAP ? found : NULL;
}

/* The simulator's answer to a visit. */
struct decision {
  int64_t stall;
  bool is_goroutine;
  struct go_runtime runtime;
};

static struct decision report_visit(const struct thread *thread, struct breakpoint *breakpoint) {
  // Each process has its own copy of a breakpoint, which may outlast its removal.
  if (breakpoint->kind == REMOVED) return (struct decision){0};
  double program = thread->program;
  struct frame answer, question = {REACHED, sizeof program, {thread->leader->breakpoints->id, breakpoint->offset, shared->now}};
  void *runtime = ask_out_of_band(question, &program, &answer);
  struct decision decision = {.stall = answer.values[1], .is_goroutine = answer.length == sizeof decision.runtime};
  if (decision.is_goroutine) memcpy(&decision.runtime, runtime, sizeof decision.runtime);
  free(runtime);
  if (answer.values[0] == 0) breakpoint->kind = REMOVED;
  return decision;
}

/* Called before a thread executes a single instruction. Returns false if a breakpoint there has to stay. */
bool clear_breakpoint(const struct thread *thread) {
  uint64_t address = instruction_pointer(thread);
  struct breakpoint *breakpoint = breakpoint_at(thread, address);
  if (breakpoint == NULL) return true;
  if (breakpoint->kind == COUNTED) return false;
  report_visit(thread, breakpoint);
  patch_code(thread, address, breakpoint->original_byte, 1);
  return true;
}

static bool is_trap(const siginfo_t *signal) {
  return signal->si_signo == SIGTRAP && signal->si_code == SI_KERNEL;
}

/* Whether an interruption has overtaken the stop at a breakpoint. A step would then continue inside an instruction. */
bool has_pending_trap(const struct thread *thread) {
  struct {
    uint64_t index;
    uint32_t flags, count;
  } range = {0, 0, 1};
  siginfo_t signal;
  for (; has_breakpoints(thread) && TRACE(PTRACE_PEEKSIGINFO, thread->id, &range, &signal) == 1; range.index++) {
    if (is_trap(&signal)) return true;
  }
  return false;
}

/* Executes the instruction under a breakpoint that stays. Returns NOT_SPINNING, or a stop that the instruction has caused. */
static int step_over(struct thread *thread, uint64_t address, uint8_t original_byte) {
  int status;
  patch_code(thread, address, original_byte, 1);
  // A probe may have left an interruption pending.
  do {
    resume(thread, PTRACE_SINGLESTEP);
    status = await_stop(thread->id);
  } while (status != GONE && status >> 16 == PTRACE_EVENT_STOP && !is_group_stop(status));
  if (status == GONE) return status;
  patch_code(thread, address, TRAP, 1);
  if (status >> 8 == SIGTRAP) return NOT_SPINNING;
  // A signal has come first, after which the thread returns to the breakpoint.
  thread->reported_address = address;
  return status;
}

/* Handles a stop at a breakpoint, and returns NOT_SPINNING, SUSPENDED, or a further stop. Returns any other status unchanged. */
int pass_breakpoint(struct thread *thread, int status) {
  if (status < 0 || status >> 8 != SIGTRAP || !has_breakpoints(thread)) return status;
  siginfo_t signal = {0};
  TRACE(PTRACE_GETSIGINFO, thread->id, 0, &signal);
  if (!is_trap(&signal)) return status;
  load_registers(thread);
  uint64_t address = instruction_pointer(thread) - 1;
  struct breakpoint *breakpoint = breakpoint_at(thread, address);
  if (breakpoint == NULL) return status;
  rewind_trap(thread);
  if (continue_goroutine_stall(thread)) return thread->wait == STALLED ? SUSPENDED : NOT_SPINNING;

  bool is_reported = thread->reported_address == address;
  if (is_reported) thread->reported_address = 0;
  struct decision decision = is_reported ? (struct decision){0} : report_visit(thread, breakpoint);
  bool stays = breakpoint->kind != REMOVED;
  if (!stays) patch_code(thread, address, breakpoint->original_byte, 1);
  if (decision.stall == 0) return stays ? step_over(thread, address, breakpoint->original_byte) : NOT_SPINNING;

  uint64_t reported_address = stays ? address : 0;
  if (decision.is_goroutine && begin_goroutine_stall(thread, &decision.runtime, decision.stall, reported_address)) return NOT_SPINNING;
  thread->reported_address = reported_address;
  stall_at_failpoint(thread, decision.stall);
  return SUSPENDED;
}
