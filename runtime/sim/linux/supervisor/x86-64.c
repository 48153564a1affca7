/* Everything that depends on the processor: system calls, registers, instructions, and the clock's code. */
#include "supervisor.h"
#include <asm/prctl.h>
#include <cpuid.h>
#include <elf.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stddef.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/uio.h>

/* System calls. */

/* These never wait, and their results are the same in every run. The kernel executes them without a stop. */
static const int allowed_calls[] = {
  // Memory.
  SYS_brk, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_madvise, SYS_mlock, SYS_munlock, SYS_mlockall, SYS_munlockall,
  SYS_mlock2, SYS_membarrier, SYS_memfd_create, SYS_shmget, SYS_shmat, SYS_shmdt, SYS_shmctl,
  // Descriptors.
  SYS_close, SYS_close_range, SYS_dup, SYS_dup2, SYS_dup3, SYS_pipe, SYS_pipe2, SYS_socketpair,
  SYS_eventfd, SYS_eventfd2, SYS_signalfd, SYS_signalfd4, SYS_epoll_create, SYS_epoll_create1, SYS_epoll_ctl,
  SYS_inotify_init, SYS_inotify_init1, SYS_inotify_add_watch, SYS_inotify_rm_watch,
  // Files.
  SYS_pread64, SYS_preadv, SYS_getdents, SYS_getdents64, SYS_readlink,
  SYS_readlinkat, SYS_getcwd, SYS_chdir, SYS_fchdir, SYS_umask, SYS_fadvise64, SYS_readahead,
  SYS_sync_file_range, SYS_getxattr, SYS_lgetxattr, SYS_fgetxattr, SYS_listxattr, SYS_llistxattr, SYS_flistxattr,
  // Processes and threads.
  SYS_clone, SYS_clone3, SYS_fork, SYS_vfork, SYS_execve, SYS_execveat, SYS_exit_group, SYS_getpid, SYS_getppid,
  SYS_gettid, SYS_getpgid, SYS_getpgrp, SYS_setpgid, SYS_getsid, SYS_setsid, SYS_pidfd_open, SYS_set_tid_address,
  SYS_set_robust_list, SYS_arch_prctl, SYS_prctl, SYS_getrlimit, SYS_setrlimit, SYS_prlimit64,
  SYS_sched_get_priority_min, SYS_sched_get_priority_max, SYS_clock_getres, SYS_get_robust_list,
  // Users.
  SYS_getuid, SYS_geteuid, SYS_getgid, SYS_getegid, SYS_getresuid, SYS_getresgid, SYS_setgroups, SYS_capget, SYS_capset,
  SYS_setfsuid, SYS_setfsgid,
  // Signals.
  SYS_rt_sigaction, SYS_rt_sigprocmask, SYS_rt_sigreturn, SYS_rt_sigpending, SYS_sigaltstack, SYS_restart_syscall,
};

/* Programs try these, and use an older call if the kernel lacks them. */
static const int missing_calls[] = {
  SYS_rseq, SYS_statx, SYS_openat2, SYS_epoll_pwait2, SYS_io_uring_setup, SYS_io_setup,
  SYS_get_mempolicy, SYS_set_mempolicy, SYS_mbind, SYS_pkey_alloc, SYS_perf_event_open, SYS_seccomp,
  SYS_sched_getattr, SYS_sched_setattr, SYS_userfaultfd, SYS_bpf, SYS_keyctl, SYS_kcmp, SYS_name_to_handle_at,
  SYS_move_pages, SYS_process_vm_readv,
};

/* These fail with EPERM, as they do for any user other than root. */
static const int privileged_calls[] = {SYS_settimeofday, SYS_clock_settime, SYS_sethostname, SYS_setdomainname};

