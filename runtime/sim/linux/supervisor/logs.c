/* Recognizes writes to a log. The step ends after one, so that a fault which the line triggers precedes the next call. */
#include "supervisor.h"

/* The mode that distinguishes the pipes of standard output and standard error from all others. */
enum { OUTPUT_MODE = 0620 };


static char **log_paths;
static size_t log_count;

void follow_pipe(int fd) {
  check(fchmod(fd, OUTPUT_MODE), "change the mode of a pipe");
}

/* The file need not exist yet, and may be replaced. */
void follow_file(const char *path) {
  log_paths = resize(log_paths, (log_count + 1) * sizeof *log_paths);
  log_paths[log_count++] = strdup(path);
}

/* Called before each write, with the status of its descriptor. */
void notice_write(const struct stat *status) {
  struct stat log;
  ends_step |= status->st_mode == (S_IFIFO | OUTPUT_MODE);
  for (size_t i = 0; i < log_count && is_private_file(status); i++) {
    ends_step |= stat(log_paths[i], &log) == 0 && log.st_ino == status->st_ino;
  }
}

void transfer_logs(void) {
  TRANSFER_ARRAY(log_paths, log_count);
  for (size_t i = 0; i < log_count; i++) {
    size_t length = is_saving ? strlen(log_paths[i]) + 1 : 0;
    TRANSFER_ARRAY(log_paths[i], length);
  }
}
