/*
 * Detects a thread that waits for another in a loop without system calls.
 *
 * No other thread runs, so a thread whose registers and memory repeat will loop forever and can be suspended. Real time
 * decides only when the supervisor looks: a probe that finds nothing changes nothing, and the place at which a spinning
 * thread is suspended depends only on the loop and the seed.
 */
#include "supervisor.h"
#include <stddef.h>
#include <sys/time.h>
#include <time.h>

enum {
  /* A tick wakes even an idle supervisor, and most programs never spin. Ticks become frequent only at a machine's first spin. */
  TICK = 32 * MILLISECOND,
  TICK_AFTER_SPIN = 4 * MILLISECOND,
  /* The CPU time without a stop after which a thread is probed. It doubles after each probe. */
  FIRST_PROBE = 24 * MILLISECOND,
  FIRST_PROBE_AFTER_SPIN = MILLISECOND,
  /* Until some thread has spun, further probes before this time are skipped. They would double the time of a password hash. */
  SECOND_PROBE_MIN = 750 * MILLISECOND,
  /* A thread that often computes for long, as a compiler does, waits twice as long for each of these. */
  VAIN_PROBES_MAX = 4,
  /* The number of instructions that a probe follows. It doubles too. */
  LOOP_LENGTH_MIN = 512,
  LOOP_LENGTH_MAX = 16384,
  /* A thread that uses no CPU time counts as blocked after this multiple of the limit. */
  BLOCKED_TICK_RATIO = 10,
  /* A thread that has yielded this often in a row, for about five seconds, is in an endless loop. */
  YIELDS_MAX = 60,
  /* The event HUNG has this in place of an address for such a thread. */
  LOOP_AT_YIELD_POINT = -1,
};

SAVED int compute_limit_seconds;

SAVED static bool has_seen_spin;

/* The states of the thread during one pass through the loop. */
static struct loop_state {
  uint64_t registers, stack_pointer, instruction;
} loop[LOOP_LENGTH_MAX];

static void ignore_tick(int signal_number) {
  (void)signal_number;
}

static int64_t tick_duration(void) {
  return has_seen_spin ? TICK_AFTER_SPIN : TICK;
}

/* The timer only interrupts waitpid. */
void start_spin_timer(void) {
  struct timeval tick = {0, tick_duration() / MICROSECOND};
  sigaction(SIGALRM, &(struct sigaction){.sa_handler = ignore_tick}, NULL);
  setitimer(ITIMER_REAL, &(struct itimerval){tick, tick}, NULL);
}

/* Hashes the pages of a mapping that are in memory or in swap. Reading any other would allocate it. */
static uint64_t hash_mapping(const struct thread *thread, int page_map, uint64_t start, uint64_t end, uint64_t hash) {
  static uint64_t entries[4096];
  static char page[PAGE_BYTES_MAX];
  while (start < end) {
    size_t count = (end - start) / page_bytes < COUNT(entries) ? (end - start) / page_bytes : COUNT(entries);
    check(pread(page_map, entries, count * sizeof *entries, start / page_bytes * sizeof *entries), "read a page map");
    for (size_t i = 0; i < count; i++, start += page_bytes) {
      bool is_used = entries[i] >> 62 != 0;
      if (is_used && read_memory(thread, start, page, page_bytes) > 0) hash = hash_bytes(hash, page, page_bytes);
    }
  }
  return hash;
}

static uint64_t hash_writable_memory(const struct thread *thread) {
  char path[32], line[8192], permissions[5];
  uint64_t start, end, hash = hash_vector_registers(thread);
  snprintf(path, sizeof path, "/proc/%d/pagemap", thread->id);
  int page_map = open(path, O_RDONLY);
  check(page_map, "read from /proc");
  snprintf(path, sizeof path, "/proc/%d/maps", thread->id);
  FILE *mappings = fopen(path, "r");
  if (mappings == NULL) fail("read from /proc");
  while (fgets(line, sizeof line, mappings) != NULL) {
    bool is_writable = sscanf(line, "%lx-%lx %4s", &start, &end, permissions) == 3 && permissions[1] == 'w';
    if (is_writable) hash = hash_mapping(thread, page_map, start, end, hash);
  }
  fclose(mappings);
  close(page_map);
  return hash;
}

