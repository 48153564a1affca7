/*
 * Processes. A restore forks the same tree with the same ids. Each process then executes its old file, which puts the
 * vDSO in its old place, and runs a script that replaces everything else.
 */
#include "checkpoint.h"
#include <linux/membarrier.h>
#include <linux/sched.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/resource.h>

enum { SUPERVISOR_ID = 1, SIGNAL_COUNT = 64 };

/* The numbers of the fields of /proc/PID/stat, as in proc(5). */
enum stat_field {
  PARENT = 4, GROUP, SESSION,
  CODE_START = 26, CODE_END, STACK_START,
  EXIT_SIGNAL = 38,
  DATA_START = 45, DATA_END, HEAP_START, ARGUMENTS_START, ARGUMENTS_END, ENVIRONMENT_START, ENVIRONMENT_END, EXIT_STATUS,
  FIELD_COUNT
};

struct signal_action {
  uint64_t handler, flags, restorer, mask;
};

/* Only the process itself can read or change these. */
struct process_settings {
  struct signal_action actions[SIGNAL_COUNT];
  int is_subreaper;
};

struct process {
  pid_t id;
  bool is_zombie;
  uint64_t fields[FIELD_COUNT], heap_end;
  mode_t umask;
  struct blob file, folder, auxiliary_vector;
  struct kernel_mappings kernel;
  struct rlimit limits[RLIM_NLIMITS];
  struct process_settings settings;
};
TRANSIENT static LIST(struct process) processes;

/* New processes write a byte to the first when they exist, and read one from the second when they are traced. */
static int created_pipe[2], traced_pipe[2];

/* Saving. */

static void list_process(pid_t id) {
  struct process *process = APPEND(processes);
  process->id = id;
  process->is_zombie = find_thread(id) == NULL;
  char *rest = strrchr(read_whole_file(format_text("/proc/%d/stat", id)), ')') + strlen(") S");
  for (int field = PARENT; field < FIELD_COUNT; field++) process->fields[field] = strtoull(rest, &rest, 10);
  if (process->is_zombie) return;
  int *ids;
  size_t count = list_numbers(format_text("/proc/%d/task", id), &ids);
  for (size_t i = 0; i < count; i++) {
    struct thread *thread = find_thread(ids[i]);
    if (thread == NULL) refuse_state("a thread that is exiting");
    save_thread(thread);
  }
  save_descriptors(find_thread(id));
}

/* Saves the threads, and lists the open files. */
void list_processes(void) {
  int *ids;
  size_t count = list_numbers("/proc", &ids);
  for (size_t i = 0; i < count; i++) {
    if (ids[i] != SUPERVISOR_ID) list_process(ids[i]);
  }
}

static struct blob save_link(pid_t id, const char *name) {
  const char *path = read_link_at(AT_FDCWD, format_text("/proc/%d/%s", id, name));
  if (access(path, F_OK) < 0) refuse_state(format_text("a process that uses %s", path));
  return store_text(path);
}

static struct blob save_auxiliary_vector(pid_t id) {
  char bytes[4096];
  int fd = CHECKED(open(format_text("/proc/%d/auxv", id), O_RDONLY));
  return store_bytes(bytes, CHECKED(read(fd, bytes, sizeof bytes)));
}

static void save_settings(struct process *process, struct thread *leader) {
  uint64_t address = script_data(&process->settings, sizeof process->settings);
  for (int i = 0; i < SIGNAL_COUNT; i++) {
    SCRIPT(SYS_rt_sigaction, i + 1, 0, address + i * sizeof(struct signal_action), MASK_BYTES);
  }
  SCRIPT(SYS_prctl, PR_GET_CHILD_SUBREAPER, address + offsetof(struct process_settings, is_subreaper));
  SCRIPT(SYS_brk, 0);
  process->heap_end = run_script(leader);
  CHECKED(read_memory(leader, address, &process->settings, sizeof process->settings));
}

