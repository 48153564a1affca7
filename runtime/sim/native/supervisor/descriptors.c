/* Reads and writes that may block. The supervisor inspects a copy of the descriptor, which shares its state. */
#include "supervisor.h"
#include <limits.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/sysmacros.h>

/* Returns -1 if the thread has no such descriptor. */
int copy_descriptor(const struct thread *thread, int number) {
  int copy = syscall(SYS_pidfd_getfd, thread->leader->pidfd, number, 0);
  if (copy < 0 && errno != EBADF) fail("copy a descriptor");
  return copy;
}

/* Makes the thread's next wait end when the descriptor is ready. An invalid one is ready at once. */
void watch(struct thread *thread, int number, short events) {
  int copy = copy_descriptor(thread, number);
  thread->watched = resize(thread->watched, (thread->watched_count + 1) * sizeof *thread->watched);
  thread->watched[thread->watched_count++] = (struct pollfd){copy < 0 ? INT_MAX : copy, events, 0};
}

static bool is_any_ready(struct pollfd *descriptors, size_t count) {
  int ready_count;
  while ((ready_count = poll(descriptors, count, 0)) < 0 && errno == EINTR) continue;
  return ready_count > 0;
}

bool is_any_watched_ready(const struct thread *thread) {
  return is_any_ready(thread->watched, thread->watched_count);
}

void unwatch_all(struct thread *thread) {
  while (thread->watched_count > 0) close(thread->watched[--thread->watched_count].fd);
}

/* The descriptor in the first argument of a call. */
struct descriptor {
  int copy;
  struct stat status;
  /* The id of its stream, or 0. */
  int stream;
  bool blocks;
};

/* Returns false, and lets the kernel report the error, if there is no such descriptor. */
static bool inspect(struct thread *thread, int message_flags, struct descriptor *descriptor) {
  *descriptor = (struct descriptor){.copy = copy_descriptor(thread, thread->call.arguments[0])};
  if (descriptor->copy < 0) {
    proceed(thread);
    return false;
  }
  fstat(descriptor->copy, &descriptor->status);
  if (S_ISREG(descriptor->status.st_mode) && descriptor->status.st_size > 0) return true;
  if (S_ISSOCK(descriptor->status.st_mode)) descriptor->stream = stream_id_of(descriptor->copy);
  descriptor->blocks = (message_flags & MSG_DONTWAIT) == 0 && (fcntl(descriptor->copy, F_GETFL) & O_NONBLOCK) == 0;
  return true;
}

static bool is_ready(const struct descriptor *descriptor, short events) {
  return is_any_ready(&(struct pollfd){descriptor->copy, events, 0}, 1);
}

/* Returns the value of SO_RCVTIMEO or SO_SNDTIMEO. */
static int64_t socket_timeout(const struct descriptor *descriptor, short events) {
  struct timeval timeout = {0};
  int option = events == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO;
  getsockopt(descriptor->copy, SOL_SOCKET, option, &timeout, &(socklen_t){sizeof timeout});
  int64_t duration = timeout.tv_sec * SECOND + timeout.tv_usec * MICROSECOND;
  return duration == 0 ? NEVER : duration;
}

static void wait_until_ready(struct thread *thread, const struct descriptor *descriptor, short events) {
  bool is_due = has_timed_out(thread, socket_timeout(descriptor, events));
  bool is_interrupted = check_signals(thread, 0) == INTERRUPTING_SIGNAL;
  if (thread->bytes_transferred > 0 && (is_due || is_interrupted)) {
    finish_call(thread, thread->bytes_transferred);
  } else if (is_due) {
    finish_call(thread, -EAGAIN);
  } else if (is_interrupted) {
    interrupt_call(thread, thread->deadline == NEVER);
  } else {
    watch(thread, thread->call.arguments[0], events);
    suspend(thread, AWAITS_EVENT, thread->deadline);
  }
}

/* Whether the data may be split into parts, instead of being one message. */
static bool is_byte_stream(const struct descriptor *descriptor) {
  int type = 0;
  getsockopt(descriptor->copy, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof type});
  return S_ISFIFO(descriptor->status.st_mode) || type == SOCK_STREAM;
}

