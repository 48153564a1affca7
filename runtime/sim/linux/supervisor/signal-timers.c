/* The timers that send a signal: alarm(2), setitimer(2), and timer_create(2). They expire between two turns. */
#include "supervisor.h"
#include <limits.h>
#include <sys/time.h>
#include <time.h>

/* A timer sends at most one signal in this time, and counts its other expirations as overruns. */
enum { SIGNAL_GAP = 50 * MICROSECOND };

struct timer {
  struct thread *leader;
  /* An interval timer has the complement of its kind, such as ~ITIMER_REAL. */
  int id;
  clockid_t clock;
  struct sigevent notification;
  /* A relative time is on the monotonic clock in place of the wall clock, so that a jump does not affect it. */
  clockid_t due_clock;
  /* NEVER if the timer is disarmed. */
  int64_t due;
  int64_t interval;
  /* The time from its setting until its first expiry. */
  int64_t delay;
  int64_t silent_until;
  int64_t overruns;
};

static struct timer *timers;
static size_t timer_count;

static struct timer *find_timer(const struct thread *thread, int id) {
  for (size_t i = 0; i < timer_count; i++) {
    if (timers[i].leader == thread->leader && timers[i].id == id) return &timers[i];
  }
  return NULL;
}

static struct timer *add_timer(const struct thread *thread, int id, clockid_t clock, struct sigevent notification) {
  timers = resize(timers, (timer_count + 1) * sizeof *timers);
  timers[timer_count] = (struct timer){thread->leader, id, clock, notification, .due = NEVER};
  return &timers[timer_count++];
}

static void delete_timer(struct timer *timer) {
  *timer = timers[--timer_count];
}

/* Interval timers survive execve(2). */
void delete_timers(const struct thread *leader, bool keeps_interval_timers) {
  for (size_t i = timer_count; i > 0; i--) {
    struct timer *timer = &timers[i - 1];
    if (timer->leader == leader && (timer->id >= 0 || !keeps_interval_timers)) delete_timer(timer);
  }
}

static int64_t time_left(const struct timer *timer) {
  return timer->due - read_clock(timer->leader, timer->due_clock);
}

static void send_timer_signal(struct timer *timer, int64_t expirations) {
  const struct sigevent *notification = &timer->notification;
  int number = notification->sigev_signo;
  bool is_for_thread = notification->sigev_notify == SIGEV_THREAD_ID;
  struct thread *receiver = is_for_thread ? find_thread(notification->_sigev_un._tid) : timer->leader;
  if (receiver == NULL || notification->sigev_notify == SIGEV_NONE) return;
  if (timer->id < 0) {
    kill(receiver->id, number);
  } else if (has_timer_signal(receiver, timer->id)) {
    timer->overruns += expirations;
  } else {
    siginfo_t info = {.si_signo = number, .si_code = SI_TIMER};
    info.si_timerid = timer->id;
    info.si_overrun = timer->overruns = expirations - 1;
    info.si_value = notification->sigev_value;
    if (is_for_thread) syscall(SYS_rt_tgsigqueueinfo, timer->leader->id, receiver->id, number, &info);
    else syscall(SYS_rt_sigqueueinfo, receiver->id, number, &info);
  }
}

/* The signal may end processes, which deletes timers. */
static void expire(struct timer *timer) {
  int64_t expirations = timer->interval == 0 ? 1 : 1 - time_left(timer) / timer->interval;
  timer->due = timer->interval == 0 ? NEVER : timer->due + expirations * timer->interval;
  timer->silent_until = shared->now + SIGNAL_GAP;
  send_timer_signal(timer, expirations);
  notice_signals(timer->leader->id);
  report_exits();
}

/* Returns the time at which the timer expires if no thread runs until then. */
static int64_t expiry_of(const struct timer *timer) {
  if (timer->due == NEVER || (is_cpu_clock(timer->clock) && time_left(timer) > 0)) return NEVER;
  int64_t time = shared->now + time_left(timer);
  return time < timer->silent_until ? timer->silent_until : time;
}

/* Sends the signals of the timers that are due, and returns the time of the next expiry. */
int64_t expire_timers(void) {
  for (;;) {
    struct timer *first = NULL;
    for (size_t i = 0; i < timer_count; i++) {
      if (first == NULL || expiry_of(&timers[i]) < expiry_of(first)) first = &timers[i];
    }
    if (first == NULL) return NEVER;
    if (expiry_of(first) > shared->now) return expiry_of(first);
    expire(first);
  }
}

/* Adds the armed timers to the reply to LIST_TIMERS. */
void print_signal_timers(FILE *list, int program) {
  for (size_t i = 0; i < timer_count; i++) {
    const struct timer *timer = &timers[i];
    if (timer->leader->program != program || expiry_of(timer) == NEVER) continue;
    int64_t length = timer->interval == 0 ? timer->delay : timer->interval;
    fprintf(list, "%d/%d %ld %ld\n", timer->leader->id, timer->id, expiry_of(timer), length);
  }
}

/* A time of 0 disarms the timer. */
static void arm(struct timer *timer, int64_t time, int64_t interval, bool is_absolute) {
  timer->due_clock = is_absolute || is_cpu_clock(timer->clock) ? timer->clock : CLOCK_MONOTONIC;
  timer->interval = time == 0 || interval == NEVER ? 0 : interval;
  timer->overruns = 0;
  if (time == 0 || time == NEVER) timer->due = NEVER;
  else timer->due = is_absolute ? time : read_clock(timer->leader, timer->due_clock) + time;
  timer->delay = time_left(timer);
}

/* Returns 0 only for a disarmed timer. */
static int64_t remaining_time(const struct timer *timer) {
  if (timer->due == NEVER) return 0;
  return time_left(timer) < MICROSECOND ? MICROSECOND : time_left(timer);
}

