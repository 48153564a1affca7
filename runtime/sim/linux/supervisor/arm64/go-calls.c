/* Every call of a Go program stops on arm64. See ../fast-calls.c. */
#include "../supervisor.h"

bool redirect_go_transfers(const struct thread *thread) {
  (void)thread;
  return false;
}

bool redirect_go_wakes(const struct thread *thread) {
  (void)thread;
  return false;
}

uint64_t fast_call_address(void) {
  return 0;
}
