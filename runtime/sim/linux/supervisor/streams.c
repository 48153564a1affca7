/*
 * The streams between programs and the simulator: standard input and output, and every network socket.
 *
 * A program's network socket is really a Unix socket that is connected to the supervisor, so that the kernel implements
 * buffers and readiness. Its abstract name contains the id of its stream. A new TCP socket is connected to the supervisor
 * only when it listens or connects, so that it polls as it does on Linux.
 */
#include "supervisor.h"
#include <stddef.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>

/* A Unix socket is not writable while a quarter of its buffer is in use. */
enum { CHUNK_BYTES = 65536, SOCKET_BUFFER_BYTES = 100000 };

enum ending { WAS_SHUT_DOWN, WAS_CLOSED, WAS_RESET };

struct stream {
  /* The supervisor's end, or -1 if it is not open. */
  int fd;
  enum stream_state state;
  /* The real inode number of the program's socket. It is 0 for standard input and output. */
  ino_t inode;
  /* The process that last used the program's end, and its descriptor. */
  pid_t user;
  int user_fd;
  bool is_accepted;
  /* The thread that last wrote to it, and the stream that this thread was serving. */
  pid_t writer;
  int served_stream;
  /* The stream to which its data goes without passing through the simulator, or 0. */
  int destination;
  bool is_throttled;
  bool has_read_end;
  bool shuts_down_when_sent;
  /* The pending error, which the program gets once. */
  int error;
  /* The number of bytes that `attach_stream` wrote. */
  size_t filler_length;
  char *unsent;
  size_t unsent_length;
};

/* Indexed by id, which the simulator counts up from 1. */
static struct stream *streams;
static int stream_capacity;
static int events_fd;
static char chunk[CHUNK_BYTES];

/* Whether a program has written to a stream since they were served. It affects only the speed. */
static bool has_stream_output;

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

static void create_stream(int id, enum stream_state state) {
  if (id >= stream_capacity) {
    streams = resize(streams, 2 * id * sizeof *streams);
    while (stream_capacity < 2 * id) streams[stream_capacity++] = (struct stream){.fd = -1};
  }
  streams[id] = (struct stream){.fd = -1, .state = state};
}

static void set_supervisor_end(int id, int fd) {
  streams[id].fd = fd;
  fcntl(fd, F_SETFL, O_NONBLOCK);
  update_interest(id, EPOLL_CTL_ADD);
}

