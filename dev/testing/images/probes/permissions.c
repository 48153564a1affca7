// Permission checks, and the owners and modes of files. No question depends on the fs.protected_* settings.
#include <sys/time.h>

#include "probe.h"

static const struct timeval past[2] = {{1000, 0}, {2000, 0}};

static void say_access(const char *path) {
  say_result(access(path, R_OK));
  say_result(access(path, W_OK));
  say_result(access(path, X_OK));
}

static void as_service(void) {}
static void as_bob(void) { become(BOB, USERS); }
static void as_alice(void) { become(ALICE, STAFF); }

// The service's user prepares the files, and `switch_user` selects the user who then works on them.
static void ask_checks(const char *name, void (*switch_user)(void)) {
  topic = name;
  ASK("open-public", switch_user(); say_open("/fixtures/public"); say_access("/fixtures/public"));
  ASK("open-private", switch_user(); say_open("/fixtures/root-only"); say_open("/fixtures/alice-only"));
  ASK("open-by-group", switch_user(); say_open("/fixtures/staff-only"); say_open("/fixtures/others-only"));
  ASK("open-mode-0", switch_user(); say_result(creat("f", 0)); say_open("f"); say_result(open("f", O_PATH)));
  ASK("chdir", make_folder("d", 0600); switch_user(); say_result(chdir("d")); say_result(chdir("/home/alice")));
  ASK("search", switch_user(); say_stat("/fixtures/private/missing"); say_text("/fixtures/private/../public"));
  ASK("search-by-link", switch_user(); say_link("/fixtures/into-private"); say_text("/fixtures/into-private"));
  ASK("search-only", switch_user(); say_listing("/fixtures/search-only"); say_text("/fixtures/search-only/file"));
  ASK("list-only", switch_user(); say_listing("/fixtures/list-only"); say_stat("/fixtures/list-only/file"));
  ASK("create", {
    make_folder("d", 0555);
    switch_user();
    say_result(append_to("d/file"));
    say_result(mkdir("d/folder", 0777));
    say_result(symlink("file", "d/link"));
    say_result(mkfifo("d/fifo", 0666));
    say_result(listen_unix("d/socket"));
  });
  ASK("create-existing", switch_user(); say_result(mkdir("/etc", 0777)); say_result(symlink("f", "/probe")));
  ASK("unlink", {
    make_file("f", 0666);
    chmod(".", 0555);
    switch_user();
    say_result(unlink("f"));
    say_result(unlink("g"));
  });
  ASK("rename", {
    make_file("f", 0);
    make_folder("d", 0555);
    switch_user();
    say_result(rename("f", "g"));
    say_result(rename("g", "d/g"));
  });
  ASK("rename-folder", {
    make_folder("d", 0555);
    make_folder("to", 0777);
    switch_user();
    say_result(rename("d", "e"));
    say_result(rename("e", "to/e"));
  });
  ASK("link", {
    make_file("f", 0666);
    make_folder("d", 0555);
    switch_user();
    say_result(link("f", "g"));
    say_stat("g");
    say_result(link("f", "d/g"));
  });
  ASK("chmod", make_file("f", 0666); switch_user(); say_result(chmod("f", 0600)); say_stat("f"));
  ASK("chown", {
    switch_user();
    make_file("f", 0644);
    say_result(chown("f", getuid(), USERS));
    say_result(chown("f", -1, 7));
    say_result(chown("f", 7, -1));
    say_stat("f");
  });
  ASK("utimes", {
    make_file("f", 0666);
    make_file("g", 0644);
    switch_user();
    say_result(utimes("f", NULL));
    say_result(utimes("f", past));
    say_result(utimes("g", NULL));
  });
  ASK("truncate", {
    make_file("f", 0444);
    switch_user();
    say_result(truncate("f", 0));
    say_result(open("f", O_RDONLY | O_TRUNC));
    say_text("f");
  });
  ASK("write-set-id", make_file("f", 06777); switch_user(); say_result(append_to("f")); say_stat("f"));
  ASK("socket", need(listen_unix("s")); switch_user(); say_result(connect_unix("s")));
  ASK("fifo", need(mkfifo("f", 0644)); switch_user(); say_open("f"));
  ASK("new-owners", {
    switch_user();
    append_to("file");
    say_stat("file");
    mkdir("folder", 0777);
    say_stat("folder");
    symlink("file", "link");
    say_stat("link");
    mkfifo("fifo", 0666);
    say_stat("fifo");
    listen_unix("socket");
    say_stat("socket");
  });
}