static const struct traced_call traced_calls[] = {
  [SYS_read] = {handle_read, true},
  [SYS_readv] = {handle_readv, true},
  [SYS_recvfrom] = {handle_recvfrom, true},
  [SYS_recvmsg] = {handle_recvmsg, true},
  [SYS_accept] = {handle_accept, true},
  [SYS_accept4] = {handle_accept, true},
  [SYS_write] = {handle_write, true},
  [SYS_writev] = {handle_writev, true},
  [SYS_sendto] = {handle_sendto, true},
  [SYS_sendmsg] = {handle_sendmsg, true},
  [SYS_sendfile] = {handle_sendfile, true},
  [SYS_pwrite64] = {handle_pwrite, true},
  [SYS_pwritev] = {handle_pwrite, true},
  [SYS_pwritev2] = {handle_pwritev2, true},
  [SYS_preadv2] = {handle_preadv2, false},
  [SYS_copy_file_range] = {handle_copy_file_range, true},
  [SYS_splice] = {handle_splice, true},
  [SYS_mmap] = {handle_mmap, false},
  [SYS_mprotect] = {handle_mprotect, false},
  // PostgreSQL asks for the size of a table between taking a snapshot and scanning it.
  [SYS_lseek] = {proceed, true},
  [SYS_ioctl] = {handle_ioctl, false},
  [SYS_epoll_wait] = {handle_epoll_wait, false},
  [SYS_epoll_pwait] = {handle_epoll_wait, false},
  [SYS_poll] = {handle_poll, false},
  [SYS_ppoll] = {handle_ppoll, false},
  [SYS_select] = {handle_select, false},
  [SYS_pselect6] = {handle_pselect, false},
  [SYS_futex] = {handle_futex, false},
  [SYS_sched_yield] = {handle_yield, false},
  [SYS_nanosleep] = {handle_nanosleep, false},
  [SYS_clock_nanosleep] = {handle_clock_nanosleep, false},
  [SYS_clock_gettime] = {handle_clock_gettime, false},
  [SYS_gettimeofday] = {handle_gettimeofday, false},
  [SYS_time] = {handle_time, false},
  [SYS_alarm] = {handle_alarm, false},
  [SYS_setitimer] = {handle_setitimer, false},
  [SYS_getitimer] = {handle_getitimer, false},
  [SYS_timer_create] = {handle_timer_create, false},
  [SYS_timer_settime] = {handle_timer_settime, false},
  [SYS_timer_gettime] = {handle_timer_gettime, false},
  [SYS_timer_getoverrun] = {handle_timer_getoverrun, false},
  [SYS_timer_delete] = {handle_timer_delete, false},
  [SYS_getrandom] = {handle_getrandom, false},
  [SYS_exit] = {handle_exit, false},
  [SYS_wait4] = {handle_wait4, false},
  [SYS_waitid] = {handle_waitid, false},
  [SYS_kill] = {handle_kill, false},
  [SYS_tkill] = {handle_kill, false},
  [SYS_tgkill] = {handle_kill, false},
  [SYS_rt_sigqueueinfo] = {handle_kill, false},
  [SYS_rt_tgsigqueueinfo] = {handle_kill, false},
  [SYS_pidfd_send_signal] = {handle_kill, false},
  [SYS_pause] = {handle_pause, false},
  [SYS_rt_sigsuspend] = {handle_pause, false},
  [SYS_rt_sigtimedwait] = {handle_sigtimedwait, false},
  // These stop only for `answer_for_proc`.
  [SYS_access] = {proceed, false},
  [SYS_faccessat] = {proceed, false},
  [SYS_faccessat2] = {proceed, false},
  [SYS_open] = {handle_open, true},
  [SYS_openat] = {handle_open, true},
  [SYS_stat] = {handle_stat, true},
  [SYS_lstat] = {handle_stat, true},
  [SYS_fstat] = {handle_stat, false},
  [SYS_newfstatat] = {handle_stat, true},
  [SYS_flock] = {handle_flock, true},
  [SYS_fcntl] = {handle_fcntl, true},
  [SYS_creat] = {handle_open, true},
  [SYS_truncate] = {handle_file_call, true},
  [SYS_ftruncate] = {handle_file_call, true},
  [SYS_fallocate] = {handle_file_call, true},
  [SYS_mkdir] = {handle_file_call, true},
  [SYS_mkdirat] = {handle_file_call, true},
  [SYS_symlink] = {handle_file_call, true},
  [SYS_symlinkat] = {handle_file_call, true},
  [SYS_mknod] = {handle_file_call, true},
  [SYS_mknodat] = {handle_file_call, true},
  [SYS_link] = {handle_file_call, true},
  [SYS_linkat] = {handle_file_call, true},
  [SYS_rmdir] = {handle_file_call, true},
  [SYS_unlink] = {handle_file_call, true},
  [SYS_unlinkat] = {handle_file_call, true},
  [SYS_rename] = {handle_file_call, true},
  [SYS_renameat] = {handle_file_call, true},
  [SYS_renameat2] = {handle_file_call, true},
  [SYS_chmod] = {handle_file_call, true},
  [SYS_fchmod] = {handle_file_call, true},
  [SYS_fchmodat] = {handle_file_call, true},
  [SYS_setxattr] = {handle_file_call, true},
  [SYS_lsetxattr] = {handle_file_call, true},
  [SYS_fsetxattr] = {handle_file_call, true},
  [SYS_removexattr] = {handle_file_call, true},
  [SYS_lremovexattr] = {handle_file_call, true},
  [SYS_fremovexattr] = {handle_file_call, true},
  [SYS_chown] = {handle_file_call, true},
  [SYS_lchown] = {handle_file_call, true},
  [SYS_fchown] = {handle_file_call, true},
  [SYS_fchownat] = {handle_file_call, true},
  [SYS_utime] = {handle_file_call, true},
  [SYS_utimes] = {handle_file_call, true},
  [SYS_futimesat] = {handle_file_call, true},
  [SYS_utimensat] = {handle_file_call, true},
};

