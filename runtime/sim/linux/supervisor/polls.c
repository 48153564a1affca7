/* The calls that wait for several descriptors. The kernel executes one only when it cannot block. */
#include "supervisor.h"
#include <stddef.h>
#include <sys/select.h>

/* How a call passes its timeout and its signal mask. */
struct poll_form {
  int timeout_index;
  /* The unit of the fraction in the timeout's structure, or 0 if the timeout is a number of milliseconds. */
  long fraction_unit;
  uint64_t mask_address;
  /* Whether the call overwrites its input, so that it can be executed only once. */
  bool is_destructive;
};

static int64_t timeout_of(struct thread *thread, struct poll_form form) {
  uint64_t argument = thread->call.arguments[form.timeout_index];
  if (form.fraction_unit != 0) return read_duration(thread, argument, form.fraction_unit);
  // Go rounds its timeouts down, and would poll again for the rest.
  if (is_go_poller(thread) && (int)argument > 1) argument++;
  return (int)argument < 0 ? NEVER : (int)argument * MILLISECOND;
}

static long execute_without_waiting(struct thread *thread, struct poll_form form) {
  struct call call = thread->call;
  uint64_t zero_timeout = shared_page_address() + offsetof(struct shared_page, zero_timeout);
  call.arguments[form.timeout_index] = form.fraction_unit == 0 ? 0 : zero_timeout;
  return execute_call(thread, &call);
}

static void finish_poll(struct thread *thread, struct poll_form form, long result) {
  int64_t remaining = thread->deadline > shared->now ? thread->deadline - shared->now : 0;
  if (form.fraction_unit != 0 && thread->deadline != NEVER) {
    write_duration(thread, thread->call.arguments[form.timeout_index], remaining, form.fraction_unit);
  }
  finish_call(thread, result);
  if (result == 0 && !thread->is_retry) count_idle_call(thread);
}

/* The caller has watched the call's descriptors. */
static void wait_for_any(struct thread *thread, struct poll_form form, bool is_epoll) {
  int64_t timeout = timeout_of(thread, form);
  if (timeout == INVALID_TIME) {
    unwatch_all(thread);
    return proceed(thread);
  }
  bool is_due = has_timed_out(thread, timeout);
  enum pending_signals signals = check_signals(thread, form.mask_address);
  // Only the thread itself can tell whether one of its descriptors is a signalfd that is ready.
  bool must_try = signals == BLOCKED_SIGNAL && !form.is_destructive;
  bool is_ready = signals == INTERRUPTING_SIGNAL || (!must_try && is_any_watched_ready(thread));
  if (is_ready && form.fraction_unit == 0) {
    proceed(thread);
  } else if (is_due && is_epoll && !must_try) {
    finish_poll(thread, form, 0);
  } else if (is_ready || is_due || must_try) {
    long result = execute_without_waiting(thread, form);
    if (result != 0 || is_ready || is_due) finish_poll(thread, form, result);
    else reenter_call(thread);
  }
  if (thread->is_in_call) suspend(thread, AWAITS_EVENT, thread->deadline);
  else unwatch_all(thread);
}

void handle_epoll_wait(struct thread *thread) {
  uint64_t mask_address = thread->call.number == SYS_epoll_pwait ? thread->call.arguments[4] : 0;
  if ((int)thread->call.arguments[2] <= 0) return proceed(thread);
  thread->has_polled_as_go |= is_go_poller(thread);
  // A timeout often directly follows the scheduler's poll, which need not be repeated.
  bool is_due = was_just_polled_in_vain(thread) && thread->deadline <= shared->now;
  if (is_due && thread->has_no_signal) return finish_call(thread, 0);
  watch(thread, thread->call.arguments[0], POLLIN);
  wait_for_any(thread, (struct poll_form){.timeout_index = 3, .mask_address = mask_address}, true);
}

static void wait_for_list(struct thread *thread, struct poll_form form) {
  struct pollfd entry;
  for (unsigned i = 0; i < (unsigned)thread->call.arguments[1]; i++) {
    if (read_memory(thread, thread->call.arguments[0] + i * sizeof entry, &entry, sizeof entry) < 0) break;
    if (entry.fd >= 0) watch(thread, entry.fd, entry.events);
  }
  wait_for_any(thread, form, false);
}

void handle_poll(struct thread *thread) {
  wait_for_list(thread, (struct poll_form){.timeout_index = 2});
}

void handle_ppoll(struct thread *thread) {
  wait_for_list(thread, (struct poll_form){2, 1, thread->call.arguments[3], false});
}

static void wait_for_sets(struct thread *thread, long fraction_unit, uint64_t mask_address) {
  static const short events[] = {POLLIN, POLLOUT, POLLPRI};
  int count = thread->call.arguments[0];
  if (count < 0) return proceed(thread);
  for (size_t set = 0; set < COUNT(events); set++) {
    uint64_t address = thread->call.arguments[1 + set], bits = 0;
    for (int fd = 0; address != 0 && fd < count; fd++) {
      if (fd % 64 == 0) read_memory(thread, address + fd / 8, &bits, sizeof bits);
      if (bits >> fd % 64 & 1) watch(thread, fd, events[set]);
    }
  }
  wait_for_any(thread, (struct poll_form){4, fraction_unit, mask_address, true}, false);
}

void handle_select(struct thread *thread) {
  wait_for_sets(thread, MICROSECOND, 0);
}

/* The last argument points to the address and the size of the mask. */
void handle_pselect(struct thread *thread) {
  uint64_t mask_address = 0;
  read_memory(thread, thread->call.arguments[5], &mask_address, sizeof mask_address);
  wait_for_sets(thread, 1, mask_address);
}
