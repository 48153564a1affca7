/*
 * The launcher. It outlives runs, because starting a process from Node.js and creating a network namespace are slow.
 * For each machine it forks a supervisor, which is the first process of a new PID namespace.
 *
 * The launcher exits when the simulator closes the channel. That kills the supervisor, and with it the whole namespace.
 */
#include "supervisor.h"
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>

enum { DESCRIPTORS_MAX = 16384 };

size_t page_bytes;

#define TEXT_OF(number) #number
#define NAME_AND_NUMBER(name, number) name " " TEXT_OF(number) "\n"

/* The name of each system call, followed by its number. build.sh takes them from the system's headers. */
static const char call_names[] =
#include "call-names.h"
  ;

static _Noreturn void supervise(void) {
  char outer_pid[16] = "";
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  check(readlink("/proc/self", outer_pid, sizeof outer_pid - 1), "read /proc/self");
  build_root();
  create_shared_page();
  open_streams();
  prepare_processor();
  send_event(READY, atoi(outer_pid), leak_of_processor(), page_bytes, call_names, sizeof call_names - 1);
  flush_events();
  serve_commands();
}

static void limit_descriptors(void) {
  struct rlimit limit;
  check(getrlimit(RLIMIT_NOFILE, &limit), "read the limit of open files");
  limit.rlim_cur = limit.rlim_max = limit.rlim_max < DESCRIPTORS_MAX ? limit.rlim_max : DESCRIPTORS_MAX;
  check(setrlimit(RLIMIT_NOFILE, &limit), "set the limit of open files");
}

/* Returns whether the supervisor ended normally while the simulator is still there. */
static bool await_supervisor(pid_t supervisor, int channel) {
  struct pollfd ends[] = {{channel, 0, 0}, {syscall(SYS_pidfd_open, supervisor, 0), POLLIN, 0}};
  int status;
  check(ends[1].fd, "open a process descriptor");
  while (poll(ends, COUNT(ends), -1) < 0) continue;
  close(ends[1].fd);
  return ends[0].revents == 0 && waitpid(supervisor, &status, 0) == supervisor && status == 0;
}

int main(int count, char **arguments) {
  // Ctrl-C must reach only ftest, which still heals and checks the run.
  setpgid(0, 0);
  signal(SIGPIPE, SIG_IGN);
  page_bytes = sysconf(_SC_PAGESIZE);
  if (count == 4 && strcmp(arguments[1], "--image-folder") == 0) hold_image_folder(arguments[2], arguments[3]);
  int channel = open_channel();
  limit_descriptors();
  defer_to_wakers();
  start_pinning_process();
  enter_namespaces();
  for (;;) {
    struct frame begin;
    receive_command(&begin);
    share_processor(begin.values[0]);
    pid_t supervisor = syscall(SYS_clone, CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWIPC | SIGCHLD, 0, 0, 0, 0);
    check(supervisor, "create a PID namespace");
    if (supervisor == 0) supervise();
    if (!await_supervisor(supervisor, channel)) return 0;
    share_processor(0);
    send_event(REPLY, 0, 0, 0, NULL, 0);
    flush_events();
  }
}
