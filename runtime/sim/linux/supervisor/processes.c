/* Starts and ends programs, and keeps the list of their threads. */
#include "supervisor.h"
#include <elf.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>

/* The stack's limit determines the layout of the address space. */
enum { STACK_BYTES = 8 << 20, EXITS_MAX = 256 };

struct thread *threads;

/* Removed threads stay allocated until the next step, because a handler may still refer to one. Their id is 0. */
static struct thread *removed;

/* The programs whose first process has ended, and whose other processes must still be killed. */
SAVED static struct exit {
  int program, code;
} exits[EXITS_MAX];
SAVED static size_t exit_count;

struct thread *find_thread(pid_t id) {
  struct thread *thread = threads;
  while (thread != NULL && thread->id != id) thread = thread->next;
  return thread;
}

/* Without a leader, the thread is the first of a new process. */
static struct thread *add_thread(pid_t id, int program, struct thread *leader) {
  struct thread *thread = resize(NULL, sizeof *thread);
  *thread = (struct thread){.id = id, .program = program, .leader = leader ? leader : thread, .next = threads};
  thread->started_at = shared->now;
  threads = thread;
  if (leader == NULL) check(thread->pidfd = syscall(SYS_pidfd_open, id, 0), "open a process descriptor");
  return thread;
}

bool has_siblings(const struct thread *thread) {
  for (const struct thread *other = threads; other != NULL; other = other->next) {
    if (other != thread && other->leader == thread->leader) return true;
  }
  return false;
}

static void release_vfork_parent(pid_t child) {
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->wait == AWAITS_EXEC && thread->vfork_child == child) wake(thread);
  }
}

void wake_waiting_parents(void) {
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->wait == AWAITS_CHILD) wake(thread);
  }
}

static void end_process(struct thread *leader, int status) {
  close(leader->pidfd);
  release_vfork_parent(leader->id);
  wake_waiting_parents();
  wake_changed_futexes();
  keep_final_times(leader);
  delete_timers(leader, false);
  forget_goroutine_stalls(leader);
  int code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  if (leader->is_first_process && exit_count < EXITS_MAX) exits[exit_count++] = (struct exit){leader->program, code};
}

/* Called when the kernel reports the end of a thread. It reports a leader after all other threads of the process. */
void remove_thread(struct thread *thread, int status) {
  struct thread **link = &threads;
  while (*link != thread) link = &(*link)->next;
  *link = thread->next;
  thread->next = removed;
  removed = thread;
  unwatch_all(thread);
  if (thread == thread->leader) end_process(thread, status);
  else if (thread->leader->wait == AWAITS_SIBLINGS) wake(thread->leader);
  thread->id = 0;
}

void await_process_end(pid_t leader) {
  while (find_thread(leader) != NULL) await_stop(leader);
}

void kill_program(int program) {
  for (struct thread *thread = threads; thread != NULL;) {
    if (thread->program != program || thread != thread->leader) {
      thread = thread->next;
      continue;
    }
    thread->is_first_process = false;
    kill(thread->id, SIGKILL);
    await_process_end(thread->id);
    thread = threads;
  }
  // Reap the orphans, so that their ids no longer exist when the program starts again.
  while (waitpid(-1, NULL, __WALL | WNOHANG) > 0) continue;
  serve_streams();
}

/* As in a container, a program ends with its first process. */
void report_exits(void) {
  for (size_t i = 0; i < exit_count; i++) {
    kill_program(exits[i].program);
    send_event(EXITED, exits[i].program, exits[i].code, shared->now, NULL, 0);
  }
  exit_count = 0;
  while (removed != NULL) {
    struct thread *thread = removed;
    removed = thread->next;
    free(thread->watched);
    free(thread);
  }
}

/* Sends a signal to the first process of a program. */
void signal_program(int program, int signal_number) {
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->program == program && thread->is_first_process) kill(thread->id, signal_number);
  }
  notice_signals(0);
}

void pause_program(int program, bool is_paused) {
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->program == program) thread->is_paused = is_paused;
  }
}

/* Prolongs the waits of the threads that have forked, those of the oldest most, so that their children run first. */
void delay_parents(int program, int64_t now) {
  for (struct thread *parent = threads; parent != NULL; parent = parent->next) {
    if (parent->program != program || !parent->has_forked || parent->wait == NOT_WAITING) continue;
    int64_t earliest = now;
    for (const struct thread *other = threads; other != NULL; other = other->next) {
      if (other->has_forked && other->id >= parent->id) earliest += 30 * MILLISECOND;
    }
    if (parent->wakes_at < earliest) parent->wakes_at = earliest;
  }
}

