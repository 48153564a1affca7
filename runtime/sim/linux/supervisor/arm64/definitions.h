/* The types and constants of arm64. See ../processor.h. */
#pragma once
#include <linux/audit.h>
#include <sys/user.h>

#define AUDITED_PROCESSOR AUDIT_ARCH_AARCH64
#define VDSO_PREFIX "__kernel_"

/* `svc #0`. */
#define CALL_INSTRUCTION 0xd4000001

enum { PAGE_BYTES_MAX = 65536, INSTRUCTION_BYTES = 4, CALL_INSTRUCTION_BYTES = INSTRUCTION_BYTES, EXTRA_REGISTER_SETS = 2 };

/* The fields after `user` make up for what ptrace(2) does not show. See registers.c. */
typedef struct {
  struct user_regs_struct user;
  /* The call that the kernel executes, or -1. It may differ from x8, which the program expects to be unchanged. */
  int call_number;
  uint64_t first_argument;
  bool is_at_exit;
} register_values;

/* The calls that only older processors have. The C library uses newer ones, such as openat(2) for open(2). */
enum {
  SYS_access = LAST_CALL + 1, SYS_alarm, SYS_arch_prctl, SYS_chmod, SYS_chown, SYS_creat, SYS_dup2, SYS_epoll_create,
  SYS_epoll_wait, SYS_eventfd, SYS_fork, SYS_futimesat, SYS_getdents, SYS_getpgrp, SYS_inotify_init, SYS_lchown, SYS_link,
  SYS_lstat, SYS_mkdir, SYS_mknod, SYS_open, SYS_pause, SYS_pipe, SYS_poll, SYS_readlink, SYS_rename, SYS_rmdir, SYS_select,
  SYS_signalfd, SYS_stat, SYS_symlink, SYS_time, SYS_unlink, SYS_utime, SYS_utimes, SYS_vfork,
};
