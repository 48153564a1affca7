/* Signals. The kernel queues and delivers them; the supervisor only decides whether one ends a wait. */
#include "supervisor.h"

static uint64_t bit_of(int signal_number) {
  return 1UL << (signal_number - 1);
}

/* Returns false if the thread is being killed. */
static bool read_pending(struct thread *thread, uint64_t *pending) {
  siginfo_t queued[32];
  *pending = 0;
  for (unsigned is_shared = 0; is_shared <= 1; is_shared++) {
    struct {
      uint64_t offset;
      uint32_t flags, count;
    } request = {0, is_shared, COUNT(queued)};
    long count = TRACE(PTRACE_PEEKSIGINFO, thread->id, &request, queued);
    if (count < 0) return false;
    for (long i = 0; i < count; i++) *pending |= bit_of(queued[i].si_signo);
  }
  thread->has_no_signal = *pending == 0;
  return true;
}

/* Returns the previous mask. */
uint64_t swap_signal_mask(struct thread *thread, uint64_t mask) {
  uint64_t previous = 0;
  TRACE(PTRACE_GETSIGMASK, thread->id, sizeof previous, &previous);
  TRACE(PTRACE_SETSIGMASK, thread->id, sizeof mask, &mask);
  return previous;
}

static uint64_t status_field(const char *status, const char *name) {
  const char *field = strstr(status, name);
  return field == NULL ? 0 : strtoull(field + strlen(name), NULL, 16);
}

/* The kernel queues even these for a traced thread. */
static uint64_t ignored_signals(const struct thread *thread) {
  char path[32], status[4096] = "";
  snprintf(path, sizeof path, "/proc/%d/status", thread->id);
  int fd = open(path, O_RDONLY);
  check(fd, "read from /proc");
  check(read(fd, status, sizeof status - 1), "read from /proc");
  close(fd);
  uint64_t by_default = bit_of(SIGCHLD) | bit_of(SIGURG) | bit_of(SIGWINCH) | bit_of(SIGCONT);
  return status_field(status, "SigIgn:") | (by_default & ~status_field(status, "SigCgt:"));
}

/* Classifies the pending signals of a thread at the entry of a call, which may install the mask at `mask_address`. */
enum pending_signals check_signals(struct thread *thread, uint64_t mask_address) {
  uint64_t pending, blocked = 0;
  if (thread->has_no_signal || !read_pending(thread, &pending) || pending == 0) return NO_SIGNAL;
  TRACE(PTRACE_GETSIGMASK, thread->id, sizeof blocked, &blocked);
  uint64_t mask = blocked;
  if (mask_address != 0) read_memory(thread, mask_address, &mask, sizeof mask);
  if ((pending & ~mask) == 0) return BLOCKED_SIGNAL;
  uint64_t ignored = ignored_signals(thread);
  if (pending & ~mask & ~ignored) return INTERRUPTING_SIGNAL;
  if ((pending & ~blocked & ~ignored) == 0) reenter_call(thread);
  return pending & blocked ? BLOCKED_SIGNAL : NO_SIGNAL;
}

/*
 * Wakes the threads that have a pending signal, and waits for the processes that are being killed. It must be called
 * before descriptors are polled again, because polling a signalfd from another process would clear its readiness.
 * `leader` is the process to look at, or 0 for all.
 */
void notice_signals(pid_t leader) {
  for (struct thread *thread = threads; thread != NULL;) {
    uint64_t pending = 0;
    if ((leader == 0 || thread->leader->id == leader) && !read_pending(thread, &pending)) {
      await_process_end(thread->leader->id);
      // The end of a process sends further signals.
      leader = 0;
      thread = threads;
      continue;
    }
    enum wait_kind wait = thread->wait;
    if (pending != 0 && (wait == AWAITS_EVENT || wait == AWAITS_FUTEX || wait == AWAITS_CHILD)) wake(thread);
    thread = thread->next;
  }
}

/* Unless the first argument is a known process or thread, the supervisor looks at all. */
void handle_kill(struct thread *thread) {
  pid_t receiver = thread->call.number == SYS_pidfd_send_signal ? 0 : thread->call.arguments[0];
  const struct thread *found = find_thread(receiver);
  pid_t leader = found == NULL ? 0 : found->leader->id;
  finish_call(thread, execute_call(thread, &thread->call));
  notice_signals(thread->id == 0 ? 0 : leader);
}

void handle_pause(struct thread *thread) {
  uint64_t mask_address = thread->call.number == SYS_rt_sigsuspend ? thread->call.arguments[0] : 0;
  if (check_signals(thread, mask_address) == INTERRUPTING_SIGNAL) proceed(thread);
  else suspend(thread, AWAITS_EVENT, NEVER);
}

void handle_sigtimedwait(struct thread *thread) {
  const uint64_t *arguments = thread->call.arguments;
  uint64_t pending, wanted = 0;
  read_memory(thread, arguments[0], &wanted, sizeof wanted);
  read_pending(thread, &pending);
  if (pending & wanted) proceed(thread);
  else if (check_signals(thread, 0) == INTERRUPTING_SIGNAL) finish_call(thread, -EINTR);
  else if (has_timed_out(thread, read_duration(thread, arguments[2], 1))) finish_call(thread, -EAGAIN);
  else suspend(thread, AWAITS_EVENT, thread->deadline);
}
