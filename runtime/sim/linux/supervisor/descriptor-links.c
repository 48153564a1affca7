/*
 * The links in /proc/PID/fd. Those of sockets and pipes contain an inode number, which must be the one that fstat(2) shows.
 *
 * The filter cannot see a path, so every readlink(2) stops. That stop takes no virtual time and does not affect the schedule.
 */
#include "supervisor.h"
#include <stddef.h>

enum { TARGET_BYTES = 32 };

static bool may_name_descriptor(const char *path) {
  const char *slash = strrchr(path, '/'), *name = slash == NULL ? path : slash + 1;
  return name[strspn(name, "0123456789")] == '\0';
}

/* Reads the start of a link with the thread's permissions and its /proc/self. The real number does not stay in its memory. */
static void read_target(struct thread *thread, int buffer_index, char target[TARGET_BYTES]) {
  char saved[TARGET_BYTES];
  struct call call = thread->call;
  call.arguments[buffer_index] = shared_page_address() + offsetof(struct shared_page, replaced_argument);
  call.arguments[buffer_index + 1] = TARGET_BYTES - 1;
  memcpy(saved, shared->replaced_argument, sizeof saved);
  long length = execute_before_call(thread, call);
  memcpy(target, shared->replaced_argument, TARGET_BYTES);
  target[length < 0 ? 0 : length] = '\0';
  memcpy(shared->replaced_argument, saved, sizeof saved);
}

/* Returns false if the target is neither a socket nor a pipe. */
static bool replace_inode(char target[TARGET_BYTES]) {
  ino_t inode;
  if (sscanf(target, "socket:[%lu]", &inode) != 1 && sscanf(target, "pipe:[%lu]", &inode) != 1) return false;
  sprintf(target + strcspn(target, "["), "[%lu]", visible_inode(inode));
  return true;
}

void handle_readlink(struct thread *thread) {
  char path[PATH_MAX], target[TARGET_BYTES] = "";
  int path_index = thread->call.number == SYS_readlinkat ? 1 : 0;
  uint64_t buffer = thread->call.arguments[path_index + 1];
  int capacity = thread->call.arguments[path_index + 2];
  thread->has_executed_call = false;
  read_operand(thread, (struct operand){NO_ARGUMENT, path_index}, path);
  if (capacity > 0 && may_name_descriptor(path)) read_target(thread, path_index + 1, target);
  long length = replace_inode(target) ? strnlen(target, capacity) : 0;
  if (length > 0 && write_memory(thread, buffer, target, length) == length) finish_call(thread, length);
  else proceed(thread);
}