struct traced_call traced_call_of(long number) {
  return (size_t)number < COUNT(traced_calls) ? traced_calls[number] : (struct traced_call){NULL, false};
}

/* Older C libraries do not declare MADV_DONTNEED_LOCKED. */
enum { ADVICE_DONTNEED_LOCKED = 24 };

/* The calls that stop, and have a special handler, if some bits of an argument have a value. */
static const struct special_case {
  int number, index;
  uint32_t mask, value;
  handler *handle;
} special_cases[] = {
  {SYS_clone, 0, CLONE_NEWUSER, CLONE_NEWUSER, forward_call},
  {SYS_prctl, 0, ~0U, PR_SET_SECCOMP, forward_call},
  {SYS_prctl, 0, ~0U, PR_SET_TSC, forward_call},
  {SYS_setrlimit, 0, ~0U, RLIMIT_CPU, forward_call},
  {SYS_prlimit64, 1, ~0U, RLIMIT_CPU, forward_call},
  {SYS_fcntl, 1, ~0U, F_SETOWN, handle_io_signal_request},
  {SYS_fcntl, 1, ~0U, F_SETOWN_EX, handle_io_signal_request},
  {SYS_fcntl, 1, ~0U, F_NOTIFY, handle_io_signal_request},
  // Only dynamic linkers still pass MAP_DENYWRITE.
  {SYS_mmap, 3, MAP_DENYWRITE | MAP_TYPE, MAP_DENYWRITE | MAP_PRIVATE, handle_library_mapping},
  {SYS_mremap, 0, 0, 0, detach_from_image},
  {SYS_madvise, 2, ~0U, MADV_DONTNEED, detach_from_image},
  {SYS_madvise, 2, ~0U, ADVICE_DONTNEED_LOCKED, detach_from_image},
  {SYS_madvise, 2, ~0U, MADV_FREE, detach_from_image},
  {SYS_madvise, 2, ~0U, MADV_WIPEONFORK, detach_from_image},
};

static bool is_needed(const struct special_case *special) {
  return special->handle != handle_library_mapping || exposes_hardware_random();
}

/* Returns NULL if the call has no handler. */
handler *handler_of(const struct call *call) {
  for (const struct special_case *special = special_cases; special < special_cases + COUNT(special_cases); special++) {
    bool matches = special->number == call->number && (call->arguments[special->index] & special->mask) == special->value;
    if (matches && is_needed(special)) return special->handle;
  }
  return traced_call_of(call->number).handle;
}

#define PATH(index) {NO_ARGUMENT, index}
#define PATH_AT(index) {index, index + 1}
#define DESCRIPTOR {0, NO_ARGUMENT}

/* The calls that can change a file's times, other than reads and writes. */
static const struct file_call file_calls[] = {
  {SYS_open, OPENS, .file = PATH(0)},
  {SYS_openat, OPENS, .file = PATH_AT(0)},
  {SYS_creat, OPENS_EMPTY, .file = PATH(0), .follows_link = true},
  {SYS_truncate, RESIZES, .file = PATH(0), .follows_link = true},
  {SYS_ftruncate, RESIZES, .file = DESCRIPTOR},
  {SYS_fallocate, ALLOCATES, .file = DESCRIPTOR},
  {SYS_mkdir, CREATES, .file = PATH(0)},
  {SYS_mkdirat, CREATES, .file = PATH_AT(0)},
  {SYS_symlink, CREATES, .file = PATH(1)},
  {SYS_symlinkat, CREATES, .file = PATH_AT(1)},
  {SYS_mknod, CREATES_NODE, .file = PATH(0)},
  {SYS_mknodat, CREATES_NODE, .file = PATH_AT(0)},
  {SYS_link, LINKS, .file = PATH(0), .new_name = PATH(1)},
  {SYS_linkat, LINKS, .file = PATH_AT(0), .new_name = PATH_AT(2)},
  {SYS_rmdir, REMOVES, .file = PATH(0)},
  {SYS_unlink, REMOVES, .file = PATH(0)},
  {SYS_unlinkat, REMOVES, .file = PATH_AT(0)},
  {SYS_rename, RENAMES, .file = PATH(0), .new_name = PATH(1)},
  {SYS_renameat, RENAMES, .file = PATH_AT(0), .new_name = PATH_AT(2)},
  {SYS_renameat2, RENAMES, .file = PATH_AT(0), .new_name = PATH_AT(2)},
  {SYS_chmod, CHANGES_STATUS, .file = PATH(0), .follows_link = true},
  {SYS_fchmod, CHANGES_STATUS, .file = DESCRIPTOR},
  {SYS_fchmodat, CHANGES_STATUS, .file = PATH_AT(0), .follows_link = true},
  {SYS_setxattr, CHANGES_STATUS, .file = PATH(0), .follows_link = true},
  {SYS_lsetxattr, CHANGES_STATUS, .file = PATH(0)},
  {SYS_fsetxattr, CHANGES_STATUS, .file = DESCRIPTOR},
  {SYS_removexattr, CHANGES_STATUS, .file = PATH(0), .follows_link = true},
  {SYS_lremovexattr, CHANGES_STATUS, .file = PATH(0)},
  {SYS_fremovexattr, CHANGES_STATUS, .file = DESCRIPTOR},
  {SYS_chown, CHANGES_OWNER, .file = PATH(0), .follows_link = true},
  {SYS_lchown, CHANGES_OWNER, .file = PATH(0)},
  {SYS_fchown, CHANGES_OWNER, .file = DESCRIPTOR},
  {SYS_fchownat, CHANGES_OWNER, .file = PATH_AT(0), .link_flags = 4},
  {SYS_utime, SETS_TIMES, .file = PATH(0), .follows_link = true},
  {SYS_utimes, SETS_TIMES, .file = PATH(0), .follows_link = true},
  {SYS_futimesat, SETS_TIMES, .file = PATH_AT(0), .follows_link = true},
  {SYS_utimensat, SETS_TIMES, .file = PATH_AT(0), .link_flags = 3},
};

