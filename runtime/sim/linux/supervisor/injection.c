/*
 * Puts the supervisor's code into programs.
 *
 * Each processor defines `injected_code`, which is copied to the page after `struct shared_page`. It has the replacements
 * for the functions of the vDSO, which read the clock without a stop. Each reading takes 100 ns, so that a loop which waits
 * for a time ends.
 */
#include "supervisor.h"
#include <elf.h>
#include <sys/auxv.h>
#include <sys/shm.h>

void copy_injected_code(char *page) {
  size_t length = (uintptr_t)injected_code_end - (uintptr_t)injected_code;
  memcpy(page, injected_code, length);
  __builtin___clear_cache(page, page + length);
}

/* Returns the address that a part of `injected_code` has in every process. */
uint64_t address_of_code(const char *code) {
  return shared_page_address() + PAGE_BYTES_MAX + ((uintptr_t)code - (uintptr_t)injected_code);
}

/* `name` is that of a function of the vDSO, without its prefix. */
const char *replacement_of(const char *name) {
  if (strcmp(name, "clock_gettime") == 0) return code_clock_gettime;
  return strcmp(name, "gettimeofday") == 0 ? code_gettimeofday : code_missing;
}

/* Overwrites the start of an instruction sequence, even in read-only memory. Returns the word that was there. */
uint64_t patch_code(const struct thread *thread, uint64_t address, uint64_t code, int length) {
  uint64_t original = 0;
  check(TRACE(PTRACE_PEEKTEXT, thread->id, address, &original), "read the code of a process");
  uint64_t kept = length == sizeof original ? 0 : original >> 8 * length << 8 * length;
  check(TRACE(PTRACE_POKETEXT, thread->id, address, kept | code), "change the code of a process");
  return original;
}

/* Makes each function of the thread's vDSO jump to its replacement. The supervisor's own vDSO has the same symbols. */
static void redirect_vdso(const struct thread *thread, uint64_t vdso) {
  const char *image = (const char *)getauxval(AT_SYSINFO_EHDR);
  const Elf64_Ehdr *header = (const Elf64_Ehdr *)image;
  const Elf64_Shdr *sections = (const Elf64_Shdr *)(image + header->e_shoff), *table = sections;
  while (table->sh_type != SHT_DYNSYM) table++;
  const Elf64_Sym *symbols = (const Elf64_Sym *)(image + table->sh_offset);
  for (size_t i = 0; i < table->sh_size / sizeof *symbols; i++) {
    const char *name = image + sections[table->sh_link].sh_offset + symbols[i].st_name;
    if (strncmp(name, VDSO_PREFIX, strlen(VDSO_PREFIX)) != 0) continue;
    redirect_vdso_function(thread, name + strlen(VDSO_PREFIX), vdso + symbols[i].st_value);
  }
}

/* Makes a thread that is about to run its own code execute a call, which the scheduler does not see. */
long inject_call(struct thread *thread, struct call call) {
  register_values saved = thread->registers;
  uint64_t address = instruction_pointer(thread);
  uint64_t original = patch_code(thread, address, CALL_INSTRUCTION, CALL_INSTRUCTION_BYTES);
  prepare_call_instruction(thread, &call);
  for (int stops = 0; stops < 2;) {
    resume(thread, PTRACE_SYSCALL);
    int status = await_stop(thread->id);
    stops += status == GONE || WSTOPSIG(status) == (SIGTRAP | 0x80);
  }
  load_registers(thread);
  long result = result_in_registers(thread);
  patch_code(thread, address, original, sizeof original);
  thread->registers = saved;
  thread->has_changed_registers = true;
  return result;
}

/* Gives a new process image the virtual clock, and hides the parts of the processor that would not repeat. */
void virtualize_processor(struct thread *thread, uint64_t vdso) {
  long address = inject_call(thread, (struct call){SYS_shmat, {shared_memory_id, shared_page_address(), SHM_EXEC}});
  errno = -address;
  check(address, "map the clock");
  restrict_after_exec(thread);
  if (vdso != 0) redirect_vdso(thread, vdso);
}
