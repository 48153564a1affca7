// User ids, group ids, and capabilities.
#include <grp.h>
#include <pthread.h>
#include <pwd.h>
#include <sys/auxv.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "probe.h"

// musl-gcc has no kernel headers, so these repeat <linux/capability.h>.
enum { CAP_CHOWN = 0, CAP_SYS_ADMIN = 21, CAPABILITY_VERSION_3 = 0x20080522 };
struct capabilities {
  unsigned effective, permitted, inheritable;
};

static void say_capabilities(void) {
  struct capabilities sets[2];
  need(syscall(SYS_capget, (int[]){CAPABILITY_VERSION_3, 0}, sets));
  say("caps=%x,%x,%x", sets->effective, sets->permitted, sets->inheritable);
}

static int keep_only(int capability) {
  struct capabilities sets[2] = {{1u << capability, 1u << capability, 1u << capability}};
  return syscall(SYS_capset, (int[]){CAPABILITY_VERSION_3, 0}, sets);
}

static void say_ids(void) {
  unsigned real, effective, saved;
  need(getresuid(&real, &effective, &saved));
  say("uid=%u,%u,%u", real, effective, saved);
  need(getresgid(&real, &effective, &saved));
  say("gid=%u,%u,%u", real, effective, saved);
  say_capabilities();
}

void say_identity(void) {
  say_ids();
  say("auxv=%lu,%lu,%lu,%lu", getauxval(AT_UID), getauxval(AT_EUID), getauxval(AT_GID), getauxval(AT_EGID));
  say("secure=%lu", getauxval(AT_SECURE));
}

static void say_change(int result) {
  say_result(result);
  say_ids();
}

static void say_groups(void) {
  gid_t groups[64];
  int count = need(getgroups(64, groups));
  say("count=%d", getgroups(0, NULL));
  for (int i = 0; i < count; i++) say("%u", groups[i]);
}

static void say_status(const char *prefix) {
  FILE *status = fdopen(need(open("/proc/self/status", O_RDONLY)), "r");
  for (char text[512]; fgets(text, sizeof text, status);) {
    if (strncmp(text, prefix, strlen(prefix)) != 0) continue;
    for (char *word = strtok(text, " \t\n"); word; word = strtok(NULL, " \t\n")) say("%s", word);
  }
}

static void *setuid_in_library(void *unused) {
  say_change(setuid(BOB));
  return NULL;
}
static void *setuid_in_kernel(void *unused) {
  say_change(syscall(SYS_setuid, BOB));
  return NULL;
}

static void in_thread(void *(*run)(void *)) {
  pthread_t thread;
  errno = pthread_create(&thread, NULL, run, NULL);
  need(-errno);
  pthread_join(thread, NULL);
}

static void say_peer(int connection) {
  struct ucred peer;
  need(getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}));
  say("%u:%u", peer.uid, peer.gid);
  say_bool(peer.pid == getpid());
}

// Starts a process that runs until its parent exits.
static pid_t start_as(uid_t user) {
  int ends[2];
  char byte = 0;
  need(socketpair(AF_UNIX, SOCK_STREAM, 0, ends));
  pid_t child = need(fork());
  if (child == 0) {
    close(ends[0]);
    become(user, USERS);
    _exit(write(ends[1], &byte, 1) < 0 || read(ends[1], &byte, 1) < 0);
  }
  need(read(ends[0], &byte, 1));
  return child;
}

