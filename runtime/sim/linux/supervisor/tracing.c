/* The primitives of ptrace(2): memory, stops, and the execution of one system call. */
#include "supervisor.h"
#include <sys/uio.h>

/* A new thread can stop before its parent reports it. Only one thread runs, so there is at most one such stop. */
static pid_t stopped_early;

/*
 * Makes every ptrace request. Returns -1 if the thread has been killed, which can happen at any time and which the next wait
 * reports. Any other error ends the run. This is the raw system call, so PTRACE_PEEKTEXT stores its word at `data`.
 */
long trace_request(int request, pid_t id, uintptr_t address, uintptr_t data, const char *action) {
  long result = syscall(SYS_ptrace, (long)request, (long)id, address, data);
  if (result < 0 && errno != ESRCH) fail(action);
  return result;
}

/* Returns the number of bytes that were copied, or a negated error number. */
long read_memory(const struct thread *thread, uint64_t address, void *bytes, size_t length) {
  struct iovec local = {bytes, length}, remote = {(void *)address, length};
  long count = process_vm_readv(thread->id, &local, 1, &remote, 1, 0);
  return count < 0 ? -errno : count;
}

long write_memory(const struct thread *thread, uint64_t address, const void *bytes, size_t length) {
  struct iovec local = {(void *)bytes, length}, remote = {(void *)address, length};
  long count = process_vm_writev(thread->id, &local, 1, &remote, 1, 0);
  return count < 0 ? -errno : count;
}

void resume(struct thread *thread, int request) {
  store_registers(thread, request);
  trace_request(request, thread->id, 0, thread->signal_to_deliver, "resume a thread");
  thread->has_changed_registers = false;
  thread->signal_to_deliver = 0;
}

/* Returns the wait status of the thread's next stop, GONE, or TIMER_TICK. Threads that end meanwhile are removed. */
int await_stop_or_tick(pid_t id) {
  for (;;) {
    int status;
    pid_t changed = waitpid(-1, &status, __WALL);
    if (changed < 0 && errno == EINTR) return TIMER_TICK;
    check(changed, "wait for a thread");
    replay_fast_calls(changed);
    if (!WIFSTOPPED(status)) {
      struct thread *ended = find_thread(changed);
      if (ended != NULL) remove_thread(ended, status);
      if (changed == id) return GONE;
    } else if (changed == id || status >> 16 == PTRACE_EVENT_EXEC) {
      // A thread that calls execve takes over the id of its leader.
      return status;
    } else {
      stopped_early = changed;
    }
  }
}

int await_stop(pid_t id) {
  int status;
  while ((status = await_stop_or_tick(id)) == TIMER_TICK) continue;
  return status;
}

void await_first_stop(pid_t id) {
  if (stopped_early != id) await_stop(id);
  stopped_early = 0;
}

/*
 * Lets the kernel execute a call, which must not block, in place of the thread's own. Returns the result, which
 * `finish_call` can still change. The thread's arguments are preserved.
 */
long execute_call(struct thread *thread, const struct call *call) {
  if (thread->has_executed_call) reenter_call(thread);
  put_call(thread, call);
  resume(thread, PTRACE_SYSCALL);
  thread->has_executed_call = true;
  if (await_stop(thread->id) == GONE) return -ESRCH;
  load_registers(thread);
  put_call(thread, &thread->call);
  return result_in_registers(thread);
}

/* Takes the thread back to the entry of its call. No signal with a handler may be pending; others are discarded. */
void reenter_call(struct thread *thread) {
  int status;
  rewind_call(thread);
  do {
    resume(thread, PTRACE_CONT);
    status = await_stop(thread->id);
  } while (status != GONE && status >> 16 != PTRACE_EVENT_SECCOMP);
  load_registers(thread);
  thread->has_executed_call = false;
}

/* Like `execute_call`, but leaves the thread at the entry of its own call again, with its signals still pending. */
long execute_before_call(struct thread *thread, struct call call) {
  uint64_t blocked = swap_signal_mask(thread, UINT64_MAX);
  long result = execute_call(thread, &call);
  reenter_call(thread);
  swap_signal_mask(thread, blocked);
  return result;
}

/* Ends the call with a result, which is a negated error number if it failed. */
void finish_call(struct thread *thread, long result) {
  if (!thread->has_executed_call) skip_call(thread);
  put_result(thread, result);
  thread->is_in_call = false;
}

/* Ends a call for a pending signal. If it may restart, the kernel repeats it after a handler that has SA_RESTART. */
void interrupt_call(struct thread *thread, bool may_restart) {
  enum { ERESTARTSYS = 512 };
  // The kernel does not restart a call that was skipped. On arm64, a restart may get the first argument of the executed call.
  if (may_restart && !thread->has_executed_call) execute_call(thread, &(struct call){SYS_getpid, {thread->call.arguments[0]}});
  finish_call(thread, may_restart ? -ERESTARTSYS : -EINTR);
}
