/* The machine code that runs inside programs on x86-64. See ../injection.c. */
#include "../supervisor.h"
#include <stddef.h>

uint64_t address_space_end(void) {
  return 0x7ffffffff000;
}

/* This address is in the gap below the stack, so a 32-bit jump from the vDSO reaches it. */
uint64_t shared_page_address(void) {
  return 0x7ffff8000000;
}

#define ASSERT_OFFSET(field, offset) _Static_assert(offsetof(struct shared_page, field) == offset, "the code below has this offset")
ASSERT_OFFSET(fast.transfers, 1080);
ASSERT_OFFSET(fast.scratch, 1104);
ASSERT_OFFSET(fast.calls, 1168);
ASSERT_OFFSET(fast.cookies, 1936);
_Static_assert(sizeof(struct shared_page) <= 4096 && FAST_DESCRIPTORS == 256, "the code below has these sizes");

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
  // See ../fast-calls.c. Both routines return to Go's own call, or skip it. A call may overwrite rcx and r11, so they can too.
  ".set PAGE, injected_code - 4096; .set TRANSFERS, PAGE + 1080; .set WAKES, PAGE + 1088; .set COUNT, PAGE + 1096\n"
  ".set SCRATCH, PAGE + 1104; .set CALLS, PAGE + 1168; .set COOKIES, PAGE + 1936\n"
  ".globl code_go_transfer, code_go_futex, code_after_fast_call\n"
  "code_go_transfer:\n"
  "  mov %rsi, %r10; mov %rdi, %rdx; mov %rcx, %rsi; mov %rbx, %rdi\n"               // The moves that were replaced.
  "  cmp $1, %rax; jbe 1f; cmp $20, %rax; jne 2f\n"                                  // Only read, write, and writev,
  "1:cmpq $0, TRANSFERS(%rip); jle 2f; test %rdx, %rdx; jz 2f; cmp $256, %rdi; jae 2f\n"
  "  lea COOKIES(%rip), %rcx; cmpq $0, (%rcx, %rdi, 8); je 2f\n"                     // and only on a known stream.
  "  mov %rax, SCRATCH(%rip); mov %rsi, SCRATCH + 8(%rip); mov %rdx, SCRATCH + 16(%rip)\n"
  "  mov %r10, SCRATCH + 24(%rip); mov %r8, SCRATCH + 32(%rip)\n"
  "  lea SCRATCH + 40(%rip), %r10; movq $0, (%r10); lea 8(%r10), %r8; movq $8, (%r8)\n"
  "  mov $55, %eax; mov $1, %esi; mov $57, %edx; call fast_call\n"                   // getsockopt(SO_COOKIE)
  "  mov $72, %eax; mov $3, %esi; call fast_call; mov %rax, %r11\n"                  // fcntl(F_GETFL)
  "  mov SCRATCH(%rip), %rax; mov SCRATCH + 8(%rip), %rsi; mov SCRATCH + 16(%rip), %rdx\n"
  "  mov SCRATCH + 24(%rip), %r10; mov SCRATCH + 32(%rip), %r8\n"
  "  test $0x800, %r11d; jz 2f\n"                                                    // O_NONBLOCK
  "  lea COOKIES(%rip), %rcx; mov SCRATCH + 40(%rip), %r11; cmp %r11, (%rcx, %rdi, 8); jne 2f\n"
  "  decq TRANSFERS(%rip); call log_fast_call; addq $2, (%rsp)\n"
  "fast_call:\n"
  "  syscall\n"
  "code_after_fast_call:\n"
  "2:ret\n"
  "code_go_futex:\n"
  "  mov 40(%rsp), %r8; mov 48(%rsp), %r9d; mov $202, %eax\n"                        // The moves that were replaced.
  "  cmp $129, %esi; jne 1f; cmp $1, %edx; jne 1f; cmpq $0, WAKES(%rip); jle 1f\n"   // Only FUTEX_WAKE_PRIVATE of one thread,
  "  mov PAGE(%rip), %rcx; add $1000, %rcx; cmp PAGE + 8(%rip), %rcx; jg 1f\n"       // and only within the slice.
  "  movq $0, TRANSFERS(%rip)\n"                                                     // A wake draws random numbers.
  "  decq WAKES(%rip); call log_fast_call; addq $2, (%rsp); mov $1, %eax\n"          // Go only checks that it has not failed.
  "1:ret\n"
  // Takes the call's time. The count changes last, because the supervisor may interrupt this code.
  "log_fast_call:\n"
  "  addq $1000, PAGE(%rip); imul $24, COUNT(%rip), %rcx; lea CALLS(%rip), %r11; add %r11, %rcx\n"
  "  mov %rax, (%rcx); mov %rdi, 8(%rcx); mov PAGE(%rip), %r11; mov %r11, 16(%rcx); incq COUNT(%rip); ret\n"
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