void ask_users(void) {
  topic = "users";
  ASK("ids", say("%u %u %u %u", getuid(), geteuid(), getgid(), getegid()));
  ASK("identity", say_identity());
  ASK("name", struct passwd *user = getpwuid(getuid()); say("%s", user ? user->pw_name : "none"));
  ASK("groups", say_groups());
  ASK("setgroups", say_result(setgroups(3, (gid_t[]){7, 3, 5})); say_groups(); say_result(getgroups(1, &(gid_t){0})));
  ASK("clear-groups", say_result(setgroups(0, NULL)); say_groups());
  ASK("initgroups", say_result(initgroups("alice", ALICE)); say_groups());
  ASK("setuid", say_change(setuid(ALICE)); say_result(setuid(0)));
  ASK("setuid-invalid", say_result(setuid(-1)));
  ASK("seteuid", say_change(seteuid(ALICE)); say_result(seteuid(BOB)); say_change(seteuid(0)));
  ASK("setreuid", say_change(setreuid(ALICE, BOB)); say_change(setreuid(BOB, ALICE)));
  ASK("setreuid-effective", say_change(setreuid(-1, ALICE)));
  ASK("setresuid", say_change(setresuid(ALICE, BOB, 0)); say_change(setuid(0)));
  ASK("setgid", say_change(setgid(STAFF)));
  ASK("setegid", say_change(setegid(STAFF)));
  ASK("setregid", say_change(setregid(STAFF, USERS)));
  ASK("setresgid", say_change(setresgid(1, 2, 3)); setuid(ALICE); say_change(setgid(3)));
  ASK("groups-after-setuid", become(ALICE, STAFF); say_result(setgid(STAFF)); say_result(setgroups(0, NULL)));
  ASK("setfsuid", say("%d", setfsuid(BOB)); say("%d", setfsuid(-1)); say_ids(); make_file("f", 0600); say_stat("f"));
  ASK("setfsgid", say("%d", setfsgid(STAFF)); make_file("f", 0600); say_stat("f"));
  ASK("thread-library", in_thread(setuid_in_library); say_ids());
  ASK("thread-kernel", in_thread(setuid_in_kernel); say_ids());
  ASK("status", say_status("Uid"); say_status("Gid"); say_status("Groups"));
  ASK("status-after-setuid", become(BOB, USERS); say_status("Uid"); say_status("Groups"); say_status("CapEff"));
  ASK("dumpable", say("%d", prctl(PR_GET_DUMPABLE)); become(BOB, USERS); say_bool(prctl(PR_GET_DUMPABLE) == 1));
  ASK("peer-credentials", {
    umask(0);
    int listener = need(listen_unix("socket"));
    become(BOB, USERS);
    say_peer(need(connect_unix("socket")));
    say_peer(need(accept(listener, NULL, NULL)));
  });
  ASK("kill", say_result(kill(start_as(BOB), SIGTERM)));
  ASK("kill-same-user", pid_t child = start_as(BOB); become(BOB, USERS); say_result(kill(child, SIGTERM)));
  ASK("kill-other-user", {
    pid_t child = start_as(BOB);
    become(ALICE, USERS);
    say_result(kill(child, 0));
    say_result(kill(child, SIGCONT));
    say_result(kill(child, SIGTERM));
  });
  ASK("low-port", say_result(listen_tcp(80)); become(BOB, USERS); say_result(listen_tcp(81)));

  topic = "capabilities";
  ASK("status", say_status("Cap"); say_status("NoNewPrivs"));
  ASK("version", int header[2] = {0}; say_result(syscall(SYS_capget, header, NULL)); say("%x", header[0]));
  ASK("lower", say_change(keep_only(CAP_CHOWN)); say_result(setuid(BOB)); say_text("/fixtures/no-access"));
  ASK("raise", say_result(keep_only(CAP_SYS_ADMIN)));
  ASK("keepcaps", {
    need(prctl(PR_SET_KEEPCAPS, 1L));
    say("%d", prctl(PR_GET_KEEPCAPS));
    say_change(setuid(BOB));
    say_result(keep_only(CAP_CHOWN));
    say_result(chown(".", 7, 7));
    say_output("/probe");
  });
  ASK("securebits", {
    say("%d", prctl(PR_GET_SECUREBITS));
    prctl(PR_SET_KEEPCAPS, 1L);
    say("%d", prctl(PR_GET_SECUREBITS));
  });
  ASK("bounding-set", for (long i = 0; i < 38; i++) say("%d", prctl(PR_CAPBSET_READ, i)));
  ASK("bounding-invalid", say_result(prctl(PR_CAPBSET_READ, 63L)));
  ASK("bounding-drop", say_result(prctl(PR_CAPBSET_DROP, (long)CAP_CHOWN)); say_output("/probe"));
  ASK("ambient", {
    prctl(PR_SET_KEEPCAPS, 1L);
    become(BOB, USERS);
    keep_only(CAP_CHOWN);
    say_result(prctl(PR_CAP_AMBIENT, (long)PR_CAP_AMBIENT_RAISE, (long)CAP_CHOWN, 0L, 0L));
    say_output("/probe");
  });

  topic = "exec";
  ASK("after-setuid", become(BOB, USERS); say_output("/probe"));
  ASK("after-seteuid", seteuid(BOB); say_output("/probe"));
  ASK("own-program", become(BOB, USERS); say_output("/proc/self/exe"));
  ASK("set-user-id", say_output("/fixtures/setuid-probe"));
  ASK("set-user-id-as-alice", become(ALICE, USERS); say_output("/fixtures/setuid-probe"));
  ASK("set-group-id", become(BOB, USERS); say_output("/fixtures/setgid-probe"));
  ASK("no-new-privileges", need(prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L)); say_output("/fixtures/setuid-probe"));
  ASK("execute-only", become(BOB, USERS); say_output("/fixtures/execute-only-probe"));
  ASK("not-executable", say_output("/fixtures/public"); say_output("/dev"));
  ASK("script", say_output("/fixtures/alice-script"); become(BOB, USERS); say_output("/fixtures/alice-script"));
}
