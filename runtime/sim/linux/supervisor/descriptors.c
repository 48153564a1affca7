/* Reads and writes that may block. The supervisor inspects a copy of the descriptor, which shares its state. */
#include "supervisor.h"
#include <limits.h>
#include <stddef.h>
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

/* Returns false, and lets the kernel report the error, if there is no such descriptor. */
bool inspect(struct thread *thread, int message_flags, struct descriptor *descriptor) {
  *descriptor = (struct descriptor){.copy = copy_descriptor(thread, thread->call.arguments[0])};
  if (descriptor->copy < 0) {
    proceed(thread);
    return false;
  }
  fstat(descriptor->copy, &descriptor->status);
  if (S_ISREG(descriptor->status.st_mode) && descriptor->status.st_size > 0) return true;
  if (S_ISSOCK(descriptor->status.st_mode)) descriptor->stream = stream_id_of(descriptor->copy);
  if (descriptor->stream != 0) note_stream_user(descriptor->stream, thread, thread->call.arguments[0]);
  descriptor->flags = fcntl(descriptor->copy, F_GETFL);
  descriptor->blocks = (message_flags & MSG_DONTWAIT) == 0 && (descriptor->flags & O_NONBLOCK) == 0;
  return true;
}

/* A descriptor that is open only in the other direction is ready, because the call fails at once. */
static bool is_ready(const struct descriptor *descriptor, short events) {
  if ((descriptor->flags & O_ACCMODE) == (events == POLLIN ? O_WRONLY : O_RDONLY)) return true;
  // A named pipe that has never had a writer is not ready for poll(2), although a read returns 0.
  if (events == POLLIN && is_named_pipe(&descriptor->status) && !has_writer(descriptor->copy)) return true;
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
  bool reads_terminal = events == POLLIN && is_terminal(&descriptor->status);
  int64_t timeout = reads_terminal ? terminal_timeout(descriptor) : socket_timeout(descriptor, events);
  bool is_due = has_timed_out(thread, timeout);
  bool is_interrupted = check_signals(thread, 0) == INTERRUPTING_SIGNAL;
  if (thread->bytes_transferred > 0 && (is_due || is_interrupted)) {
    finish_call(thread, thread->bytes_transferred);
  } else if (is_due) {
    finish_call(thread, reads_terminal ? 0 : -EAGAIN);
  } else if (is_interrupted) {
    interrupt_call(thread, thread->deadline == NEVER);
  } else {
    watch(thread, thread->call.arguments[0], events);
    suspend(thread, AWAITS_EVENT, thread->deadline);
  }
}

/* Whether the data may be split into parts, instead of being one message. */
bool is_byte_stream(const struct descriptor *descriptor) {
  int type = 0;
  getsockopt(descriptor->copy, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof type});
  return S_ISFIFO(descriptor->status.st_mode) || type == SOCK_STREAM;
}

