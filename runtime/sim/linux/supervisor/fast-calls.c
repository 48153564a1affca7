/*
 * Lets a Go program read and write its connections, and wake its threads, without a stop. Go makes these calls from two places, which
 * are redirected to injected code.
 *
 * The schedule is the same as with the stops. Before a thread runs, the scheduler looks ahead in its random numbers, and grants as many
 * calls as would not cost the thread its turn. The injected code logs each call. At the next stop, the log is replayed to the scheduler.
 *
 * Any code can close or change a descriptor without a stop. The injected code therefore checks before each transfer that the
 * descriptor is still the same socket, and still nonblocking.
 */
#include "supervisor.h"
#include <linux/futex.h>
#include <sys/socket.h>

/* The stream of each descriptor that has a cookie in the shared page. A restored machine starts with none, which affects only its speed. */
static int stream_of[FAST_DESCRIPTORS];

/* The thread that has a grant, and the number of its calls that have been replayed. */
static struct thread *grantee;
static int64_t replayed_count;

/* Called at a transfer of a nonblocking stream that works. */
void allow_fast_transfers(struct thread *thread, int stream) {
  uint64_t number = thread->call.arguments[0];
  struct thread *leader = thread->leader;
  if (!thread->has_polled_as_go || number >= FAST_DESCRIPTORS) return;
  if (!leader->has_fast_transfers) leader->has_fast_transfers = redirect_go_transfers(thread);
  uint64_t *cookie = &shared->fast.cookies[number];
  if (!leader->has_fast_transfers || (stream_of[number] == stream && *cookie != 0)) return;
  int copy = copy_descriptor(thread, number);
  if (copy < 0) return;
  if (getsockopt(copy, SOL_SOCKET, SO_COOKIE, cookie, &(socklen_t){sizeof *cookie}) < 0) *cookie = 0;
  close(copy);
  stream_of[number] = stream;
}

/* Called at a futex call. Those of the C library have other code. */
void allow_fast_wakes(struct thread *thread) {
  bool is_wake = thread->call.arguments[1] == FUTEX_WAKE_PRIVATE;
  if (is_wake && thread->has_polled_as_go && !thread->leader->has_fast_wakes) thread->leader->has_fast_wakes = redirect_go_wakes(thread);
}

/* Called when a stream may stop working. */
void forbid_fast_transfers(int stream) {
  for (size_t i = 0; i < FAST_DESCRIPTORS; i++) {
    if (stream_of[i] == stream) shared->fast.cookies[i] = 0;
  }
}

/* Called after a restore, which has created other sockets. */
void forbid_all_fast_transfers(void) {
  memset(shared->fast.cookies, 0, sizeof shared->fast.cookies);
}

/* Called before the thread runs its own code. */
void grant_fast_calls(struct thread *thread, int transfers, int wakes) {
  grantee = thread;
  shared->fast.transfers = transfers;
  shared->fast.wakes = wakes;
}

/* Called when the kernel reports a change of a thread, before that is handled. The grantee may be stopped inside the injected code. */
void replay_fast_calls(pid_t changed) {
  if (grantee == NULL || replayed_count == shared->fast.count) return;
  // A sibling is reported only if the whole process ends or executes another program.
  const struct thread *reported = changed == grantee->id ? grantee : find_thread(changed);
  if (reported == NULL || reported->leader != grantee->leader) return;
  for (; replayed_count < shared->fast.count && replayed_count < FAST_CALLS_MAX; replayed_count++) {
    struct fast_call call = shared->fast.calls[replayed_count];
    note_fast_call(grantee, call.number, call.time);
    if (call.number == SYS_futex) {
      wake_one_waiter(grantee, call.argument);
      continue;
    }
    int number = call.argument % FAST_DESCRIPTORS;
    note_stream_user(stream_of[number], grantee, number);
    if (call.number != SYS_read) note_stream_write(stream_of[number], grantee);
  }
}

/* Called when the thread has stopped. */
void end_fast_calls(void) {
  grantee = NULL;
  shared->fast.transfers = shared->fast.wakes = shared->fast.count = replayed_count = 0;
}
