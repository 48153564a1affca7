/* Carries out the simulator's commands, both between steps and while it handles a forwarded system call. */
#include "supervisor.h"
#include <limits.h>
#include <stddef.h>
#include <sys/socket.h>

/* Returns false if the command is not one that is allowed at any time. */
static bool apply_general_command(const struct frame *frame, char *payload) {
  int64_t first = frame->values[0], second = frame->values[1], third = frame->values[2];
  switch (frame->type) {
    case SEND:
      send_to_stream(first, payload, frame->length);
      return true;
    case SHUT_DOWN:
      shut_down_stream(first);
      return true;
    case CLOSE:
      close_stream(first, second);
      return true;
    case THROTTLE:
      throttle_stream(first, second);
      return true;
    case BYPASS:
      bypass_simulator(first, second);
      return true;
    case SET_STREAM_STATE:
      set_stream_state(first, second);
      return true;
    case INTERCEPT:
      intercepted_kinds = first;
      return true;
    case ADD_BREAKPOINTS:
      add_breakpoints(first, payload, frame->length);
      return true;
    case END_STALLS:
      end_stalls();
      return true;
    case REPORT_PATHS:
      reports_paths = true;
      stops_at_all_paths = first;
      return true;
    case CONFIGURE:
      seed_random(first);
      stall_one_in = second;
      compute_limit_seconds = third;
      forwards_file_changes = payload[0];
      stall_doublings = payload[1];
      defers_counting = payload[2];
      preempts_wakers = payload[3];
      slows_polls_early = payload[4];
      start_spin_timer();
      return true;
    case YIELD_AT:
      add_yield_point(first);
      return true;
    default:
      return false;
  }
}

static void reply(long value, const void *payload, size_t length) {
  send_event(REPLY, value, 0, 0, payload, length);
  flush_events();
}

static void reply_with_text(const char *text) {
  reply(0, text, strlen(text));
}

static void print_timers(FILE *list, int program) {
  for (const struct thread *thread = threads; thread != NULL; thread = thread->next) {
    bool has_timeout = (thread->wait == AWAITS_EVENT || thread->wait == AWAITS_FUTEX) && thread->wakes_at != NEVER;
    if (thread->program == program && has_timeout && !thread->is_go_monitor) {
      fprintf(list, "%d %ld %ld\n", thread->id, thread->deadline, thread->timeout);
    }
  }
  print_signal_timers(list, program);
}

static void reply_with_list(void print(FILE *list, int program), int program) {
  char *text;
  size_t length;
  FILE *list = open_memstream(&text, &length);
  if (list == NULL) fail("make a list");
  print(list, program);
  fclose(list);
  reply(0, text, length);
  free(text);
}

static void mount_all(const char *paths, size_t length) {
  for (const char *source = paths; source < paths + length;) {
    const char *target = source + strlen(source) + 1;
    bind_mount(source, target);
    source = target + strlen(target) + 1;
  }
}

/* The commands that have made mounts, which a restore repeats. */
static struct mount_command {
  uint32_t type, length;
  char *payload;
} *mount_commands;
static size_t mount_command_count;

/* Returns 0 or a negated error number. */
static long apply_mount_command(const struct mount_command *command) {
  const char *paths = command->payload;
  if (command->type == MOUNT_PROJECT) return mount_project(paths);
  if (command->type == ENTER_IMAGE) enter_image(paths);
  else if (command->type == MAKE_READ_ONLY) make_read_only(paths);
  else if (command->type == DEFER_COPIES) defer_copies_below(paths);
  else mount_all(paths, command->length);
  return 0;
}

static long add_mounts(const struct frame *frame, const char *payload) {
  struct mount_command command = {frame->type, frame->length, resize(NULL, frame->length + 1)};
  memcpy(command.payload, payload, command.length);
  mount_commands = resize(mount_commands, (mount_command_count + 1) * sizeof *mount_commands);
  mount_commands[mount_command_count++] = command;
  return apply_mount_command(&command);
}

void transfer_mounts(void) {
  TRANSFER_ARRAY(mount_commands, mount_command_count);
  for (size_t i = 0; i < mount_command_count; i++) {
    TRANSFER_ARRAY(mount_commands[i].payload, mount_commands[i].length);
    if (!is_saving) apply_mount_command(&mount_commands[i]);
  }
}