/* MSG_WAITALL would block in the kernel, so the supervisor collects the parts. A peek or recvmsg(2) is forwarded. */
static void receive_all(struct thread *thread, const struct descriptor *descriptor, int flags, struct iovec buffer) {
  static char part[65536];
  if (buffer.iov_len == 0 || flags & MSG_PEEK) return forward_call(thread);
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

/* Returns where the call stores the length of the sender's address, or 0 if it does not ask for the address. */
static uint64_t sender_length_address(const struct thread *thread) {
  const uint64_t *arguments = thread->call.arguments;
  struct msghdr message = {0};
  if (thread->call.number == SYS_recvfrom) return arguments[4] == 0 ? 0 : arguments[5];
  if (thread->call.number == SYS_recvmsg) read_memory(thread, arguments[1], &message, sizeof message);
  return message.msg_name == NULL ? 0 : arguments[1] + offsetof(struct msghdr, msg_namelen);
}

static bool is_socket_call(const struct thread *thread) {
  long number = thread->call.number;
  return number == SYS_recvfrom || number == SYS_recvmsg || number == SYS_sendto || number == SYS_sendmsg;
}

/* Returns the stream of a call that cannot wait and has no special flag, if that is known without `inspect`. Otherwise returns 0. */
static int ordinary_stream_of(struct thread *thread, int flags) {
  int stream = flags & ~(MSG_DONTWAIT | MSG_NOSIGNAL) ? 0 : known_stream_of(thread);
  if (stream == 0 || !is_stream_working(stream)) return 0;
  note_stream_user(stream, thread, thread->call.arguments[0]);
  allow_fast_transfers(thread, stream);
  return stream;
}

/* Makes `ordinary_stream_of` recognize the descriptor of a call that the kernel executes. */
static void remember_if_ordinary(const struct thread *thread, const struct descriptor *descriptor) {
  if (descriptor->stream != 0 && descriptor->flags & O_NONBLOCK) remember_stream(thread, descriptor->stream);
}

/* `buffer` is the first of the call's buffers. */
static void receive(struct thread *thread, int flags, struct iovec buffer) {
  int stream = ordinary_stream_of(thread, flags);
  if (stream != 0 && can_ignore_read(stream, thread) && sender_length_address(thread) == 0) return proceed(thread);
  struct descriptor descriptor;
  if (!inspect(thread, flags, &descriptor)) return;
  note_stream_read(descriptor.stream, thread, descriptor.copy);
  bool is_forwarded = stream_state_of(descriptor.stream) == FORWARDED;
  // TCP names no sender, whereas the Unix socket would name the supervisor.
  uint64_t length_to_clear = descriptor.stream == 0 || is_forwarded ? 0 : sender_length_address(thread);
  long result;
  if (thread->bytes_transferred == 0 && overrides_stream_read(descriptor.stream, descriptor.copy, flags, &result)) {
    finish_call(thread, result);
  } else if (is_forwarded && flags & MSG_ERRQUEUE) {
    forward_call(thread);
  } else if (is_random_device(&descriptor.status)) {
    finish_call(thread, write_random(thread, (uint64_t)buffer.iov_base, buffer.iov_len));
  } else if (descriptor.blocks && !is_ready(&descriptor, POLLIN)) {
    bool has_read = descriptor.stream == 0 && try_to_read_signal(thread, &descriptor);
    if (!has_read) wait_until_ready(thread, &descriptor, POLLIN);
  } else if (is_forwarded || (descriptor.stream != 0 && flags & MSG_TRUNC)) {
    forward_call(thread);
  } else if (descriptor.blocks && flags & MSG_WAITALL && is_byte_stream(&descriptor)) {
    receive_all(thread, &descriptor, flags, buffer);
  } else if (length_to_clear != 0) {
    finish_call(thread, execute_call(thread, &thread->call));
  } else if (is_terminal(&descriptor.status) && !is_socket_call(thread)) {
    finish_call(thread, read_terminal(thread, &descriptor, buffer));
  } else {
    notice_read(&descriptor);
    if (stream == 0) remember_if_ordinary(thread, &descriptor);
    proceed(thread);
  }
  if (length_to_clear != 0 && !thread->is_in_call && result_in_registers(thread) >= 0) {
    write_memory(thread, length_to_clear, &(socklen_t){0}, sizeof(socklen_t));
  }
  close(descriptor.copy);
}

static struct iovec buffer_in_arguments(const struct thread *thread) {
  return (struct iovec){(void *)thread->call.arguments[1], thread->call.arguments[2]};
}

void handle_read(struct thread *thread) {
  if (thread->call.arguments[2] == 0) proceed(thread);
  else receive(thread, 0, buffer_in_arguments(thread));
}

void handle_readv(struct thread *thread) {
  struct iovec list[2] = {0};
  read_memory(thread, thread->call.arguments[1], list, thread->call.arguments[2] > 1 ? sizeof list : sizeof *list);
  receive(thread, 0, list[list[0].iov_len == 0]);
}

void handle_recvfrom(struct thread *thread) {
  receive(thread, thread->call.arguments[3], buffer_in_arguments(thread));
}

void handle_recvmsg(struct thread *thread) {
  receive(thread, thread->call.arguments[2], (struct iovec){0});
}

static bool is_listening(const struct descriptor *descriptor) {
  if (descriptor->stream != 0) return stream_state_of(descriptor->stream) == LISTENING;
  int listens = 0;
  getsockopt(descriptor->copy, SOL_SOCKET, SO_ACCEPTCONN, &listens, &(socklen_t){sizeof listens});
  return listens;
}

void handle_accept(struct thread *thread) {
  struct descriptor descriptor;
  if (!inspect(thread, 0, &descriptor)) return;
  bool waits = descriptor.blocks && is_listening(&descriptor) && !is_ready(&descriptor, POLLIN);
  if (waits) wait_until_ready(thread, &descriptor, POLLIN);
  else if (descriptor.stream != 0) forward_call(thread);
  else proceed(thread);
  close(descriptor.copy);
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

/* Returns the number of bytes, or a negated error number. */
long write_without_waiting(int copy, const char *bytes, size_t length) {
  int flags = fcntl(copy, F_GETFL);
  fcntl(copy, F_SETFL, flags | O_NONBLOCK);
  long count;
  while ((count = write(copy, bytes, length)) < 0 && errno == EINTR) continue;
  if (count < 0) count = -errno;
  fcntl(copy, F_SETFL, flags);
  return count;
}

/* Ends a write that the supervisor performs, or makes it wait. `result` is that of its last part. */
void finish_write(struct thread *thread, const struct descriptor *descriptor, int flags, long result) {
  if (result == -EAGAIN && descriptor->blocks) return wait_until_ready(thread, descriptor, POLLOUT);
  if (thread->bytes_transferred > 0) return finish_call(thread, thread->bytes_transferred);
  if (result == -EPIPE && (flags & MSG_NOSIGNAL) == 0) {
    syscall(SYS_tgkill, thread->leader->id, thread->id, SIGPIPE);
    thread->has_no_signal = false;
  }
  finish_call(thread, result);
}

/* Ends a write to a stream that is not connected, or makes it wait for the handshake. Returns whether it did. */
bool refuse_write(struct thread *thread, const struct descriptor *descriptor, int flags) {
  int error = stream_write_error(descriptor->stream, descriptor->copy, thread->bytes_transferred == 0);
  if (error != 0) finish_write(thread, descriptor, flags, -error);
  return error != 0;
}

/* Writes the next part of the buffers without blocking. Returns the number of bytes, or a negated error number. */
static long write_part(struct thread *thread, int copy, const struct buffers *buffers) {
  static char part[65536];
  const struct iovec *buffer = buffers->list;
  size_t offset = thread->bytes_transferred;
  while (offset >= buffer->iov_len) offset -= buffer++->iov_len;
  size_t length = buffer->iov_len - offset < sizeof part ? buffer->iov_len - offset : sizeof part;
  if (read_memory(thread, (uint64_t)buffer->iov_base + offset, part, length) < 0) return -EFAULT;
  return write_without_waiting(copy, part, length);
}

/* A large write could block halfway, so the supervisor performs it in parts. */
static void write_in_parts(struct thread *thread, const struct descriptor *descriptor, int flags,
                           const struct buffers *buffers) {
  size_t length = total_length(buffers);
  long count = 0;
  while (thread->bytes_transferred < length && (count = write_part(thread, descriptor->copy, buffers)) > 0) {
    thread->bytes_transferred += count;
  }
  finish_write(thread, descriptor, flags, count);
}

/* The simulator reports the flags that it lacks, and checks that an address is not that of a real Unix socket. */
static bool is_forwarded_write(const struct descriptor *descriptor, int flags, bool has_address) {
  if (descriptor->stream == 0) return has_address;
  return stream_state_of(descriptor->stream) == FORWARDED || flags & (MSG_OOB | MSG_FASTOPEN);
}

/* TCP ignores an address, whereas the Unix socket would reject it, so the supervisor performs such a write. */
static void transmit(struct thread *thread, int flags, const struct buffers *buffers, bool has_address) {
  int stream = has_address ? 0 : ordinary_stream_of(thread, flags);
  if (stream != 0) {
    note_stream_write(stream, thread);
    return proceed(thread);
  }
  struct descriptor descriptor;
  if (!inspect(thread, flags, &descriptor)) return;
  note_stream_write(descriptor.stream, thread);
  if (S_ISFIFO(descriptor.status.st_mode)) notice_write(&descriptor.status);
  if (is_private_file(&descriptor.status)) {
    if (is_socket_call(thread)) proceed(thread);
    else write_buffers_to_file(thread, descriptor.copy, &descriptor.status);
  } else if (is_terminal(&descriptor.status) && !is_socket_call(thread)) {
    write_in_parts(thread, &descriptor, flags, buffers);
    deliver_terminal_data(&descriptor.status);
  } else if (is_forwarded_write(&descriptor, flags, has_address)) {
    forward_call(thread);
  } else if (refuse_write(thread, &descriptor, flags)) {
    // The call has ended or waits.
  } else if (has_address || (descriptor.blocks && total_length(buffers) > PIPE_BUF && is_byte_stream(&descriptor))) {
    write_in_parts(thread, &descriptor, flags, buffers);
  } else if (descriptor.blocks && !is_ready(&descriptor, POLLOUT)) {
    wait_until_ready(thread, &descriptor, POLLOUT);
  } else {
    remember_if_ordinary(thread, &descriptor);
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
  size_t count = message.msg_controllen == 0 || message.msg_name != NULL ? message.msg_iovlen : 0;
  transmit(thread, thread->call.arguments[2], buffer_list(thread, (uint64_t)message.msg_iov, count), message.msg_name);
}

/* The queues of a Unix socket are not those of the socket that it represents, except for the input of a connection. */
static void query_queue_length(struct thread *thread, bool is_input) {
  struct descriptor descriptor;
  if (!inspect(thread, 0, &descriptor)) return;
  if (descriptor.stream == 0 || (is_input && stream_state_of(descriptor.stream) == CONNECTED)) proceed(thread);
  else forward_call(thread);
  close(descriptor.copy);
}

/* The simulator answers the requests about network interfaces. */
void handle_ioctl(struct thread *thread) {
  unsigned request = thread->call.arguments[1];
  if (_IOC_TYPE(request) == _IOC_TYPE(SIOCGIFCONF)) forward_call(thread);
  else if (request == FIONREAD || request == TIOCOUTQ) query_queue_length(thread, request == FIONREAD);
  else control_file(thread);
}