/* Executes one instruction. Returns false if that is not possible, or if it caused a stop, which is put in `status`. */
bool step(struct thread *thread, int *status) {
  if (!clear_breakpoint(thread)) return false;
  if (emulate_step(thread)) return true;
  if (!is_safe_to_step(thread)) return false;
  resume(thread, PTRACE_SINGLESTEP);
  int stop = await_stop(thread->id);
  if (stop >> 8 != SIGTRAP) *status = stop;
  else load_registers(thread);
  return stop >> 8 == SIGTRAP;
}

/* Steps until the registers repeat. Returns the number of instructions, or 0 if they do not. */
static int record_loop(struct thread *thread, int length_max, int *status) {
  for (int length = 0; length < length_max;) {
    loop[length++] = (struct loop_state){hash_registers(thread), stack_pointer(thread), instruction_pointer(thread)};
    // A probe must not change the count of passes.
    if (is_at_yield_point(thread) || !step(thread, status)) return 0;
    if (hash_registers(thread) == loop[0].registers) return length;
  }
  return 0;
}

static bool is_unique_state(int index, int length) {
  for (int i = 0; i < length; i++) {
    if (i != index && loop[i].registers == loop[index].registers) return false;
  }
  return true;
}

/*
 * The loop may take and release a lock. The first choice is in the outermost function, where it is least likely to be
 * held. Every second choice is anywhere, so that a thread that waits for the lock gets it eventually.
 */
static int choose_place(const struct thread *thread, int length) {
  uint64_t salt = random_below(UINT64_MAX), best_rank = 0, best_depth = 0;
  int best = 0;
  for (int i = 0; i < length; i++) {
    uint64_t rank = hash_bytes(salt, &loop[i], offsetof(struct loop_state, instruction));
    uint64_t depth = thread->consecutive_spins % 2 == 0 ? loop[i].stack_pointer : 0;
    if (depth < best_depth || (depth == best_depth && rank <= best_rank) || !is_unique_state(i, length)) continue;
    best = i;
    best_rank = rank;
    best_depth = depth;
  }
  return best;
}

/* The result does not depend on where in the loop the recording began. */
static uint64_t hash_instructions(int length) {
  uint64_t sum = 0;
  for (int i = 0; i < length; i++) sum += hash_bytes(1, &loop[i].instruction, sizeof loop[i].instruction);
  return sum;
}

/* Returns SPINNING, NOT_SPINNING, or a stop that the thread reached meanwhile. */
static int find_spin(struct thread *thread, int length_max) {
  int status = NOT_SPINNING;
  load_registers(thread);
  int length = record_loop(thread, length_max, &status);
  if (length == 0) return status;
  // Hashing a server's memory is slow, so it is not repeated for instructions that have left it unchanged before.
  if (hash_instructions(length) != thread->last_spin) {
    uint64_t memory = hash_writable_memory(thread);
    length = record_loop(thread, length_max, &status);
    if (length == 0 || hash_writable_memory(thread) != memory) return status;
    thread->last_spin = hash_instructions(length);
    has_seen_spin = true;
    start_spin_timer();
  }
  for (int remaining = choose_place(thread, length); remaining > 0; remaining--) step(thread, &status);
  return SPINNING;
}

/* Stepping while SIGTRAP is blocked would reset the program's handler. */
static int probe(struct thread *thread, int length_max) {
  uint64_t blocked = 0;
  TRACE(PTRACE_GETSIGMASK, thread->id, sizeof blocked, &blocked);
  TRACE(PTRACE_SETSIGMASK, thread->id, sizeof blocked, &(uint64_t){blocked & ~(1UL << (SIGTRAP - 1))});
  int status = find_spin(thread, length_max);
  if (status != GONE) TRACE(PTRACE_SETSIGMASK, thread->id, sizeof blocked, &blocked);
  return status;
}

/* Stops a running thread and probes it. */
static int interrupt(struct thread *thread, int length_max) {
  TRACE(PTRACE_INTERRUPT, thread->id, 0, 0);
  int status = await_stop(thread->id);
  if (status == GONE || is_group_stop(status)) return status;
  load_registers(thread);
  if (status >> 16 == PTRACE_EVENT_STOP) {
    return is_in_kernel(thread) || has_pending_trap(thread) ? NOT_SPINNING : probe(thread, length_max);
  }
  // The thread stopped by itself first. The pending interruption must not disturb its call.
  if (status >> 16 == PTRACE_EVENT_SECCOMP) reenter_call(thread);
  return status;
}

