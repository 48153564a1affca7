/*
 * Hides the most common use of RDRAND on a processor that cannot trap CPUID: libstdc++'s std::random_device.
 *
 * Searching the code for the instruction would be unsound, because its bytes also occur inside other instructions and in
 * data. A symbol is known to be the start of a function, so the supervisor replaces that whole function instead.
 */
#include "../supervisor.h"
#include <elf.h>
#include <sys/mman.h>

/* std::random_device::_M_getval(), which returns 32 random bits. */
static const char function_name[] = "_ZNSt13random_device9_M_getvalEv";

struct image {
  const char *bytes;
  uint64_t length;
};

/* The place of the function. Its length is 0 if the file has none. */
struct function {
  uint64_t file_offset, distance_from_entry, length;
};

/* Returns NULL if the part is not inside the file. */
static const void *part_of(struct image image, uint64_t offset, uint64_t length) {
  return offset <= image.length && length <= image.length - offset ? image.bytes + offset : NULL;
}

static const Elf64_Sym *find_symbol(struct image image, const Elf64_Shdr *table, const Elf64_Shdr *names) {
  const Elf64_Sym *symbols = part_of(image, table->sh_offset, table->sh_size);
  for (size_t i = 0; symbols != NULL && i < table->sh_size / sizeof *symbols; i++) {
    if (ELF64_ST_TYPE(symbols[i].st_info) != STT_FUNC || symbols[i].st_shndx == SHN_UNDEF) continue;
    const char *name = part_of(image, names->sh_offset + symbols[i].st_name, sizeof function_name);
    if (name != NULL && memcmp(name, function_name, sizeof function_name) == 0) return &symbols[i];
  }
  return NULL;
}

static struct function find_in_image(struct image image) {
  const Elf64_Ehdr *header = part_of(image, 0, sizeof *header);
  if (header == NULL || memcmp(header->e_ident, ELFMAG, SELFMAG) != 0) return (struct function){0};
  const Elf64_Shdr *sections = part_of(image, header->e_shoff, header->e_shnum * sizeof *sections);
  for (size_t i = 0; sections != NULL && i < header->e_shnum; i++) {
    const Elf64_Shdr *table = &sections[i];
    if ((table->sh_type != SHT_DYNSYM && table->sh_type != SHT_SYMTAB) || table->sh_link >= header->e_shnum) continue;
    const Elf64_Sym *symbol = find_symbol(image, table, &sections[table->sh_link]);
    if (symbol == NULL || symbol->st_shndx >= header->e_shnum) continue;
    const Elf64_Shdr *code = &sections[symbol->st_shndx];
    uint64_t file_offset = code->sh_offset + symbol->st_value - code->sh_addr;
    return (struct function){file_offset, symbol->st_value - header->e_entry, symbol->st_size};
  }
  return (struct function){0};
}

/* Closes the descriptor, which may be -1. */
static struct function find_in_file(int fd) {
  struct function function = {0};
  struct stat status;
  if (fd < 0) return function;
  void *bytes = fstat(fd, &status) == 0 ? mmap(NULL, status.st_size, PROT_READ, MAP_PRIVATE, fd, 0) : MAP_FAILED;
  close(fd);
  if (bytes == MAP_FAILED) return function;
  function = find_in_image((struct image){bytes, status.st_size});
  munmap(bytes, status.st_size);
  return function;
}

/* A function that returns 32 bits from getrandom(2). */
extern const unsigned char random_code[], random_code_end[];
__asm__(
  ".pushsection .rodata\n"
  "random_code:\n"
  "  push $0; mov %rsp, %rdi\n"
  "  mov $4, %esi; xor %edx, %edx\n"
  "  mov $318, %eax; syscall\n"
  "  pop %rax; ret\n"
  "random_code_end:\n"
  ".popsection\n");

/* Replaces a function that returns 32 random bits, unless it is too short. */
static void replace_with_getrandom(const struct thread *thread, uint64_t address, size_t length) {
  size_t needed = (uintptr_t)random_code_end - (uintptr_t)random_code;
  for (size_t i = 0; needed <= length && i < needed; i++) patch_code(thread, address + i, random_code[i], 1);
}

/* No value needs a change, but the entry point shows where the executable is. */
uint64_t visible_auxiliary_value(struct thread *thread, uint64_t type, uint64_t value) {
  if (type != AT_ENTRY || leak_of_processor() == NO_LEAK) return value;
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/exe", thread->id);
  struct function function = find_in_file(open(path, O_RDONLY));
  replace_with_getrandom(thread, value + function.distance_from_entry, function.length);
  return value;
}

/* Handles an mmap(2) with which the dynamic linker maps a part of a library. */
static void handle_library_mapping(struct thread *thread) {
  const uint64_t *arguments = thread->call.arguments;
  if ((arguments[2] & PROT_EXEC) == 0) return proceed(thread);
  uint64_t length = arguments[1], offset = arguments[5];
  struct function function = find_in_file(copy_descriptor(thread, arguments[4]));
  bool is_mapped = function.file_offset >= offset && function.file_offset + function.length <= offset + length;
  if (function.length == 0 || !is_mapped) return proceed(thread);
  long address = execute_call(thread, &thread->call);
  if (address > 0) replace_with_getrandom(thread, address + function.file_offset - offset, function.length);
  finish_call(thread, address);
}

const struct special_case *special_case_of_processor(void) {
  // Only dynamic linkers still pass MAP_DENYWRITE.
  static const struct special_case library_mapping = {
    SYS_mmap, 3, MAP_DENYWRITE | MAP_TYPE, MAP_DENYWRITE | MAP_PRIVATE, handle_library_mapping,
  };
  return leak_of_processor() == HARDWARE_RANDOM ? &library_mapping : NULL;
}
