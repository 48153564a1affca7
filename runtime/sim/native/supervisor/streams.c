/*
 * The streams between programs and the simulator: standard input and output, and every network socket.
 *
 * A program's network socket is really a Unix socket that is connected to the supervisor, so that the kernel implements
 * buffers and readiness. Its abstract name contains the id of its stream.
 */
#include "supervisor.h"
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>

/* A Unix socket is not writable while a quarter of its buffer is in use. */
enum { CHUNK_BYTES = 65536, SOCKET_BUFFER_BYTES = 100000 };

enum ending { WAS_SHUT_DOWN, WAS_CLOSED, WAS_RESET };

struct stream {
  /* The supervisor's end, or -1 once it is closed. */
  int fd;
  /* Whether the simulator handles reads and writes itself, and sends data only to make the socket readable. */
  bool is_forwarded;
  bool is_throttled;
  bool has_read_end;
  bool shuts_down_when_sent;
  /* The error that the program gets once it has read all data. */
  int error;
  /* The number of bytes that `begin_connecting` wrote. */
  size_t filler_length;
  char *unsent;
  size_t unsent_length;
};

/* Indexed by id, which the simulator counts up from 1. */
static struct stream *streams;
static int stream_capacity;
static int events_fd;
static char chunk[CHUNK_BYTES];

struct stream_address {
  sa_family_t family;
  char prefix[6];
  int id;
};

static struct stream_address address_of(int id) {
  return (struct stream_address){AF_UNIX, "\0ftest", id};
}

void open_streams(void) {
  check(events_fd = epoll_create1(EPOLL_CLOEXEC), "create an epoll instance");
}

static void update_interest(int id, int operation) {
  const struct stream *stream = &streams[id];
  uint32_t events = stream->is_throttled || stream->has_read_end ? 0 : EPOLLIN;
  if (stream->unsent_length > 0) events |= EPOLLOUT;
  epoll_ctl(events_fd, operation, stream->fd, &(struct epoll_event){events, {.u32 = id}});
}

void add_stream(int id, int fd) {
  if (id >= stream_capacity) streams = resize(streams, (stream_capacity = 2 * id) * sizeof *streams);
  streams[id] = (struct stream){.fd = fd};
  fcntl(fd, F_SETFL, O_NONBLOCK);
  update_interest(id, EPOLL_CTL_ADD);
}

/* Returns the other end of a connection from the given socket. */
static int connect_to_supervisor(int copy, int type) {
  struct stream_address address = address_of(0);
  int listener = socket(AF_UNIX, type, 0);
  check(listener, "create a socket");
  check(bind(listener, (struct sockaddr *)&address, sizeof address), "bind a socket");
  check(listen(listener, 1), "listen on a socket");
  check(connect(copy, (struct sockaddr *)&address, sizeof address), "connect a socket");
  int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
  check(fd, "accept a connection");
  close(listener);
  return fd;
}

