/* The registers of x86-64. */
#include "../supervisor.h"
#include <elf.h>
#include <sys/uio.h>

const int extra_register_sets[EXTRA_REGISTER_SETS] = {NT_X86_XSTATE};

void load_registers(struct thread *thread) {
  struct iovec registers = {&thread->registers, sizeof thread->registers};
  TRACE(PTRACE_GETREGSET, thread->id, NT_PRSTATUS, &registers);
}

void store_registers(struct thread *thread, int request) {
  (void)request;
  struct iovec registers = {&thread->registers, sizeof thread->registers};
  if (thread->has_changed_registers) TRACE(PTRACE_SETREGSET, thread->id, NT_PRSTATUS, &registers);
}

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

void rewind_call(struct thread *thread) {
  thread->registers.rax = thread->registers.orig_rax;
  thread->registers.rip -= CALL_INSTRUCTION_BYTES;
  skip_call(thread);
}

void prepare_call_instruction(struct thread *thread, const struct call *call) {
  put_call(thread, call);
  put_result(thread, call->number);
  skip_call(thread);
}

uint64_t stack_pointer(const struct thread *thread) {
  return thread->registers.rsp;
}

uint64_t frame_pointer(const struct thread *thread) {
  return thread->registers.rbp;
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
  check(TRACE(PTRACE_GETREGSET, thread->id, NT_X86_XSTATE, &area), "read the vector registers");
  state[state_bitmap_index] = 0;
  return hash_bytes(1, state, area.iov_len);
}

void rewind_trap(struct thread *thread) {
  const uint64_t resume_flag = 1 << 16;
  thread->registers.rip--;
  thread->registers.eflags |= resume_flag;
  thread->has_changed_registers = true;
}
