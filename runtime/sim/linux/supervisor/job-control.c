/*
 * Stops and continues processes for the signals that programs send, such as SIGSTOP and SIGCONT.
 *
 * The kernel notifies the parent once every thread has passed through its group-stop (ptrace(2)). A thread that waits in a
 * call is taken through that stop and back to the entry of the call, so that it keeps its deadline and its progress.
 */
#include "supervisor.h"

bool is_group_stop(int status) {
  return status >> 16 == PTRACE_EVENT_STOP && WSTOPSIG(status) != SIGTRAP;
}

bool has_stopped_thread(const struct thread *leader) {
  for (const struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->leader == leader && thread->is_stopped) return true;
  }
  return false;
}

/* Lets a thread in a call take SIGSTOP and `signals`, which must have no handlers. Returns whether it has stopped. */
bool take_stop_signals(struct thread *thread, uint64_t signals) {
  uint64_t mask = swap_signal_mask(thread, ~signals);
  bool has_stopped = false;
  int status;
  rewind_call(thread);
  do {
    resume(thread, PTRACE_CONT);
    status = await_stop(thread->id);
    if (status == GONE) return false;
    has_stopped |= is_group_stop(status);
    if (status >> 16 == 0) thread->signal_to_deliver = WSTOPSIG(status);
  } while (status >> 16 != PTRACE_EVENT_SECCOMP);
  load_registers(thread);
  thread->has_executed_call = false;
  swap_signal_mask(thread, mask);
  return has_stopped;
}

/* Called after the group-stop of a thread. Siblings that are not in a call reach theirs before their next instruction. */
void stop_process(struct thread *stopped) {
  stopped->is_stopped = true;
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->leader != stopped->leader || thread->is_stopped || !thread->is_in_call) continue;
    thread->is_stopped = take_stop_signals(thread, 0);
  }
  wake_waiting_parents();
}

/* Called after SIGCONT. The kernel notifies the parent when a thread runs again, and then traps that thread at once. */
void continue_process(const struct thread *leader) {
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->leader != leader || !thread->is_stopped) continue;
    thread->is_stopped = false;
    if (thread->is_in_call) {
      take_stop_signals(thread, 0);
    } else {
      resume(thread, PTRACE_CONT);
      await_stop(thread->id);
    }
  }
  wake_waiting_parents();
}
