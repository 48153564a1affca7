// Prepares users, files, and sockets for questions.
#include <grp.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "probe.h"

void become(uid_t user, gid_t supplementary) {
  if (setgroups(1, &supplementary) < 0) return;
  need(setgid(user));
  need(setuid(user));
}

int append_to(const char *path) {
  int file = open(path, O_WRONLY | O_APPEND | O_CREAT, 0666);
  return file < 0 || write(file, "+", 1) < 0 ? -1 : close(file);
}

void make_file(const char *path, mode_t mode) {
  need(append_to(path));
  need(chmod(path, mode));
}

void make_folder(const char *path, mode_t mode) {
  need(mkdir(path, 0700));
  need(chmod(path, mode));
}

struct stat stat_of(const char *path) {
  struct stat file;
  need(lstat(path, &file));
  return file;
}

static int listen_at(int family, const void *address, socklen_t size) {
  int listener = socket(family, SOCK_STREAM, 0);
  return bind(listener, address, size) < 0 || listen(listener, 16) < 0 ? -1 : listener;
}

int listen_tcp(int port) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
  return listen_at(AF_INET, &address, sizeof address);
}

int listen_unix(const char *path) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  strcpy(address.sun_path, path);
  return listen_at(AF_UNIX, &address, sizeof address);
}

int connect_unix(const char *path) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  strcpy(address.sun_path, path);
  int client = socket(AF_UNIX, SOCK_STREAM, 0);
  return connect(client, (struct sockaddr *)&address, sizeof address) < 0 ? -1 : client;
}
