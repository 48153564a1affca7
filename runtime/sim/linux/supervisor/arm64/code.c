/* The machine code that runs inside programs on arm64. See ../injection.c. */
#include "../supervisor.h"

/* Kernels have 36 to 48 bits of addresses. The supervisor's own stack is near the end, which is a power of two. */
uint64_t address_space_end(void) {
  return 1UL << (64 - __builtin_clzl((uintptr_t)__builtin_frame_address(0)));
}

/* The kernel leaves a gap of this size for the stack, and maps the vDSO just below it. */
uint64_t shared_page_address(void) {
  return address_space_end() - (128 << 20);
}

__asm__(
  ".pushsection .rodata\n"
  ".globl injected_code, injected_code_end, code_clock_gettime, code_gettimeofday, code_missing\n"
  ".balign 4\n"
  "injected_code:\n"
  // Takes the clock's id in w2, and returns seconds in x3 and nanoseconds in x4. It preserves x1 and x7.
  "read_clock:\n"
  "  adr x5, injected_code - 65536\n"
  "  ldp x3, x4, [x5]; cmp x3, x4; b.le 1f\n"       // Past the end of the slice,
  "  mov x8, #124; svc #0\n"                        // call sched_yield.
  "1:ldr x4, [x5]; add x4, x4, #100; str x4, [x5]\n"
  "  mov w3, #0x921; lsr w3, w3, w2; tbz w3, #0, 2f\n"  // For the clocks 0, 5, 8, and 11,
  "  ldr x3, [x5, #16]; add x4, x4, x3\n"           // add the wall clock's offset.
  "2:sub w3, w2, #2; cmp w3, #1; b.hi 3f\n"         // For the clocks 2 and 3,
  "  add x3, x5, x3, lsl #3\n"
  "  ldr x3, [x3, #24]; add x4, x4, x3\n"           // add the CPU clock's offset.
  "3:mov w5, #0xca00; movk w5, #0x3b9a, lsl #16\n"  // Divide by 1,000,000,000.
  "  udiv x3, x4, x5; msub x4, x3, x5, x4; ret\n"
  "code_clock_gettime:\n"
  "  cmp w0, #9; b.ls 1f\n"                         // For any unusual clock,
  "  mov x8, #113; svc #0; ret\n"                   // make the system call.
  "1:mov w2, w0; mov x7, x30; bl read_clock; mov x30, x7\n"
  "  stp x3, x4, [x1]; mov x0, #0; ret\n"
  "code_gettimeofday:\n"
  "  mov x1, x0; mov w2, #0; mov x7, x30; bl read_clock; mov x30, x7; cbz x1, 1f\n"
  "  mov x5, #1000; udiv x4, x4, x5; stp x3, x4, [x1]\n"
  "1:mov x0, #0; ret\n"
  // Returns ENOSYS, after which the C library makes a system call.
  "code_missing:\n"
  "  mov x0, #-38; ret\n"
  // Executes x20 of `struct call` from x19 on, or up to one that fails, and leaves the last result in x21.
  "code_script:\n"
  "  ldp x8, x0, [x19]\n"
  "  ldp x1, x2, [x19, #16]\n"
  "  ldp x3, x4, [x19, #32]\n"
  "  ldr x5, [x19, #48]\n"
  "  svc #0\n"
  "  mov x21, x0\n"
  "  cmn x0, #4095\n"
  "  b.cs 1f\n"
  "  add x19, x19, #56\n"
  "  subs x20, x20, #1\n"
  "  b.ne code_script\n"
  // It stops with sched_yield, because a breakpoint would reset the handler of a blocked SIGTRAP.
  "1:mov x0, x22\n"
  "  mov x8, #124\n"
  "  svc #0\n"
  "code_script_end:\n"
  "injected_code_end:\n"
  ".popsection\n");

extern const char code_script[] __attribute__((visibility("hidden"))), code_script_end[] __attribute__((visibility("hidden")));

enum { NEXT_CALL = 19, REMAINING_CALLS, LAST_RESULT, FINAL_ARGUMENT };

/*
 * A restore puts the thread's own call in place of the script's final one. The kernel would restart it with the first argument
 * that it has saved at the entry. Older kernels do not let ptrace(2) change that, so the final call has the same one.
 */
void begin_script(struct thread *thread, uint64_t calls, size_t count) {
  struct user_regs_struct *r = &thread->registers.user;
  r->pc = address_of_code(code_script);
  r->regs[NEXT_CALL] = calls;
  r->regs[REMAINING_CALLS] = count;
  r->regs[FINAL_ARGUMENT] = thread->call.arguments[0];
  skip_call(thread);
}

bool has_script_ended(const struct thread *thread, size_t *remaining, long *result) {
  *remaining = thread->registers.user.regs[REMAINING_CALLS];
  *result = thread->registers.user.regs[LAST_RESULT];
  return instruction_pointer(thread) == address_of_code(code_script_end);
}

void redirect_vdso_function(const struct thread *thread, const char *name, uint64_t address) {
  const uint32_t branch = 0x14000000, distance_bits = 0x03ffffff;
  // With branch target identification, a function must start with one of these two.
  const uint32_t bti_c = 0xd503245f, paciasp = 0xd503233f;
  if (strcmp(name, "rt_sigreturn") == 0) return;
  uint32_t first = patch_code(thread, address, bti_c, INSTRUCTION_BYTES);
  if (first == bti_c || first == paciasp) address += INSTRUCTION_BYTES;
  uint64_t distance = (address_of_code(replacement_of(name)) - address) / INSTRUCTION_BYTES;
  errno = 0;
  if (distance > distance_bits / 2) fail("give the clock to a static, position-independent program of 128 MiB or more");
  patch_code(thread, address, branch | distance, INSTRUCTION_BYTES);
}
