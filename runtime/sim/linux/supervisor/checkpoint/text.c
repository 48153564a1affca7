/* Reads the text files of /proc. The results are never freed. */
#include "checkpoint.h"
#include <stdarg.h>

char *format_text(const char *pattern, ...) {
  char *text;
  va_list arguments;
  va_start(arguments, pattern);
  if (vasprintf(&text, pattern, arguments) < 0) abort();
  va_end(arguments);
  return text;
}

char *read_whole_file(const char *path) {
  int fd = checked(open(path, O_RDONLY), format_text("read %s", path));
  size_t length = 0, capacity = 4096;
  char *text = resize(NULL, capacity);
  for (long count; (count = CHECKED(read(fd, text + length, capacity - length))) > 0;) {
    length += count;
    if (length == capacity) text = resize(text, capacity *= 2);
  }
  text[length] = 0;
  close(fd);
  return text;
}

char *read_link_at(int folder, const char *path) {
  char target[PATH_MAX];
  int length = CHECKED(readlinkat(folder, path, target, sizeof target));
  return format_text("%.*s", length, target);
}

/* Returns 0 if the text does not contain the name. */
uint64_t number_after(const char *text, const char *name, int base) {
  const char *field = strstr(text, name);
  return field == NULL ? 0 : strtoull(field + strlen(name), NULL, base);
}

static int is_number(const struct dirent *entry) {
  return entry->d_name[0] >= '0' && entry->d_name[0] <= '9';
}

/* Lists the entries of a folder whose names are numbers, in ascending order, and returns their count. */
size_t list_numbers(const char *folder, int **numbers) {
  struct dirent **entries;
  size_t count = CHECKED(scandir(folder, &entries, is_number, versionsort));
  *numbers = resize(NULL, (count + 1) * sizeof **numbers);
  for (size_t i = 0; i < count; i++) (*numbers)[i] = atoi(entries[i]->d_name);
  return count;
}
