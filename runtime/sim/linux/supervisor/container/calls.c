/* The calls that a container treats differently. A handler here runs first, and may leave the call to the usual one. */
#include "container.h"
#include <linux/seccomp.h>
#include <sys/prctl.h>

/* Docker withholds CAP_SYS_ADMIN. */
static void forbid(struct thread *thread) {
  finish_call(thread, -EPERM);
}

/* Entry scripts change their user with `chroot --userspec=USER /`. Any other root is left to the simulator, which refuses it. */
static void keep_root(struct thread *thread) {
  char name[PATH_MAX];
  read_operand(thread, (struct operand){NO_ARGUMENT, 0}, name);
  if (!is_capable(&thread->credentials, CAP_SYS_CHROOT)) forbid(thread);
  else if (strcmp(name, "/") == 0) finish_call(thread, 0);
}

/* These always stop. */
static handler *const handlers[] = {
  [SYS_getuid] = handle_get_id,
  [SYS_geteuid] = handle_get_id,
  [SYS_getgid] = handle_get_id,
  [SYS_getegid] = handle_get_id,
  [SYS_getresuid] = handle_get_ids,
  [SYS_getresgid] = handle_get_ids,
  [SYS_setuid] = handle_set_id,
  [SYS_setgid] = handle_set_id,
  [SYS_setreuid] = handle_set_two_ids,
  [SYS_setregid] = handle_set_two_ids,
  [SYS_setresuid] = handle_set_three_ids,
  [SYS_setresgid] = handle_set_three_ids,
  [SYS_setfsuid] = handle_set_file_id,
  [SYS_setfsgid] = handle_set_file_id,
  [SYS_getgroups] = handle_getgroups,
  [SYS_setgroups] = handle_setgroups,
  [SYS_capget] = handle_capget,
  [SYS_capset] = handle_capset,
  [SYS_getsockopt] = answer_peer_credentials,
  [SYS_kill] = check_kill,
  [SYS_tgkill] = check_kill,

  [SYS_getdents] = handle_getdents,
  [SYS_getdents64] = handle_getdents,
  [SYS_chmod] = handle_chmod,
  [SYS_fchmod] = handle_chmod,
  [SYS_fchmodat] = handle_chmod,
  [SYS_chown] = handle_chown,
  [SYS_lchown] = handle_chown,
  [SYS_fchown] = handle_chown,
  [SYS_fchownat] = handle_chown,

  [SYS_open] = check_open,
  [SYS_openat] = check_open,
  [SYS_creat] = check_open,
  [SYS_stat] = check_stat,
  [SYS_lstat] = check_stat,
  [SYS_newfstatat] = check_stat,
  [SYS_access] = check_access,
  [SYS_faccessat] = check_access,
  [SYS_faccessat2] = check_access,
  [SYS_chdir] = check_execution,
  [SYS_execve] = check_execution,
  [SYS_execveat] = check_execution,
  [SYS_setxattr] = check_setxattr,
  [SYS_lsetxattr] = check_setxattr,
  [SYS_fsetxattr] = check_setxattr,
  [SYS_bind] = check_bind,
  [SYS_connect] = check_connect,
  [SYS_flock] = note_lock,

  [SYS_chroot] = keep_root,
  [SYS_mount] = forbid,
  [SYS_umount2] = forbid,
  [SYS_pivot_root] = forbid,
  [SYS_setns] = forbid,
  [SYS_unshare] = forbid,
};

static const struct special_case special_cases[] = {
  {SYS_prctl, 0, ~0U, PR_GET_KEEPCAPS, handle_capability_prctl},
  {SYS_prctl, 0, ~0U, PR_SET_KEEPCAPS, handle_capability_prctl},
  {SYS_prctl, 0, ~0U, PR_CAPBSET_READ, handle_capability_prctl},
  {SYS_prctl, 0, ~0U, PR_CAPBSET_DROP, handle_capability_prctl},
  {SYS_prctl, 0, ~0U, PR_GET_SECUREBITS, handle_capability_prctl},
  {SYS_prctl, 0, ~0U, PR_SET_SECUREBITS, handle_capability_prctl},
  {SYS_prctl, 0, ~0U, PR_GET_NO_NEW_PRIVS, handle_capability_prctl},
  {SYS_prctl, 0, ~0U, PR_SET_NO_NEW_PRIVS, handle_capability_prctl},
  {SYS_prctl, 0, ~0U, PR_CAP_AMBIENT, handle_capability_prctl},
  {SYS_fcntl, 1, ~0U, F_SETLK, note_lock},
  {SYS_fcntl, 1, ~0U, F_SETLKW, note_lock},
  {SYS_fcntl, 1, ~0U, F_OFD_SETLK, note_lock},
  {SYS_fcntl, 1, ~0U, F_OFD_SETLKW, note_lock},
};

void filter_container_calls(void) {
  for (size_t i = 0; i < COUNT(special_cases); i++) {
    if (special_cases[i].handle != note_lock || has_shared_folders) filter_special_case(&special_cases[i]);
  }
  for (int number = 0; number < (int)COUNT(handlers); number++) {
    if (handlers[number] != NULL) filter_calls(&number, 1, SECCOMP_RET_TRACE);
  }
}

static handler *container_handler_of(const struct call *call) {
  if ((size_t)call->number < COUNT(handlers) && handlers[call->number] != NULL) return handlers[call->number];
  for (size_t i = 0; i < COUNT(special_cases); i++) {
    if (is_special_case(&special_cases[i], call)) return special_cases[i].handle;
  }
  if (call->number == SYS_mmap) return note_mapping;
  return traced_call_of(call->number).handle == handle_file_call ? check_file_call : NULL;
}

/* Returns whether that has ended the call. */
bool answer_for_container(struct thread *thread) {
  handler *handle = container_handler_of(&thread->call);
  if (handle != NULL) handle(thread);
  return !thread->is_in_call;
}
