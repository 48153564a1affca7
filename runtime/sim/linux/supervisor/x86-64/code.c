/* The machine code that runs inside programs on x86-64. See ../injection.c. */
#include "../supervisor.h"

uint64_t address_space_end(void) {
  return 0x7ffffffff000;
}

/* This address is in the gap below the stack, so a 32-bit jump from the vDSO reaches it. */
uint64_t shared_page_address(void) {
  return 0x7ffff8000000;
}

__asm__(
  ".pushsection .rodata\n"
  ".globl injected_code, injected_code_end, code_clock_gettime, code_gettimeofday, code_missing\n"
  "injected_code:\n"
  // Takes the clock's id in edi, and returns seconds in rax and nanoseconds in rdx.
  "read_clock:\n"
  "  lea injected_code - 4096(%rip), %r8\n"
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
  "injected_code_end:\n"
  ".popsection\n");

extern const char code_time[], code_script[], code_script_end[];

void begin_script(struct thread *thread, uint64_t calls, size_t count) {
  thread->registers.rip = address_of_code(code_script);
  thread->registers.rbx = calls;
  thread->registers.r12 = count;
  skip_call(thread);
}

bool has_script_ended(const struct thread *thread, size_t *remaining, long *result) {
  *remaining = thread->registers.r12;
  *result = thread->registers.r13;
  return thread->registers.rip == address_of_code(code_script_end);
}

void redirect_vdso_function(const struct thread *thread, const char *name, uint64_t address) {
  enum { JUMP = 0xe9, JUMP_LENGTH = 5 };
  uint64_t target = address_of_code(strcmp(name, "time") == 0 ? code_time : replacement_of(name));
  patch_code(thread, address, JUMP | (uint64_t)(uint32_t)(target - address - JUMP_LENGTH) << 8, JUMP_LENGTH);
}
