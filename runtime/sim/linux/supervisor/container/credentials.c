/* The users and groups of threads, by the rules of credentials(7). */
#include "container.h"
#include <elf.h>
#include <sys/socket.h>

/* The payload of SET_USER, which its supplementary groups follow. */
struct first_credentials {
  uint64_t capabilities;
  uint32_t user, group, gains_no_privileges, group_count;
};

SAVED struct credentials next_credentials;

/* Chooses the credentials of the programs that start from now on. */
void set_next_credentials(const char *payload) {
  struct first_credentials first;
  memcpy(&first, payload, sizeof first);
  next_credentials = (struct credentials){
    .user = {first.user, first.user, first.user, first.user},
    .group = {first.group, first.group, first.group, first.group},
    .group_count = first.group_count < GROUPS_MAX ? first.group_count : GROUPS_MAX,
    .bounding = first.capabilities,
    .permitted = first.capabilities,
    .gains_no_privileges = first.gains_no_privileges,
  };
  memcpy(next_credentials.groups, payload + sizeof first, next_credentials.group_count * sizeof(uint32_t));
  recompute_capabilities(&next_credentials);
}

bool is_member(const struct credentials *credentials, uint32_t group) {
  for (size_t i = 0; i < credentials->group_count; i++) {
    if (credentials->groups[i] == group) return true;
  }
  return credentials->group.file == group;
}

static bool concerns_user(const struct thread *thread) {
  static const int calls[] = {SYS_getuid, SYS_geteuid, SYS_getresuid, SYS_setuid, SYS_setreuid, SYS_setresuid, SYS_setfsuid};
  for (size_t i = 0; i < COUNT(calls); i++) {
    if (thread->call.number == calls[i]) return true;
  }
  return false;
}

/* Returns the ids that the thread's call concerns. */
static struct ids *ids_of(struct thread *thread) {
  return concerns_user(thread) ? &thread->credentials.user : &thread->credentials.group;
}

static bool may_choose_any(const struct thread *thread) {
  return is_capable(&thread->credentials, concerns_user(thread) ? CAP_SETUID : CAP_SETGID);
}

static bool may_choose(struct thread *thread, uint32_t id) {
  const struct ids *ids = ids_of(thread);
  return id == UNCHANGED_ID || id == ids->real || id == ids->effective || id == ids->saved || may_choose_any(thread);
}

static void change_ids(struct thread *thread, uint32_t real, uint32_t effective, uint32_t saved) {
  struct ids former_user = thread->credentials.user, *ids = ids_of(thread);
  if (real != UNCHANGED_ID) ids->real = real;
  if (effective != UNCHANGED_ID) ids->effective = effective;
  if (saved != UNCHANGED_ID) ids->saved = saved;
  ids->file = ids->effective;
  adjust_capabilities(&thread->credentials, &former_user);
  finish_call(thread, 0);
}

void handle_get_id(struct thread *thread) {
  bool is_real = thread->call.number == SYS_getuid || thread->call.number == SYS_getgid;
  finish_call(thread, is_real ? ids_of(thread)->real : ids_of(thread)->effective);
}

void handle_get_ids(struct thread *thread) {
  const uint32_t values[] = {ids_of(thread)->real, ids_of(thread)->effective, ids_of(thread)->saved};
  for (size_t i = 0; i < COUNT(values); i++) {
    if (write_memory(thread, thread->call.arguments[i], &values[i], sizeof *values) < 0) return finish_call(thread, -EFAULT);
  }
  finish_call(thread, 0);
}

void handle_set_id(struct thread *thread) {
  uint32_t id = thread->call.arguments[0];
  if (id == UNCHANGED_ID) finish_call(thread, -EINVAL);
  else if (may_choose_any(thread)) change_ids(thread, id, id, id);
  else if (id == ids_of(thread)->real || id == ids_of(thread)->saved) change_ids(thread, UNCHANGED_ID, id, UNCHANGED_ID);
  else finish_call(thread, -EPERM);
}

void handle_set_two_ids(struct thread *thread) {
  uint32_t real = thread->call.arguments[0], effective = thread->call.arguments[1];
  const struct ids *ids = ids_of(thread);
  bool may_set_real = real == UNCHANGED_ID || real == ids->real || real == ids->effective || may_choose_any(thread);
  if (!may_set_real || !may_choose(thread, effective)) return finish_call(thread, -EPERM);
  bool changes_saved = real != UNCHANGED_ID || (effective != UNCHANGED_ID && effective != ids->real);
  if (effective == UNCHANGED_ID) effective = ids->effective;
  change_ids(thread, real, effective, changes_saved ? effective : UNCHANGED_ID);
}

void handle_set_three_ids(struct thread *thread) {
  const uint64_t *wanted = thread->call.arguments;
  for (int i = 0; i < 3; i++) {
    if (!may_choose(thread, wanted[i])) return finish_call(thread, -EPERM);
  }
  change_ids(thread, wanted[0], wanted[1], wanted[2]);
}

