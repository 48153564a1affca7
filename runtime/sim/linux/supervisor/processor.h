/*
 * The interface to everything that depends on the processor. The folders x86-64/ and arm64/ implement it, and build.sh
 * compiles one of them. Their definitions.h provides:
 *
 * - `register_values`, the registers that the supervisor reads at a stop;
 * - AUDITED_PROCESSOR, seccomp's name for the processor, and VDSO_PREFIX, with which the functions of the vDSO start;
 * - PAGE_BYTES_MAX, the largest page of any kernel;
 * - CALL_INSTRUCTION and CALL_INSTRUCTION_BYTES, the instruction that makes a system call;
 * - EXTRA_REGISTER_SETS, the length of `extra_register_sets`;
 * - a number above LAST_CALL for each call in calls.c that the processor lacks.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The last call of Linux 6.1, which programs are told that they run on. */
enum { LAST_CALL = 450 };

#if defined(__x86_64__)
#include "x86-64/definitions.h"
#elif defined(__aarch64__)
#include "arm64/definitions.h"
#else
#error "the supervisor needs x86-64 or arm64"
#endif

struct call;
struct special_case;
struct thread;

/* Registers. Changes apply to the copy in the thread's record until the thread resumes. */

void load_registers(struct thread *thread);
/* Writes any changes, just before the thread resumes with a request such as PTRACE_CONT. */
void store_registers(struct thread *thread, int request);
/* Valid at the entry of a call. */
struct call call_in_registers(const struct thread *thread);
/* At the entry of a call, replaces it. At its exit, keeps the result, and sets the call that a restart would make. */
void put_call(struct thread *thread, const struct call *call);
void put_result(struct thread *thread, long result);
/* Returns -ENOSYS if the kernel has yet to execute the call. */
long result_in_registers(const struct thread *thread);
/* Keeps the kernel from executing or restarting the call. */
void skip_call(struct thread *thread);
/* Makes the thread execute its call's instruction again. */
void rewind_call(struct thread *thread);
/* Takes the thread back to the address of its trap. A hardware breakpoint there does not stop it again. */
void rewind_trap(struct thread *thread);
/* Sets the registers with which a CALL_INSTRUCTION at the instruction pointer makes a call. */
void prepare_call_instruction(struct thread *thread, const struct call *call);
uint64_t stack_pointer(const struct thread *thread);
uint64_t frame_pointer(const struct thread *thread);
uint64_t instruction_pointer(const struct thread *thread);
/* Whether the kernel may still execute or restart a call of the thread. */
bool is_in_kernel(const struct thread *thread);
/* These cover only what the program's own instructions determine. */
uint64_t hash_registers(const struct thread *thread);
uint64_t hash_vector_registers(const struct thread *thread);
/* The sets of PTRACE_GETREGSET that a checkpoint saves besides `register_values`. */
extern const int extra_register_sets[EXTRA_REGISTER_SETS];

/* Instructions. */

/* A source of real values that this machine cannot hide from programs. The values are the indexes in ../frames.ts. */
enum leak { NO_LEAK, HARDWARE_RANDOM, TIMER_REGISTER };
enum leak leak_of_processor(void);
/* Called in the supervisor before any program starts. */
void prepare_processor(void);
/* Called in a process that the supervisor has forked. Makes the settings that all of its later images inherit. */
void restrict_before_exec(void);
/* Called for each new process image, before its first instruction. Makes the settings that execve(2) resets. */
void restrict_after_exec(struct thread *thread);
/* Called for each entry of the auxiliary vector of a new image. Returns the value that the program should see. */
uint64_t visible_auxiliary_value(struct thread *thread, uint64_t type, uint64_t value);
/* Returns a further call that must stop on this machine, or NULL. */
const struct special_case *special_case_of_processor(void);
/* Called at a segmentation fault. Returns false if it is the program's own. */
bool emulate_instruction(struct thread *thread);
/* Executes the next instruction if PTRACE_SINGLESTEP would change its result. Returns whether it did. */
bool emulate_step(struct thread *thread);
bool is_safe_to_step(const struct thread *thread);

enum { BREAKPOINTS_MAX = 4 };
/* Replaces the thread's hardware breakpoints, which let it continue after a stop. Returns false if there are none. */
bool set_breakpoints(const struct thread *thread, const uint64_t *addresses, int count);

/* Goroutines. */

/* Two functions of Go's runtime, and a breakpoint in its `asyncPreempt`, as distances from the entry point; and that function's frame. */
struct go_runtime {
  int64_t enter_syscall, exit_syscall, return_address, frame_bytes;
};
/* Called at a point where Go may preempt the goroutine. Returns false if it cannot be stalled without its thread. */
bool begin_goroutine_stall(struct thread *thread, const struct go_runtime *runtime, int64_t duration, uint64_t reported_address);
/* Called at each breakpoint. Returns whether that is a stage of a goroutine's stall. */
bool continue_goroutine_stall(struct thread *thread);
/* Ends those stalls of a process at once that have not yet suspended their threads. */
void shorten_goroutine_stalls(const struct thread *leader);
void forget_goroutine_stalls(struct thread *leader);
/* Called at the entry of a call. If Go has made it, these redirect that place to the code for fast calls, and return true. */
bool redirect_go_transfers(const struct thread *thread);
bool redirect_go_wakes(const struct thread *thread);
/* Returns the address after the one instruction from which that code makes its calls, or 0. */
uint64_t fast_call_address(void);

/* Injected code. */

extern const char injected_code[], injected_code_end[], code_clock_gettime[], code_gettimeofday[], code_missing[];
/* The kernel maps nothing from this address up to the stack. */
uint64_t shared_page_address(void);
uint64_t address_space_end(void);
/* Makes a function of the thread's vDSO jump to its replacement. `name` lacks the prefix. */
void redirect_vdso_function(const struct thread *thread, const char *name, uint64_t address);
/* Makes the thread execute the calls at an address when it resumes. */
void begin_script(struct thread *thread, uint64_t calls, size_t count);
/* Called at the entry of a call. If some calls remain, the first of them has failed. */
bool has_script_ended(const struct thread *thread, size_t *remaining, long *result);