/* Executes socket(2) in place of the thread's call. `flags` are SOCK_NONBLOCK and SOCK_CLOEXEC. */
long open_socket_stream(struct thread *thread, int id, int flags, bool is_forwarded) {
  long number = execute_call(thread, &(struct call){SYS_socket, {AF_UNIX, SOCK_STREAM | flags}});
  if (number < 0) return number;
  struct stream_address address = address_of(id);
  int copy = copy_descriptor(thread, number);
  check(bind(copy, (struct sockaddr *)&address, sizeof address), "name a socket");
  add_stream(id, connect_to_supervisor(copy, SOCK_STREAM));
  streams[id].is_forwarded = is_forwarded;
  // The default size depends on the machine.
  int ends[] = {copy, streams[id].fd}, size = SOCKET_BUFFER_BYTES;
  for (size_t i = 0; i < COUNT(ends); i++) setsockopt(ends[i], SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
  close(copy);
  return number;
}

/* Returns 0 if the socket is not a stream. */
int stream_id_of(int copy) {
  struct stream_address address = {0}, expected = address_of(0);
  getsockname(copy, (struct sockaddr *)&address, &(socklen_t){sizeof address});
  bool is_stream = address.family == AF_UNIX && memcmp(address.prefix, expected.prefix, sizeof address.prefix) == 0;
  return is_stream && address.id > 0 && address.id < stream_capacity ? address.id : 0;
}

bool is_forwarded_stream(int id) {
  return id != 0 && streams[id].is_forwarded;
}

int take_stream_error(int id, int copy) {
  int error = id == 0 ? 0 : streams[id].error, unread = 0;
  if (error == 0 || ioctl(copy, FIONREAD, &unread) < 0 || unread > 0) return 0;
  streams[id].error = 0;
  return error;
}

/* Sends as much as the kernel accepts. Data for a program that has closed its end is dropped. */
static void send_unsent(int id) {
  struct stream *stream = &streams[id];
  ssize_t count = write(stream->fd, stream->unsent, stream->unsent_length);
  if (count < 0) count = errno == EAGAIN ? 0 : stream->unsent_length;
  memmove(stream->unsent, stream->unsent + count, stream->unsent_length -= count);
  if (stream->unsent_length == 0 && stream->shuts_down_when_sent) shutdown(stream->fd, SHUT_WR);
}

static void report_congestion(int id) {
  send_event(CONGESTED, id, streams[id].unsent_length > 0, shared->now, NULL, 0);
  update_interest(id, EPOLL_CTL_MOD);
}

void send_to_stream(int id, const char *bytes, size_t length) {
  struct stream *stream = &streams[id];
  if (stream->fd < 0 || length == 0) return;
  bool was_congested = stream->unsent_length > 0;
  stream->unsent = resize(stream->unsent, stream->unsent_length + length);
  memcpy(stream->unsent + stream->unsent_length, bytes, length);
  stream->unsent_length += length;
  if (was_congested) return;
  send_unsent(id);
  if (stream->unsent_length > 0) report_congestion(id);
}

void shut_down_stream(int id) {
  streams[id].shuts_down_when_sent = true;
  if (streams[id].fd >= 0 && streams[id].unsent_length == 0) shutdown(streams[id].fd, SHUT_WR);
}

void close_stream(int id, int error) {
  struct stream *stream = &streams[id];
  if (stream->fd < 0) return;
  // Unread data would make the kernel report a reset of its own.
  while (read(stream->fd, chunk, sizeof chunk) > 0) continue;
  // A new process may still hold a copy of the descriptor.
  epoll_ctl(events_fd, EPOLL_CTL_DEL, stream->fd, NULL);
  close(stream->fd);
  free(stream->unsent);
  *stream = (struct stream){.fd = -1, .is_forwarded = stream->is_forwarded, .error = error};
}

/* While a stream is throttled, the supervisor does not read it, so that the program's writes eventually wait. */
void throttle_stream(int id, bool is_throttled) {
  streams[id].is_throttled = is_throttled;
  if (streams[id].fd >= 0) update_interest(id, EPOLL_CTL_MOD);
}

/* Makes the program's socket unwritable until the stream is no longer throttled, as during a TCP handshake. */
void begin_connecting(int id, int copy) {
  ssize_t count = send(copy, chunk, sizeof chunk, MSG_DONTWAIT);
  streams[id].filler_length = count < 0 ? 0 : count;
  throttle_stream(id, true);
}

/* Passes on everything that the program has written, and reports if it has shut down or closed its end. */
static void drain(int id, bool is_closed) {
  struct stream *stream = &streams[id];
  ssize_t count;
  do {
    count = read(stream->fd, chunk, sizeof chunk);
    size_t skipped = count < 0 ? 0 : (size_t)count < stream->filler_length ? (size_t)count : stream->filler_length;
    stream->filler_length -= skipped;
    if (count > (ssize_t)skipped) send_event(RECEIVED, id, 0, shared->now, chunk + skipped, count - skipped);
  } while (count == sizeof chunk || (count > 0 && is_closed));
  if (!is_closed && count != 0) return;
  enum ending closing = count < 0 && errno == ECONNRESET ? WAS_RESET : WAS_CLOSED;
  send_event(ENDED, id, is_closed ? closing : WAS_SHUT_DOWN, shared->now, NULL, 0);
  stream->has_read_end = true;
  if (is_closed) close_stream(id, 0);
  else update_interest(id, EPOLL_CTL_MOD);
}

void serve_streams(void) {
  struct epoll_event ready[256];
  int count;
  while ((count = epoll_wait(events_fd, ready, COUNT(ready), 0)) > 0) {
    for (int i = 0; i < count; i++) {
      int id = ready[i].data.u32;
      if (ready[i].events & EPOLLOUT) {
        send_unsent(id);
        if (streams[id].unsent_length == 0) report_congestion(id);
      }
      if (ready[i].events & ~EPOLLOUT) drain(id, ready[i].events & (EPOLLHUP | EPOLLERR));
    }
  }
}
