/* The order in which the parts of a machine are saved and restored. */
#include "checkpoint.h"

/* The linker defines these around the variables that are marked SAVED and TRANSIENT. */
extern char __start_transient_variables[], __stop_transient_variables[];
extern char __start_saved_variables[], __stop_saved_variables[];

static void transfer_supervisor(void) {
  transfer(__start_saved_variables, __stop_saved_variables - __start_saved_variables);
  TRANSFER(*shared);
  transfer_logs();
  transfer_shared_paths();
  transfer_streams();
  transfer_threads();
  transfer_timers();
  transfer_final_times();
}

/* Each part needs those before it. */
static void transfer_kernel(void) {
  transfer_descriptor_tables();
  transfer_thread_states();
  transfer_sockets();
  transfer_tree();
  transfer_mounts();
  transfer_joined_links();
  transfer_file_times();
  transfer_shared_memory();
  transfer_open_files();
  transfer_earlier_images();
  transfer_memory();
  transfer_processes();
  transfer_file_identities();
}

void save_machine(const char *path) {
  signal(SIGALRM, SIG_IGN);
  memset(__start_transient_variables, 0, __stop_transient_variables - __start_transient_variables);
  create_image(path);
  for (const struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread->is_stopped) refuse_state("a process that a signal has stopped");
    if (thread->goroutine_stalls != NULL) refuse_state("a stalled goroutine");
    if (thread == thread->leader) remove_breakpoints(thread);
  }
  open_tree_for_transfer();
  transfer_supervisor();
  list_processes();
  save_open_files();
  save_tree();
  save_processes();
  transfer_kernel();
  close_image();
}

void restore_machine(const char *path) {
  open_image(path);
  open_tree_for_transfer();
  transfer_supervisor();
  transfer_kernel();
  restore_own_descriptors();
  resume_streams();
  close_earlier_images();
  close_mapped_files();
  restore_signal_owners();
  close_open_files();
  finish_shared_memory();
  finish_tree();
  close_image();
  for (struct thread *thread = threads; thread != NULL; thread = thread->next) {
    if (thread == thread->leader) plant_breakpoints(thread);
  }
  start_spin_timer();
}