const struct file_call *file_call_of(long number) {
  for (size_t i = 0; i < COUNT(file_calls); i++) {
    if (file_calls[i].number == number) return &file_calls[i];
  }
  fail("understand a file call");
}

/* The calls that depend on a path. With `stops_at_all_paths`, even the allowed ones stop. */
static const struct path_call path_calls[] = {
  {SYS_open, OPENED, false},     {SYS_openat, OPENED, true},
  {SYS_execve, TESTED, false},   {SYS_execveat, TESTED, true},
  {SYS_stat, TESTED, false},     {SYS_lstat, TESTED, false},     {SYS_newfstatat, TESTED, true},
  {SYS_access, TESTED, false},   {SYS_faccessat, TESTED, true},  {SYS_faccessat2, TESTED, true},
  {SYS_readlink, TESTED, false}, {SYS_readlinkat, TESTED, true}, {SYS_chdir, TESTED, false},
  {SYS_getdents, LISTED, true},  {SYS_getdents64, LISTED, true},
};

const struct path_call *path_call_of(long number) {
  for (size_t i = 0; i < COUNT(path_calls); i++) {
    if (path_calls[i].number == number) return &path_calls[i];
  }
  return NULL;
}

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define IF_EQUAL(value, if_true, if_false) BPF_JUMP(BPF_JMP | BPF_JEQ, value, if_true, if_false)
#define IF_GREATER(value, if_true, if_false) BPF_JUMP(BPF_JMP | BPF_JGT, value, if_true, if_false)
#define IF_SET(bits, if_true, if_false) BPF_JUMP(BPF_JMP | BPF_JSET, bits, if_true, if_false)
#define DECIDE(action) BPF_STMT(BPF_RET, action)

/* The last call of Linux 6.1, which programs are told that they run on. */
enum { LAST_CALL = 450 };

/* The targets of the jumps in `filter_start`. BPF jumps only forward. */
enum label { NEXT, CHECK_NUMBER, CHECK_EPOLL, CHECK_MMAP, CHECK_FCNTL, TRACE_CALL, ALLOW_CALL, CHECK_LISTS };

/* Marks the place of a label. It is not an instruction, and `assemble` removes it. */
enum { LABEL_CODE = 0xffff };
#define LABEL(label) BPF_STMT(LABEL_CODE, label)

static const struct sock_filter filter_start[] = {
  LOAD(arch),
  IF_EQUAL(AUDIT_ARCH_X86_64, CHECK_NUMBER, NEXT),
  DECIDE(SECCOMP_RET_KILL_PROCESS),

  LABEL(CHECK_NUMBER),
  LOAD(nr),
  IF_GREATER(LAST_CALL, NEXT, CHECK_EPOLL),
  DECIDE(SECCOMP_RET_ERRNO | ENOSYS),

  // Go's scheduler often polls without a timeout, but never in a loop. See `is_go_poller`.
  LABEL(CHECK_EPOLL),
  IF_EQUAL(SYS_epoll_pwait, NEXT, CHECK_MMAP),
  LOAD(args[2]),
  IF_EQUAL(GO_POLL_EVENTS, NEXT, TRACE_CALL),
  LOAD(args[3]),
  IF_EQUAL(0, NEXT, TRACE_CALL),
  LOAD(args[5]),
  IF_EQUAL(MASK_BYTES, TRACE_CALL, ALLOW_CALL),

  // mmap stops only if it may share changes with a file.
  LABEL(CHECK_MMAP),
  IF_EQUAL(SYS_mmap, NEXT, CHECK_FCNTL),
  LOAD(args[3]),
  IF_SET(MAP_SHARED, TRACE_CALL, ALLOW_CALL),

  // fcntl stops only if it waits for a lock or takes a lease.
  LABEL(CHECK_FCNTL),
  IF_EQUAL(SYS_fcntl, NEXT, CHECK_LISTS),
  LOAD(args[1]),
  IF_EQUAL(F_SETLKW, TRACE_CALL, NEXT),
  IF_EQUAL(F_OFD_SETLKW, TRACE_CALL, NEXT),
  IF_EQUAL(F_SETLEASE, TRACE_CALL, ALLOW_CALL),

  LABEL(TRACE_CALL),
  DECIDE(SECCOMP_RET_TRACE),

  LABEL(ALLOW_CALL),
  DECIDE(SECCOMP_RET_ALLOW),

  LABEL(CHECK_LISTS),
};

