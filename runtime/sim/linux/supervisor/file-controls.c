/* Locks, and the requests of fcntl(2) and ioctl(2). A request is modelled, harmless, or reported. */
#include "supervisor.h"
#include <linux/fs.h>
#include <sys/file.h>
#include <sys/ioctl.h>

/* Repeats a call that takes a lock without blocking, once per millisecond. */
static void wait_for_lock(struct thread *thread, uint64_t nonblocking_operation) {
  struct call call = thread->call;
  call.arguments[1] = nonblocking_operation;
  bool is_interrupted = check_signals(thread, 0) == INTERRUPTING_SIGNAL;
  long result = execute_call(thread, &call);
  if (result != -EAGAIN) {
    finish_call(thread, result);
  } else if (is_interrupted) {
    interrupt_call(thread, true);
  } else {
    reenter_call(thread);
    suspend(thread, AWAITS_EVENT, shared->now + MILLISECOND);
  }
}

void handle_flock(struct thread *thread) {
  if (thread->call.arguments[1] & (LOCK_NB | LOCK_UN)) proceed(thread);
  else wait_for_lock(thread, thread->call.arguments[1] | LOCK_NB);
}

static void ignore_request(struct thread *thread, const char *feature, int error) {
  report_unmodelled(thread, feature, error);
  finish_call(thread, -error);
}

/* The filter stops only the commands that wait or cause signals. The kernel's answers to the others are repeatable. */
void handle_fcntl(struct thread *thread) {
  switch ((int)thread->call.arguments[1]) {
    case F_SETLKW:
      return wait_for_lock(thread, F_SETLK);
    case F_OFD_SETLKW:
      return wait_for_lock(thread, F_OFD_SETLK);
    case F_SETLEASE:
      return ignore_request(thread, "a file lease (F_SETLEASE)", EINVAL);
    default:
      return proceed(thread);
  }
}

/* Many file systems lack these, so programs expect them to fail. The answer must not depend on the real one. */
static bool is_optional_request(unsigned request) {
  // MySQL asks every disk for the atomic writes of Fusion-io's file system.
  enum { FIEMAP_NUMBER = 11, FUSION_IO_TYPE = 0x95 };
  if (_IOC_TYPE(request) == FUSION_IO_TYPE) return true;
  bool maps_extents = _IOC_TYPE(request) == 'f' && _IOC_NR(request) == FIEMAP_NUMBER;
  return maps_extents || request == FICLONE || request == FICLONERANGE || request == FIDEDUPERANGE;
}

/* The requests of terminals share their type with FIONBIO and FIOCLEX. Those of block devices fail, as there are none. */
static bool is_left_to_kernel(unsigned request) {
  unsigned type = _IOC_TYPE(request);
  return type == _IOC_TYPE(TCGETS) || type == _IOC_TYPE(BLKSSZGET) || request == FS_IOC_GETFLAGS;
}

/* Handles the requests of ioctl(2) that do not concern the network. */
void control_file(struct thread *thread) {
  unsigned request = thread->call.arguments[1];
  if (request == TIOCSWINSZ || request == TIOCSIG || request == TIOCNOTTY) {
    finish_call(thread, execute_call(thread, &thread->call));
    notice_signals(0);
  } else if (request == TIOCSCTTY) {
    // Closing the master then sends SIGHUP, without a stop.
    handle_io_signal_request(thread);
  } else if (is_left_to_kernel(request)) {
    proceed(thread);
  } else {
    struct descriptor descriptor;
    char feature[64];
    if (!inspect(thread, 0, &descriptor)) return;
    close(descriptor.copy);
    snprintf(feature, sizeof feature, "the ioctl request 0x%x", request);
    if (is_optional_request(request)) finish_call(thread, -EOPNOTSUPP);
    else ignore_request(thread, feature, ENOTTY);
  }
}
