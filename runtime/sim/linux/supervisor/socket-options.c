/*
 * Go sets five options on each connection. Those cannot fail, so the simulator learns of them together with the step's other events,
 * which saves a round trip for each. ../sockets/socket-options.ts defines all options.
 */
#include "supervisor.h"
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

/* The payload of OPTION_SET. */
struct socket_option {
  int32_t level, name, value;
};

/* The limit of TCP_KEEPCNT, which is the lowest. */
enum { VALUE_MAX = 127 };

static bool is_usual(struct socket_option option) {
  if (option.level == SOL_SOCKET) return option.name == SO_KEEPALIVE;
  bool is_of_probes = option.name == TCP_KEEPIDLE || option.name == TCP_KEEPINTVL || option.name == TCP_KEEPCNT;
  return option.level == IPPROTO_TCP && (option.name == TCP_NODELAY || is_of_probes);
}

/* Returns whether the call has an option and a value that every TCP socket accepts. */
static bool read_usual_option(const struct thread *thread, struct socket_option *option) {
  const uint64_t *arguments = thread->call.arguments;
  const long length = sizeof option->value;
  *option = (struct socket_option){arguments[1], arguments[2], 0};
  if (!is_usual(*option) || (int)arguments[4] != length) return false;
  return read_memory(thread, arguments[3], &option->value, length) == length && option->value >= 1 && option->value <= VALUE_MAX;
}

/* Returns the working connection in the call's first argument, or 0. */
static int connection_of(const struct thread *thread) {
  int copy = copy_descriptor(thread, thread->call.arguments[0]);
  if (copy < 0) return 0;
  int stream = stream_id_of(copy);
  close(copy);
  return stream != 0 && is_stream_working(stream) ? stream : 0;
}

void handle_setsockopt(struct thread *thread) {
  struct socket_option option;
  if (!thread->is_retry) serve_streams();
  // The simulator may answer other events with commands. If those took effect later, the schedule would change.
  int stream = has_only_events(OPTION_SET) && read_usual_option(thread, &option) ? connection_of(thread) : 0;
  if (stream == 0) return forward_call(thread);
  send_event(OPTION_SET, stream, 0, shared->now, &option, sizeof option);
  finish_call(thread, 0);
}