static void ask_special_cases(void) {
  topic = "permissions";
  ASK("supplementary-group", as_alice(); say_open("/fixtures/staff-only"));
  ASK("owner-before-others", as_alice(); say_open("/fixtures/others-only"));
  ASK("access-uses-real-id", {
    make_file("f", 0600);
    seteuid(BOB);
    say_access("f");
    say_result(faccessat(AT_FDCWD, "f", R_OK, AT_EACCESS));
  });
  ASK("descriptor-after-setuid", {
    int file = need(creat("f", 0600));
    as_bob();
    say_result(write(file, "+", 1));
    say_result(ftruncate(file, 0));
    say_result(fchmod(file, 0666));
  });
  ASK("below-closed-folder", {
    make_folder("d", 0777);
    need(chdir("d"));
    chmod("..", 0700);
    as_bob();
    say_result(append_to("f"));
    say_text("../d/f");
  });
  ASK("sticky-unlink", as_bob(); say_result(unlink("/fixtures/sticky/unlink")));
  ASK("sticky-rename", as_bob(); say_result(rename("/fixtures/sticky/rename", "/fixtures/sticky/new")));
  ASK("sticky-replace", {
    chmod(".", 01777);
    make_file("f", 0666);
    as_bob();
    append_to("g");
    say_result(rename("g", "f"));
  });
  ASK("sticky-own-file", as_alice(); say_result(unlink("/fixtures/sticky/own")));
  ASK("setgid-folder", {
    as_bob();
    need(chdir("/fixtures/setgid"));
    need(append_to("f"));
    mkdir("d", 0777);
    say_stat("f");
    say_stat("d");
    say_result(chmod("f", 02755));
    say_stat("f");
  });
  ASK("chown-set-id", make_file("f", 06755); say_result(chown("f", ALICE, STAFF)); say_stat("f"));
  ASK("chown-set-id-data", make_file("f", 06644); say_result(chown("f", ALICE, STAFF)); say_stat("f"));
  ASK("chown-set-id-folder", make_folder("d", 06755); say_result(chown("d", ALICE, STAFF)); say_stat("d"));
  ASK("chown-link", {
    append_to("f");
    symlink("f", "l");
    say_result(lchown("l", 1, 2));
    say_result(chown("l", 3, 4));
    say_stat("l");
    say_stat("f");
  });
  ASK("fchown", say_result(fchown(need(creat("f", 0644)), 200000, 300000)); say_stat("f"));
  ASK("recreated-file", append_to("f"); chown("f", 7, 7); unlink("f"); append_to("f"); say_stat("f"));
  ASK("umask", umask(027); append_to("f"); mkdir("d", 07777); say_stat("f"); say_stat("d"));
}

static void ask_image_files(void) {
  topic = "image";
  ASK("modes", need(chdir("/fixtures")); say_stat("setuid-probe"); say_stat("no-access"); say_stat("large-ids"));
  ASK("folder-modes", say_stat("/"); say_stat("/tmp"); say_stat("/home/alice"); say_stat("/fixtures/setgid"));
  ASK("time-from-layer", say("%ld", (long)stat_of("/probe").st_mtime));
  ASK("hard-links", {
    say_bool(stat_of("/fixtures/twin-1").st_ino == stat_of("/fixtures/twin-2").st_ino);
    say("%d", (int)stat_of("/fixtures/twin-1").st_nlink);
    say_stat("/fixtures/twin-2");
  });
  ASK("symbolic-links", say_text("/fixtures/above-root"); say_text("/fixtures/loop"));
#define ASK_CHANGE(name, ...) ASK(name, need(chdir("/changes")); __VA_ARGS__)
  ASK_CHANGE("append", say_result(append_to("append")); say_stat("append"); say_text("append"));
  ASK_CHANGE("chmod", say_result(chmod("chmod", 0600)); say_stat("chmod"));
  ASK_CHANGE("chown", say_result(chown("chown", -1, USERS)); say_stat("chown"));
  ASK_CHANGE("rename", say_result(rename("rename", "renamed")); say_stat("rename"); say_stat("renamed"));
  ASK_CHANGE("link", need(link("link", "linked")); append_to("linked"); say_stat("linked"); say_text("link"));
  ASK_CHANGE("truncate", say_result(truncate("truncate", 2)); say_stat("truncate"); say_text("truncate"));
  ASK_CHANGE("utimes", {
    say_result(utimes("times", past));
    say_stat("times");
    say("%ld", (long)stat_of("times").st_mtime);
  });
  ASK_CHANGE("replace", need(unlink("replace")); append_to("replace"); say_stat("replace"); say_text("replace"));
  ASK_CHANGE("extend-folder", say_result(append_to("extended/new")); say_stat("extended"); say_listing("extended"));
  ASK_CHANGE("recreate-folder", {
    say_result(rmdir("emptied"));
    unlink("emptied/seed");
    say_result(rmdir("emptied"));
    mkdir("emptied", 0777);
    say_stat("emptied");
    say_listing("emptied");
  });
  // OverlayFS answers EXDEV unless its redirect_dir option is on.
  ASK_CHANGE("rename-folder", say_result(rename("moved", "arrived")); say_stat("arrived/seed"));
}

void ask_permissions(void) {
  ask_checks("as-service", as_service);
  ask_checks("as-bob", as_bob);
  ask_special_cases();
  ask_image_files();
}
