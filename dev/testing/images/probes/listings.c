// Folder listings. No answer depends on the order of the entries.
#include <dirent.h>

#include "probe.h"

static DIR *open_folder(const char *path) { return fdopendir(need(open(path, O_RDONLY | O_DIRECTORY))); }

static int count_rest(DIR *folder) {
  int count = 0;
  while (readdir(folder)) count++;
  return count;
}

static void make_files(int count) {
  for (int i = 0; i < count; i++) {
    char name[32];
    sprintf(name, "file-%d", i);
    close(need(creat(name, 0644)));
  }
}

static void say_mismatches(const char *path) {
  DIR *folder = open_folder(path);
  int inodes = 0, types = 0;
  for (struct dirent *entry; (entry = readdir(folder));) {
    if (entry->d_name[0] == '.') continue;
    struct stat file;
    need(fstatat(dirfd(folder), entry->d_name, &file, AT_SYMLINK_NOFOLLOW));
    inodes += entry->d_ino != file.st_ino;
    types += entry->d_type != IFTODT(file.st_mode);
  }
  say("wrong-inodes=%d wrong-types=%d", inodes, types);
}

static void say_seek(const char *path) {
  DIR *folder = open_folder(path);
  for (int i = 0; i < 5; i++) readdir(folder);
  long position = telldir(folder);
  char *next = strdup(readdir(folder)->d_name);
  say("%d", count_rest(folder));
  seekdir(folder, position);
  say_bool(strcmp(next, readdir(folder)->d_name) == 0);
  say("%d", count_rest(folder));
}

static void delete_while_listing(void) {
  make_files(3000);
  DIR *folder = open_folder(".");
  int deleted = 0;
  for (struct dirent *entry; (entry = readdir(folder));) {
    if (entry->d_name[0] != '.') deleted += need(unlink(entry->d_name)) == 0;
  }
  say("deleted=%d left=%d", deleted, count_rest(open_folder(".")) - 2);
}

void ask_listings(void) {
  topic = "listings";
  ASK("root", say_listing("/"));
  ASK("etc", say_listing("/etc"));
  // /dev/core exists only if the kernel has /proc/kcore.
  ASK("dev", {
    struct dirent **entries;
    int count = need(scandir("/dev", &entries, NULL, alphasort));
    for (int i = 0; i < count; i++)
      if (strcmp(entries[i]->d_name, "core") != 0) say("%s", entries[i]->d_name);
  });
  ASK("image-entries", say_mismatches("/fixtures"));
  ASK("volume-entries", say_mismatches("/named"));
  ASK("bind-entries", say_mismatches("/mnt/read-only"));
  ASK("new-entries", {
    make_files(1);
    mkdir("d", 0777);
    symlink("d", "l");
    mkfifo("p", 0666);
    listen_unix("s");
    say_mismatches(".");
  });
  ASK("rewinddir", {
    DIR *folder = open_folder(".");
    say("%d", count_rest(folder));
    make_files(3);
    rewinddir(folder);
    say("%d", count_rest(folder));
  });
  ASK("seekdir", make_files(100); say_seek("."));
  ASK("seekdir-in-image", say_seek("/fixtures"));
  ASK("delete-while-listing", delete_while_listing());
}
