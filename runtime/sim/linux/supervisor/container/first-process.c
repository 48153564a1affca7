/*
 * Process 1 is the supervisor. It acts like the init process of `docker run --init`: it passes signals on to the container's
 * command, and seems to share its output and its environment.
 */
#include "container.h"

enum { INIT_ID = 1 };

/* Health checks start later than the container's command, and the list has the newest thread first. */
static const struct thread *main_process(void) {
  const struct thread *oldest = NULL;
  for (const struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->is_first_process) oldest = thread;
  }
  return oldest;
}

static bool may_signal(const struct credentials *sender, const struct ids *receiver) {
  const struct ids *user = &sender->user;
  return is_capable(sender, CAP_KILL) || user->real == receiver->real || user->real == receiver->saved ||
         user->effective == receiver->real || user->effective == receiver->saved;
}

void check_kill(struct thread *thread) {
  struct call call = thread->call;
  bool is_for_init = call.number == SYS_kill && (pid_t)call.arguments[0] == INIT_ID;
  int signal_number = call.arguments[call.number == SYS_kill ? 1 : 2];
  const struct thread *receiver = is_for_init ? main_process() : find_thread(call.arguments[0]);
  if (receiver == NULL) return;
  bool needs_permission = receiver->leader != thread->leader && signal_number != SIGCONT;
  if (needs_permission && !may_signal(&thread->credentials, &receiver->credentials.user)) return finish_call(thread, -EPERM);
  if (!is_for_init) return;
  if (signal_number == SIGKILL || signal_number == SIGSTOP) return finish_call(thread, 0);
  call.arguments[0] = receiver->id;
  finish_call(thread, execute_call(thread, &call));
  notice_signals(0);
}

/* Executes the call with another path if `resolved` is a descriptor or the environment of process 1. */
void redirect_to_first_process(struct thread *thread, int path_index, const char *resolved) {
  bool is_shared = strncmp(resolved, "/proc/1/fd/", strlen("/proc/1/fd/")) == 0 || strcmp(resolved, "/proc/1/environ") == 0;
  const struct thread *process = is_shared ? main_process() : NULL;
  if (process == NULL) return;
  char path[64];
  struct call call = thread->call;
  snprintf(path, sizeof path, "/proc/%d/%.32s", process->id, resolved + strlen("/proc/1/"));
  call.arguments[path_index] = replacement_argument(0, path, strlen(path) + 1);
  finish_call(thread, execute_call(thread, &call));
}