/* The result is the former id, even after a failure. */
void handle_set_file_id(struct thread *thread) {
  struct ids former_user = thread->credentials.user;
  uint32_t id = thread->call.arguments[0], former = ids_of(thread)->file;
  if (id != UNCHANGED_ID && may_choose(thread, id)) ids_of(thread)->file = id;
  adjust_capabilities(&thread->credentials, &former_user);
  finish_call(thread, former);
}

void handle_getgroups(struct thread *thread) {
  int capacity = thread->call.arguments[0], count = thread->credentials.group_count;
  if (capacity == 0) return finish_call(thread, count);
  if (capacity < count) return finish_call(thread, -EINVAL);
  long written = write_memory(thread, thread->call.arguments[1], thread->credentials.groups, count * sizeof(uint32_t));
  finish_call(thread, written < 0 ? written : count);
}

static int compare_ids(const void *first, const void *second) {
  uint32_t a = *(const uint32_t *)first, b = *(const uint32_t *)second;
  return (a > b) - (a < b);
}

void handle_setgroups(struct thread *thread) {
  struct credentials *credentials = &thread->credentials;
  uint32_t count = thread->call.arguments[0];
  if (!is_capable(credentials, CAP_SETGID)) return finish_call(thread, -EPERM);
  if (count > GROUPS_MAX) {
    report_unmodelled(thread, "more than 64 supplementary groups", EINVAL);
    return finish_call(thread, -EINVAL);
  }
  if (read_memory(thread, thread->call.arguments[1], credentials->groups, count * sizeof(uint32_t)) < 0) {
    return finish_call(thread, -EFAULT);
  }
  credentials->group_count = count;
  qsort(credentials->groups, count, sizeof(uint32_t), compare_ids);
  finish_call(thread, 0);
}

/* Linux remembers the credentials with which the peer connected, whereas these are its present ones. */
void answer_peer_credentials(struct thread *thread) {
  const uint64_t *arguments = thread->call.arguments;
  struct descriptor socket;
  struct ucred peer;
  socklen_t length = 0;
  if ((int)arguments[1] != SOL_SOCKET || (int)arguments[2] != SO_PEERCRED || !inspect(thread, 0, &socket)) return;
  close(socket.copy);
  if (socket.stream != 0) return;
  long result = execute_call(thread, &thread->call);
  read_memory(thread, arguments[4], &length, sizeof length);
  if (result == 0 && length == sizeof peer && read_memory(thread, arguments[3], &peer, sizeof peer) > 0 && peer.pid != 0) {
    const struct thread *other = find_thread(peer.pid);
    if (other == NULL) other = thread;
    peer.uid = other->credentials.user.effective;
    peer.gid = other->credentials.group.effective;
    write_memory(thread, arguments[3], &peer, sizeof peer);
  }
  finish_call(thread, result);
}

/* Called after execve(2). */
void apply_set_id_bits(struct thread *leader) {
  struct credentials *credentials = &leader->credentials;
  char link[32];
  struct stat status;
  snprintf(link, sizeof link, "/proc/%d/exe", leader->id);
  if (!credentials->gains_no_privileges && stat(link, &status) == 0 && private_inode(&status) != 0) {
    const struct ownership *file = ownership_of(&status);
    if (file->mode & S_ISUID) credentials->user.effective = file->user;
    if (file->mode & S_ISGID && file->mode & S_IXGRP) credentials->group.effective = file->group;
  }
  credentials->user.saved = credentials->user.file = credentials->user.effective;
  credentials->group.saved = credentials->group.file = credentials->group.effective;
  recompute_capabilities(credentials);
}

/* Returns an entry of the auxiliary vector, which is `value` unless it concerns the credentials. */
uint64_t auxiliary_credential(const struct thread *thread, uint64_t type, uint64_t value) {
  const struct ids *user = &thread->credentials.user, *group = &thread->credentials.group;
  switch (type) {
    case AT_UID:
      return user->real;
    case AT_EUID:
      return user->effective;
    case AT_GID:
      return group->real;
    case AT_EGID:
      return group->effective;
    case AT_SECURE:
      return user->real != user->effective || group->real != group->effective;
    default:
      return value;
  }
}

/* Returns the lines for /proc/PID/status. The text is valid until the next call. */
const char *describe_credentials(pid_t id) {
  static char text[2048];
  const struct thread *thread = find_thread(id);
  const struct credentials *credentials = thread == NULL ? &next_credentials : &thread->credentials;
  const struct ids *user = &credentials->user, *group = &credentials->group;
  char *end = text;
  end += sprintf(end, "Uid:\t%u\t%u\t%u\t%u\n", user->real, user->effective, user->saved, user->file);
  end += sprintf(end, "Gid:\t%u\t%u\t%u\t%u\nGroups:\t", group->real, group->effective, group->saved, group->file);
  for (size_t i = 0; i < credentials->group_count; i++) end += sprintf(end, i == 0 ? "%u" : " %u", credentials->groups[i]);
  sprintf(end, " \nCapInh:\t%016lx\nCapPrm:\t%016lx\nCapEff:\t%016lx\nCapBnd:\t%016lx\nCapAmb:\t%016lx\nNoNewPrivs:\t%d",
          credentials->inheritable, credentials->permitted, credentials->effective, credentials->bounding, credentials->ambient,
          credentials->gains_no_privileges);
  return text;
}