/* Gives a new process the same settings in every run. */
void reset_process(void) {
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
  setrlimit(RLIMIT_STACK, &(struct rlimit){STACK_BYTES, STACK_BYTES});
  setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
  check(personality(ADDR_NO_RANDOMIZE), "disable address randomization");
}

/* `words` are the working folder, the file, the arguments, a null pointer, the environment, and a null pointer. */
static _Noreturn void become_program(char **words, int argument_count, int pipes[3][2]) {
  char go;
  if (read(pipes[0][0], &go, 1) != 1) _exit(126);
  if (is_container) setsid();
  else setpgid(0, 0);
  reset_process();
  for (int fd = 0; fd < 3; fd++) dup2(pipes[fd][fd == 0 ? 0 : 1], fd);
  if (chdir(words[0]) == 0) {
    install_filter(false);
    execve(words[1], words + 2, words + argument_count + 3);
  }
  dprintf(STDERR_FILENO, "cannot run %s in %s: %s\n", words[1], words[0], strerror(errno));
  _exit(127);
}

static char **split_words(char *text, size_t length, int argument_count) {
  char **words = resize(NULL, (length + 2) * sizeof *words);
  int count = 0;
  for (char *word = text; word < text + length; word += strlen(word) + 1) {
    words[count++] = word;
    if (count == argument_count + 2) words[count++] = NULL;
  }
  words[count] = NULL;
  return words;
}

void seize_process(pid_t id) {
  const long options = PTRACE_O_TRACESECCOMP | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK |
                       PTRACE_O_TRACEEXEC | PTRACE_O_TRACESYSGOOD | PTRACE_O_EXITKILL;
  check(TRACE(PTRACE_SEIZE, id, 0, options), "trace a process");
}

/* The program's standard input, output, and error become three consecutive streams. */
void start_program(int program, int first_stream, int argument_count, char *text, size_t length) {
  int pipes[3][2];
  for (int fd = 0; fd < 3; fd++) check(pipe2(pipes[fd], O_CLOEXEC), "create a pipe");
  for (int fd = 1; fd < 3; fd++) follow_pipe(pipes[fd][1]);
  pid_t id = fork();
  check(id, "start a process");
  if (id == 0) become_program(split_words(text, length, argument_count), argument_count, pipes);
  seize_process(id);
  struct thread *thread = add_thread(id, program, NULL);
  thread->is_first_process = true;
  thread->credentials = next_credentials;
  TRACE(PTRACE_INTERRUPT, id, 0, 0);
  await_stop(id);
  check(write(pipes[0][1], "", 1), "release a new process");
  for (int fd = 0; fd < 3; fd++) {
    close(pipes[fd][fd == 0 ? 0 : 1]);
    add_stream(first_stream + fd, pipes[fd][fd == 0 ? 1 : 0]);
  }
}

/* Called when a thread has created another thread or a process. */
void adopt_child(struct thread *parent, int event) {
  unsigned long id = 0;
  check(TRACE(PTRACE_GETEVENTMSG, parent->id, 0, &id), "identify a new thread");
  bool is_sibling = syscall(SYS_tgkill, parent->leader->id, id, 0) == 0;
  struct thread *child = add_thread(id, parent->program, is_sibling ? parent->leader : NULL);
  memcpy(child->settings, parent->settings, sizeof child->settings);
  child->credentials = parent->credentials;
  child->leader->entry_point = parent->leader->entry_point;
  child->leader->breakpoints = parent->leader->breakpoints;
  parent->has_forked |= !is_sibling;
  await_first_stop(id);
  begin_counting();
  if (event != PTRACE_EVENT_VFORK) return;
  parent->vfork_child = id;
  suspend(parent, AWAITS_EXEC, NEVER);
}

static uint64_t word_at(const struct thread *thread, uint64_t address) {
  uint64_t word = 0;
  read_memory(thread, address, &word, sizeof word);
  return word;
}

