/*
 * Keeps a simulation on one processor. The simulator, its supervisors, and their programs take turns thousands of times a
 * second, and waking a thread on another processor costs more than most turns do. Failures here affect only the speed.
 */
#include "supervisor.h"
#include <sched.h>
#include <sys/file.h>
#include <sys/socket.h>

/* The processors that the simulator's thread could use before this machine began. */
static cpu_set_t original;
static int reservation = -1;
static int requests;

/* The kernel cannot move pinned threads apart, so simulations avoid each other with an advisory lock per processor. */
static bool reserve(int processor) {
  char path[64];
  snprintf(path, sizeof path, "/sys/devices/system/cpu/cpu%d", processor);
  int fd = open(path, O_RDONLY | O_CLOEXEC);
  if (flock(fd, LOCK_EX | LOCK_NB) == 0) reservation = fd;
  else close(fd);
  return reservation >= 0;
}

static int choose_processor(void) {
  int current = sched_getcpu();
  for (int i = 0; i < CPU_SETSIZE; i++) {
    int processor = (current + i) % CPU_SETSIZE;
    if (CPU_ISSET(processor, &original) && reserve(processor)) return processor;
  }
  return current;
}

/* Pins the simulator's thread and the launcher. Further machines of a run find the thread pinned, and join it. */
static void pin(pid_t simulator, pid_t launcher) {
  cpu_set_t chosen;
  if (sched_getaffinity(simulator, sizeof original, &original) == 0) sched_setaffinity(0, sizeof original, &original);
  CPU_ZERO(&chosen);
  CPU_SET(choose_processor(), &chosen);
  sched_setaffinity(launcher, sizeof chosen, &chosen);
  sched_setaffinity(simulator, sizeof chosen, &chosen);
}

static void unpin(pid_t simulator) {
  if (CPU_COUNT(&original) > 1) sched_setaffinity(simulator, sizeof original, &original);
  if (reservation >= 0) close(reservation);
  reservation = -1;
}

/*
 * Keeps this process and its descendants from preempting the thread that wakes them. The simulator is about to wait when it sends a
 * command. If it were preempted, it would need two further context switches only to begin that wait.
 */
void defer_to_wakers(void) {
  if (sched_getscheduler(0) == SCHED_OTHER) sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
}

/* Must be called before the launcher enters its user namespace, from where it could not move the simulator's thread. */
void start_pinning_process(void) {
  int ends[2];
  check(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), "create a socket");
  pid_t launcher = getpid(), child = fork();
  requests = ends[child == 0];
  close(ends[child != 0]);
  if (child != 0) return;
  for (pid_t pinned = 0, next;; pinned = next) {
    bool has_request = read(requests, &next, sizeof next) == sizeof next;
    if (pinned != 0) unpin(pinned);
    if (!has_request) _exit(0);
    if (next != 0) pin(next, launcher);
    send(requests, "", 1, 0);
  }
}

/* `simulator` is a thread, or 0 to release the last one. */
void share_processor(pid_t simulator) {
  if (send(requests, &simulator, sizeof simulator, 0) > 0) recv(requests, &simulator, 1, 0);
}