/* Returns the number of instructions between the jump at an index of `filter_start` and a label. */
static uint8_t distance_to(enum label label, size_t jump) {
  uint8_t distance = 0;
  for (size_t i = jump + 1; label != NEXT && i < COUNT(filter_start); i++) {
    if (filter_start[i].code != LABEL_CODE) distance++;
    else if (filter_start[i].k == label) break;
  }
  return distance;
}

/* Writes `filter_start` with distances in place of its labels, and returns its end. */
static struct sock_filter *assemble(struct sock_filter *rule) {
  for (size_t i = 0; i < COUNT(filter_start); i++) {
    struct sock_filter line = filter_start[i];
    if (line.code == LABEL_CODE) continue;
    line.jt = distance_to(line.jt, i);
    line.jf = distance_to(line.jf, i);
    *rule++ = line;
  }
  return rule;
}

/* Decides on a list of calls. A match skips to the decision, and the last mismatch skips over it. */
static struct sock_filter *add_rules(struct sock_filter *rule, const int *numbers, size_t count, uint32_t action) {
  for (size_t i = 0; i < count; i++) *rule++ = (struct sock_filter)IF_EQUAL(numbers[i], count - 1 - i, i == count - 1);
  *rule++ = (struct sock_filter)DECIDE(action);
  return rule;
}

static struct sock_filter *add_special_case(struct sock_filter *rule, const struct special_case *special) {
  const struct sock_filter check_argument[] = {
    LOAD(args[special->index]),
    BPF_STMT(BPF_ALU | BPF_AND, special->mask),
    IF_EQUAL(special->value, 0, 1),
    DECIDE(SECCOMP_RET_TRACE),
  };
  *rule++ = (struct sock_filter)LOAD(nr);
  *rule++ = (struct sock_filter)IF_EQUAL(special->number, 0, COUNT(check_argument));
  return mempcpy(rule, check_argument, sizeof check_argument);
}

/* Also makes the instructions that read the processor's time stamp counter fault. */
void install_filter(bool has_image_pages) {
  static struct sock_filter rules[512];
  struct sock_filter *end = rules;
  for (size_t i = 0; i < COUNT(special_cases); i++) {
    if (special_cases[i].handle == detach_from_image && !has_image_pages) continue;
    if (is_needed(&special_cases[i])) end = add_special_case(end, &special_cases[i]);
  }
  end = assemble(end);
  for (size_t i = 0; stops_at_all_paths && i < COUNT(path_calls); i++) {
    end = add_rules(end, &path_calls[i].number, 1, SECCOMP_RET_TRACE);
  }
  if (forwards_file_changes) end = add_rules(end, &(int){SYS_mprotect}, 1, SECCOMP_RET_TRACE);
  end = add_rules(end, allowed_calls, COUNT(allowed_calls), SECCOMP_RET_ALLOW);
  end = add_rules(end, missing_calls, COUNT(missing_calls), SECCOMP_RET_ERRNO | ENOSYS);
  end = add_rules(end, privileged_calls, COUNT(privileged_calls), SECCOMP_RET_ERRNO | EPERM);
  *end++ = (struct sock_filter)DECIDE(SECCOMP_RET_TRACE);
  struct sock_fprog program = {end - rules, rules};
  check(prctl(PR_SET_TSC, PR_TSC_SIGSEGV) | prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "restrict a process");
  check(syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program), "install a filter");
}

/* Registers. */

enum { SYSCALL_INSTRUCTION = 0x050f, SYSCALL_LENGTH = 2 };

const int vector_register_set = NT_X86_XSTATE;

struct call call_in_registers(const struct thread *thread) {
  const struct user_regs_struct *r = &thread->registers;
  return (struct call){r->orig_rax, {r->rdi, r->rsi, r->rdx, r->r10, r->r8, r->r9}};
}