/* MSG_WAITALL would block in the kernel, so the supervisor collects the parts. A peek or recvmsg(2) gets one part. */
static void receive_all(struct thread *thread, const struct descriptor *descriptor, int flags, struct iovec buffer) {
  static char part[65536];
  struct call call = thread->call;
  call.arguments[call.number == SYS_recvmsg ? 2 : 3] &= ~MSG_WAITALL;
  if (buffer.iov_len == 0 || flags & MSG_PEEK) return finish_call(thread, execute_call(thread, &call));
  size_t *done = &thread->bytes_transferred, rest = buffer.iov_len - *done;
  long count = recv(descriptor->copy, part, rest < sizeof part ? rest : sizeof part, MSG_DONTWAIT);
  if (count > 0 && write_memory(thread, (uint64_t)buffer.iov_base + *done, part, count) < 0) count = -1;
  if (count > 0) *done += count;
  if (count > 0 && *done < buffer.iov_len) wait_until_ready(thread, descriptor, POLLIN);
  else finish_call(thread, count < 0 && *done == 0 ? -errno : (long)*done);
}

/* Reads from a signalfd, whose readiness only the thread itself can see. Returns whether that ended the call. */
static bool try_to_read_signal(struct thread *thread, const struct descriptor *descriptor) {
  if (check_signals(thread, 0) != BLOCKED_SIGNAL) return false;
  int flags = fcntl(descriptor->copy, F_GETFL);
  fcntl(descriptor->copy, F_SETFL, flags | O_NONBLOCK);
  long result = execute_call(thread, &thread->call);
  fcntl(descriptor->copy, F_SETFL, flags);
  if (result == -EAGAIN) reenter_call(thread);
  else finish_call(thread, result);
  return result != -EAGAIN;
}

static bool is_random_device(const struct stat *status) {
  return S_ISCHR(status->st_mode) && (status->st_rdev == makedev(1, 8) || status->st_rdev == makedev(1, 9));
}

/* `buffer` is the first of the call's buffers. */
static void receive(struct thread *thread, int flags, struct iovec buffer, bool is_accept) {
  struct descriptor descriptor;
  if (!inspect(thread, flags, &descriptor)) return;
  int error = thread->bytes_transferred == 0 ? take_stream_error(descriptor.stream, descriptor.copy) : 0;
  if (error != 0) {
    finish_call(thread, -error);
  } else if (is_random_device(&descriptor.status)) {
    finish_call(thread, write_random(thread, (uint64_t)buffer.iov_base, buffer.iov_len));
  } else if (descriptor.blocks && !is_ready(&descriptor, POLLIN)) {
    bool has_read = descriptor.stream == 0 && try_to_read_signal(thread, &descriptor);
    if (!has_read) wait_until_ready(thread, &descriptor, POLLIN);
  } else if (is_forwarded_stream(descriptor.stream) || (is_accept && descriptor.stream != 0)) {
    forward_call(thread);
  } else if (descriptor.blocks && flags & MSG_WAITALL && is_byte_stream(&descriptor)) {
    receive_all(thread, &descriptor, flags, buffer);
  } else {
    proceed(thread);
  }
  close(descriptor.copy);
}

static struct iovec buffer_in_arguments(const struct thread *thread) {
  return (struct iovec){(void *)thread->call.arguments[1], thread->call.arguments[2]};
}

void handle_read(struct thread *thread) {
  receive(thread, 0, buffer_in_arguments(thread), false);
}

void handle_readv(struct thread *thread) {
  struct iovec list[2] = {0};
  read_memory(thread, thread->call.arguments[1], list, thread->call.arguments[2] > 1 ? sizeof list : sizeof *list);
  receive(thread, 0, list[list[0].iov_len == 0], false);
}

void handle_recvfrom(struct thread *thread) {
  receive(thread, thread->call.arguments[3], buffer_in_arguments(thread), false);
}

void handle_recvmsg(struct thread *thread) {
  receive(thread, thread->call.arguments[2], (struct iovec){0}, false);
}

void handle_accept(struct thread *thread) {
  receive(thread, 0, (struct iovec){0}, true);
}

/* Continues a blocking connect(2), which ends when the socket becomes writable. */
void wait_for_connection(struct thread *thread) {
  struct descriptor descriptor;
  if (!inspect(thread, 0, &descriptor)) return;
  if (check_signals(thread, 0) == INTERRUPTING_SIGNAL) finish_call(thread, -EINTR);
  else if (has_timed_out(thread, socket_timeout(&descriptor, POLLOUT))) finish_call(thread, -EINPROGRESS);
  else wait_until_ready(thread, &descriptor, POLLOUT);
  close(descriptor.copy);
}

/* The buffers of a write, in the program's memory. */
struct buffers {
  struct iovec list[IOV_MAX];
  size_t count;
};