static int64_t cpu_time_of(const struct thread *thread) {
  clockid_t clock;
  struct timespec time = {0};
  if (clock_getcpuclockid(thread->leader->id, &clock) == 0) clock_gettime(clock, &time);
  return time.tv_sec * SECOND + time.tv_nsec;
}

static _Noreturn void report_hang(const struct thread *thread, bool is_blocked, int64_t loop_address) {
  char path[32], name[32];
  snprintf(path, sizeof path, "/proc/%d/comm", thread->leader->id);
  int fd = open(path, O_RDONLY);
  check(fd, "read from /proc");
  ssize_t length = read(fd, name, sizeof name);
  check(length, "read from /proc");
  send_event(HUNG, thread->program, is_blocked ? thread->call.number : -1, loop_address, name, length);
  flush_events();
  _exit(1);
}

/* Stops a running thread. Returns a yield point for its loop, or 0. */
static uint64_t interrupt_endless_loop(struct thread *thread) {
  TRACE(PTRACE_INTERRUPT, thread->id, 0, 0);
  int status = await_stop(thread->id);
  // The thread's record is gone, and with it the name for the report.
  if (status == GONE) fail("follow a thread that computes");
  return status >> 16 == PTRACE_EVENT_STOP ? locate_loop(thread) : 0;
}

/* Loads the call that the thread has entered. Returns false if the schedule must not show the stop, and then handles the call. */
static bool enter_call(struct thread *thread) {
  load_registers(thread);
  thread->call = call_in_registers(thread);
  handler *handle = handler_of(&thread->call);
  bool is_hidden = handle == detach_from_image || (handle == handle_readlink && !stops_at_all_paths);
  if (is_hidden) handle(thread);
  return !is_hidden;
}

/* Runs the thread's own code. Returns the wait status of its next stop, GONE, SPINNING, or SUSPENDED. At a call, it sets `thread->call`. */
int run_to_next_stop(struct thread *thread) {
  int64_t started = 0, limit = compute_limit_seconds * SECOND;
  int64_t probe_after = (int64_t)(thread->last_spin != 0 ? FIRST_PROBE_AFTER_SPIN : FIRST_PROBE) << thread->vain_probes;
  int length_max = LOOP_LENGTH_MIN, passes = 0;
  update_breakpoints(thread);
  resume(thread, PTRACE_CONT);
  for (int64_t ticks = 0;;) {
    int status = await_stop_or_tick(thread->id);
    if (status == TIMER_TICK) {
      if (ticks++ == 0) started = cpu_time_of(thread);
      int64_t used = cpu_time_of(thread) - started;
      bool is_blocked = used < SECOND && ticks * tick_duration() > limit * BLOCKED_TICK_RATIO;
      if (is_blocked) report_hang(thread, true, 0);
      if (used > limit) report_hang(thread, false, interrupt_endless_loop(thread));
      if (used < probe_after) continue;
      status = interrupt(thread, length_max);
      if (status == SPINNING) thread->vain_probes = 0;
      else if (thread->vain_probes < VAIN_PROBES_MAX) thread->vain_probes++;
      do {
        probe_after *= 2;
        if (length_max < LOOP_LENGTH_MAX) length_max *= 2;
      } while (!has_seen_spin && probe_after < SECOND_PROBE_MIN);
    }
    status = pass_breakpoint(thread, status);
    if (status == SUSPENDED) return status;
    status = count_pass(thread, status, &passes);
    if (status == YIELDED && thread->consecutive_spins >= YIELDS_MAX) report_hang(thread, false, LOOP_AT_YIELD_POINT);
    if (status == YIELDED) return SPINNING;
    if (status >> 16 == PTRACE_EVENT_SECCOMP && !enter_call(thread)) status = NOT_SPINNING;
    if (status != NOT_SPINNING && (status >> 16 != PTRACE_EVENT_STOP || is_group_stop(status))) return status;
    resume(thread, PTRACE_CONT);
  }
}
