/* The kernel's state of each thread: its id, registers, signals, and settings. */
#include "checkpoint.h"
#include <sched.h>
#include <stddef.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/uio.h>

/* Only the thread itself can read or change these. */
struct thread_settings {
  uint64_t id_address;
  stack_t signal_stack;
  char name[16];
  int parent_death_signal;
};

struct thread_state {
  pid_t id, process;
  register_values registers;
  struct blob extra_registers[EXTRA_REGISTER_SETS];
  /* Whether the kernel has executed the thread's call, and may still restart it for a signal. */
  bool is_at_exit;
  uint64_t signal_mask, robust_list, robust_list_length;
  struct thread_settings settings;
};
TRANSIENT static LIST(struct thread_state) states;

struct pending_signal {
  pid_t thread;
  bool is_for_process;
  siginfo_t info;
};
TRANSIENT static LIST(struct pending_signal) signals;

static pid_t last_id;
static int last_id_file;

static void save_pending_signals(const struct thread *thread, bool is_for_process) {
  struct {
    uint64_t offset;
    uint32_t flags, count;
  } request = {0, is_for_process, 1};
  for (siginfo_t info; TRACE(PTRACE_PEEKSIGINFO, thread->id, &request, &info) == 1; request.offset++) {
    *APPEND(signals) = (struct pending_signal){thread->id, is_for_process, info};
  }
}

static struct blob save_register_set(const struct thread *thread, int set) {
  static char registers[16384];
  struct iovec area = {registers, sizeof registers};
  CHECKED(TRACE(PTRACE_GETREGSET, thread->id, set, &area));
  return store_bytes(registers, area.iov_len);
}

/* Also blocks the thread's signals, so that it can run scripts. */
void save_thread(struct thread *thread) {
  siginfo_t stop;
  CHECKED(TRACE(PTRACE_GETSIGINFO, thread->id, 0, &stop));
  int event = stop.si_code >> 8;
  if (thread->signal_to_deliver != 0) refuse_state("a thread that is receiving a signal");
  if (event > 0 && event < PTRACE_EVENT_SECCOMP) refuse_state("a thread that is starting a process");
  if (!thread->has_changed_registers) load_registers(thread);
  struct thread_state *state = APPEND(states);
  state->id = thread->id;
  state->process = thread->leader->id;
  state->registers = thread->registers;
  for (int i = 0; i < EXTRA_REGISTER_SETS; i++) state->extra_registers[i] = save_register_set(thread, extra_register_sets[i]);
  state->is_at_exit = event != PTRACE_EVENT_SECCOMP && is_in_kernel(thread);
  state->signal_mask = swap_signal_mask(thread, UINT64_MAX);
  CHECKED(syscall(SYS_get_robust_list, thread->id, &state->robust_list, &state->robust_list_length));
  save_pending_signals(thread, false);
  if (thread == thread->leader) save_pending_signals(thread, true);
}

/* The process must have a script area. */
void save_thread_settings(const struct thread *leader) {
  FOR_EACH(state, states) {
    if (state->process != leader->id) continue;
    uint64_t address = script_data(&state->settings, sizeof state->settings);
    SCRIPT(SYS_prctl, PR_GET_TID_ADDRESS, address + offsetof(struct thread_settings, id_address));
    SCRIPT(SYS_sigaltstack, 0, address + offsetof(struct thread_settings, signal_stack));
    SCRIPT(SYS_prctl, PR_GET_NAME, address + offsetof(struct thread_settings, name));
    SCRIPT(SYS_prctl, PR_GET_PDEATHSIG, address + offsetof(struct thread_settings, parent_death_signal));
    run_script(find_thread(state->id));
    CHECKED(read_memory(leader, address, &state->settings, sizeof state->settings));
    state->settings.signal_stack.ss_flags &= ~SS_ONSTACK;
  }
}

/* The setting belongs to the machine's own PID namespace. The /proc of its programs is read-only. */
static void open_last_id_file(void) {
  CHECKED(mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL));
  last_id_file = open("/proc/sys/kernel/ns_last_pid", O_RDWR | O_CLOEXEC);
  if (last_id_file < 0) refuse_state("process ids without the kernel's option CONFIG_CHECKPOINT_RESTORE");
  CHECKED(umount2("/proc", MNT_DETACH));
}

void transfer_thread_states(void) {
  char text[16] = "";
  open_last_id_file();
  CHECKED(read(last_id_file, text, sizeof text - 1));
  last_id = atoi(text);
  TRANSFER(last_id);
  TRANSFER_LIST(states);
  TRANSFER_LIST(signals);
}

static void set_last_id(pid_t id) {
  const char *text = format_text("%d", id);
  CHECKED(pwrite(last_id_file, text, strlen(text), 0));
}

void restore_last_id(void) {
  set_last_id(last_id);
  close(last_id_file);
}

static void create_thread(struct thread *thread) {
  set_last_id(thread->id - 1);
  SCRIPT(SYS_clone, CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD | CLONE_SYSVSEM);
  if (run_script(thread->leader) != thread->id) refuse_state("the id of a thread");
  CHECKED(waitpid(thread->id, NULL, __WALL));
  load_registers(thread);
}

static void restore_settings(struct thread *thread, const struct thread_state *state) {
  const struct thread_settings *settings = &state->settings;
  SCRIPT(SYS_set_tid_address, settings->id_address);
  SCRIPT(SYS_set_robust_list, state->robust_list, state->robust_list_length);
  SCRIPT(SYS_sigaltstack, script_data(&settings->signal_stack, sizeof settings->signal_stack));
  SCRIPT(SYS_prctl, PR_SET_NAME, script_data(settings->name, sizeof settings->name));
  SCRIPT(SYS_prctl, PR_SET_PDEATHSIG, settings->parent_death_signal);
  // Only the receiver may queue a signal that claims to come from the kernel.
  FOR_EACH(pending, signals) {
    if (pending->thread != state->id) continue;
    uint64_t info = script_data(&pending->info, sizeof pending->info);
    if (pending->is_for_process) SCRIPT(SYS_rt_sigqueueinfo, state->process, pending->info.si_signo, info);
    else SCRIPT(SYS_rt_tgsigqueueinfo, state->process, state->id, pending->info.si_signo, info);
  }
  run_script(thread);
}

/* The last script has left the thread at the entry of a call, which its old registers replace or skip. */
static void restore_registers(struct thread *thread, const struct thread_state *state) {
  if (state->is_at_exit) {
    // On arm64, the kernel takes x7 and the first argument of a restart only at the entry of a call.
    thread->registers = state->registers;
    rewind_call(thread);
    resume(thread, PTRACE_SYSCALL);
    CHECKED(waitpid(thread->id, NULL, __WALL));
  }
  for (int i = 0; i < EXTRA_REGISTER_SETS; i++) {
    struct iovec area = {(void *)bytes_of(state->extra_registers[i]), state->extra_registers[i].length};
    CHECKED(TRACE(PTRACE_SETREGSET, thread->id, extra_register_sets[i], &area));
  }
  thread->registers = state->registers;
  thread->has_changed_registers = true;
  swap_signal_mask(thread, state->signal_mask);
}

/* The last step in the restore of a process. It removes the script area. */
void restore_threads(struct thread *leader) {
  FOR_EACH(state, states) {
    if (state->process != leader->id) continue;
    struct thread *thread = find_thread(state->id);
    if (thread != leader) create_thread(thread);
    restore_settings(thread, state);
  }
  unmap_script_area(leader);
  FOR_EACH(state, states) {
    if (state->process == leader->id) restore_registers(find_thread(state->id), state);
  }
}
