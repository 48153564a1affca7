/*
 * Repeats the simulator's answer to sysinfo(2), which the JVM calls for each method that it compiles. Only the uptime in that
 * answer changes, and it has whole seconds.
 */
#include "supervisor.h"
#include <sys/sysinfo.h>

/* The uptime is 0 until the simulator has answered. */
SAVED static struct sysinfo known;

void handle_sysinfo(struct thread *thread) {
  uint64_t address = thread->call.arguments[0];
  if (!thread->is_retry) serve_streams();
  // As in socket-options.c, the simulator must be able to react to events at once.
  bool is_known = known.uptime == shared->now / SECOND && !has_events();
  if (is_known && write_memory(thread, address, &known, sizeof known) == sizeof known) {
    end_step_soon();
    return finish_call(thread, 0);
  }
  forward_call(thread);
  struct sysinfo answer;
  if (read_memory(thread, address, &answer, sizeof answer) == sizeof answer && answer.uptime == shared->now / SECOND) known = answer;
}
