/* Exchanges frames with the simulator over two pipes. Events are buffered until the supervisor needs a command. */
#include "supervisor.h"

static int command_pipe, event_pipe;

struct buffer {
  char *bytes;
  size_t start, end, capacity;
};
static struct buffer commands, events;

/* Payloads are padded, so that every frame is aligned. */
static size_t frame_size(size_t payload_length) {
  return sizeof(struct frame) + (payload_length + 7) / 8 * 8;
}

void *resize(void *memory, size_t bytes) {
  void *resized = realloc(memory, bytes);
  if (resized == NULL) abort();
  return resized;
}

static void reserve(struct buffer *buffer, size_t bytes) {
  if (buffer->end + bytes <= buffer->capacity) return;
  buffer->capacity = 2 * (buffer->end + bytes);
  buffer->bytes = resize(buffer->bytes, buffer->capacity);
}

/*
 * Node.js can block only on a pipe that it has opened by name. The far ends therefore get known numbers, and stay open
 * until the first command shows that it has opened them in /proc. Returns a descriptor that hangs up when it has gone.
 */
int open_channel(void) {
  enum { FAR_COMMAND_END = 100, FAR_EVENT_END = 101, PATIENCE_SECONDS = 60 };
  int inward[2], outward[2];
  syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, 0);
  if (pipe2(inward, O_CLOEXEC) < 0 || pipe2(outward, O_CLOEXEC) < 0) _exit(1);
  if (dup2(inward[1], FAR_COMMAND_END) < 0 || dup2(outward[0], FAR_EVENT_END) < 0) _exit(1);
  if (poll(&(struct pollfd){inward[0], POLLIN, 0}, 1, PATIENCE_SECONDS * 1000) != 1) _exit(1);
  int far_ends[] = {inward[1], outward[0], FAR_COMMAND_END, FAR_EVENT_END};
  for (size_t i = 0; i < COUNT(far_ends); i++) close(far_ends[i]);
  event_pipe = outward[1];
  return command_pipe = inward[0];
}

/* Called in a process that must not talk to the simulator. `fail` then only exits. */
void close_channel(void) {
  event_pipe = command_pipe = -1;
}

void send_event(enum event type, int64_t first, int64_t second, int64_t third, const void *payload, size_t length) {
  struct frame frame = {type, length, {first, second, third}};
  reserve(&events, frame_size(length));
  memcpy(events.bytes + events.end, &frame, sizeof frame);
  if (length > 0) memcpy(events.bytes + events.end + sizeof frame, payload, length);
  events.end += frame_size(length);
}

bool has_events(void) {
  return events.end > 0;
}

bool has_only_events(enum event type) {
  struct frame frame;
  for (size_t start = 0; start < events.end; start += frame_size(frame.length)) {
    memcpy(&frame, events.bytes + start, sizeof frame);
    if (frame.type != type) return false;
  }
  return true;
}

static void write_exactly(const void *bytes, size_t length) {
  for (size_t done = 0; done < length;) {
    ssize_t count = write(event_pipe, (const char *)bytes + done, length - done);
    if (count < 0 && errno != EINTR) _exit(1);
    if (count > 0) done += count;
  }
}

void flush_events(void) {
  write_exactly(events.bytes, events.end);
  events.end = 0;
}

static void read_exactly(void *bytes, size_t length) {
  for (size_t done = 0; done < length;) {
    ssize_t count = read(command_pipe, (char *)bytes + done, length - done);
    if (count == 0 || (count < 0 && errno != EINTR)) _exit(1);
    if (count > 0) done += count;
  }
}

/*
 * Exchanges two frames without padding, ahead of the buffered events. The simulator must be waiting for those, so that no command
 * is in the pipe. The caller frees the returned payload.
 */
void *ask_out_of_band(struct frame question, const void *payload, struct frame *answer) {
  write_exactly(&question, sizeof question);
  write_exactly(payload, question.length);
  read_exactly(answer, sizeof *answer);
  void *bytes = resize(NULL, answer->length + 1);
  read_exactly(bytes, answer->length);
  return bytes;
}

/* Reads until the buffer holds this many unprocessed bytes. */
static void fill_commands(size_t bytes) {
  if (commands.start == commands.end) commands.start = commands.end = 0;
  while (commands.end - commands.start < bytes) {
    reserve(&commands, 65536);
    ssize_t count = read(command_pipe, commands.bytes + commands.end, commands.capacity - commands.end);
    if (count == 0 || (count < 0 && errno != EINTR)) _exit(1);
    if (count > 0) commands.end += count;
  }
}

/* Waits for the next command. Returns its payload, which is valid until the next call. */
char *receive_command(struct frame *frame) {
  fill_commands(sizeof *frame);
  memcpy(frame, commands.bytes + commands.start, sizeof *frame);
  fill_commands(frame_size(frame->length));
  char *payload = commands.bytes + commands.start + sizeof *frame;
  commands.start += frame_size(frame->length);
  return payload;
}

/* Reports `errno` and the action that failed, and exits. */
_Noreturn void fail(const char *action) {
  send_event(FAILED, errno, 0, 0, action, strlen(action));
  flush_events();
  _exit(1);
}

void check(long result, const char *action) {
  if (result < 0) fail(action);
}
