/*
 * Takes the turn from a thread that waits in a loop whose state changes, as it does if the loop counts its passes.
 *
 * Such a loop cannot be distinguished from a computation, and only real time shows that it does not end. The supervisor therefore
 * names one of its instructions, and the simulator starts again with that address as a yield point. A hardware breakpoint counts the
 * passes since the thread's last stop, which do not depend on real time.
 */
#include "supervisor.h"

enum {
  /* The passes after which a thread yields. They double while it keeps yielding, so that a finite loop is not delayed for long. */
  PASSES_MIN = 16,
  PASSES_DOUBLINGS = 6,
  /*
   * A pass costs a stop, so the points are given up if much other code runs through them, as in an interpreter. Each pass adds to a
   * debt, and each interval of virtual time pays for one.
   */
  DEBT_MAX = 100000,
  PAYMENT_INTERVAL = 500 * MICROSECOND,
  /* The instructions that are followed to locate a loop, and the most by which a thread is moved before it yields. */
  TRACE_LENGTH = 65536,
  MOVE_MAX = 256,
};

SAVED static uint64_t points[BREAKPOINTS_MAX];
SAVED static int point_count;
SAVED static int64_t debt, paid_until;

static int active_count(void) {
  return debt < DEBT_MAX ? point_count : 0;
}

static bool is_among_points(uint64_t address, int count) {
  for (int i = 0; i < count; i++) {
    if (points[i] == address) return true;
  }
  return false;
}

bool has_yield_points(void) {
  return point_count > 0;
}

void add_yield_point(uint64_t address) {
  if (point_count < BREAKPOINTS_MAX && !is_among_points(address, point_count)) points[point_count++] = address;
}

/* The thread's registers must be loaded. */
bool is_at_yield_point(const struct thread *thread) {
  return is_among_points(instruction_pointer(thread), thread->breakpoint_count);
}

/* Called before a thread runs. */
void update_breakpoints(struct thread *thread) {
  if (thread->breakpoint_count == active_count()) return;
  thread->breakpoint_count = active_count();
  if (!set_breakpoints(thread, points, thread->breakpoint_count)) fail("set a hardware breakpoint for --yield-at");
}

static void add_to_debt(void) {
  int64_t payment = (shared->now - paid_until) / PAYMENT_INTERVAL;
  paid_until += payment * PAYMENT_INTERVAL;
  if (debt < DEBT_MAX) debt = 1 + (debt > payment ? debt - payment : 0);
}

/* Executes up to `count` instructions, and stops early before a system call. Returns YIELDED, or another stop that it has reached. */
static int move_on(struct thread *thread, int count) {
  for (int status = YIELDED; count > 0;) {
    if (step(thread, &status)) count--;
    // A probe may have left an interruption pending.
    else if (status >> 16 == PTRACE_EVENT_STOP && !is_group_stop(status)) status = YIELDED;
    else return status;
  }
  return YIELDED;
}

/*
 * Handles a stop if it is at a yield point, and otherwise returns it unchanged. Returns NOT_SPINNING if the thread keeps its turn.
 * Half of the yields are elsewhere in the loop, because the thread may hold a lock at the point itself.
 */
int count_pass(struct thread *thread, int status, int *passes) {
  if (thread->breakpoint_count == 0 || status < 0 || status >> 8 != SIGTRAP) return status;
  siginfo_t signal = {0};
  TRACE(PTRACE_GETSIGINFO, thread->id, 0, &signal);
  if (signal.si_code != TRAP_HWBKPT) return status;
  add_to_debt();
  int spins = thread->consecutive_spins;
  if (++*passes < PASSES_MIN << (spins < PASSES_DOUBLINGS ? spins : PASSES_DOUBLINGS)) return NOT_SPINNING;
  load_registers(thread);
  return move_on(thread, random_below(2) == 0 ? 1 : 1 + random_below(MOVE_MAX));
}

/*
 * Follows a stopped thread, and returns the lowest address in the outermost function of its loop, where a lock is least likely to be
 * held. Returns 0 if that cannot become a further yield point.
 */
uint64_t locate_loop(struct thread *thread) {
  uint64_t address = 0, frame = 0;
  int visits = 0, status = 0;
  if (point_count == BREAKPOINTS_MAX || !set_breakpoints(thread, points, 0)) return 0;
  thread->breakpoint_count = 0;
  swap_signal_mask(thread, 0);
  load_registers(thread);
  for (int i = 0; i < TRACE_LENGTH; i++) {
    if (!step(thread, &status)) return 0;
    uint64_t here = instruction_pointer(thread), depth = stack_pointer(thread);
    if (depth > frame || (depth == frame && here < address)) address = here, frame = depth, visits = 0;
    visits += here == address;
  }
  return visits > 1 && !is_among_points(address, point_count) && set_breakpoints(thread, &address, 1) ? address : 0;
}