void put_call(struct thread *thread, const struct call *call) {
  struct user_regs_struct *r = &thread->registers;
  struct call current = call_in_registers(thread);
  unsigned long long *arguments[] = {&r->rdi, &r->rsi, &r->rdx, &r->r10, &r->r8, &r->r9};
  for (size_t i = 0; i < COUNT(arguments); i++) *arguments[i] = call->arguments[i];
  r->orig_rax = call->number;
  thread->has_changed_registers |= memcmp(&current, call, sizeof current) != 0;
}

void put_result(struct thread *thread, long result) {
  thread->has_changed_registers |= result != result_in_registers(thread);
  thread->registers.rax = result;
}

long result_in_registers(const struct thread *thread) {
  return thread->registers.rax;
}

void skip_call(struct thread *thread) {
  thread->registers.orig_rax = -1;
  thread->has_changed_registers = true;
}

/* Makes the thread execute its call's instruction again. */
void rewind_call(struct thread *thread) {
  thread->registers.rax = thread->registers.orig_rax;
  thread->registers.rip -= SYSCALL_LENGTH;
  skip_call(thread);
}

uint64_t stack_pointer(const struct thread *thread) {
  return thread->registers.rsp;
}

uint64_t instruction_pointer(const struct thread *thread) {
  return thread->registers.rip;
}

bool is_in_kernel(const struct thread *thread) {
  return (long)thread->registers.orig_rax >= 0;
}

uint64_t hash_registers(const struct thread *thread) {
  const uint64_t arithmetic_and_direction_flags = 0xcd5;
  struct user_regs_struct registers = thread->registers;
  registers.orig_rax = 0;
  registers.eflags &= arithmetic_and_direction_flags;
  return hash_bytes(1, &registers, sizeof registers);
}

uint64_t hash_vector_registers(const struct thread *thread) {
  // This word says which parts are in their initial state, which depends on context switches.
  const size_t state_bitmap_index = 64;
  static uint64_t state[2048];
  struct iovec area = {state, sizeof state};
  check(TRACE(PTRACE_GETREGSET, thread->id, vector_register_set, &area), "read the vector registers");
  state[state_bitmap_index] = 0;
  return hash_bytes(1, state, area.iov_len);
}

/* Instructions. */

enum { RDTSC = 0x310f, RDTSCP = 0xf9010f, CPUID = 0xa20f, PUSHF = 0x9c, POPF = 0x9d, INT3 = 0xcc };

static uint32_t next_instruction(const struct thread *thread) {
  uint32_t bytes = 0;
  read_memory(thread, thread->registers.rip, &bytes, 3);
  return bytes;
}

/* These instructions would reveal the trap flag to the program. */
bool is_safe_to_step(const struct thread *thread) {
  uint32_t bytes = next_instruction(thread);
  uint8_t first = bytes;
  return (uint16_t)bytes != SYSCALL_INSTRUCTION && first != PUSHF && first != POPF && first != INT3;
}

/* Applies to the supervisor itself. Returns false if the processor cannot trap CPUID. */
static bool allow_cpuid(bool is_allowed) {
  return syscall(SYS_arch_prctl, ARCH_SET_CPUID, (long)is_allowed) == 0;
}

/* Hides the instructions that return random numbers or that can fail at random, and the number of the core. */
static void emulate_cpuid(struct user_regs_struct *r) {
  const uint32_t core_number = 0xff000000, transactional_memory = 1 << 4 | 1 << 11, read_core_number = 1 << 22;
  uint32_t leaf = r->rax, a, b, c, d;
  allow_cpuid(true);
  __cpuid_count(leaf, r->rcx, a, b, c, d);
  allow_cpuid(false);
  if (leaf == 1) b &= ~core_number, c &= ~bit_RDRND;
  if (leaf == 7) b &= ~(bit_RDSEED | transactional_memory), c &= ~read_core_number;
  if (leaf == 0xb || leaf == 0x1f) d = 0;
  r->rax = a, r->rbx = b, r->rcx = c, r->rdx = d;
}

/* Whether programs can find RDRAND, because this processor has it and cannot trap CPUID. */
bool exposes_hardware_random(void) {
  static bool is_known, is_exposed;
  uint32_t a, b, c, d;
  if (is_known) return is_exposed;
  __cpuid(1, a, b, c, d);
  // Even allowing CPUID fails on such a processor.
  is_exposed = c & bit_RDRND && !allow_cpuid(true);
  is_known = true;
  return is_exposed;
}

/*
 * Makes CPUID fault in the supervisor, as it does in the programs. Otherwise the kernel would write a model-specific register at
 * each switch between them, which in a virtual machine takes a third of the time of a stop.
 */
void match_processor_settings(void) {
  if (!exposes_hardware_random()) allow_cpuid(false);
}

