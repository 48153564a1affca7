/* Virtual clocks, and the calls that wait without a descriptor: sleeps and futexes. */
#include "supervisor.h"
#include <linux/futex.h>
#include <sys/shm.h>
#include <sys/time.h>
#include <time.h>

/* Threads that poll with short sleeps would otherwise cause most of the stops. */
enum { SLEEP_MIN = MILLISECOND };

/* Go sleeps this long before it takes a goroutine from a blocked thread. SLEEP_MIN would hide what happens during a sync. */
enum { GO_STEAL_SLEEP = 3 * MICROSECOND, TIMER_SLACK = 50 * MICROSECOND };

/* A longer timeout counts as infinite, so that sums cannot overflow. */
static const int64_t timeout_seconds_max = 4000000000;

struct shared_page *shared;
int shared_memory_id;

/* The data is followed by a page of code. */
void create_shared_page(void) {
  check(shared_memory_id = shmget(IPC_PRIVATE, 2 * PAGE_BYTES_MAX, 0700), "create shared memory");
  shared = shmat(shared_memory_id, NULL, 0);
  check((long)shared, "attach shared memory");
  copy_injected_code((char *)shared + PAGE_BYTES_MAX);
}

/* The monotonic clock never goes back. If the wall clock jumps, waits for a wall time end earlier or later. */
void set_clocks(int64_t now, int64_t wall_clock_offset) {
  int64_t jump = wall_clock_offset - shared->wall_clock_offset;
  if (now > shared->now) shared->now = now;
  shared->wall_clock_offset = wall_clock_offset;
  for (struct thread *thread = threads; jump != 0 && thread != NULL; thread = thread->next) {
    if (!thread->is_in_call || !thread->has_wall_deadline || thread->deadline == NEVER) continue;
    thread->deadline -= jump;
    if (thread->wait != STALLED) thread->wakes_at = thread->deadline;
  }
}

static bool is_wall_clock(clockid_t clock) {
  return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_REALTIME_ALARM ||
         clock == CLOCK_TAI;
}

/* Returns INVALID_TIME if the thread has no such clock. */
int64_t read_clock(const struct thread *thread, clockid_t clock) {
  if (is_cpu_clock(clock)) return read_cpu_clock(thread, clock);
  if (clock > CLOCK_BOOTTIME_ALARM && clock != CLOCK_TAI) return INVALID_TIME;
  return shared->now + (is_wall_clock(clock) ? shared->wall_clock_offset : 0);
}

/*
 * Reads a timespec or a timeval, depending on the unit. A null pointer means NEVER. Returns INVALID_TIME only if the
 * kernel would reject the value too, so the call can then proceed without blocking.
 */
int64_t read_duration(struct thread *thread, uint64_t address, long fraction_unit) {
  int64_t parts[2], fractions_per_second = SECOND / fraction_unit;
  if (address == 0) return NEVER;
  if (read_memory(thread, address, parts, sizeof parts) != sizeof parts) return INVALID_TIME;
  if (thread->call.number == SYS_select && parts[0] <= timeout_seconds_max) {
    parts[0] += parts[1] / fractions_per_second;
    parts[1] %= fractions_per_second;
  }
  if (parts[0] > timeout_seconds_max) return NEVER;
  if (parts[0] < 0 || parts[1] < 0 || parts[1] >= fractions_per_second) return INVALID_TIME;
  return parts[0] * SECOND + parts[1] * fraction_unit;
}

/* Returns 0 or -EFAULT. */
long write_duration(struct thread *thread, uint64_t address, int64_t duration, long fraction_unit) {
  int64_t parts[] = {duration / SECOND, duration % SECOND / fraction_unit};
  return address != 0 && write_memory(thread, address, parts, sizeof parts) == sizeof parts ? 0 : -EFAULT;
}

/* Sets the deadline of the call when it is first handled, and returns whether that has passed. */
bool has_timed_out(struct thread *thread, int64_t timeout) {
  if (!thread->is_retry) {
    thread->timeout = timeout;
    thread->deadline = timeout == NEVER ? NEVER : shared->now + timeout;
  }
  return thread->deadline <= shared->now;
}

static int64_t time_until(struct thread *thread, clockid_t clock, int64_t time) {
  thread->has_wall_deadline = is_wall_clock(clock);
  return time == NEVER ? NEVER : time - read_clock(thread, clock);
}

void handle_clock_gettime(struct thread *thread) {
  int64_t time = read_clock(thread, thread->call.arguments[0]);
  finish_call(thread, time == INVALID_TIME ? -EINVAL : write_duration(thread, thread->call.arguments[1], time, 1));
}

void handle_gettimeofday(struct thread *thread) {
  write_duration(thread, thread->call.arguments[0], read_clock(thread, CLOCK_REALTIME), MICROSECOND);
  write_memory(thread, thread->call.arguments[1], &(struct timezone){0}, sizeof(struct timezone));
  finish_call(thread, 0);
}

void handle_time(struct thread *thread) {
  int64_t seconds = read_clock(thread, CLOCK_REALTIME) / SECOND;
  write_memory(thread, thread->call.arguments[0], &seconds, sizeof seconds);
  finish_call(thread, seconds);
}

