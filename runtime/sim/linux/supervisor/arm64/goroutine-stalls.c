/* The simulator chooses no breakpoints on arm64, so no goroutine stalls. See ../x86-64/goroutine-stalls.c. */
#include "../supervisor.h"

bool begin_goroutine_stall(struct thread *thread, const struct go_runtime *runtime, int64_t duration, uint64_t reported_address) {
  (void)thread, (void)runtime, (void)duration, (void)reported_address;
  return false;
}

bool continue_goroutine_stall(struct thread *thread) {
  (void)thread;
  return false;
}

void shorten_goroutine_stalls(const struct thread *leader) {
  (void)leader;
}

void forget_goroutine_stalls(struct thread *leader) {
  (void)leader;
}
