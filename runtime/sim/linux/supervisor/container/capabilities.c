/* The capabilities of threads, by the rules of capabilities(7). They are virtual, and files have none. */
#include "container.h"
#include <linux/securebits.h>
#include <sys/prctl.h>

#define BIT(capability) (1UL << (capability))

/* As in /proc/sys/kernel/cap_last_cap. */
enum { LAST_CAPABILITY = 40 };

static const uint64_t file_capabilities =
  BIT(CAP_CHOWN) | BIT(CAP_DAC_OVERRIDE) | BIT(CAP_DAC_READ_SEARCH) | BIT(CAP_FOWNER) | BIT(CAP_FSETID) | BIT(CAP_MKNOD);

bool is_capable(const struct credentials *credentials, int capability) {
  return credentials->effective & BIT(capability);
}

static bool includes_root(const struct ids *user) {
  return user->real == 0 || user->effective == 0 || user->saved == 0;
}

/* Called after a change of the user. */
void adjust_capabilities(struct credentials *credentials, const struct ids *former) {
  const struct ids *user = &credentials->user;
  if (credentials->secure_bits & SECBIT_NO_SETUID_FIXUP) return;
  if (includes_root(former) && !includes_root(user)) {
    if (!(credentials->secure_bits & SECBIT_KEEP_CAPS)) credentials->permitted = credentials->effective = 0;
    credentials->ambient = 0;
  }
  if (former->effective == 0 && user->effective != 0) credentials->effective = 0;
  if (former->effective != 0 && user->effective == 0) credentials->effective = credentials->permitted;
  if (former->file == 0 && user->file != 0) credentials->effective &= ~file_capabilities;
  if (former->file != 0 && user->file == 0) credentials->effective |= credentials->permitted & file_capabilities;
}

/* Called when a thread executes a program. */
void recompute_capabilities(struct credentials *credentials) {
  const struct ids *user = &credentials->user, *group = &credentials->group;
  bool is_root = includes_root(user) && !(credentials->secure_bits & SECBIT_NOROOT);
  uint64_t granted = is_root ? credentials->bounding | credentials->inheritable : 0;
  if (credentials->gains_no_privileges) granted &= credentials->permitted;
  if (user->effective != user->real || group->effective != group->real) credentials->ambient = 0;
  credentials->permitted = granted | credentials->ambient;
  credentials->effective = user->effective == 0 ? credentials->permitted : credentials->ambient;
  credentials->secure_bits &= ~SECBIT_KEEP_CAPS;
}

/* Returns the size of the call's data, or 0 if its header is invalid. The kernel then names the version that it prefers. */
static size_t read_header(const struct thread *thread, struct __user_cap_header_struct *header) {
  *header = (struct __user_cap_header_struct){0};
  read_memory(thread, thread->call.arguments[0], header, sizeof *header);
  if (header->version == _LINUX_CAPABILITY_VERSION_1) return sizeof(struct __user_cap_data_struct);
  bool is_known = header->version == _LINUX_CAPABILITY_VERSION_2 || header->version == _LINUX_CAPABILITY_VERSION_3;
  return is_known ? 2 * sizeof(struct __user_cap_data_struct) : 0;
}

void handle_capget(struct thread *thread) {
  struct __user_cap_header_struct header;
  size_t length = read_header(thread, &header);
  const struct thread *subject = header.pid == 0 ? thread : find_thread(header.pid);
  if (length == 0 || subject == NULL || thread->call.arguments[1] == 0) return proceed(thread);
  const struct credentials *sets = &subject->credentials;
  struct __user_cap_data_struct data[2] = {
    {sets->effective, sets->permitted, sets->inheritable},
    {sets->effective >> 32, sets->permitted >> 32, sets->inheritable >> 32},
  };
  finish_call(thread, write_memory(thread, thread->call.arguments[1], data, length) < 0 ? -EFAULT : 0);
}

static uint64_t joined_set(uint32_t low, uint32_t high) {
  return (low | (uint64_t)high << 32) & (BIT(LAST_CAPABILITY + 1) - 1);
}

void handle_capset(struct thread *thread) {
  struct credentials *sets = &thread->credentials;
  struct __user_cap_header_struct header;
  struct __user_cap_data_struct data[2] = {0};
  size_t length = read_header(thread, &header);
  if (length == 0 || (header.pid != 0 && header.pid != thread->id)) return proceed(thread);
  if (read_memory(thread, thread->call.arguments[1], data, length) < 0) return finish_call(thread, -EFAULT);
  uint64_t effective = joined_set(data[0].effective, data[1].effective);
  uint64_t permitted = joined_set(data[0].permitted, data[1].permitted);
  uint64_t inheritable = joined_set(data[0].inheritable, data[1].inheritable);
  uint64_t may_inherit = sets->inheritable | (is_capable(sets, CAP_SETPCAP) ? sets->bounding : sets->bounding & sets->permitted);
  if (permitted & ~sets->permitted || effective & ~permitted || inheritable & ~may_inherit) return finish_call(thread, -EPERM);
  sets->effective = effective;
  sets->permitted = permitted;
  sets->inheritable = inheritable;
  sets->ambient &= permitted & inheritable;
  finish_call(thread, 0);
}

static long control_ambient_set(struct credentials *sets, uint64_t operation, uint64_t capability) {
  if (capability > LAST_CAPABILITY) return -EINVAL;
  switch (operation) {
    case PR_CAP_AMBIENT_IS_SET:
      return (sets->ambient & BIT(capability)) != 0;
    case PR_CAP_AMBIENT_RAISE:
      if ((sets->permitted & sets->inheritable & BIT(capability)) == 0) return -EPERM;
      sets->ambient |= BIT(capability);
      return 0;
    case PR_CAP_AMBIENT_LOWER:
      sets->ambient &= ~BIT(capability);
      return 0;
    case PR_CAP_AMBIENT_CLEAR_ALL:
      sets->ambient = 0;
      return 0;
    default:
      return -EINVAL;
  }
}

static long control_capabilities(struct credentials *sets, const uint64_t *arguments) {
  uint64_t value = arguments[1];
  switch ((int)arguments[0]) {
    case PR_GET_KEEPCAPS:
      return (sets->secure_bits & SECBIT_KEEP_CAPS) != 0;
    case PR_SET_KEEPCAPS:
      if (value > 1) return -EINVAL;
      sets->secure_bits = value ? sets->secure_bits | SECBIT_KEEP_CAPS : sets->secure_bits & ~SECBIT_KEEP_CAPS;
      return 0;
    case PR_CAPBSET_READ:
      return value > LAST_CAPABILITY ? -EINVAL : (sets->bounding & BIT(value)) != 0;
    case PR_CAPBSET_DROP:
      if (!is_capable(sets, CAP_SETPCAP)) return -EPERM;
      if (value > LAST_CAPABILITY) return -EINVAL;
      sets->bounding &= ~BIT(value);
      return 0;
    case PR_GET_SECUREBITS:
      return sets->secure_bits;
    case PR_SET_SECUREBITS:
      if (!is_capable(sets, CAP_SETPCAP)) return -EPERM;
      sets->secure_bits = value;
      return 0;
    case PR_GET_NO_NEW_PRIVS:
      return sets->gains_no_privileges;
    case PR_SET_NO_NEW_PRIVS:
      if (value != 1) return -EINVAL;
      sets->gains_no_privileges = true;
      return 0;
    default:
      return control_ambient_set(sets, value, arguments[2]);
  }
}

void handle_capability_prctl(struct thread *thread) {
  finish_call(thread, control_capabilities(&thread->credentials, thread->call.arguments));
}
