/* Redirects the two places at which Go makes its frequent calls. See ../fast-calls.c, and code.c for the injected code. */
#include "../supervisor.h"

extern const char code_go_transfer[], code_go_futex[], code_after_fast_call[];

enum { RAX = 0, RDX = 2 };

/*
 * If the thread's call follows these moves, replaces them with a call of `code` through a register that they overwrite. No thread
 * can be stopped among them, and Go keeps nothing below the stack pointer.
 */
static bool redirect(const struct thread *thread, const char *moves, size_t length, int scratch, const char *code) {
  enum { NO_OPERATION = 0x90, WIDE = 0x48, MOVE = 0xb8, INDIRECT = 0xff, CALL_REGISTER = 0xd0, LENGTH = 12 };
  uint64_t start = instruction_pointer(thread) - CALL_INSTRUCTION_BYTES - length, target = address_of_code(code), words[2] = {0};
  uint8_t *bytes = (uint8_t *)words, *call = bytes + length - LENGTH;
  if (read_memory(thread, start, bytes, length) != (long)length || memcmp(bytes, moves, length) != 0) return false;
  memset(bytes, NO_OPERATION, length);
  memcpy(call, (uint8_t[]){WIDE, MOVE + scratch}, 2);
  memcpy(call + 2, &target, sizeof target);
  memcpy(call + 2 + sizeof target, (uint8_t[]){INDIRECT, CALL_REGISTER + scratch}, 2);
  patch_code(thread, start, words[0], sizeof *words);
  patch_code(thread, start + sizeof *words, words[1], length - sizeof *words);
  return true;
}

/* These are the first four instructions of Syscall6 since Go 1.19. */
bool redirect_go_transfers(const struct thread *thread) {
  static const char moves[] = "\x49\x89\xf2\x48\x89\xfa\x48\x89\xce\x48\x89\xdf";
  return redirect(thread, moves, sizeof moves - 1, RDX, code_go_transfer);
}

/* These are the last three moves of runtime.futex. */
bool redirect_go_wakes(const struct thread *thread) {
  static const char moves[] = "\x4c\x8b\x44\x24\x20\x44\x8b\x4c\x24\x28\xb8\xca\x00\x00\x00";
  return redirect(thread, moves, sizeof moves - 1, RAX, code_go_futex);
}

uint64_t fast_call_address(void) {
  return address_of_code(code_after_fast_call);
}
