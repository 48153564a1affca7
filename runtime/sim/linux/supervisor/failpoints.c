/*
 * Shows calls to the simulator's failpoints before they have any effect. That takes no virtual time and no random number, so a
 * run stays the same until a failpoint fires. A call that would only wait, or fail with EAGAIN, is not shown.
 */
#include "supervisor.h"
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>

/* A bit for each `call_kind` at which a failpoint is armed. */
SAVED unsigned intercepted_kinds;

static bool is_intercepted(enum call_kind kind) {
  return kind != OTHER_CALL && intercepted_kinds & 1U << kind;
}

static bool is_private_descriptor(const struct thread *thread, int number) {
  struct stat status;
  int copy = number < 0 ? -1 : copy_descriptor(thread, number);
  if (copy < 0) return false;
  bool is_private = fstat(copy, &status) == 0 && is_private_file(&status);
  close(copy);
  return is_private;
}

static bool is_sync(const struct thread *thread) {
  const struct call *call = &thread->call;
  if (call->number == SYS_msync) return call->arguments[2] & MS_SYNC;
  bool has_descriptor = call->number == SYS_fsync || call->number == SYS_fdatasync || call->number == SYS_syncfs;
  return has_descriptor ? is_private_descriptor(thread, call->arguments[0]) : call->number == SYS_sync;
}

/* Returns the kind that a call has if its first argument is a TCP socket. */
static enum call_kind kind_on_socket(long number) {
  switch (number) {
    case SYS_accept:
    case SYS_accept4:
      return ACCEPT_CALL;
    case SYS_connect:
      return CONNECT_CALL;
    case SYS_write:
    case SYS_writev:
    case SYS_sendto:
    case SYS_sendmsg:
    case SYS_sendfile:
      return SEND_CALL;
    case SYS_read:
    case SYS_readv:
    case SYS_recvfrom:
    case SYS_recvmsg:
      return RECEIVE_CALL;
    default:
      return OTHER_CALL;
  }
}

static bool is_stream_ready_for(const struct thread *thread, enum call_kind kind) {
  int copy = copy_descriptor(thread, thread->call.arguments[0]), unread = 0;
  if (copy < 0) return false;
  int stream = stream_id_of(copy);
  if (stream != 0) ioctl(copy, FIONREAD, &unread);
  close(copy);
  if (stream == 0) return false;
  if (kind == CONNECT_CALL) return stream_state_of(stream) == UNCONNECTED;
  if (kind == ACCEPT_CALL) return stream_state_of(stream) == LISTENING && unread > 0;
  return is_stream_working(stream) && (kind == SEND_CALL || unread > 0);
}

/* May return OTHER_CALL for a kind that is not intercepted, which saves inspecting the call's file. */
static enum call_kind kind_of(const struct thread *thread) {
  enum call_kind kind = kind_on_socket(thread->call.number);
  if (is_intercepted(kind) && is_stream_ready_for(thread, kind)) return kind;
  // The call began before the failpoint was armed.
  if (thread->is_retry) return OTHER_CALL;
  const struct file_call *file_call = find_file_call(thread->call.number);
  if (file_call != NULL) return kind_of_file_call(thread, file_call);
  if (is_intercepted(WRITE_CALL) && is_private_descriptor(thread, written_descriptor(&thread->call))) return WRITE_CALL;
  return is_intercepted(SYNC_CALL) && is_sync(thread) ? SYNC_CALL : OTHER_CALL;
}

/* No data follows the error of a connection. */
static void discard_input(const struct thread *thread) {
  char bytes[4096];
  int copy = copy_descriptor(thread, thread->call.arguments[0]);
  while (recv(copy, bytes, sizeof bytes, MSG_DONTWAIT) > 0) continue;
  close(copy);
}

/* Returns whether a failpoint has ended or stalled the call. */
bool intercept_call(struct thread *thread) {
  enum call_kind kind = thread->was_intercepted || thread->bytes_transferred > 0 ? OTHER_CALL : kind_of(thread);
  if (!is_intercepted(kind)) return false;
  thread->was_intercepted = true;
  consult_failpoints(thread, kind);
  if (kind == RECEIVE_CALL && !thread->is_in_call) discard_input(thread);
  // A failed send is left to its handler, but its reset is already in flight.
  if (!thread->is_in_call || (kind == SEND_CALL && !is_stream_ready_for(thread, kind))) end_step_soon();
  return !thread->is_in_call || thread->is_at_failpoint;
}

/* Unlike `suspend`, this does not make the call a retry, because its handler has not seen it. No signal ends the stall. */
void stall_at_failpoint(struct thread *thread, int64_t duration) {
  thread->wait = STALLED;
  thread->wakes_at = shared->now + duration;
  thread->is_at_failpoint = true;
}

void end_stalls(void) {
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->is_at_failpoint) wake(thread);
    shorten_goroutine_stalls(thread);
  }
}
