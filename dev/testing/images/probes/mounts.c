// Mounts, and the files that Docker adds. The owners of bind mounts are left out, because they depend on the machine.
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>

#include "probe.h"

static void say_volume(const char *path) {
  say_stat(path);
  need(chdir(path));
  say_listing(".");
  say_stat("seed");
  say_text("seed");
  say_result(append_to("new"));
}

static void say_flag(const char *path, unsigned long flag) {
  struct statvfs system;
  need(statvfs(path, &system));
  say_bool(system.f_flag & flag);
}

static void say_device(const char *path) {
  struct stat device = stat_of(path);
  say_stat(path);
  say("%u,%u", major(device.st_rdev), minor(device.st_rdev));
}

static bool contains(const char *path, const char *part) {
  FILE *file = fdopen(need(open(path, O_RDONLY)), "r");
  for (char text[4096]; fgets(text, sizeof text, file);) {
    if (strstr(text, part)) return true;
  }
  return false;
}

void ask_mounts(void) {
  topic = "mounts";
  ASK("anonymous-volume", say_volume("/data"));
  ASK("named-volume", say_volume("/named"));
  ASK("nocopy-volume", say_volume("/nocopy"));
  ASK("new-volume", say_volume("/mnt/volume"));
  ASK("chown-volume", say_result(chown("/mnt/volume", BOB, BOB)); say_stat("/mnt/volume"));
  ASK("tmpfs", say_volume("/mnt/tmpfs"));
  ASK("tmpfs-options", say_volume("/mnt/owned"));
  ASK("tmpfs-over-image", say_volume("/covered"));
  ASK("tmpfs-noexec", make_file("/mnt/tmpfs/program", 0755); say_output("/mnt/tmpfs/program"));
  ASK("read-only-file", say_text("/mnt/read-only.txt"); say_open("/mnt/read-only.txt"));
  ASK("read-only-folder", say_listing("/mnt/read-only"); say_result(append_to("/mnt/read-only/new")));
  ASK("read-only-changes", {
    need(chdir("/mnt/read-only"));
    say_result(access("file", W_OK));
    say_result(chmod("file", 0666));
    say_result(chown("file", ALICE, ALICE));
    say_result(truncate("file", 0));
    say_result(rename("file", "other"));
    say_result(unlink("file"));
  });
  ASK("read-only-flags", {
    say_flag("/", ST_RDONLY);
    say_flag("/named", ST_RDONLY);
    say_flag("/mnt/read-only", ST_RDONLY);
  });
  ASK("writable-file", {
    say_result(append_to("/mnt/writable.txt"));
    say("%d", (int)stat_of("/mnt/writable.txt").st_size);
  });
  ASK("writable-folder", {
    need(chdir("/mnt/writable"));
    say_text("file");
    say_result(append_to("new"));
    say_stat("new");
    say_result(unlink("file"));
    say_listing(".");
  });
  ASK("parent-of-bind", say_listing("/mnt/read-only/.."));
  ASK("secret", {
    say_listing("/run/secrets");
    say_bool(contains("/run/secrets/token", "content of token"));
    say_open("/run/secrets/token");
  });
  ASK("config", say_text("/settings"); say_open("/settings"));
  ASK("write-root", say_result(append_to("/new-file")); say_result(mkdir("/new-folder", 0755)));
  ASK("rename-across", {
    append_to("f");
    say_result(rename("f", "/named/f"));
    say_result(rename("/named/new", "/data/f"));
  });
  ASK("link-across", append_to("f"); say_result(link("f", "/named/g")));
  ASK("between-top-folders", {
    append_to("f");
    say_result(link("f", "/var/tmp/f"));
    say_result(rename("f", "/changes/f"));
  });
  ASK("busy-folder", say_result(rmdir("/mnt/volume")); say_result(rename("/mnt/volume", "/mnt/other")));
  ASK("busy-file", {
    say_result(unlink("/mnt/writable.txt"));
    need(append_to("/mnt/f"));
    say_result(rename("/mnt/f", "/mnt/writable.txt"));
  });
  ASK("device-numbers", {
    dev_t root = stat_of("/").st_dev;
    say_bool(stat_of("/etc").st_dev == root);
    say_bool(stat_of("/mnt/tmpfs").st_dev == root);
  });
  ASK("table", say_bool(contains("/proc/mounts", " /named ")); say_bool(contains("/proc/self/mountinfo", " /named ")));
  ASK("host-paths", {
    say_stat("/usr/bin/gcc");
    say_stat("/../etc/debian_version");
    say_stat("/proc/self/root/usr/include");
  });

  topic = "system";
  ASK("devices", say_device("/dev/null"); say_device("/dev/zero"); say_device("/dev/urandom"));
  ASK("device-writes", become(BOB, USERS); say_result(append_to("/dev/null")); say_result(append_to("/dev/full")));
  ASK("device-links", say_link("/dev/fd"); say_link("/dev/stdin"); say_link("/dev/stdout"); say_link("/dev/stderr"));
  ASK("terminal", say_open("/dev/tty"); say_bool(isatty(STDOUT_FILENO)); say_text("/dev/stdin"));
  ASK("shared-memory", {
    say_stat("/dev/shm");
    say_result(shm_open("/m", O_RDWR | O_CREAT, 0600));
    say_stat("/dev/shm/m");
  });
  ASK("hosts", say_stat("/etc/hosts"); say_open("/etc/hosts"); say_bool(contains("/etc/hosts", "-host")));
  ASK("hostname", say_stat("/etc/hostname"); say_text("/etc/hostname"));
  ASK("resolver", say_bool(contains("/etc/resolv.conf", "nameserver 127.0.0.11")));
  ASK("mtab", say_link("/etc/mtab"));
  ASK("dockerenv", say_stat("/.dockerenv"); say_text("/.dockerenv"));
}
