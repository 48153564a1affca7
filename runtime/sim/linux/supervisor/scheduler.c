/*
 * Chooses which thread runs, and advances the clock when none can.
 *
 * Code between two system calls takes no virtual time. To expose races, a thread may lose its turn at a switch point,
 * and may then be stalled, so that requests which arrive later can overtake it.
 */
#include "supervisor.h"

enum {
  CALL_DURATION = MICROSECOND,
  /* The longest turn of a thread. */
  SLICE = 5 * MILLISECOND,
  /* How far a busy machine may run ahead of the rest of the simulation. */
  QUANTUM = 250 * MICROSECOND,
  SWITCH_ONE_IN = 4,
  /* A stall lasts up to this long, doubled for a random number of times below `stall_doublings`. */
  STALL_UNIT = 250 * MICROSECOND,
  /* A preempted waker waits while the woken thread makes a few dozen calls. */
  PREEMPTION_ONE_IN = 4,
  PREEMPTION_MAX = 64 * MICROSECOND,
  /* The delay of a thread that keeps yielding, polling, or spinning doubles up to this many times. */
  BACKOFF_DOUBLINGS = 10,
  FREE_YIELDS = 4,
  SPIN_DELAY = 100 * MICROSECOND,
};

/*
 * A reading of the clock takes about as much real time as virtual time, so a loop that polls the clock would keep a core busy
 * for the whole run. Once a process has spent POLLS_MIN slices in that way, its loops run only for POLL_BURST, and then stall for
 * less than the slice during which they would have kept other threads waiting.
 *
 * A test often waits in such a loop for a short time. With `slows_polls_early`, the bursts begin after one slice. The first BRIEF_POLLS
 * stall for only STALL_UNIT. They have as many readings as POLLS_MIN slices, and take about as long as Go's scheduler needs for those.
 */
enum {
  POLLS_MIN = 40,
  BRIEF_POLLS = 8000,
  POLL_BURST = 25 * MICROSECOND,
  POLL_STALL = 4 * MILLISECOND,
  /* A process that has not polled for this long starts again at full speed. */
  POLL_GAP_MAX = 100 * MILLISECOND,
};

/* The time after which the running thread loses its turn at any call. */
static int64_t turn_end;

/* The time at which the running thread last continued after a stop or a fast call. */
static int64_t resumed_at;

SAVED int stall_one_in, stall_doublings;
SAVED bool preempts_wakers, slows_polls_early;

/* Set by a write to a log or to a shared file, to which the simulator must react before the next call. */
bool ends_step;

/* The time of the simulator's next event, up to which the machine can run without hearing from it. */
static int64_t horizon;

/* The calls of this step, from which the simulator can tell where two runs diverge. */
static struct logged_call {
  uint16_t number, thread;
} *call_log;
static size_t call_count, call_capacity;

/* The virtual time of the turns in this step. System calls and readings of the clock advance it. */
static int64_t busy_time;

/* Counts the periods in which neither a thread nor the simulator can change a descriptor. */
SAVED static uint64_t period;

/* Called when the simulator may have scheduled an event before the horizon. */
void end_step_soon(void) {
  horizon = 0;
}

void suspend(struct thread *thread, enum wait_kind wait, int64_t wakes_at) {
  thread->wait = wait;
  thread->wakes_at = wakes_at;
  thread->is_retry = true;
  note_wait(thread);
}

void wake(struct thread *thread) {
  unwatch_all(thread);
  thread->wait = NOT_WAITING;
  thread->is_at_failpoint = false;
}

/* Whether nothing has run since a poll found none of the thread's descriptors ready. */
bool was_just_polled_in_vain(const struct thread *thread) {
  return thread->is_retry && thread->unready_period == period;
}

/* Lets the kernel execute the call as it is, which must not block. */
void proceed(struct thread *thread) {
  thread->is_in_call = false;
}

static int64_t backoff(int64_t unit, int count) {
  return unit << (count < BACKOFF_DOUBLINGS ? count : BACKOFF_DOUBLINGS);
}

static bool is_polling(const struct thread *leader) {
  return leader->clock_polls >= (slows_polls_early ? 1 : POLLS_MIN) && shared->now - leader->last_clock_poll <= POLL_GAP_MAX;
}

/* Called when a thread has entered a call, with the time for which it has read the clock since its last stop. */
static void count_clock_poll(struct thread *thread, int64_t duration) {
  struct thread *leader = thread->leader;
  thread->polls_clock = thread->call.number == SYS_sched_yield && duration >= (is_polling(leader) ? POLL_BURST : SLICE / 2);
  if (!thread->polls_clock) return;
  if (shared->now - leader->last_clock_poll > POLL_GAP_MAX) leader->clock_polls = 0;
  if (leader->clock_polls < BRIEF_POLLS) leader->clock_polls++;
  leader->last_clock_poll = shared->now;
}

/*
 * Called when a thread has woken another. A loop that reads the clock under a lock would take that again before the other runs.
 * Linux may also give the waker's processor to the woken thread.
 */