static void sleep_for(struct thread *thread, int64_t duration, uint64_t remainder_address) {
  int64_t least = duration == GO_STEAL_SLEEP ? TIMER_SLACK : SLEEP_MIN;
  if (has_timed_out(thread, duration < least ? least : duration)) {
    finish_call(thread, 0);
  } else if (check_signals(thread, 0) == INTERRUPTING_SIGNAL) {
    write_duration(thread, remainder_address, thread->deadline - shared->now, 1);
    finish_call(thread, -EINTR);
  } else {
    suspend(thread, AWAITS_EVENT, thread->deadline);
  }
}

void handle_nanosleep(struct thread *thread) {
  int64_t duration = thread->is_retry ? 0 : read_duration(thread, thread->call.arguments[0], 1);
  if (duration == INVALID_TIME || thread->call.arguments[0] == 0) return proceed(thread);
  sleep_for(thread, duration, thread->call.arguments[1]);
  thread->is_go_monitor = thread->is_in_call && is_go_monitor_sleep(duration);
}

void handle_clock_nanosleep(struct thread *thread) {
  const uint64_t *arguments = thread->call.arguments;
  int64_t time = read_duration(thread, arguments[2], 1);
  clockid_t clock = arguments[0];
  if (time == INVALID_TIME || arguments[2] == 0 || read_clock(thread, clock) == INVALID_TIME) proceed(thread);
  else if (is_cpu_clock(clock)) forward_call(thread);
  else if (arguments[1] & TIMER_ABSTIME) sleep_for(thread, time_until(thread, clock, time), 0);
  else sleep_for(thread, time, arguments[3]);
}

static bool futex_equals(const struct thread *thread, uint32_t expected) {
  uint32_t value;
  return read_memory(thread, thread->call.arguments[0], &value, sizeof value) > 0 && value == expected;
}

static bool has_expected_value(const struct thread *waiter) {
  return futex_equals(waiter, waiter->call.arguments[2]);
}

static void wait_on_futex(struct thread *thread, bool is_absolute) {
  const uint64_t *arguments = thread->call.arguments;
  clockid_t clock = arguments[1] & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  int64_t time = read_duration(thread, arguments[3], 1);
  // The kernel finds the error, because no other thread can change the value first.
  if (time == INVALID_TIME || arguments[0] % sizeof(uint32_t) != 0 || !has_expected_value(thread)) proceed(thread);
  else if (has_timed_out(thread, is_absolute ? time_until(thread, clock, time) : time)) finish_call(thread, -ETIMEDOUT);
  else if (check_signals(thread, 0) == INTERRUPTING_SIGNAL) interrupt_call(thread, time == NEVER);
  else suspend(thread, AWAITS_FUTEX, thread->deadline);
}

/* Processes may map a shared futex at different addresses, so those match by their offset in the page. */
static bool waits_on_futex(const struct thread *waiter, const struct thread *waker) {
  const uint64_t *waiting = waiter->call.arguments, *waking = waker->call.arguments;
  if (waiter->wait != AWAITS_FUTEX) return false;
  if (waiter->leader == waker->leader) return waiting[0] == waking[0];
  return ((waiting[1] | waking[1]) & FUTEX_PRIVATE_FLAG) == 0 && (waiting[0] - waking[0]) % page_bytes == 0;
}

static struct thread *choose_waiter(const struct thread *waker) {
  struct thread *chosen = NULL;
  int count = 0;
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (waits_on_futex(thread, waker) && random_below(++count) == 0) chosen = thread;
  }
  return chosen;
}

/* Waking too many threads is always allowed, because every user of a futex must expect spurious wake-ups. */
static void wake_futex(struct thread *thread, bool wakes_all) {
  int wanted = thread->call.arguments[2], count = 0;
  for (struct thread *waiter; (wakes_all || count < wanted) && (waiter = choose_waiter(thread)) != NULL; count++) {
    finish_call(waiter, 0);
    wake(waiter);
  }
  finish_call(thread, count < wanted ? count : wanted);
  if (count > 0) give_way_to_woken(thread);
}

/* Completes a private FUTEX_WAKE of one thread, from which the waker has already returned. */
void wake_one_waiter(struct thread *waker, uint64_t address) {
  waker->call = (struct call){SYS_futex, {address, FUTEX_WAKE_PRIVATE, 1}};
  struct thread *waiter = choose_waiter(waker);
  if (waiter == NULL) return;
  finish_call(waiter, 0);
  wake(waiter);
}

static void requeue_if_unchanged(struct thread *thread) {
  if (futex_equals(thread, thread->call.arguments[5])) wake_futex(thread, true);
  else proceed(thread);
}

void handle_futex(struct thread *thread) {
  int operation = thread->call.arguments[1] & FUTEX_CMD_MASK;
  bool is_private = thread->call.arguments[1] & FUTEX_PRIVATE_FLAG;
  allow_fast_wakes(thread);
  if (operation == FUTEX_WAIT || operation == FUTEX_WAIT_BITSET) wait_on_futex(thread, operation == FUTEX_WAIT_BITSET);
  else if (operation == FUTEX_WAKE) wake_futex(thread, !is_private);
  else if (operation == FUTEX_WAKE_BITSET || operation == FUTEX_REQUEUE) wake_futex(thread, true);
  else if (operation == FUTEX_CMP_REQUEUE) requeue_if_unchanged(thread);
  else forward_call(thread);
}

/* Called when the kernel has released the robust mutexes of a thread, and cleared the word on which pthread_join waits. */
void wake_changed_futexes(void) {
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    bool is_shared = thread->wait == AWAITS_FUTEX && (thread->call.arguments[1] & FUTEX_PRIVATE_FLAG) == 0;
    if (is_shared && !has_expected_value(thread)) wake(thread);
  }
}
