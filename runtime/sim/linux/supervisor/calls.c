/* The tables that say how each system call is treated. A processor gives an unused number to each call that it lacks. */
#include "supervisor.h"
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>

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
  SYS_pread64, SYS_preadv, SYS_getdents, SYS_getdents64,
  SYS_getcwd, SYS_chdir, SYS_fchdir, SYS_umask, SYS_fadvise64, SYS_readahead,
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
  [SYS_setsockopt] = {handle_setsockopt, false},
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
  [SYS_sysinfo] = {handle_sysinfo, false},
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

static const struct special_case special_cases[] = {
  {SYS_clone, 0, CLONE_NEWUSER, CLONE_NEWUSER, forward_call},
  {SYS_prctl, 0, ~0U, PR_SET_SECCOMP, forward_call},
  {SYS_prctl, 0, ~0U, PR_SET_TSC, forward_call},
  {SYS_setrlimit, 0, ~0U, RLIMIT_CPU, forward_call},
  {SYS_prlimit64, 1, ~0U, RLIMIT_CPU, forward_call},
  {SYS_fcntl, 1, ~0U, F_SETOWN, handle_io_signal_request},
  {SYS_fcntl, 1, ~0U, F_SETOWN_EX, handle_io_signal_request},
  {SYS_fcntl, 1, ~0U, F_NOTIFY, handle_io_signal_request},
  {SYS_readlink, 0, 0, 0, handle_readlink},
  {SYS_readlinkat, 0, 0, 0, handle_readlink},
  {SYS_mremap, 0, 0, 0, detach_from_image},
  {SYS_madvise, 2, ~0U, MADV_DONTNEED, detach_from_image},
  {SYS_madvise, 2, ~0U, ADVICE_DONTNEED_LOCKED, detach_from_image},
  {SYS_madvise, 2, ~0U, MADV_FREE, detach_from_image},
  {SYS_madvise, 2, ~0U, MADV_WIPEONFORK, detach_from_image},
};

bool is_special_case(const struct special_case *special, const struct call *call) {
  return special->number == call->number && (call->arguments[special->index] & special->mask) == special->value;
}

/* Returns NULL if the call has no handler. */
handler *handler_of(const struct call *call) {
  for (size_t i = 0; i < COUNT(special_cases); i++) {
    if (is_special_case(&special_cases[i], call)) return special_cases[i].handle;
  }
  const struct special_case *special = special_case_of_processor();
  return special != NULL && is_special_case(special, call) ? special->handle : traced_call_of(call->number).handle;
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

const struct file_call *find_file_call(long number) {
  for (size_t i = 0; i < COUNT(file_calls); i++) {
    if (file_calls[i].number == number) return &file_calls[i];
  }
  return NULL;
}

const struct file_call *file_call_of(long number) {
  const struct file_call *call = find_file_call(number);
  if (call == NULL) fail("understand a file call");
  return call;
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

/* Applies the tables to this process and its descendants. */
void install_filter(bool has_image_pages) {
  for (size_t i = 0; i < COUNT(special_cases); i++) {
    if (special_cases[i].handle != detach_from_image || has_image_pages) filter_special_case(&special_cases[i]);
  }
  if (special_case_of_processor() != NULL) filter_special_case(special_case_of_processor());
  if (is_container) filter_container_calls();
  else filter_fast_calls();
  filter_by_arguments();
  for (size_t i = 0; stops_at_all_paths && i < COUNT(path_calls); i++) {
    filter_calls(&path_calls[i].number, 1, SECCOMP_RET_TRACE);
  }
  if (forwards_file_changes) filter_calls(&(int){SYS_mprotect}, 1, SECCOMP_RET_TRACE);
  filter_calls(allowed_calls, COUNT(allowed_calls), SECCOMP_RET_ALLOW);
  filter_calls(missing_calls, COUNT(missing_calls), SECCOMP_RET_ERRNO | ENOSYS);
  filter_calls(privileged_calls, COUNT(privileged_calls), SECCOMP_RET_ERRNO | EPERM);
  restrict_before_exec();
  activate_filter();
}