static size_t total_length(const struct buffers *buffers) {
  size_t length = 0;
  for (size_t i = 0; i < buffers->count; i++) length += buffers->list[i].iov_len;
  return length;
}

/* Writes the next part of the buffers without blocking. Returns the number of bytes, or a negated error number. */
static long write_part(struct thread *thread, int copy, const struct buffers *buffers) {
  static char part[65536];
  const struct iovec *buffer = buffers->list;
  size_t offset = thread->bytes_transferred;
  while (offset >= buffer->iov_len) offset -= buffer++->iov_len;
  size_t length = buffer->iov_len - offset < sizeof part ? buffer->iov_len - offset : sizeof part;
  if (read_memory(thread, (uint64_t)buffer->iov_base + offset, part, length) < 0) return -EFAULT;
  int flags = fcntl(copy, F_GETFL);
  fcntl(copy, F_SETFL, flags | O_NONBLOCK);
  long count = write(copy, part, length);
  if (count < 0) count = -errno;
  fcntl(copy, F_SETFL, flags);
  return count;
}

/* A large write could block halfway, so the supervisor performs it in parts. */
static void write_in_parts(struct thread *thread, const struct descriptor *descriptor, const struct buffers *buffers) {
  size_t length = total_length(buffers);
  long count = 0;
  while (thread->bytes_transferred < length && (count = write_part(thread, descriptor->copy, buffers)) > 0) {
    thread->bytes_transferred += count;
  }
  if (count == -EAGAIN) wait_until_ready(thread, descriptor, POLLOUT);
  else if (thread->bytes_transferred > 0) finish_call(thread, thread->bytes_transferred);
  else proceed(thread);
}

/* A write with an address is forwarded, because the address could be that of a real Unix socket. */
static void transmit(struct thread *thread, int flags, const struct buffers *buffers, bool has_address) {
  struct descriptor descriptor;
  if (!inspect(thread, flags, &descriptor)) return;
  if (S_ISFIFO(descriptor.status.st_mode)) notice_write(&descriptor.status);
  int error = thread->bytes_transferred == 0 ? take_stream_error(descriptor.stream, descriptor.copy) : 0;
  if (error != 0) {
    finish_call(thread, -error);
  } else if (is_private_file(&descriptor.status)) {
    write_to_file(thread, &descriptor.status);
  } else if (has_address || is_forwarded_stream(descriptor.stream)) {
    forward_call(thread);
  } else if (descriptor.blocks && total_length(buffers) > PIPE_BUF && is_byte_stream(&descriptor)) {
    write_in_parts(thread, &descriptor, buffers);
  } else if (descriptor.blocks && !is_ready(&descriptor, POLLOUT)) {
    wait_until_ready(thread, &descriptor, POLLOUT);
  } else {
    proceed(thread);
  }
  close(descriptor.copy);
}

static struct buffers buffers;

static const struct buffers *single_buffer(const struct thread *thread) {
  buffers.list[0] = buffer_in_arguments(thread);
  buffers.count = 1;
  return &buffers;
}

static const struct buffers *buffer_list(const struct thread *thread, uint64_t address, size_t count) {
  bool is_valid = count <= IOV_MAX && read_memory(thread, address, buffers.list, count * sizeof *buffers.list) >= 0;
  buffers.count = is_valid ? count : 0;
  return &buffers;
}

void handle_write(struct thread *thread) {
  transmit(thread, 0, single_buffer(thread), false);
}

void handle_writev(struct thread *thread) {
  transmit(thread, 0, buffer_list(thread, thread->call.arguments[1], thread->call.arguments[2]), false);
}

void handle_sendto(struct thread *thread) {
  transmit(thread, thread->call.arguments[3], single_buffer(thread), thread->call.arguments[4] != 0);
}

/* A message with ancillary data cannot be written in parts. */
void handle_sendmsg(struct thread *thread) {
  struct msghdr message = {0};
  read_memory(thread, thread->call.arguments[1], &message, sizeof message);
  size_t count = message.msg_controllen == 0 ? message.msg_iovlen : 0;
  transmit(thread, thread->call.arguments[2], buffer_list(thread, (uint64_t)message.msg_iov, count), message.msg_name);
}

/* The simulator answers the requests about network interfaces. */
void handle_ioctl(struct thread *thread) {
  if (_IOC_TYPE(thread->call.arguments[1]) == _IOC_TYPE(SIOCGIFCONF)) forward_call(thread);
  else proceed(thread);
}
