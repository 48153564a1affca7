/* Go's runtime wakes far more often than it has work. These rules prolong some of its waits, as a busy kernel may. */
#include "supervisor.h"

enum { MONITOR_SLEEP = 20 * MICROSECOND, MONITOR_SLEEP_MAX = 10 * MILLISECOND, MONITOR_DELAY = 100 * MILLISECOND };

/* Unlike a C library, Go's network poller does not pass the size of a signal mask. */
bool is_go_poller(const struct thread *thread) {
  const uint64_t *arguments = thread->call.arguments;
  return thread->call.number == SYS_epoll_pwait && (int)arguments[2] == GO_POLL_EVENTS && arguments[5] != MASK_BYTES;
}

/* The monitor doubles its sleeps while it finds nothing to do. Goroutines sleep in the poller instead. */
bool is_go_monitor_sleep(int64_t duration) {
  return duration % MONITOR_SLEEP == 0 && duration > 0 && duration <= MONITOR_SLEEP_MAX;
}

/*
 * The monitor thread hands on the goroutines of a thread that is blocked or computes. Returns how much longer it may sleep.
 * That is 0 unless the process has a poller, and either no thread is blocked, or only one is and another can do its work.
 */
int64_t go_monitor_delay(const struct thread *monitor) {
  bool has_poller = false, has_free_thread = false;
  int blocked_count = 0;
  for (const struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread == monitor || thread->leader != monitor->leader) continue;
    has_poller |= thread->has_polled_as_go;
    if (thread->wait == NOT_WAITING || (thread->wait == AWAITS_EVENT && is_go_poller(thread))) has_free_thread = true;
    else if (thread->wait != AWAITS_FUTEX) blocked_count++;
  }
  if (!has_poller) return 0;
  if (blocked_count == 0) return MONITOR_DELAY;
  return blocked_count == 1 && has_free_thread ? MONITOR_SLEEP_MAX : 0;
}
