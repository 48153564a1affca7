// Asks the questions that entry scripts and servers depend on, so that two container runtimes can be compared.
// The examined files come from ../probe-images.ts and compose.yml.
#pragma once

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { ALICE = 1000, BOB = 1001, STAFF = 50, USERS = 100 };

// Runs the statements in a child process, in an empty folder that everyone may write to, and prints their answer.
#define ASK(name, ...)          \
  do {                          \
    if (begin_question(name)) { \
      __VA_ARGS__;              \
      end_question();           \
    }                           \
  } while (0)

extern const char *topic;
bool begin_question(const char *name);
_Noreturn void end_question(void);

// Each of these appends to the answer. If a call fails, it appends the name of the error instead.
void say(const char *format, ...) __attribute__((format(printf, 1, 2)));
void say_bool(bool value);
void say_result(long result);
void say_stat(const char *path); // UID:GID/MODE
void say_text(const char *path);
void say_link(const char *path);
void say_listing(const char *path);
void say_open(const char *path);   // for reading, and for writing
void say_output(const char *path); // of `PATH identity`
void say_identity(void);

// Returns the result of a preparatory call, or ends the question if the call failed.
long need(long result);
// Switches to a user and one supplementary group. Without the privilege, the question runs as the service's user.
void become(uid_t user, gid_t supplementary);
void make_file(const char *path, mode_t mode);
void make_folder(const char *path, mode_t mode);
int append_to(const char *path);
struct stat stat_of(const char *path);
int listen_tcp(int port);
int listen_unix(const char *path);
int connect_unix(const char *path);

void ask_process(void);
void ask_users(void);
void ask_permissions(void);
void ask_mounts(void);
void ask_listings(void);
void ask_dns(void);
