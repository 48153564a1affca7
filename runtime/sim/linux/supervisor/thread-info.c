/* Describes threads to the simulator, which answers for /proc, resource usage, and scheduling settings. */
#include "supervisor.h"

/* The times of each process that has ended, by process id. They are visible until its parent has waited for it. */
static struct final_times {
  int64_t started_at, cpu_time, children_cpu_time;
} *ended;
static size_t ended_count;

void keep_final_times(const struct thread *leader) {
  size_t id = leader->id;
  if (id >= ended_count) {
    ended = resize(ended, 2 * (id + 1) * sizeof *ended);
    while (ended_count < 2 * (id + 1)) ended[ended_count++] = (struct final_times){0};
  }
  update_cpu_time();
  ended[id] = (struct final_times){leader->started_at, leader->process_cpu_time, leader->children_cpu_time};
}

static struct thread_description describe_ended_process(size_t id) {
  if (id >= ended_count) return (struct thread_description){0};
  return (struct thread_description){
    .started_at = ended[id].started_at,
    .process_cpu_time = ended[id].cpu_time,
    .children_cpu_time = ended[id].children_cpu_time,
  };
}

static char state_of(const struct thread *thread) {
  if (thread->is_stopped || thread->is_paused) return 'T';
  return thread->wait == NOT_WAITING || thread->wait == STALLED ? 'R' : 'S';
}

struct thread_description describe_thread(pid_t id) {
  const struct thread *thread = find_thread(id);
  if (thread == NULL) return describe_ended_process(id);
  struct thread_description description = {
    .state = state_of(thread),
    .id = id,
    .started_at = thread->started_at,
    .cpu_time = thread->cpu_time,
    .process_cpu_time = thread->leader->process_cpu_time,
    .children_cpu_time = thread->leader->children_cpu_time,
  };
  for (size_t i = 0; i < THREAD_SETTINGS; i++) description.settings[i] = thread->settings[i];
  return description;
}

void change_thread_setting(pid_t id, size_t index, int value) {
  struct thread *thread = find_thread(id);
  if (thread != NULL && index < THREAD_SETTINGS) thread->settings[index] = value;
}

/* Writes a `stack_header` for each thread of a program, followed by the top of its stack. */
void print_stacks(FILE *list, int program) {
  static char stack[65536];
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->program != program) continue;
    load_registers(thread);
    // A read across the end of the stack would fail as a whole.
    size_t length = 0;
    for (size_t part = page_bytes - stack_pointer(thread) % page_bytes; length + part <= sizeof stack; part = page_bytes) {
      if (read_memory(thread, stack_pointer(thread) + length, stack + length, part) != (long)part) break;
      length += part;
    }
    struct stack_header {
      double id, process, call, instruction_pointer, stack_pointer, frame_pointer, length;
    } header = {
      thread->id, thread->leader->id, thread->is_in_call ? thread->call.number : -1,
      instruction_pointer(thread), stack_pointer(thread), frame_pointer(thread), length,
    };
    fwrite(&header, sizeof header, 1, list);
    fwrite(stack, length, 1, list);
  }
}

void transfer_final_times(void) {
  TRANSFER_ARRAY(ended, ended_count);
}
