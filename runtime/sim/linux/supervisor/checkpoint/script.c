/* Makes a stopped thread execute a list of system calls. One stop for the list is far cheaper than two for each call. */
#include "checkpoint.h"
#include <stddef.h>

/* The script's area follows the shared pages. It has the data that calls point to, and then the calls. */
enum { AREA_DISTANCE = 1 << 20, DATA_BYTES = 1 << 20, AREA_BYTES = 32 << 20 };

static char data[DATA_BYTES];
TRANSIENT static size_t data_length;
TRANSIENT static LIST(struct call) calls;

static uint64_t area_start(void) {
  return shared_page_address() + AREA_DISTANCE;
}

uint64_t script_area_end(void) {
  return area_start() + AREA_BYTES;
}

void add_to_script(struct call call) {
  if (DATA_BYTES + (calls.count + 1) * sizeof call > AREA_BYTES) refuse_state("a process with so many mappings");
  *APPEND(calls) = call;
}

/* Returns the address at which the next script finds a copy of the bytes. It can also be read after the script. */
uint64_t script_data(const void *bytes, size_t length) {
  size_t offset = (data_length + 7) / 8 * 8;
  if (offset + length > sizeof data) refuse_state("a process with so many locks or signals");
  memcpy(data + offset, bytes, length);
  data_length = offset + length;
  return area_start() + offset;
}

static long run_calls(struct thread *thread, const struct call *list, size_t count, uint64_t address) {
  size_t remaining;
  long result;
  begin_script(thread, address, count);
  for (;;) {
    int status;
    resume(thread, PTRACE_CONT);
    CHECKED(waitpid(thread->id, &status, __WALL));
    if (!WIFSTOPPED(status) || status >> 16 == 0) refuse_state("a thread that has received a signal");
    if (status >> 16 != PTRACE_EVENT_SECCOMP) continue;
    load_registers(thread);
    if (has_script_ended(thread, &remaining, &result)) break;
  }
  if (remaining == 0) return result;
  errno = -result;
  fail(format_text("execute system call %ld in process %d", list[count - remaining].number, thread->leader->id));
}

/* Returns the result of the last call, and leaves the thread at the entry of a call. All of its signals must be blocked. */
long run_script(struct thread *thread) {
  uint64_t address = area_start() + DATA_BYTES;
  if (data_length > 0) CHECKED(write_memory(thread, area_start(), data, data_length));
  CHECKED(write_memory(thread, address, calls.items, calls.count * sizeof *calls.items));
  long result = run_calls(thread, calls.items, calls.count, address);
  data_length = calls.count = 0;
  return result;
}

static void run_without_area(struct thread *thread, struct call call) {
  struct shared_page before = *shared;
  memcpy(shared->replaced_argument, &call, sizeof call);
  run_calls(thread, &call, 1, shared_page_address() + offsetof(struct shared_page, replaced_argument));
  *shared = before;
}

void map_script_area(struct thread *thread) {
  int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED_NOREPLACE;
  run_without_area(thread, (struct call){SYS_mmap, {area_start(), AREA_BYTES, PROT_READ | PROT_WRITE, flags, -1}});
}

void unmap_script_area(struct thread *thread) {
  run_without_area(thread, (struct call){SYS_munmap, {area_start(), AREA_BYTES}});
}