void give_way_to_woken(struct thread *thread) {
  if (is_polling(thread->leader)) suspend(thread, STALLED, shared->now + POLL_BURST);
  else if (preempts_wakers && random_below(PREEMPTION_ONE_IN) == 0) suspend(thread, STALLED, shared->now + random_below(PREEMPTION_MAX));
}

void handle_yield(struct thread *thread) {
  finish_call(thread, 0);
  if (thread->polls_clock && is_polling(thread->leader)) {
    int64_t stall = slows_polls_early && thread->leader->clock_polls < BRIEF_POLLS ? STALL_UNIT : POLL_STALL;
    add_spin_time(stall);
    return suspend(thread, STALLED, shared->now + stall);
  }
  suspend(thread, STALLED, shared->now + backoff(MICROSECOND, thread->consecutive_yields++));
}

/* Slows down a thread that polls in a loop. The call must have been executed. */
void count_idle_call(struct thread *thread) {
  int excess = thread->consecutive_yields++ - FREE_YIELDS;
  if (excess >= 0) suspend(thread, STALLED, shared->now + backoff(MICROSECOND, excess));
}

static void log_call(struct thread *thread, long number) {
  thread->is_retry = thread->has_executed_call = thread->has_wall_deadline = thread->was_intercepted = false;
  thread->bytes_transferred = 0;
  if (call_count == call_capacity) call_log = resize(call_log, (call_capacity += 4096) * sizeof *call_log);
  call_log[call_count++] = (struct logged_call){number, thread->id};
}

static void begin_call(struct thread *thread) {
  thread->is_in_call = true;
  shared->now += CALL_DURATION;
  update_cpu_time();
  log_call(thread, thread->call.number);
}

/* Returns whether the thread loses its turn before the call that it has just entered. */
static bool is_preempted(struct thread *thread) {
  if (!traced_call_of(thread->call.number).is_switch_point) return shared->now > turn_end;
  if (random_below(stall_one_in) != 0) return random_below(SWITCH_ONE_IN) == 0;
  thread->wait = STALLED;
  thread->wakes_at = shared->now + random_below(STALL_UNIT << random_below(stall_doublings));
  return true;
}

/* Grants the calls at which a stop would only let the thread go on. This must predict `is_preempted` and `dispatch_call`. */
static void offer_fast_calls(struct thread *thread) {
  const struct thread *leader = thread->leader;
  const int share = FAST_CALLS_MAX / 2;
  if (!leader->has_fast_transfers && !leader->has_fast_wakes) return;
  if (ends_step || is_container || is_polling(leader) || has_yield_points()) return;
  bool may_transfer = can_ignore_reads(thread) && (intercepted_kinds & (1U << SEND_CALL | 1U << RECEIVE_CALL)) == 0;
  int count = 0;
  while (may_transfer && count < share && peek_random_below(2 * count, stall_one_in) && peek_random_below(2 * count + 1, SWITCH_ONE_IN))
    count++;
  grant_fast_calls(thread, count, preempts_wakers ? 0 : share);
}

/* Has the effects on the schedule that a stop at a granted call would have had. The injected code has advanced the clock. */
void note_fast_call(struct thread *thread, long number, int64_t time) {
  log_call(thread, number);
  if (number != SYS_futex) {
    random_below(stall_one_in);
    random_below(SWITCH_ONE_IN);
  }
  thread->consecutive_spins = thread->consecutive_yields = 0;
  thread->polls_clock = false;
  resumed_at = time;
}

static void dispatch_call(struct thread *thread) {
  if (intercepted_kinds != 0 && intercept_call(thread)) return;
  handler *handle = handler_of(&thread->call);
  const struct path_call *path_call = reports_paths ? path_call_of(thread->call.number) : NULL;
  if (path_call != NULL) {
    report_path(thread, path_call);
    if (handle == NULL && stops_at_all_paths) handle = proceed;
  }
  if (is_container && !thread->is_retry && answer_for_container(thread)) return;
  if (!thread->is_retry && answer_for_proc(thread)) return;
  copy_before_write(thread);
  int yields = thread->consecutive_yields;
  // Before a call such as bind, the simulator must know of every socket that was closed.
  if (handle == NULL && !thread->is_retry) serve_streams();
  (handle != NULL ? handle : forward_call)(thread);
  if (thread->consecutive_yields == yields) thread->consecutive_yields = 0;
}