/* Writes an itimerspec or an itimerval, depending on the unit, and returns the result of the call. */
static long write_setting(struct thread *thread, const struct timer *timer, uint64_t address, long fraction_unit) {
  if (timer == NULL) return -EINVAL;
  if (write_duration(thread, address, timer->interval, fraction_unit) < 0) return -EFAULT;
  return write_duration(thread, address + sizeof(struct timespec), remaining_time(timer), fraction_unit);
}

/* `addresses` are those of the new setting and for the old one. Returns the result of the call. */
static long swap_setting(struct thread *thread, struct timer *timer, const uint64_t addresses[2], long fraction_unit,
                         bool is_absolute) {
  int64_t interval = 0, time = 0;
  if (addresses[0] != 0) {
    interval = read_duration(thread, addresses[0], fraction_unit);
    time = read_duration(thread, addresses[0] + sizeof(struct timespec), fraction_unit);
  }
  if (timer == NULL || interval == INVALID_TIME || time == INVALID_TIME) return -EINVAL;
  long result = addresses[1] == 0 ? 0 : write_setting(thread, timer, addresses[1], fraction_unit);
  arm(timer, time, interval, is_absolute);
  return result;
}

/* Returns NULL if there is no such kind. */
static struct timer *interval_timer(const struct thread *thread, unsigned kind) {
  static const int signals[] = {[ITIMER_REAL] = SIGALRM, [ITIMER_VIRTUAL] = SIGVTALRM, [ITIMER_PROF] = SIGPROF};
  if (kind >= COUNT(signals)) return NULL;
  struct timer *timer = find_timer(thread, ~kind);
  clockid_t clock = kind == ITIMER_REAL ? CLOCK_MONOTONIC : CLOCK_PROCESS_CPUTIME_ID;
  return timer != NULL ? timer : add_timer(thread, ~kind, clock, (struct sigevent){.sigev_signo = signals[kind]});
}

void handle_alarm(struct thread *thread) {
  struct timer *timer = interval_timer(thread, ITIMER_REAL);
  int64_t remaining = remaining_time(timer);
  arm(timer, (unsigned)thread->call.arguments[0] * SECOND, 0, false);
  finish_call(thread, remaining > 0 && remaining < SECOND ? 1 : (remaining + SECOND / 2) / SECOND);
}

void handle_setitimer(struct thread *thread) {
  const uint64_t *arguments = thread->call.arguments;
  finish_call(thread, swap_setting(thread, interval_timer(thread, arguments[0]), &arguments[1], MICROSECOND, false));
}

void handle_getitimer(struct thread *thread) {
  const uint64_t *arguments = thread->call.arguments;
  finish_call(thread, write_setting(thread, interval_timer(thread, arguments[0]), arguments[1], MICROSECOND));
}

static bool is_valid_notification(const struct thread *thread, const struct sigevent *notification) {
  int kind = notification->sigev_notify;
  if (kind == SIGEV_NONE) return true;
  if (notification->sigev_signo <= 0 || notification->sigev_signo >= NSIG) return false;
  if (kind != SIGEV_THREAD_ID) return kind == SIGEV_SIGNAL || kind == SIGEV_THREAD;
  const struct thread *receiver = find_thread(notification->_sigev_un._tid);
  return receiver != NULL && receiver->leader == thread->leader;
}

static long create_timer(struct thread *thread) {
  const uint64_t *arguments = thread->call.arguments;
  int id = 0;
  while (find_timer(thread, id) != NULL) id++;
  struct sigevent notification = {.sigev_signo = SIGALRM, .sigev_value.sival_int = id};
  if (arguments[1] != 0 && read_memory(thread, arguments[1], &notification, sizeof notification) < 0) return -EFAULT;
  if (read_clock(thread, arguments[0]) == INVALID_TIME || !is_valid_notification(thread, &notification)) return -EINVAL;
  if (write_memory(thread, arguments[2], &id, sizeof id) < 0) return -EFAULT;
  add_timer(thread, id, shareable_clock(thread, arguments[0]), notification);
  return 0;
}

void handle_timer_create(struct thread *thread) {
  finish_call(thread, create_timer(thread));
}

static struct timer *timer_in_arguments(const struct thread *thread) {
  int id = thread->call.arguments[0];
  return id < 0 ? NULL : find_timer(thread, id);
}

void handle_timer_settime(struct thread *thread) {
  const uint64_t *arguments = thread->call.arguments;
  struct timer *timer = arguments[2] == 0 ? NULL : timer_in_arguments(thread);
  finish_call(thread, swap_setting(thread, timer, &arguments[2], 1, arguments[1] & TIMER_ABSTIME));
}

void handle_timer_gettime(struct thread *thread) {
  finish_call(thread, write_setting(thread, timer_in_arguments(thread), thread->call.arguments[1], 1));
}

void handle_timer_getoverrun(struct thread *thread) {
  const struct timer *timer = timer_in_arguments(thread);
  if (timer == NULL) finish_call(thread, -EINVAL);
  else finish_call(thread, timer->overruns < INT_MAX ? timer->overruns : INT_MAX);
}

void handle_timer_delete(struct thread *thread) {
  struct timer *timer = timer_in_arguments(thread);
  if (timer != NULL) delete_timer(timer);
  finish_call(thread, timer == NULL ? -EINVAL : 0);
}

void transfer_timers(void) {
  TRANSFER_ARRAY(timers, timer_count);
  for (size_t i = 0; i < timer_count; i++) {
    pid_t leader = is_saving ? timers[i].leader->id : 0;
    TRANSFER(leader);
    timers[i].leader = find_thread(leader);
  }
}