_Noreturn void serve_commands(void) {
  for (;;) {
    struct frame frame;
    char *payload = receive_command(&frame);
    if (apply_general_command(&frame, payload)) continue;
    int64_t first = frame.values[0], second = frame.values[1], third = frame.values[2];
    switch (frame.type) {
      case MOUNT:
      case MOUNT_PROJECT:
      case MAKE_READ_ONLY:
      case DEFER_COPIES:
      case ENTER_IMAGE:
        reply(add_mounts(&frame, payload), NULL, 0);
        break;
      case BECOME_CONTAINER:
        is_container = true;
        break;
      case SET_USER:
        set_next_credentials(payload);
        break;
      case SET_OWNERS:
        set_owners(payload, frame.length);
        reply(0, NULL, 0);
        break;
      case DESCRIBE_FILE:
        reply_with_text(describe_file(payload));
        break;
      case SHARE_PATHS:
        share_paths(payload, frame.length);
        break;
      case INHERIT_TIMES:
        inherit_times(payload);
        reply(0, NULL, 0);
        break;
      case FOLLOW:
        follow_file(payload);
        break;
      case START:
        start_program(first, second, third, payload, frame.length);
        break;
      case KILL:
        kill_program(first);
        notice_signals(0);
        reply(0, NULL, 0);
        break;
      case SIGNAL:
        signal_program(first, second);
        break;
      case PAUSE:
        pause_program(first, second);
        break;
      case DELAY_PARENTS:
        delay_parents(first, second);
        break;
      case LIST_TIMERS:
        reply_with_list(print_timers, first);
        break;
      case LIST_STACKS:
        reply_with_list(print_stacks, first);
        break;
      case RUN:
        set_clocks(first, third * MICROSECOND);
        start_file_times();
        run_until(second);
        break;
      case SAVE:
        save_machine(payload);
        reply(0, NULL, 0);
        break;
      case RESTORE:
        restore_machine(payload);
        reply(0, NULL, 0);
        break;
      case END:
        // The kernel would kill them too, but without adding their CPU time to the launcher's.
        while (threads != NULL) kill_program(threads->program);
        _exit(0);
      default:
        fail("understand a command");
    }
  }
}

/* Lists a feature in the run's results. `error` is the one that the call returns, or 0 if the feature is ignored. */
void report_unmodelled(const struct thread *thread, const char *feature, int error) {
  char path[32], name[32] = "", text[256];
  snprintf(path, sizeof path, "/proc/%d/comm", thread->leader->id);
  int fd = open(path, O_RDONLY);
  check(fd, "read from /proc");
  check(read(fd, name, sizeof name - 1), "read from /proc");
  close(fd);
  snprintf(text, sizeof text, "%s\n%s", feature, name);
  send_event(UNMODELLED, 0, error, shared->now, text, strlen(text));
}

/* The payload of the events CALL and INTERCEPTED. */
struct call_description {
  double arguments[6];
  double process, is_retry;
  /* These describe the first argument, as if it were a descriptor. */
  double stream, private_inode, position, flags, is_pristine;
  /* An integer in the program's memory, or the address 0. Sending it saves the simulator a round trip. */
  double integer_address, integer;
  /* OTHER_CALL unless the call is intercepted. */
  double kind;
  /* Only the characters are sent. See `forward_proc_call`. */
  char proc_path[2 * PATH_MAX + 1];
};

/* Returns the address of an option's value or of a length that the call reads, or 0. */
static uint64_t integer_address_of(const struct call *call) {
  switch (call->number) {
    case SYS_accept:
    case SYS_accept4:
    case SYS_getsockname:
    case SYS_getpeername:
      return call->arguments[2];
    case SYS_setsockopt:
      return call->arguments[3];
    case SYS_getsockopt:
      return call->arguments[4];
    default:
      return 0;
  }
}

static void add_integer(const struct thread *thread, struct call_description *call) {
  uint64_t address = integer_address_of(&thread->call);
  int32_t integer = 0;
  if (address != 0 && read_memory(thread, address, &integer, sizeof integer) == sizeof integer) call->integer_address = address;
  call->integer = integer;
}

static void announce_call(const struct thread *thread, int copy, const char *proc_path, enum call_kind kind) {
  struct call_description call = {.process = thread->leader->id, .is_retry = thread->is_retry, .kind = kind};
  struct stat status;
  for (size_t i = 0; i < COUNT(call.arguments); i++) call.arguments[i] = (int64_t)thread->call.arguments[i];
  if (copy >= 0 && fstat(copy, &status) == 0) {
    call.flags = fcntl(copy, F_GETFL);
    if (S_ISSOCK(status.st_mode)) call.stream = stream_id_of(copy);
    if (is_private_file(&status)) {
      call.private_inode = private_inode(&status);
      call.is_pristine = S_ISREG(status.st_mode) && is_pristine(&status);
      call.position = (int)call.flags & O_APPEND ? status.st_size : lseek(copy, 0, SEEK_CUR);
    }
  }
  add_integer(thread, &call);
  strcpy(call.proc_path, proc_path);
  size_t length = offsetof(struct call_description, proc_path) + strlen(proc_path);
  send_event(kind == OTHER_CALL ? CALL : INTERCEPTED, shared->now, thread->program, thread->call.number, &call, length);
  flush_events();
}