void add_stream(int id, int fd) {
  create_stream(id, CONNECTED);
  set_supervisor_end(id, fd);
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

/* Connects the program's socket to the supervisor. One that listens or connects is unwritable while it is throttled. */
void attach_stream(int id, int copy, enum stream_state state) {
  set_supervisor_end(id, connect_to_supervisor(copy, SOCK_STREAM));
  streams[id].state = state;
  // The default size depends on the machine.
  int ends[] = {copy, streams[id].fd}, size = SOCKET_BUFFER_BYTES;
  for (size_t i = 0; i < COUNT(ends); i++) setsockopt(ends[i], SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
  if (state != CONNECTING && state != LISTENING) return;
  ssize_t count = send(copy, chunk, sizeof chunk, MSG_DONTWAIT);
  streams[id].filler_length = count < 0 ? 0 : count;
  throttle_stream(id, true);
}

static void inherit_timeouts(int copy, int parent) {
  static const int options[] = {SO_RCVTIMEO, SO_SNDTIMEO};
  for (size_t i = 0; i < COUNT(options); i++) {
    struct timeval timeout = {0};
    getsockopt(parent, SOL_SOCKET, options[i], &timeout, &(socklen_t){sizeof timeout});
    setsockopt(copy, SOL_SOCKET, options[i], &timeout, sizeof timeout);
  }
}

/*
 * Executes socket(2) in place of the thread's call. `flags` are SOCK_NONBLOCK and SOCK_CLOEXEC. `parent` is the socket
 * whose timeouts the new one inherits, or -1.
 */
long open_socket_stream(struct thread *thread, int id, int flags, enum stream_state state, int parent) {
  long number = execute_call(thread, &(struct call){SYS_socket, {AF_UNIX, SOCK_STREAM | flags}});
  if (number < 0) return number;
  struct stream_address address = address_of(id);
  int copy = copy_descriptor(thread, number);
  check(bind(copy, (struct sockaddr *)&address, sizeof address), "name a socket");
  create_stream(id, state);
  struct stat status;
  check(fstat(copy, &status), "inspect a socket");
  streams[id].inode = status.st_ino;
  streams[id].is_accepted = state == CONNECTED;
  note_stream_user(id, thread, number);
  if (state != UNCONNECTED) attach_stream(id, copy, state);
  if (parent >= 0) inherit_timeouts(copy, parent);
  close(copy);
  return number;
}

/* An entry of the payload of REPLACE_STREAM. */
struct registration {
  int epoll_fd;
  uint32_t events;
  uint64_t data;
};

static void add_to_epoll(struct thread *thread, int number, const struct registration *registration) {
  uint64_t event_address = shared_page_address() + offsetof(struct shared_page, replaced_argument);
  struct epoll_event event = {registration->events, {.u64 = registration->data}};
  memcpy(shared->replaced_argument, &event, sizeof event);
  execute_call(thread, &(struct call){SYS_epoll_ctl, {registration->epoll_fd, EPOLL_CTL_ADD, number, event_address}});
}

/*
 * Replaces the socket in the call's first argument, and its `copy`, with an unconnected one, because a Unix socket can
 * connect only once. Returns 0 or a negated error number.
 */
long replace_socket_stream(struct thread *thread, int id, int flags, int copy, const void *payload, size_t length) {
  const struct registration *registrations = payload;
  int target = thread->call.arguments[0];
  // A signal that was delivered between the calls would be lost.
  uint64_t mask = swap_signal_mask(thread, UINT64_MAX);
  long number = open_socket_stream(thread, id, flags, UNCONNECTED, copy);
  if (number >= 0) {
    execute_call(thread, &(struct call){SYS_dup3, {number, target, flags & SOCK_CLOEXEC}});
    execute_call(thread, &(struct call){SYS_close, {number}});
    for (size_t i = 0; i < length / sizeof *registrations; i++) add_to_epoll(thread, target, &registrations[i]);
    note_stream_user(id, thread, target);
    int new_copy = copy_descriptor(thread, target);
    check(dup3(new_copy, copy, O_CLOEXEC), "replace a socket");
    close(new_copy);
  }
  reenter_call(thread);
  swap_signal_mask(thread, mask);
  return number < 0 ? number : 0;
}

/* Whether any process still has the program's socket, which keeps its name in use. */
bool is_stream_open(int id) {
  struct stream_address address = address_of(id);
  int fd = socket(AF_UNIX, SOCK_STREAM, 0);
  check(fd, "create a socket");
  bool is_open = bind(fd, (struct sockaddr *)&address, sizeof address) < 0;
  close(fd);
  return is_open;
}

/* Returns the inode number that programs see. The socket must be open. */
ino_t stream_inode(int id) {
  return visible_inode(streams[id].inode);
}

/* Returns 0 if the name of a Unix socket is not that of a stream. */
int stream_id_in(const void *name) {
  struct stream_address address, expected = address_of(0);
  memcpy(&address, name, sizeof address);
  bool is_stream = address.family == AF_UNIX && memcmp(address.prefix, expected.prefix, sizeof address.prefix) == 0;
  return is_stream && address.id > 0 && address.id < stream_capacity ? address.id : 0;
}

/* Returns 0 if the socket is not a stream. */
int stream_id_of(int copy) {
  struct stream_address address = {0};
  getsockname(copy, (struct sockaddr *)&address, &(socklen_t){sizeof address});
  return stream_id_in(&address);
}

void note_stream_user(int id, const struct thread *thread, int number) {
  streams[id].user = thread->leader->id;
  streams[id].user_fd = number;
}

/* Whether no read can change what is known about the request that the thread serves. */
bool can_ignore_reads(const struct thread *thread) {
  return thread->interleaves_requests || (thread->has_waited_with_epoll && thread->served_stream == 0);
}

/* The same for a read of one stream. */
bool can_ignore_read(int id, const struct thread *thread) {
  return id == 0 || !streams[id].is_accepted || thread->served_stream == id || can_ignore_reads(thread);
}

void note_stream_read(int id, struct thread *thread, int copy) {
  if (can_ignore_read(id, thread)) return;
  int unread = 0;
  if (ioctl(copy, FIONREAD, &unread) < 0 || unread == 0) return;
  thread->interleaves_requests = thread->served_stream != 0 && streams[thread->served_stream].fd >= 0;
  thread->served_stream = thread->interleaves_requests || thread->has_waited_with_epoll ? 0 : id;
}

void note_stream_write(int id, struct thread *thread) {
  if (id == 0) return;
  has_stream_output = true;
  if (thread->served_stream == id) thread->served_stream = 0;
  streams[id].writer = thread->id;
  streams[id].served_stream = thread->served_stream;
}

void note_wait(struct thread *thread) {
  if (thread->watched_count > 0) thread->has_waited_with_epoll = handler_of(&thread->call) == handle_epoll_wait;
  if (thread->served_stream == 0 || thread->waits_for_responses || thread->watched_count != 1) return;
  int id = stream_id_of(thread->watched[0].fd);
  thread->waits_for_responses = id != 0 && !streams[id].is_accepted && streams[id].state == CONNECTED;
}

/*
 * Returns the stream of the request for which the latest data was written, or 0. That is known only for a thread that
 * serves one request at a time. An event loop or a thread that runs goroutines never blocks for a single server.
 */
static int served_stream_of(const struct stream *stream) {
  const struct thread *writer = stream->served_stream == 0 ? NULL : find_thread(stream->writer);
  return writer != NULL && writer->waits_for_responses ? stream->served_stream : 0;
}

/* Whether the Unix socket reads and writes just as the TCP socket would. */
bool is_stream_working(int id) {
  return streams[id].state == CONNECTED && streams[id].fd >= 0 && streams[id].error == 0;
}

/* A descriptor that is not a stream counts as connected, because the kernel handles its reads and writes. */
enum stream_state stream_state_of(int id) {
  return id == 0 ? CONNECTED : streams[id].state;
}

void set_stream_state(int id, enum stream_state state) {
  forbid_fast_transfers(id);
  streams[id].state = state;
  if (state == CONNECTED) throttle_stream(id, false);
}

/* Also clears the error of the Unix socket, which ends POLLERR. */
int take_stream_error(int id, int copy) {
  int error = streams[id].error;
  if (error != 0) getsockopt(copy, SOL_SOCKET, SO_ERROR, &(int){0}, &(socklen_t){sizeof(int)});
  streams[id].error = 0;
  return error;
}

/* Returns whether a read of a TCP socket has another result than that of the Unix socket, and then sets it. */
bool overrides_stream_read(int id, int copy, int flags, long *result) {
  if (id == 0 || streams[id].state == FORWARDED) return false;
  const struct stream *stream = &streams[id];
  int unread = 0;
  if (flags & MSG_ERRQUEUE) {
    *result = -EAGAIN;
  } else if (stream->state == UNCONNECTED || stream->state == LISTENING) {
    *result = stream->error != 0 ? -take_stream_error(id, copy) : -ENOTCONN;
  } else if (flags & MSG_OOB) {
    // No program can send urgent data.
    *result = -EINVAL;
  } else if (stream->error != 0 && ioctl(copy, FIONREAD, &unread) == 0 && unread == 0) {
    // The end of the stream hides a later error from reads.
    *result = stream->shuts_down_when_sent ? 0 : -take_stream_error(id, copy);
  } else {
    return false;
  }
  return true;
}

/* Returns the error with which a write fails in the stream's state, or 0. Only `is_first_part` takes a pending error. */
int stream_write_error(int id, int copy, bool is_first_part) {
  if (id == 0) return 0;
  const struct stream *stream = &streams[id];
  if (stream->error != 0) return is_first_part ? take_stream_error(id, copy) : stream->error;
  if (stream->fd < 0 || stream->state == LISTENING) return EPIPE;
  return stream->state == CONNECTING ? EAGAIN : 0;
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

/* Writes a byte from the program's end, unless that is shut down or its last user no longer has it. */
static void leave_unread_byte(int id) {
  const struct thread *user = find_thread(streams[id].user);
  int copy = user == NULL ? -1 : syscall(SYS_pidfd_getfd, user->leader->pidfd, streams[id].user_fd, 0);
  if (copy < 0) return;
  if (stream_id_of(copy) == id) send(copy, "", 1, MSG_DONTWAIT);
  close(copy);
}

void close_stream(int id, int error) {
  struct stream *stream = &streams[id];
  if (stream->fd < 0) return;
  forbid_fast_transfers(id);
  // The kernel reports POLLERR to the program if the supervisor's end is closed with unread data.
  if (error != 0) leave_unread_byte(id);
  while (error == 0 && read(stream->fd, chunk, sizeof chunk) > 0) continue;
  // A new process may still hold a copy of the descriptor.
  epoll_ctl(events_fd, EPOLL_CTL_DEL, stream->fd, NULL);
  close(stream->fd);
  free(stream->unsent);
  bool has_sent_end = stream->shuts_down_when_sent && stream->unsent_length == 0;
  *stream = (struct stream){
    .fd = -1, .state = stream->state, .inode = stream->inode, .shuts_down_when_sent = has_sent_end, .error = error};
}

/* While a stream is throttled, the supervisor does not read it, so that the program's writes eventually wait. */
void throttle_stream(int id, bool is_throttled) {
  streams[id].is_throttled = is_throttled;
  if (streams[id].fd >= 0) update_interest(id, EPOLL_CTL_MOD);
}

/* The simulator has no data of this stream left, so none can be overtaken, unless the supervisor still has some. */
void bypass_simulator(int id, int destination) {
  if (streams[destination].unsent_length == 0) streams[id].destination = destination;
}

/* Returns the number of bytes that the destination has taken. The simulator handles a full buffer and a closed end. */
static size_t deliver_directly(struct stream *stream, const char *bytes, size_t length) {
  if (stream->destination == 0) return 0;
  ssize_t count = write(streams[stream->destination].fd, bytes, length);
  if (count < (ssize_t)length) stream->destination = 0;
  return count < 0 ? 0 : count;
}

/* Passes on everything that the program has written, and reports if it has shut down or closed its end. */
static void drain(int id, bool is_closed) {
  struct stream *stream = &streams[id];
  ssize_t count;
  do {
    count = read(stream->fd, chunk, sizeof chunk);
    size_t skipped = count < 0 ? 0 : (size_t)count < stream->filler_length ? (size_t)count : stream->filler_length;
    stream->filler_length -= skipped;
    if (count > (ssize_t)skipped) skipped += deliver_directly(stream, chunk + skipped, count - skipped);
    if (count > (ssize_t)skipped) {
      send_event(RECEIVED, id, served_stream_of(stream), shared->now, chunk + skipped, count - skipped);
    }
  } while (count == sizeof chunk || (count > 0 && is_closed));
  if (!is_closed && count != 0) return;
  enum ending closing = count < 0 && errno == ECONNRESET ? WAS_RESET : WAS_CLOSED;
  send_event(ENDED, id, is_closed ? closing : WAS_SHUT_DOWN, shared->now, NULL, 0);
  stream->has_read_end = true;
  if (is_closed) close_stream(id, 0);
  else update_interest(id, EPOLL_CTL_MOD);
}

/* Returns whether any stream was ready. Others may be ready afterwards. */
static bool serve_ready_streams(void) {
  struct epoll_event ready[256];
  int count = epoll_wait(events_fd, ready, COUNT(ready), 0);
  for (int i = 0; i < count; i++) {
    int id = ready[i].data.u32;
    if (ready[i].events & EPOLLOUT) {
      send_unsent(id);
      if (streams[id].unsent_length == 0) report_congestion(id);
    }
    if (ready[i].events & ~EPOLLOUT) drain(id, ready[i].events & (EPOLLHUP | EPOLLERR));
  }
  has_stream_output = false;
  return count > 0;
}

void serve_streams(void) {
  while (serve_ready_streams()) continue;
}

/* Serves what programs are known to have written. Returns an entry for poll(2) that is ready if there is more to serve. */
struct pollfd serve_written_streams(void) {
  if (has_stream_output) serve_ready_streams();
  return (struct pollfd){events_fd, POLLIN, 0};
}

void transfer_streams(void) {
  TRANSFER_ARRAY(streams, stream_capacity);
  for (int id = 0; id < stream_capacity; id++) {
    TRANSFER_ARRAY(streams[id].unsent, streams[id].unsent_length);
    if (streams[id].fd >= 0) transfer_descriptor(&streams[id].fd);
  }
}

/* Called at the end of a restore, when the streams have their descriptors. */
void resume_streams(void) {
  forbid_all_fast_transfers();
  for (int id = 0; id < stream_capacity; id++) {
    if (streams[id].fd >= 0) update_interest(id, EPOLL_CTL_ADD);
    if (streams[id].inode != 0) streams[id].inode = restored_inode(streams[id].inode);
  }
}