void save_processes(void) {
  FOR_EACH(process, processes) {
    if (process->is_zombie) continue;
    struct thread *leader = find_thread(process->id);
    process->umask = number_after(read_whole_file(format_text("/proc/%d/status", process->id)), "Umask:", 8);
    process->file = save_link(process->id, "exe");
    process->folder = save_link(process->id, "cwd");
    process->auxiliary_vector = save_auxiliary_vector(process->id);
    for (int i = 0; i < RLIM_NLIMITS; i++) CHECKED(prlimit(process->id, i, NULL, &process->limits[i]));
    process->kernel = save_memory(process->id);
    map_script_area(leader);
    save_settings(process, leader);
    save_thread_settings(leader);
  }
}

/* Restoring, in the new processes. */

static void fork_children(pid_t parent);

static _Noreturn void become_zombie(int status) {
  if (WIFSIGNALED(status)) kill(getpid(), WTERMSIG(status));
  _exit(WEXITSTATUS(status));
}

static _Noreturn void become_process(const struct process *process) {
  char *words[] = {(char *)bytes_of(process->file), NULL}, byte;
  close_channel();
  if (process->fields[SESSION] == (uint64_t)process->id) CHECKED(setsid());
  else if (process->fields[GROUP] == (uint64_t)process->id) CHECKED(setpgid(0, 0));
  if (process->fields[PARENT] == SUPERVISOR_ID) reset_process();
  if (process->is_zombie) become_zombie(process->fields[EXIT_STATUS]);
  fork_children(process->id);
  CHECKED(write(created_pipe[1], "", 1));
  close(created_pipe[1]);
  CHECKED(read(traced_pipe[0], &byte, 1));
  // This fails if the group's leader has gone, which the supervisor then reports.
  setpgid(0, process->fields[GROUP]);
  CHECKED(chdir(bytes_of(process->folder)));
  umask(process->umask);
  install_descriptors(process->id);
  install_filter(maps_image);
  execve(words[0], words, words + 1);
  _exit(1);
}

static void fork_children(pid_t parent) {
  FOR_EACH(process, processes) {
    if (process->fields[PARENT] != (uint64_t)parent) continue;
    struct clone_args arguments = {
      .exit_signal = process->fields[EXIT_SIGNAL],
      .set_tid = (uint64_t)&process->id,
      .set_tid_size = 1,
    };
    if (checked(syscall(SYS_clone3, &arguments, sizeof arguments), "start a process with a given id") == 0) become_process(process);
    // The parent still ignores the signal that this sends.
    if (process->is_zombie) CHECKED(waitid(P_PID, process->id, &(siginfo_t){0}, WEXITED | WNOWAIT | __WALL));
  }
}

/* Restoring, in the supervisor. */

static void create_processes(void) {
  char byte;
  CHECKED(pipe(created_pipe) | pipe(traced_pipe));
  for (int end = 0; end < 2; end++) {
    created_pipe[end] = move_to_spare(created_pipe[end]);
    traced_pipe[end] = move_to_spare(traced_pipe[end]);
  }
  fork_children(SUPERVISOR_ID);
  close(created_pipe[1]);
  FOR_EACH(process, processes) {
    if (!process->is_zombie && read(created_pipe[0], &byte, 1) != 1) refuse_state("the tree of processes");
  }
  FOR_EACH(process, processes) {
    if (!process->is_zombie) seize_process(process->id);
  }
  FOR_EACH(process, processes) CHECKED(write(traced_pipe[1], "", 1));
  close(created_pipe[0]);
  close(traced_pipe[0]);
  close(traced_pipe[1]);
}

