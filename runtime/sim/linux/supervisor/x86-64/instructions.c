/* The instructions of x86-64 that could reveal the real machine or the supervisor. */
#include "../supervisor.h"
#include <asm/prctl.h>
#include <cpuid.h>
#include <sys/prctl.h>

enum { RDTSC = 0x310f, RDTSCP = 0xf9010f, CPUID = 0xa20f, PUSHF = 0x9c, POPF = 0x9d, INT3 = 0xcc };

static uint32_t next_instruction(const struct thread *thread) {
  uint32_t bytes = 0;
  read_memory(thread, thread->registers.rip, &bytes, 3);
  return bytes;
}

/* These instructions would reveal the trap flag to the program. */
bool is_safe_to_step(const struct thread *thread) {
  uint32_t bytes = next_instruction(thread);
  uint8_t first = bytes;
  return (uint16_t)bytes != CALL_INSTRUCTION && first != PUSHF && first != POPF && first != INT3;
}

bool emulate_step(struct thread *thread) {
  (void)thread;
  return false;
}

static bool set_debug_register(const struct thread *thread, int number, uint64_t value) {
  size_t offset = offsetof(struct user, u_debugreg) + number * sizeof value;
  return syscall(SYS_ptrace, (long)PTRACE_POKEUSER, (long)thread->id, offset, value) == 0 || errno == ESRCH;
}

bool set_breakpoints(const struct thread *thread, const uint64_t *addresses, int count) {
  enum { CONTROL_REGISTER = 7 };
  uint64_t enabled = 0;
  for (int i = 0; i < count; i++) {
    if (!set_debug_register(thread, i, addresses[i])) return false;
    enabled |= 1 << 2 * i;
  }
  return set_debug_register(thread, CONTROL_REGISTER, enabled);
}

/* Applies to the supervisor itself. Returns false if the processor cannot trap CPUID. */
static bool allow_cpuid(bool is_allowed) {
  return syscall(SYS_arch_prctl, ARCH_SET_CPUID, (long)is_allowed) == 0;
}

struct cpuid_result {
  uint32_t leaf, subleaf, a, b, c, d;
};

/* Remembers the results, because each takes several exits from a virtual machine, and the C library repeats the same few. */
static struct cpuid_result real_cpuid(uint32_t leaf, uint32_t subleaf) {
  static struct cpuid_result known[128];
  static size_t count;
  for (size_t i = 0; i < count; i++) {
    if (known[i].leaf == leaf && known[i].subleaf == subleaf) return known[i];
  }
  struct cpuid_result result = {.leaf = leaf, .subleaf = subleaf};
  allow_cpuid(true);
  __cpuid_count(leaf, subleaf, result.a, result.b, result.c, result.d);
  allow_cpuid(false);
  if (count < COUNT(known)) known[count++] = result;
  return result;
}

/* Hides the instructions that return random numbers or that can fail at random, and the number of the core. */
static void emulate_cpuid(struct user_regs_struct *r) {
  const uint32_t core_number = 0xff000000, transactional_memory = 1 << 4 | 1 << 11, read_core_number = 1 << 22;
  struct cpuid_result real = real_cpuid(r->rax, r->rcx);
  uint32_t leaf = real.leaf, a = real.a, b = real.b, c = real.c, d = real.d;
  if (leaf == 1) b &= ~core_number, c &= ~bit_RDRND;
  if (leaf == 7) b &= ~(bit_RDSEED | transactional_memory), c &= ~read_core_number;
  if (leaf == 0xb || leaf == 0x1f) d = 0;
  r->rax = a, r->rbx = b, r->rcx = c, r->rdx = d;
}

/* Programs can find RDRAND if this processor has it and cannot trap CPUID. */
enum leak leak_of_processor(void) {
  static bool is_known, is_exposed;
  if (!is_known) {
    uint32_t a, b, c, d;
    __cpuid(1, a, b, c, d);
    // Even allowing CPUID fails on such a processor.
    is_exposed = c & bit_RDRND && !allow_cpuid(true);
    is_known = true;
  }
  return is_exposed ? HARDWARE_RANDOM : NO_LEAK;
}

/*
 * Makes CPUID and RDTSC fault in the supervisor, as they do in the programs. Otherwise the kernel would write two control registers at
 * each switch between them, which in a virtual machine takes half of the time of a stop. From now on the supervisor must not read a
 * precise real clock through the vDSO.
 */
void prepare_processor(void) {
  if (leak_of_processor() == NO_LEAK) allow_cpuid(false);
  prctl(PR_SET_TSC, PR_TSC_SIGSEGV);
}

/* Makes RDTSC and RDTSCP fault. */
void restrict_before_exec(void) {
  check(prctl(PR_SET_TSC, PR_TSC_SIGSEGV), "restrict a process");
}

/* Makes CPUID fault, if the processor supports that. */
void restrict_after_exec(struct thread *thread) {
  inject_call(thread, (struct call){SYS_arch_prctl, {ARCH_SET_CPUID, 0}});
}

bool emulate_instruction(struct thread *thread) {
  struct user_regs_struct *r = &thread->registers;
  load_registers(thread);
  uint32_t bytes = next_instruction(thread);
  if ((uint16_t)bytes == CPUID) {
    emulate_cpuid(r);
  } else if ((uint16_t)bytes == RDTSC || bytes == RDTSCP) {
    shared->now += MICROSECOND;
    r->rax = (uint32_t)shared->now;
    r->rdx = shared->now >> 32;
    if (bytes == RDTSCP) r->rcx = 0;
  } else {
    return false;
  }
  r->rip += bytes == RDTSCP ? 3 : 2;
  thread->has_changed_registers = true;
  return true;
}
