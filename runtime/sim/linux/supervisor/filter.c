/* Assembles the seccomp filter of a new process. The first rule that matches a call decides. */
#include "supervisor.h"
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define IF_EQUAL(value, if_true, if_false) BPF_JUMP(BPF_JMP | BPF_JEQ, value, if_true, if_false)
#define IF_GREATER(value, if_true, if_false) BPF_JUMP(BPF_JMP | BPF_JGT, value, if_true, if_false)
#define IF_SET(bits, if_true, if_false) BPF_JUMP(BPF_JMP | BPF_JSET, bits, if_true, if_false)
#define DECIDE(action) BPF_STMT(BPF_RET, action)

static struct sock_filter rules[1024], *end = rules;

/* The action of each call that no rule on arguments matches. It is 0 until a list names the call. */
static uint32_t actions[LAST_CALL + 1];

/* The targets of the jumps in `argument_rules`. BPF jumps only forward. */
enum label { NEXT, CHECK_NUMBER, CHECK_EPOLL, CHECK_MMAP, CHECK_FCNTL, TRACE_CALL, ALLOW_CALL, CHECK_LISTS };

/* Marks the place of a label. It is not an instruction, and `assemble` removes it. */
enum { LABEL_CODE = 0xffff };
#define LABEL(label) BPF_STMT(LABEL_CODE, label)

static const struct sock_filter argument_rules[] = {
  LOAD(arch),
  IF_EQUAL(AUDITED_PROCESSOR, CHECK_NUMBER, NEXT),
  DECIDE(SECCOMP_RET_KILL_PROCESS),

  LABEL(CHECK_NUMBER),
  LOAD(nr),
  IF_GREATER(LAST_CALL, NEXT, CHECK_EPOLL),
  DECIDE(SECCOMP_RET_ERRNO | ENOSYS),

  // Go's scheduler often polls without a timeout, but never in a loop. See `is_go_poller`.
  LABEL(CHECK_EPOLL),
  IF_EQUAL(SYS_epoll_pwait, NEXT, CHECK_MMAP),
  LOAD(args[2]),
  IF_EQUAL(GO_POLL_EVENTS, NEXT, TRACE_CALL),
  LOAD(args[3]),
  IF_EQUAL(0, NEXT, TRACE_CALL),
  LOAD(args[5]),
  IF_EQUAL(MASK_BYTES, TRACE_CALL, ALLOW_CALL),

  // mmap stops only if it may share changes with a file.
  LABEL(CHECK_MMAP),
  IF_EQUAL(SYS_mmap, NEXT, CHECK_FCNTL),
  LOAD(args[3]),
  IF_SET(MAP_SHARED, TRACE_CALL, ALLOW_CALL),

  // fcntl stops only if it waits for a lock or takes a lease.
  LABEL(CHECK_FCNTL),
  IF_EQUAL(SYS_fcntl, NEXT, CHECK_LISTS),
  LOAD(args[1]),
  IF_EQUAL(F_SETLKW, TRACE_CALL, NEXT),
  IF_EQUAL(F_OFD_SETLKW, TRACE_CALL, NEXT),
  IF_EQUAL(F_SETLEASE, TRACE_CALL, ALLOW_CALL),

  LABEL(TRACE_CALL),
  DECIDE(SECCOMP_RET_TRACE),

  LABEL(ALLOW_CALL),
  DECIDE(SECCOMP_RET_ALLOW),

  LABEL(CHECK_LISTS),
};

/* Returns the number of instructions between the jump at an index of `argument_rules` and a label. */
static uint8_t distance_to(enum label label, size_t jump) {
  uint8_t distance = 0;
  for (size_t i = jump + 1; label != NEXT && i < COUNT(argument_rules); i++) {
    if (argument_rules[i].code != LABEL_CODE) distance++;
    else if (argument_rules[i].k == label) break;
  }
  return distance;
}

/* Adds `argument_rules` with distances in place of its labels. It leaves the call's number loaded for `search_ranges`. */
void filter_by_arguments(void) {
  for (size_t i = 0; i < COUNT(argument_rules); i++) {
    struct sock_filter line = argument_rules[i];
    if (line.code == LABEL_CODE) continue;
    line.jt = distance_to(line.jt, i);
    line.jf = distance_to(line.jf, i);
    *end++ = line;
  }
}

/* Allows the calls of fast-calls.c. Only their numbers depend on the address, so the kernel can still cache its other decisions. */
void filter_fast_calls(void) {
  const uint64_t address = fast_call_address();
  const struct sock_filter check_address[] = {
    LOAD(nr),
    IF_EQUAL(SYS_read, 3, 0),
    IF_EQUAL(SYS_write, 2, 0),
    IF_EQUAL(SYS_writev, 1, 0),
    IF_EQUAL(SYS_getsockopt, 0, 5),
    LOAD(instruction_pointer),
    IF_EQUAL((uint32_t)address, 0, 3),
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, instruction_pointer) + sizeof(uint32_t)),
    IF_EQUAL(address >> 32, 0, 1),
    DECIDE(SECCOMP_RET_ALLOW),
  };
  if (address != 0) end = mempcpy(end, check_address, sizeof check_address);
}

/* Decides on those calls of a list that no earlier list has named. */
void filter_calls(const int *numbers, size_t count, uint32_t action) {
  for (size_t i = 0; i < count; i++) {
    if (numbers[i] <= LAST_CALL && actions[numbers[i]] == 0) actions[numbers[i]] = action;
  }
}

void filter_special_case(const struct special_case *special) {
  const struct sock_filter check_argument[] = {
    LOAD(args[special->index]),
    BPF_STMT(BPF_ALU | BPF_AND, special->mask),
    IF_EQUAL(special->value, 0, 1),
    DECIDE(SECCOMP_RET_TRACE),
  };
  *end++ = (struct sock_filter)LOAD(nr);
  *end++ = (struct sock_filter)IF_EQUAL(special->number, 0, COUNT(check_argument));
  end = mempcpy(end, check_argument, sizeof check_argument);
}

/*
 * Adds a binary search among ranges of calls with one action each, given by their first numbers. The kernel evaluates a new
 * filter for every number, so a linear search would take much of the time of restoring a process.
 */
static void search_ranges(const int *starts, size_t count) {
  if (count == 1) {
    *end++ = (struct sock_filter)DECIDE(actions[starts[0]]);
    return;
  }
  size_t lower_count = count / 2, lower_length = 2 * lower_count - 1;
  if (lower_length > UINT8_MAX) fail("assemble a filter with so many ranges");
  *end++ = (struct sock_filter)IF_GREATER(starts[lower_count] - 1, lower_length, 0);
  search_ranges(starts, lower_count);
  search_ranges(starts + lower_count, count - lower_count);
}

/* A call that no rule has matched stops. */
void activate_filter(void) {
  int starts[COUNT(actions)] = {0};
  size_t count = 0;
  for (int number = 0; number <= LAST_CALL; number++) {
    if (actions[number] == 0) actions[number] = SECCOMP_RET_TRACE;
    if (number == 0 || actions[number] != actions[number - 1]) starts[count++] = number;
  }
  search_ranges(starts, count);
  struct sock_fprog program = {end - rules, rules};
  check(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "restrict a process");
  check(syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program), "install a filter");
}
