// Process 1 and its environment. Each question runs in a child of that process.
#include "probe.h"

static volatile sig_atomic_t signal_count;
static void count_signal(int number) { signal_count++; }

static void say_variable(const char *name) { say("%s", getenv(name) ? getenv(name) : "unset"); }

static void say_initial_variable(const char *prefix) {
  FILE *file = fdopen(need(open("/proc/1/environ", O_RDONLY)), "r");
  char *entry = NULL;
  for (size_t size = 0; getdelim(&entry, &size, '\0', file) > 0;) {
    if (strncmp(entry, prefix, strlen(prefix)) == 0) return say("%s", entry);
  }
  say("unset");
}

// Sends the answer through `path`, so that it is missing from the log if the path leads elsewhere.
static void answer_through(const char *path) {
  say_result(dup2(need(open(path, O_WRONLY | O_CREAT | O_TRUNC, 0644)), STDOUT_FILENO));
}

// Leaves an orphan behind, and returns its exit code, which is 1 if process 1 adopted it.
static int reap_orphan(void) {
  pid_t child = fork();
  if (child == 0) {
    pid_t parent = getpid();
    if (fork() != 0) _exit(0);
    for (int i = 0; i < 500 && getppid() == parent; i++) usleep(10000);
    _exit(getppid() == 1);
  }
  int status;
  waitpid(child, NULL, 0);
  return wait(&status) < 0 ? -1 : WEXITSTATUS(status);
}

void ask_process(void) {
  char *folder = getcwd(NULL, 0);
  topic = "environment";
  ASK("home", say_variable("HOME"));
  ASK("path", say_variable("PATH"));
  ASK("hostname", char name[256]; need(gethostname(name, sizeof name)); say("%s", name); say_variable("HOSTNAME"));
  ASK("variables", say_variable("FROM_IMAGE"); say_variable("OVERRIDDEN"); say_variable("USER"); say_variable("TERM"));
  ASK("folder", say("%s", folder));
  ASK("umask", say("%04o", umask(0)));

  pid_t self = getpid(), parent = getppid();
  int orphan = reap_orphan();
  topic = "init";
  ASK("pid", say("%d %d", self, getppid()));
  ASK("parent", say("%d", parent));
  ASK("session", say("%d %d", getsid(0), getpgrp()));
  ASK("orphan", say_bool(orphan == 1));
  ASK("program", say_link("/proc/1/exe"); say_text("/proc/1/cmdline"); say_text("/proc/1/comm"));
  ASK("folders", say_link("/proc/1/cwd"); say_link("/proc/1/root"));
  ASK("environ", say_initial_variable("OVERRIDDEN="));
  ASK("environ-as-bob", become(BOB, USERS); say_initial_variable("OVERRIDDEN="));
  ASK("output", answer_through("/proc/1/fd/1"));
  ASK("output-by-link", need(access("/fixtures", F_OK)); answer_through("/fixtures/init-output"));
  ASK("output-as-bob", become(BOB, USERS); answer_through("/proc/1/fd/1"));
  ASK("stdout", answer_through("/dev/stdout"));
  ASK("stdout-as-bob", become(BOB, USERS); answer_through("/dev/stdout"));
  signal(SIGUSR1, count_signal);
  // The check of the parent keeps the signal away from a process 1 that is not the probe.
  ASK("signal-sent", if (getppid() == 1) say_result(kill(1, SIGUSR1)); else say("not process 1"));
  ASK("signal-handled", say("%d", signal_count));
}
