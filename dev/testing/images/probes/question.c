// Runs questions and formats their answers.
#include <dirent.h>
#include <stdarg.h>

#include "probe.h"

const char *topic;
static char line[4096];

bool begin_question(const char *name) {
  pid_t child = fork();
  if (child != 0) {
    int status = -1;
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    if (status != 0) printf("probe %s.%s: died with status %d\n", topic, name, status);
    return false;
  }
  alarm(30);
  say("probe %s.%s:", topic, name);
  char folder[64];
  sprintf(folder, "%s/probe-XXXXXX", access("/tmp", W_OK) == 0 ? "/tmp" : "/dev/shm");
  need(mkdtemp(folder) ? chmod(folder, 0777) : -1);
  need(chdir(folder));
  return true;
}

void end_question(void) {
  puts(line);
  _exit(0);
}

void say(const char *format, ...) {
  size_t length = strlen(line);
  if (length > 0 && length + 1 < sizeof line) line[length++] = ' ';
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(line + length, sizeof line - length, format, arguments);
  va_end(arguments);
}

void say_bool(bool value) { say(value ? "true" : "false"); }

void say_result(long result) {
  if (result >= 0) return say("ok");
#define NAME(error) \
  case error:       \
    return say(#error)
  switch (errno) {
    NAME(EPERM);
    NAME(ENOENT);
    NAME(ESRCH);
    NAME(EIO);
    NAME(ENXIO);
    NAME(ENOEXEC);
    NAME(EBADF);
    NAME(ECHILD);
    NAME(EAGAIN);
    NAME(EACCES);
    NAME(EBUSY);
    NAME(EEXIST);
    NAME(EXDEV);
    NAME(ENOTDIR);
    NAME(EISDIR);
    NAME(EINVAL);
    NAME(ETXTBSY);
    NAME(ENOSPC);
    NAME(EROFS);
    NAME(ENOSYS);
    NAME(ENOTEMPTY);
    NAME(ELOOP);
    NAME(ENOTSUP);
    NAME(EADDRINUSE);
    NAME(ECONNREFUSED);
    NAME(ENETUNREACH);
    default:
      say("errno-%d", errno);
  }
}

long need(long result) {
  if (result >= 0) return result;
  say_result(result);
  say("(stopped)");
  end_question();
}

void say_stat(const char *path) {
  struct stat file;
  if (lstat(path, &file) < 0) return say_result(-1);
  say("%u:%u/%04o", file.st_uid, file.st_gid, file.st_mode & 07777);
}

static void say_first_line(int descriptor) {
  char text[256] = "";
  if (descriptor < 0 || read(descriptor, text, sizeof text - 1) < 0) return say_result(-1);
  say("'%.*s'", (int)strcspn(text, "\n"), text);
}

void say_text(const char *path) { say_first_line(open(path, O_RDONLY)); }

void say_link(const char *path) {
  char target[256] = "";
  if (readlink(path, target, sizeof target - 1) < 0) return say_result(-1);
  say("%s", target);
}

void say_listing(const char *path) {
  struct dirent **entries;
  int count = scandir(path, &entries, NULL, alphasort);
  if (count < 0) say_result(-1);
  for (int i = 0; i < count; i++) say("%s", entries[i]->d_name);
}

void say_open(const char *path) {
  say_result(open(path, O_RDONLY | O_NONBLOCK));
  say_result(open(path, O_WRONLY | O_NONBLOCK));
}

void say_output(const char *path) {
  int ends[2];
  need(pipe(ends));
  if (need(fork()) == 0) {
    dup2(ends[1], STDOUT_FILENO);
    line[0] = '\0';
    say_result(execl(path, path, "identity", NULL));
    end_question();
  }
  close(ends[1]);
  say_first_line(ends[0]);
  wait(NULL);
}