/* Called at a segmentation fault. Returns false if it is the program's own. */
bool emulate_instruction(struct thread *thread) {
  struct user_regs_struct *r = &thread->registers;
  load_registers(thread);
  uint32_t bytes = next_instruction(thread);
  if ((uint16_t)bytes == CPUID) {
    emulate_cpuid(r);
  } else if ((uint16_t)bytes == RDTSC || bytes == RDTSCP) {
    shared->now += MICROSECOND;
    r->rax = (uint32_t)shared->now;
    r->rdx = shared->now >> 32;
    if (bytes == RDTSCP) r->rcx = 0;
  } else {
    return false;
  }
  r->rip += bytes == RDTSCP ? 3 : 2;
  thread->has_changed_registers = true;
  return true;
}

/* The clock. */

/* This address is in the gap below the stack, so a 32-bit jump from the vDSO reaches it. */
const uint64_t shared_page_address = 0x7ffff8000000;

const uint64_t address_space_end = 0x7ffffffff000;

/*
 * The replacements for the functions of the vDSO. They are copied to the page after `struct shared_page`, and read the
 * clock without a stop. Each reading takes 100 ns, so that a loop which waits for a time ends.
 */
extern const char clock_code[], clock_code_end[], code_script[], code_script_end[];
extern const char code_clock_gettime[], code_gettimeofday[], code_time[], code_missing[];
__asm__(
  ".pushsection .rodata\n"
  "clock_code:\n"
  // Takes the clock's id in edi, and returns seconds in rax and nanoseconds in rdx.
  "read_clock:\n"
  "  lea clock_code - 4096(%rip), %r8\n"
  "  mov (%r8), %rax; cmp 8(%r8), %rax; jle 1f\n"  // Past the end of the slice,
  "  mov $24, %eax; syscall\n"                     // call sched_yield.
  "1:addq $100, (%r8); mov (%r8), %rax\n"
  "  mov $0x921, %ecx; bt %edi, %ecx; jnc 2f\n"    // For the clocks 0, 5, 8, and 11,
  "  add 16(%r8), %rax\n"                          // add the wall clock's offset.
  "2:lea -2(%rdi), %ecx; cmp $1, %ecx; ja 3f\n"    // For the clocks 2 and 3,
  "  add 24(%r8, %rcx, 8), %rax\n"                 // add the CPU clock's offset.
  "3:xor %edx, %edx; mov $1000000000, %ecx; div %rcx; ret\n"
  "code_clock_gettime:\n"
  "  cmp $9, %edi; jbe 1f\n"                       // For any unusual clock,
  "  mov $228, %eax; syscall; ret\n"               // make the system call.
  "1:call read_clock; mov %rax, (%rsi); mov %rdx, 8(%rsi); xor %eax, %eax; ret\n"
  "code_gettimeofday:\n"
  "  mov %rdi, %rsi; xor %edi, %edi; call read_clock; test %rsi, %rsi; jz 1f\n"
  "  mov %rax, (%rsi); mov %edx, %eax; xor %edx, %edx; mov $1000, %ecx; div %ecx; mov %rax, 8(%rsi)\n"
  "1:xor %eax, %eax; ret\n"
  "code_time:\n"
  "  mov %rdi, %rsi; xor %edi, %edi; call read_clock; test %rsi, %rsi; jz 1f; mov %rax, (%rsi)\n"
  "1:ret\n"
  // Returns ENOSYS, after which the C library makes a system call.
  "code_missing:\n"
  "  mov $-38, %rax; ret\n"
  // Executes r12 of `struct call` from rbx on, or up to one that fails, and leaves the last result in r13.
  "code_script:\n"
  "  mov (%rbx), %rax\n"
  "  mov 8(%rbx), %rdi\n"
  "  mov 16(%rbx), %rsi\n"
  "  mov 24(%rbx), %rdx\n"
  "  mov 32(%rbx), %r10\n"
  "  mov 40(%rbx), %r8\n"
  "  mov 48(%rbx), %r9\n"
  "  syscall\n"
  "  mov %rax, %r13\n"
  "  cmp $-4095, %rax\n"
  "  jae 1f\n"
  "  add $56, %rbx\n"
  "  dec %r12\n"
  "  jnz code_script\n"
  // It stops with sched_yield, because a breakpoint would reset the handler of a blocked SIGTRAP.
  "1:mov $24, %eax\n"
  "  syscall\n"
  "code_script_end:\n"
  "clock_code_end:\n"
  ".popsection\n");

void copy_clock_code(char *page) {
  memcpy(page, clock_code, (uintptr_t)clock_code_end - (uintptr_t)clock_code);
}

/* Returns the address that some of that code has in every process. */
static uint64_t address_of_code(const char *code) {
  return shared_page_address + PAGE_SIZE + ((uintptr_t)code - (uintptr_t)clock_code);
}