static void reply_with_memory(const struct thread *thread, uint64_t address, size_t length) {
  char *bytes = resize(NULL, length + 1);
  long count = read_memory(thread, address, bytes, length);
  reply(count, bytes, count < 0 ? 0 : count);
  free(bytes);
}

static void reply_with_thread(pid_t id) {
  struct thread_description description = describe_thread(id);
  reply(0, &description, sizeof description);
}

/* With a payload, the argument becomes a pointer to a copy of it. */
uint64_t replacement_argument(int64_t value, const char *payload, size_t length) {
  if (length == 0 || length > sizeof shared->replaced_argument) return value;
  memcpy(shared->replaced_argument, payload, length);
  return shared_page_address() + (shared->replaced_argument - (char *)shared);
}

/* Discards one message or byte with which the simulator has made a socket readable. */
static void consume(int copy) {
  char token;
  recv(copy, &token, 1, MSG_DONTWAIT);
}

/* Returns whether the command has decided the outcome of the call. */
static bool apply_call_command(struct thread *thread, struct call *call, int copy, bool may_proceed) {
  struct frame frame;
  char *payload = receive_command(&frame);
  if (apply_general_command(&frame, payload)) return false;
  int64_t first = frame.values[0], second = frame.values[1], third = frame.values[2];
  switch (frame.type) {
    case READ_MEMORY:
      reply_with_memory(thread, first, second);
      return false;
    case WRITE_MEMORY:
      write_memory(thread, first, payload, frame.length);
      return false;
    case SET_ARGUMENT:
      call->arguments[first] = replacement_argument(second, payload, frame.length);
      return false;
    case EXECUTE:
      reply(execute_call(thread, call), NULL, 0);
      return false;
    case OPEN_STREAM:
      // Only accept(2) opens a connected stream, and its first argument is the listener.
      reply(open_socket_stream(thread, first, second, third, third == CONNECTED ? copy : -1), NULL, 0);
      return false;
    case CONSUME:
      consume(copy);
      return false;
    case ATTACH_STREAM:
      attach_stream(first, copy, second);
      return false;
    case REPLACE_STREAM:
      reply(replace_socket_stream(thread, first, second, copy, payload, frame.length), NULL, 0);
      return false;
    case TAKE_STREAM_ERROR:
      reply(take_stream_error(first, copy), NULL, 0);
      return false;
    case IS_STREAM_OPEN:
      reply(is_stream_open(first), NULL, 0);
      return false;
    case STREAM_INODE:
      reply(stream_inode(first), NULL, 0);
      return false;
    case DESCRIBE_THREAD:
      reply_with_thread(first == 0 ? thread->id : first);
      return false;
    case DESCRIBE_CREDENTIALS:
      reply_with_text(describe_credentials(first));
      return false;
    case CHANGE_THREAD_SETTING:
      change_thread_setting(first == 0 ? thread->id : first, second, third);
      return false;
    case RETURN:
      finish_call(thread, first);
      if (second > 0) suspend(thread, STALLED, shared->now + second);
      return true;
    case PROCEED:
      if (may_proceed) proceed(thread);
      return true;
    case STALL:
      stall_at_failpoint(thread, first);
      return true;
    case WAIT:
      if (thread->has_executed_call) reenter_call(thread);
      if (first > 0) suspend(thread, STALLED, shared->now + first);
      else wait_for_connection(thread);
      return true;
    default:
      fail("understand a command during a system call");
  }
}

/* Like `forward_call`. If the path is not empty and the simulator lets the call proceed, it stays undecided. */
void forward_proc_call(struct thread *thread, const char *proc_path) {
  struct call call = thread->call;
  int copy = copy_descriptor(thread, call.arguments[0]);
  announce_call(thread, copy, proc_path, OTHER_CALL);
  while (!apply_call_command(thread, &call, copy, proc_path[0] == '\0')) continue;
  if (copy >= 0) close(copy);
  end_step_soon();
}

/* Lets the simulator handle the call. No other thread runs meanwhile. */
void forward_call(struct thread *thread) {
  forward_proc_call(thread, "");
}

/* Lets the simulator stall or fail a call. If it does neither, the step ends where it would have ended anyway. */
void consult_failpoints(struct thread *thread, enum call_kind kind) {
  struct call call = thread->call;
  int copy = copy_descriptor(thread, call.arguments[0]);
  if (has_events()) end_step_soon();
  announce_call(thread, copy, "", kind);
  while (!apply_call_command(thread, &call, copy, false)) continue;
  if (copy >= 0) close(copy);
}