/* Leaves the process before its first instruction. */
static void await_exec(const struct process *process, struct thread *leader) {
  int status;
  leader->has_changed_registers = false;
  while (CHECKED(waitpid(process->id, &status, __WALL)) && status >> 16 == PTRACE_EVENT_SECCOMP) resume(leader, PTRACE_CONT);
  if (status >> 16 != PTRACE_EVENT_EXEC) refuse_state(format_text("a process of %s", bytes_of(process->file)));
  swap_signal_mask(leader, UINT64_MAX);
  resume(leader, PTRACE_SYSCALL);
  CHECKED(waitpid(process->id, &status, __WALL));
  load_registers(leader);
  leader->pidfd = CHECKED(syscall(SYS_pidfd_open, process->id, 0));
}

static void check_new_process(const struct process *process) {
  if ((uint64_t)getsid(process->id) != process->fields[SESSION] || (uint64_t)getpgid(process->id) != process->fields[GROUP]) {
    refuse_state("a process whose session or group has lost its leader");
  }
  char *mappings = read_whole_file(format_text("/proc/%d/maps", process->id)), *name = strstr(mappings, "[vdso]");
  const char *line = name == NULL ? NULL : memrchr(mappings, '\n', name - mappings);
  if (line == NULL || strtoull(line, NULL, 16) != process->kernel.vdso) refuse_state("a process whose vDSO has moved");
}

static void script_layout(const struct process *process) {
  const uint64_t *fields = process->fields;
  struct prctl_mm_map layout = {
    .start_code = fields[CODE_START], .end_code = fields[CODE_END],
    .start_data = fields[DATA_START], .end_data = fields[DATA_END],
    .start_brk = fields[HEAP_START], .brk = process->heap_end,
    .start_stack = fields[STACK_START],
    .arg_start = fields[ARGUMENTS_START], .arg_end = fields[ARGUMENTS_END],
    .env_start = fields[ENVIRONMENT_START], .env_end = fields[ENVIRONMENT_END],
    .auxv = (void *)script_data(bytes_of(process->auxiliary_vector), process->auxiliary_vector.length),
    .auxv_size = process->auxiliary_vector.length,
    .exe_fd = -1,
  };
  SCRIPT(SYS_prctl, PR_SET_MM, PR_SET_MM_MAP, script_data(&layout, sizeof layout), sizeof layout);
}

static void script_settings(const struct process_settings *settings) {
  static const int barriers[] = {MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED, MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED_SYNC_CORE};
  for (int i = 0; i < SIGNAL_COUNT; i++) {
    const struct signal_action *action = &settings->actions[i];
    if ((action->handler | action->flags | action->mask) == 0) continue;
    SCRIPT(SYS_rt_sigaction, i + 1, script_data(action, sizeof *action), 0, MASK_BYTES);
  }
  SCRIPT(SYS_prctl, PR_SET_CHILD_SUBREAPER, settings->is_subreaper);
  // Older kernels do not reveal for which barriers a process has registered, and further ones do no harm.
  long supported = syscall(SYS_membarrier, MEMBARRIER_CMD_QUERY, 0);
  for (size_t i = 0; i < COUNT(barriers); i++) {
    if (supported > 0 && supported & barriers[i]) SCRIPT(SYS_membarrier, barriers[i]);
  }
}

static void fill_process(const struct process *process, struct thread *leader) {
  check_new_process(process);
  virtualize_processor(leader, process->kernel.vdso);
  map_script_area(leader);
  script_memory(process->id, process->kernel);
  script_layout(process);
  script_descriptors(process->id);
  script_settings(&process->settings);
  run_script(leader);
  restore_threads(leader);
  for (int i = 0; i < RLIM_NLIMITS; i++) CHECKED(prlimit(process->id, i, &process->limits[i], NULL));
}

void transfer_processes(void) {
  TRANSFER_LIST(processes);
  if (is_saving) return;
  image = move_to_spare(image);
  create_processes();
  FOR_EACH(process, processes) {
    if (!process->is_zombie) await_exec(process, find_thread(process->id));
  }
  FOR_EACH(process, processes) {
    if (!process->is_zombie) fill_process(process, find_thread(process->id));
  }
  restore_last_id();
}
