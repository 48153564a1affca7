/*
 * The instructions of arm64 that could reveal the real machine or the supervisor. Their encodings are in chapter C4 of the
 * Arm Architecture Reference Manual for A-profile.
 */
#include "../supervisor.h"
#include <elf.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/uio.h>

/* Depending on the operand, this number means the stack pointer, or a register that reads as zero and ignores writes. */
enum { SPECIAL_REGISTER = 31 };

static uint32_t next_instruction(const struct thread *thread) {
  uint32_t instruction = 0;
  read_memory(thread, instruction_pointer(thread), &instruction, sizeof instruction);
  return instruction;
}

static unsigned register_at(uint32_t instruction, int lowest_bit) {
  return instruction >> lowest_bit & 31;
}

static uint64_t operand(const struct thread *thread, unsigned number) {
  return number == SPECIAL_REGISTER ? 0 : thread->registers.user.regs[number];
}

static void finish_instruction(struct thread *thread, unsigned destination, uint64_t result) {
  if (destination != SPECIAL_REGISTER) thread->registers.user.regs[destination] = result;
  thread->registers.user.pc += INSTRUCTION_BYTES;
  thread->has_changed_registers = true;
}

/* STXR, STXP, and their variants that release. */
static bool is_exclusive_store(uint32_t instruction) {
  return (instruction & 0x3fe00000) == 0x08000000 || (instruction & 0xbfe00000) == 0x88200000;
}

/*
 * Any stop after an exclusive load makes its store fail, so a thread that is stepped would retry forever, and would look as
 * if it were spinning. No other thread has run since the load, so the store may succeed.
 */
bool emulate_step(struct thread *thread) {
  const uint64_t untagged_bits = (1UL << 56) - 1;
  uint32_t instruction = next_instruction(thread);
  if (!is_exclusive_store(instruction)) return false;
  size_t size = 1 << (instruction >> 30), length = instruction & 1 << 21 ? 2 * size : size;
  uint64_t first = operand(thread, register_at(instruction, 0)), second = operand(thread, register_at(instruction, 10));
  unsigned base = register_at(instruction, 5);
  uint64_t address = (base == SPECIAL_REGISTER ? stack_pointer(thread) : operand(thread, base)) & untagged_bits;
  char bytes[2 * sizeof(uint64_t)];
  memcpy(mempcpy(bytes, &first, size), &second, size);
  if (address % length != 0 || write_memory(thread, address, bytes, length) < 0) return false;
  finish_instruction(thread, register_at(instruction, 16), 0);
  return true;
}

/* The instructions that generate an exception are system calls and breakpoints. */
bool is_safe_to_step(const struct thread *thread) {
  uint32_t instruction = next_instruction(thread);
  return instruction >> 24 != CALL_INSTRUCTION >> 24 && !is_exclusive_store(instruction);
}

/* Not implemented. Here a thread would have to be stepped over each breakpoint that it reaches. */
bool set_breakpoints(const struct thread *thread, const uint64_t *addresses, int count) {
  (void)thread, (void)addresses, (void)count;
  errno = ENOSYS;
  return false;
}

/* Linux traps the timer's registers since version 6.12. */
enum leak leak_of_processor(void) {
  int mode;
  return prctl(PR_GET_TSC, &mode) == 0 ? NO_LEAK : TIMER_REGISTER;
}

/* The virtual timer counts nanoseconds. */
bool emulate_instruction(struct thread *thread) {
  // MRS from CNTFRQ_EL0, CNTVCT_EL0, and CNTVCTSS_EL0, without the destination.
  const uint32_t read_frequency = 0xd53be000, read_count = 0xd53be040, read_synchronized_count = 0xd53be0c0;
  load_registers(thread);
  uint32_t instruction = next_instruction(thread), destination = register_at(instruction, 0);
  uint32_t operation = instruction - destination;
  if (operation == read_frequency) {
    finish_instruction(thread, destination, SECOND);
  } else if (operation == read_count || operation == read_synchronized_count) {
    shared->now += MICROSECOND;
    finish_instruction(thread, destination, shared->now);
  } else {
    return false;
  }
  return true;
}

/* The supervisor needs no setting of its own. */
void prepare_processor(void) {}

/* execve(2) would reset the trap of the timer. */
void restrict_before_exec(void) {}

static void trap_timer(struct thread *thread) {
  long result = inject_call(thread, (struct call){SYS_prctl, {PR_SET_TSC, PR_TSC_SIGSEGV}});
  errno = -result;
  check(result, "trap the timer");
}

/* Errors are ignored, because the processor or the kernel may lack the set. */
static void clear_register_set(const struct thread *thread, int set, size_t length) {
  static char zeros[64];
  syscall(SYS_ptrace, (long)PTRACE_SETREGSET, (long)thread->id, (long)set, &(struct iovec){zeros, length});
}

/*
 * The kernel gives each image random keys for pointer authentication. Signed return addresses would differ between runs, and
 * would be invalid after a restore. The keys therefore become zero, and signing is turned off if the kernel can do that.
 */
static void fix_pointer_keys(const struct thread *thread) {
  // Older C libraries do not declare these sets.
  enum { ADDRESS_KEYS = 0x407, GENERIC_KEY = 0x408, ENABLED_KEYS = 0x40a, KEY_BYTES = 16 };
  clear_register_set(thread, ADDRESS_KEYS, 4 * KEY_BYTES);
  clear_register_set(thread, GENERIC_KEY, KEY_BYTES);
  clear_register_set(thread, ENABLED_KEYS, sizeof(long));
}

void restrict_after_exec(struct thread *thread) {
  if (leak_of_processor() == NO_LEAK) trap_timer(thread);
  fix_pointer_keys(thread);
}

/*
 * Programs learn the processor's features from these entries. They see only the first 32, and so neither RNDR nor SME. SVE
 * has registers that a checkpoint does not save, and the ID registers (HWCAP_CPUID) would reveal all hidden features.
 */
uint64_t visible_auxiliary_value(struct thread *thread, uint64_t type, uint64_t value) {
  // Older C libraries do not declare these types.
  enum { THIRD_FEATURES = 29, FOURTH_FEATURES = 30 };
  (void)thread;
  if (type == AT_HWCAP) return (uint32_t)value & ~(HWCAP_CPUID | HWCAP_SVE);
  return type == AT_HWCAP2 || type == THIRD_FEATURES || type == FOURTH_FEATURES ? 0 : value;
}

const struct special_case *special_case_of_processor(void) {
  return NULL;
}
