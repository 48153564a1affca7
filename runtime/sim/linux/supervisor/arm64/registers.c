/*
 * The registers of arm64.
 *
 * Two of them need care at the exit of a call. x0 then has the result instead of the first argument. x7 reads as 1, to tell
 * the exit from the entry, and the kernel ignores changes to it. The thread's record therefore keeps both from the entry.
 */
#include "../supervisor.h"
#include <elf.h>
#include <sys/uio.h>

enum { DIRECTION_REGISTER = 7, NUMBER_REGISTER = 8 };

const int extra_register_sets[EXTRA_REGISTER_SETS] = {NT_PRFPREG, NT_ARM_TLS};

void load_registers(struct thread *thread) {
  register_values *r = &thread->registers;
  uint64_t hidden = r->user.regs[DIRECTION_REGISTER];
  struct iovec user = {&r->user, sizeof r->user}, number = {&r->call_number, sizeof r->call_number};
  TRACE(PTRACE_GETREGSET, thread->id, NT_PRSTATUS, &user);
  TRACE(PTRACE_GETREGSET, thread->id, NT_ARM_SYSTEM_CALL, &number);
  if (r->is_at_exit) r->user.regs[DIRECTION_REGISTER] = hidden;
  else r->first_argument = r->user.regs[0];
}

void store_registers(struct thread *thread, int request) {
  register_values *r = &thread->registers;
  // The supervisor uses this request only to reach the exit of a call.
  r->is_at_exit = request == PTRACE_SYSCALL;
  if (!thread->has_changed_registers) return;
  struct iovec user = {&r->user, sizeof r->user}, number = {&r->call_number, sizeof r->call_number};
  TRACE(PTRACE_SETREGSET, thread->id, NT_PRSTATUS, &user);
  TRACE(PTRACE_SETREGSET, thread->id, NT_ARM_SYSTEM_CALL, &number);
}

struct call call_in_registers(const struct thread *thread) {
  const register_values *r = &thread->registers;
  const unsigned long long *x = r->user.regs;
  return (struct call){r->call_number, {r->first_argument, x[1], x[2], x[3], x[4], x[5]}};
}

void put_call(struct thread *thread, const struct call *call) {
  register_values *r = &thread->registers;
  struct call current = call_in_registers(thread);
  for (size_t i = r->is_at_exit ? 1 : 0; i < COUNT(call->arguments); i++) r->user.regs[i] = call->arguments[i];
  r->first_argument = call->arguments[0];
  r->call_number = call->number;
  thread->has_changed_registers |= memcmp(&current, call, sizeof current) != 0;
}

void put_result(struct thread *thread, long result) {
  thread->has_changed_registers |= (uint64_t)result != thread->registers.user.regs[0];
  thread->registers.user.regs[0] = result;
}

long result_in_registers(const struct thread *thread) {
  return is_in_kernel(thread) && !thread->registers.is_at_exit ? -ENOSYS : (long)thread->registers.user.regs[0];
}

void skip_call(struct thread *thread) {
  thread->registers.call_number = -1;
  thread->has_changed_registers = true;
}

void rewind_call(struct thread *thread) {
  thread->registers.user.regs[0] = thread->registers.first_argument;
  thread->registers.user.pc -= INSTRUCTION_BYTES;
  skip_call(thread);
}

void prepare_call_instruction(struct thread *thread, const struct call *call) {
  for (size_t i = 0; i < COUNT(call->arguments); i++) thread->registers.user.regs[i] = call->arguments[i];
  thread->registers.user.regs[NUMBER_REGISTER] = call->number;
  skip_call(thread);
}

uint64_t stack_pointer(const struct thread *thread) {
  return thread->registers.user.sp;
}

uint64_t frame_pointer(const struct thread *thread) {
  return thread->registers.user.regs[29];
}

uint64_t instruction_pointer(const struct thread *thread) {
  return thread->registers.user.pc;
}

/* Before a stop for a signal or for PTRACE_INTERRUPT, the kernel has already rewound a call that it would restart. */
bool is_in_kernel(const struct thread *thread) {
  return thread->registers.call_number >= 0;
}

uint64_t hash_registers(const struct thread *thread) {
  const uint64_t condition_flags = 0xf0000000;
  struct user_regs_struct registers = thread->registers.user;
  registers.pstate &= condition_flags;
  return hash_bytes(1, &registers, sizeof registers);
}

uint64_t hash_vector_registers(const struct thread *thread) {
  struct user_fpsimd_struct registers = {0};
  struct iovec area = {&registers, sizeof registers};
  check(TRACE(PTRACE_GETREGSET, thread->id, NT_PRFPREG, &area), "read the vector registers");
  return hash_bytes(1, &registers, offsetof(struct user_fpsimd_struct, fpcr) + sizeof registers.fpcr);
}

/* A trap leaves the instruction pointer unchanged. */
void rewind_trap(struct thread *thread) {
  (void)thread;
}
