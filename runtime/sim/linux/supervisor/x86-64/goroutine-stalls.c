/*
 * Stalls one goroutine. A stalled thread would keep its processor, and would stop the whole program at the next garbage collection.
 *
 * The goroutine gets the frame with which Go's runtime preempts it between two instructions. The collector scans that frame and the
 * one above it conservatively. From there the thread enters a system call in the eyes of the runtime, stalls, and leaves the call again.
 * The runtime does not move the stack meanwhile, but may continue the goroutine on another thread.
 */
#include "../supervisor.h"
#include <elf.h>
#include <sys/uio.h>

/* The runtime's two functions never grow the stack, and need less than this. */
enum { CALL_STACK_BYTES = 512, VECTOR_STATE_BYTES_MAX = 16384 };

struct goroutine_stall {
  /* The stack pointer in the added frame, which identifies the goroutine. */
  uint64_t frame;
  uint64_t exit_syscall, return_address;
  /* The thread's `reported_address` after the stall. */
  uint64_t reported_address;
  int64_t duration;
  bool has_stalled;
  register_values registers;
  size_t vector_bytes;
  char vector_state[VECTOR_STATE_BYTES_MAX];
  struct goroutine_stall *next;
};

static void call_function(struct thread *thread, const struct goroutine_stall *stall, uint64_t function) {
  thread->registers.rsp = stall->frame - sizeof stall->return_address;
  thread->registers.rip = function;
  thread->has_changed_registers = true;
  write_memory(thread, thread->registers.rsp, &stall->return_address, sizeof stall->return_address);
}

/* Register 14 points to the goroutine's record, which starts with the bounds of its stack. */
static bool has_room(const struct thread *thread, uint64_t frame) {
  uint64_t bounds[2];
  if (read_memory(thread, thread->registers.r14, bounds, sizeof bounds) != sizeof bounds) return false;
  return frame >= bounds[0] + CALL_STACK_BYTES && thread->registers.rsp <= bounds[1];
}

bool begin_goroutine_stall(struct thread *thread, const struct go_runtime *runtime, int64_t duration, uint64_t reported_address) {
  const struct user_regs_struct *r = &thread->registers;
  uint64_t entry = thread->leader->entry_point, frame = r->rsp - sizeof r->rip - runtime->frame_bytes;
  uint64_t roots[] = {r->rax, r->rcx, r->rdx, r->rbx, r->rsi, r->rdi, r->r8, r->r9, r->r10, r->r11, r->r12, r->r13, r->r14, r->r15};
  if ((size_t)runtime->frame_bytes < sizeof roots + sizeof r->rbp || !has_room(thread, frame)) return false;
  write_memory(thread, frame, roots, sizeof roots);
  write_memory(thread, r->rsp - 2 * sizeof r->rip, (uint64_t[]){r->rbp, r->rip}, 2 * sizeof r->rip);

  struct goroutine_stall *stall = resize(NULL, sizeof *stall);
  *stall = (struct goroutine_stall){
    .frame = frame,
    .exit_syscall = entry + runtime->exit_syscall,
    .return_address = entry + runtime->return_address,
    .reported_address = reported_address,
    .duration = duration,
    .registers = *r,
    .next = thread->leader->goroutine_stalls,
  };
  thread->leader->goroutine_stalls = stall;
  struct iovec vectors = {stall->vector_state, sizeof stall->vector_state};
  TRACE(PTRACE_GETREGSET, thread->id, NT_X86_XSTATE, &vectors);
  stall->vector_bytes = vectors.iov_len;
  call_function(thread, stall, entry + runtime->enter_syscall);
  return true;
}

static void restore_goroutine(struct thread *thread, struct goroutine_stall *stall) {
  stall->registers.fs_base = thread->registers.fs_base;
  stall->registers.gs_base = thread->registers.gs_base;
  thread->registers = stall->registers;
  thread->has_changed_registers = true;
  thread->reported_address = stall->reported_address;
  struct iovec vectors = {stall->vector_state, stall->vector_bytes};
  TRACE(PTRACE_SETREGSET, thread->id, NT_X86_XSTATE, &vectors);
}

bool continue_goroutine_stall(struct thread *thread) {
  struct goroutine_stall **link = &thread->leader->goroutine_stalls;
  while (*link != NULL && (*link)->frame != thread->registers.rsp) link = &(*link)->next;
  struct goroutine_stall *stall = *link;
  if (stall == NULL || thread->registers.rip != stall->return_address) return false;
  if (stall->has_stalled) {
    restore_goroutine(thread, stall);
    *link = stall->next;
    free(stall);
  } else {
    stall->has_stalled = true;
    call_function(thread, stall, stall->exit_syscall);
    stall_at_failpoint(thread, stall->duration);
  }
  return true;
}

void shorten_goroutine_stalls(const struct thread *leader) {
  for (struct goroutine_stall *stall = leader->goroutine_stalls; stall != NULL; stall = stall->next) stall->duration = 0;
}

void forget_goroutine_stalls(struct thread *leader) {
  while (leader->goroutine_stalls != NULL) {
    struct goroutine_stall *stall = leader->goroutine_stalls;
    leader->goroutine_stalls = stall->next;
    free(stall);
  }
}
