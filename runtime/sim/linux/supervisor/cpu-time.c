/* A thread's CPU time is the virtual time that passes during its turns and while it spins. All of it is user time. */
#include "supervisor.h"
#include <time.h>

/* The low bits of the clock of another process or thread, as in the kernel's posix-timers.h. The rest is the id. */
enum { CLOCK_KIND_BITS = 3, DESCRIPTOR_CLOCK = 3, THREAD_CLOCK = 4 };

/* The thread whose turn it is, or NULL. */
static struct thread *running;

static void add_cpu_time(struct thread *thread, int64_t duration) {
  thread->cpu_time += duration;
  thread->leader->process_cpu_time += duration;
}

/* Brings the CPU time of the running thread up to date. */
void update_cpu_time(void) {
  if (running != NULL) add_cpu_time(running, shared->now + shared->thread_clock_offset - running->cpu_time);
}

/* Called at the start of a turn, and with NULL at its end. */
void switch_cpu_clocks(struct thread *thread) {
  update_cpu_time();
  running = thread;
  if (thread == NULL) return;
  // The simulator starts a program before it sets the clocks.
  if (thread->is_first_process && thread->cpu_time == 0) thread->started_at = shared->now;
  shared->process_clock_offset = thread->leader->process_cpu_time - shared->now;
  shared->thread_clock_offset = thread->cpu_time - shared->now;
}

/* Charges the running thread for the time that it will spin after its turn. */
void add_spin_time(int64_t duration) {
  shared->thread_clock_offset += duration;
}

bool is_cpu_clock(clockid_t clock) {
  return clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
}

/* Returns an id that means the same clock to all threads of the process. */
clockid_t shareable_clock(const struct thread *thread, clockid_t clock) {
  bool is_own = clock == CLOCK_THREAD_CPUTIME_ID || (clock >> CLOCK_KIND_BITS == ~0 && clock & THREAD_CLOCK);
  return is_own ? (clockid_t)(~(unsigned)thread->id << CLOCK_KIND_BITS | THREAD_CLOCK) : clock;
}

/* Returns INVALID_TIME if the thread has no such clock. */
int64_t read_cpu_clock(const struct thread *thread, clockid_t clock) {
  if (clock == CLOCK_PROCESS_CPUTIME_ID) return thread->leader->process_cpu_time;
  if (clock == CLOCK_THREAD_CPUTIME_ID) return thread->cpu_time;
  pid_t id = ~(clock >> CLOCK_KIND_BITS);
  const struct thread *owner = id == 0 ? thread : find_thread(id);
  if (owner == NULL || (clock & DESCRIPTOR_CLOCK) == DESCRIPTOR_CLOCK) return INVALID_TIME;
  if (clock & THREAD_CLOCK) return owner->leader == thread->leader ? owner->cpu_time : INVALID_TIME;
  return owner->leader->process_cpu_time;
}