/* Runs the thread's own code up to its next stop. Returns whether it keeps its turn. */
static bool advance(struct thread *thread) {
  pid_t leader = thread->leader->id;
  resumed_at = shared->now;
  shared->slice_end = is_polling(thread->leader) ? resumed_at + POLL_BURST : turn_end;
  offer_fast_calls(thread);
  int status = run_to_next_stop(thread);
  end_fast_calls();
  if (status == GONE) {
    await_process_end(leader);
    notice_signals(0);
    return false;
  }
  if (status == SUSPENDED) return false;
  if (status == SPINNING) {
    int64_t delay = backoff(SPIN_DELAY, thread->consecutive_spins++);
    add_spin_time(delay);
    suspend(thread, STALLED, shared->now + delay);
    return false;
  }
  if (is_group_stop(status)) {
    stop_process(thread);
    notice_signals(0);
    return false;
  }
  thread->consecutive_spins = 0;
  int event = status >> 16;
  if (event == PTRACE_EVENT_SECCOMP) {
    count_clock_poll(thread, shared->now - resumed_at);
    begin_call(thread);
    return !is_preempted(thread);
  }
  if (event == PTRACE_EVENT_EXEC) prepare_new_image(thread);
  else if (event != 0) adopt_child(thread, event);
  else if (WSTOPSIG(status) != SIGSEGV || !emulate_instruction(thread)) thread->signal_to_deliver = WSTOPSIG(status);
  return true;
}

static void take_turn(struct thread *thread) {
  turn_end = shared->now + SLICE;
  switch_cpu_clocks(thread);
  while (thread->id != 0 && thread->wait == NOT_WAITING && !thread->is_stopped) {
    if (thread->is_in_call) dispatch_call(thread);
    else if (!advance(thread) || ends_step) break;
    period++;
  }
  period++;
  thread->has_next_turn = false;
  switch_cpu_clocks(NULL);
  report_exits();
}

/* Polls `first`, and then the descriptors of all waiting threads. Returns the results, which are valid until the next call. */
static const struct pollfd *poll_with_watched(struct pollfd first) {
  static struct pollfd *all;
  static size_t capacity;
  size_t count = 1;
  for (const struct thread *thread = threads; thread != NULL; thread = thread->next) count += thread->watched_count;
  if (all == NULL || count > capacity) all = resize(all, (capacity = 2 * count) * sizeof *all);
  struct pollfd *next = all;
  *next++ = first;
  for (const struct thread *thread = threads; thread != NULL; thread = thread->next) {
    for (size_t i = 0; i < thread->watched_count; i++) *next++ = thread->watched[i];
  }
  while (poll(all, count, 0) < 0) continue;
  return all;
}

/* Exchanges data with the simulator's streams, and wakes the threads whose descriptors are ready. */
static void poll_waiting_threads(void) {
  const struct pollfd *result;
  for (;;) {
    struct pollfd streams = serve_written_streams();
    notice_io_signals();
    result = poll_with_watched(streams);
    if (result++->revents == 0) break;
    serve_streams();
  }
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->watched_count == 0) continue;
    bool is_ready = false;
    for (size_t i = 0; i < thread->watched_count; i++) is_ready |= result++->revents != 0;
    thread->unready_period = is_ready ? 0 : period;
    if (is_ready) wake(thread);
  }
}

/* Returns a random thread that can run. Lowers `next` to the first time at which any thread can. */
static struct thread *choose_thread(int64_t *next) {
  struct thread *chosen = NULL, *preferred = NULL;
  int count = 0;
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->is_paused || thread->is_stopped) continue;
    if (thread->is_go_monitor) thread->wakes_at = thread->deadline + go_monitor_delay(thread);
    if (thread->wait != NOT_WAITING && thread->wakes_at <= shared->now) wake(thread);
    if (thread->wait == NOT_WAITING && random_below(++count) == 0) chosen = thread;
    if (thread->wait == NOT_WAITING && thread->has_next_turn) preferred = thread;
    int64_t runs_at = thread->wait == NOT_WAITING ? shared->now : thread->wakes_at;
    if (runs_at < *next) *next = runs_at;
  }
  return preferred != NULL ? preferred : chosen;
}

/* Runs threads until all wait or the quantum is over. Returns the first time at which one can run again. */
static int64_t run_quantum(void) {
  int64_t end = shared->now + QUANTUM;
  for (bool polls = true;;) {
    int64_t next = expire_timers();
    if (polls) poll_waiting_threads();
    struct thread *thread = choose_thread(&next);
    bool runs = thread != NULL && shared->now < end && !ends_step;
    if (!runs && polls) return next;
    int64_t turn_start = shared->now;
    if (runs) take_turn(thread);
    busy_time += shared->now - turn_start;
    polls = !runs || random_below(SWITCH_ONE_IN) == 0;
  }
}

/*
 * Runs quanta until there is something to report, or up to the simulator's next event. Skipping the round trips between
 * them does not change the schedule, which therefore does not depend on unrelated events.
 */
void run_until(int64_t next_event) {
  int64_t next;
  horizon = next_event;
  period++;
  call_count = 0;
  busy_time = 0;
  ends_step = false;
  report_exits();
  while ((next = run_quantum()) < horizon && !has_events() && !ends_step) shared->now = next;
  send_used_paths();
  send_event(IDLE, shared->now, next == NEVER ? -1 : next, busy_time << 1 | ends_step, call_log, call_count * sizeof *call_log);
  flush_events();
}
