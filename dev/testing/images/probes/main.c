// Usage: /probe [quiet | identity]. A quiet probe only listens, and `identity` prints the ids of the process.
#include <poll.h>
#include <sys/socket.h>

#include "probe.h"

static void stop(int number) { _exit(0); }

int main(int argc, char **argv) {
  setvbuf(stdout, NULL, _IOLBF, 0);
  const char *mode = argc > 1 ? argv[1] : "";
  if (strcmp(mode, "identity") == 0) {
    say_identity();
    end_question();
  }
  if (access("/probe", F_OK) != 0) {
    fputs("/probe is missing: run this program only in its image, because it changes files and signals process 1\n",
          stderr);
    return 2;
  }
  if (strcmp(mode, "quiet") != 0) {
    ask_process();
    ask_listings();
    ask_users();
    ask_permissions();
    ask_mounts();
    ask_dns();
    puts("probe done");
  }
  signal(SIGTERM, stop);
  int listener = listen_tcp(8000);
  if (listener < 0) {
    perror("cannot listen on port 8000");
    return 1;
  }
  for (;;) {
    // ftest does not consider a service ready if it closes connections at once.
    struct pollfd client = {.fd = accept(listener, NULL, NULL), .events = POLLIN};
    poll(&client, 1, 2000);
    close(client.fd);
  }
}