/* Called after execve, before the first instruction. Replaces the random bytes and the clocks of the new image. */
void prepare_new_image(struct thread *thread) {
  report_executable(thread->leader);
  struct thread *leader = thread->leader;
  leader->credentials = thread->credentials;
  if (is_container) apply_set_id_bits(leader);
  if (thread != leader) remove_thread(thread, 0);
  wake(leader);
  leader->is_in_call = leader->has_changed_registers = false;
  leader->has_fast_transfers = leader->has_fast_wakes = false;
  leader->breakpoint_count = leader->reported_address = 0;
  forget_goroutine_stalls(leader);
  release_vfork_parent(leader->id);
  wake_changed_futexes();
  delete_timers(leader, true);
  resume(leader, PTRACE_SYSCALL);
  await_stop(leader->id);
  load_registers(leader);
  // The auxiliary vector follows the argument count and two lists, each of which ends with a null pointer.
  uint64_t entry = stack_pointer(leader) + 8, vdso = 0;
  for (int lists = 0; lists < 2; entry += 8) lists += word_at(leader, entry) == 0;
  for (;; entry += 16) {
    uint64_t words[2] = {AT_NULL};
    read_memory(leader, entry, words, sizeof words);
    uint64_t type = words[0], value = words[1];
    if (type == AT_NULL) break;
    if (type == AT_RANDOM) write_random(leader, value, 16);
    if (type == AT_SYSINFO_EHDR) vdso = value;
    if (type == AT_ENTRY) leader->entry_point = value;
    uint64_t visible = visible_auxiliary_value(leader, type, value);
    if (is_container) visible = auxiliary_credential(leader, type, visible);
    if (visible != value) write_memory(leader, entry + 8, &visible, sizeof visible);
  }
  virtualize_processor(leader, vdso);
  plant_breakpoints(leader);
}

/* The kernel would not report the end of a leader while other threads remain, so the leader exits last. */
void handle_exit(struct thread *thread) {
  struct thread *leader = thread->leader;
  if (thread == leader && has_siblings(thread)) {
    suspend(thread, AWAITS_SIBLINGS, NEVER);
    return;
  }
  resume(thread, PTRACE_CONT);
  await_stop(thread->id);
  wake_changed_futexes();
  // A child may have asked for a signal when the thread that created it ends.
  if (thread == leader || thread->has_forked) notice_signals(0);
}

/* The kernel's resource usage would differ between runs, so only the virtual CPU time is filled in. */
static void account_for_child(struct thread *thread, pid_t child, int options, uint64_t usage_address) {
  struct thread_description description = describe_thread(child);
  int64_t time = description.process_cpu_time + description.children_cpu_time;
  struct rusage usage = {.ru_utime = {time / SECOND, time % SECOND / MICROSECOND}};
  if (usage_address != 0) write_memory(thread, usage_address, &usage, sizeof usage);
  if (find_thread(child) == NULL && (options & WNOWAIT) == 0) thread->leader->children_cpu_time += time;
}

/* `info` is the address of waitid's result, or 0. */
static void wait_for_child(struct thread *thread, int options_index, int usage_index, uint64_t info) {
  struct call call = thread->call;
  bool blocks = (call.arguments[options_index] & WNOHANG) == 0;
  bool is_interrupted = blocks && check_signals(thread, 0) == INTERRUPTING_SIGNAL;
  if (!is_interrupted) call.arguments[options_index] |= WNOHANG;
  call.arguments[usage_index] = 0;
  long result = execute_call(thread, &call);
  siginfo_t child = {0};
  if (info != 0) read_memory(thread, info, &child, sizeof child);
  pid_t found = result == 0 ? child.si_pid : result;
  if (found > 0) account_for_child(thread, found, call.arguments[options_index], thread->call.arguments[usage_index]);
  if (found != 0 || !blocks) {
    finish_call(thread, result);
    return;
  }
  reenter_call(thread);
  suspend(thread, AWAITS_CHILD, NEVER);
}

void handle_wait4(struct thread *thread) {
  wait_for_child(thread, 2, 3, 0);
}

void handle_waitid(struct thread *thread) {
  wait_for_child(thread, 3, 4, thread->call.arguments[2]);
}

/* A restored record still has the old address of the next one, which says whether there is one. */
void transfer_threads(void) {
  TRANSFER(threads);
  for (struct thread **link = &threads; *link != NULL; link = &(*link)->next) {
    struct thread *thread = *link = transfer_block(*link, sizeof **link);
    if (!is_saving) thread->breakpoint_count = 0, thread->breakpoints = NULL;
    TRANSFER_ARRAY(thread->watched, thread->watched_count);
    for (size_t i = 0; i < thread->watched_count; i++) transfer_descriptor(&thread->watched[i].fd);
  }
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    pid_t leader = is_saving ? thread->leader->id : 0;
    TRANSFER(leader);
    thread->leader = find_thread(leader);
  }
}