/* Makes the thread execute the calls at an address when it resumes. */
void begin_script(struct thread *thread, uint64_t calls, size_t count) {
  thread->registers.rip = address_of_code(code_script);
  thread->registers.rbx = calls;
  thread->registers.r12 = count;
  skip_call(thread);
}

/* Called at the entry of a call. If some calls remain, the first of them has failed. */
bool has_script_ended(const struct thread *thread, size_t *remaining, long *result) {
  *remaining = thread->registers.r12;
  *result = thread->registers.r13;
  return thread->registers.rip == address_of_code(code_script_end);
}

static const char *replacement_of(const char *name) {
  if (strcmp(name, "__vdso_clock_gettime") == 0) return code_clock_gettime;
  if (strcmp(name, "__vdso_gettimeofday") == 0) return code_gettimeofday;
  return strcmp(name, "__vdso_time") == 0 ? code_time : code_missing;
}

/* Overwrites the start of an instruction sequence, even in read-only memory. Returns the word that was there. */
static uint64_t patch_code(const struct thread *thread, uint64_t address, uint64_t code, int length) {
  uint64_t original = 0;
  check(TRACE(PTRACE_PEEKTEXT, thread->id, address, &original), "read the code of a process");
  uint64_t kept = length == sizeof original ? 0 : original >> 8 * length << 8 * length;
  check(TRACE(PTRACE_POKETEXT, thread->id, address, kept | code), "change the code of a process");
  return original;
}

/* A function that returns 32 bits from getrandom(2). */
extern const unsigned char random_code[], random_code_end[];
__asm__(
  ".pushsection .rodata\n"
  "random_code:\n"
  "  push $0; mov %rsp, %rdi\n"
  "  mov $4, %esi; xor %edx, %edx\n"
  "  mov $318, %eax; syscall\n"
  "  pop %rax; ret\n"
  "random_code_end:\n"
  ".popsection\n");

/* Replaces a function that returns 32 random bits, unless it is too short. */
void replace_with_getrandom(const struct thread *thread, uint64_t address, size_t length) {
  size_t needed = (uintptr_t)random_code_end - (uintptr_t)random_code;
  for (size_t i = 0; needed <= length && i < needed; i++) patch_code(thread, address + i, random_code[i], 1);
}

/* Makes each function of the thread's vDSO jump to its replacement. The supervisor's own vDSO has the same symbols. */
static void redirect_vdso(const struct thread *thread, uint64_t vdso) {
  enum { JUMP = 0xe9, JUMP_LENGTH = 5 };
  const char *image = (const char *)getauxval(AT_SYSINFO_EHDR);
  const Elf64_Ehdr *header = (const Elf64_Ehdr *)image;
  const Elf64_Shdr *sections = (const Elf64_Shdr *)(image + header->e_shoff), *table = sections;
  while (table->sh_type != SHT_DYNSYM) table++;
  const Elf64_Sym *symbols = (const Elf64_Sym *)(image + table->sh_offset);
  for (size_t i = 0; i < table->sh_size / sizeof *symbols; i++) {
    const char *name = image + sections[table->sh_link].sh_offset + symbols[i].st_name;
    if (strncmp(name, "__vdso_", strlen("__vdso_")) != 0) continue;
    uint64_t from = vdso + symbols[i].st_value;
    uint64_t to = address_of_code(replacement_of(name));
    patch_code(thread, from, JUMP | (uint64_t)(uint32_t)(to - from - JUMP_LENGTH) << 8, JUMP_LENGTH);
  }
}

/* Makes a thread that is about to run its own code execute a call that the filter allows. */
static long inject_call(struct thread *thread, struct call call) {
  struct user_regs_struct saved = thread->registers;
  uint64_t original = patch_code(thread, saved.rip, SYSCALL_INSTRUCTION, SYSCALL_LENGTH);
  put_call(thread, &call);
  put_result(thread, call.number);
  skip_call(thread);
  for (int stops = 0; stops < 2;) {
    resume(thread, PTRACE_SYSCALL);
    int status = await_stop(thread->id);
    stops += status == GONE || WSTOPSIG(status) == (SIGTRAP | 0x80);
  }
  load_registers(thread);
  long result = result_in_registers(thread);
  patch_code(thread, saved.rip, original, sizeof original);
  thread->registers = saved;
  thread->has_changed_registers = true;
  return result;
}

/* Gives a new process image the virtual clock. It also makes CPUID fault, if the processor supports that. */
void virtualize_processor(struct thread *thread, uint64_t vdso) {
  long address = inject_call(thread, (struct call){SYS_shmat, {shared_memory_id, shared_page_address, SHM_EXEC}});
  errno = -address;
  check(address, "map the clock");
  inject_call(thread, (struct call){SYS_arch_prctl, {ARCH_SET_CPUID, 0}});
  if (vdso != 0) redirect_vdso(thread, vdso);
}
