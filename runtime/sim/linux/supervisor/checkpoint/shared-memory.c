/* Shared memory without a path: System V segments, anonymous mappings, memfds, and deleted files that are only mapped. */
#include "checkpoint.h"
#include <linux/mount.h>
#include <sys/shm.h>

/* The sizes of the mappings that get huge pages. A larger one is probably sparse. */
enum { HUGE_BYTES_MIN = 8 << 20, HUGE_BYTES_MAX = 64 << 20 };

struct segment {
  int id, mode;
  key_t key;
  size_t size;
  struct content content;
};
TRANSIENT static LIST(struct segment) segments;
static int next_segment_id;

/* A restore makes a memfd of each. */
struct memory_file {
  dev_t device;
  ino_t inode;
  off_t size;
  /* Whether a descriptor has given access to all of it. Otherwise only its mapped parts are known. */
  bool is_complete;
  int seals, fd;
};
TRANSIENT static LIST(struct memory_file) files;

struct part {
  int file;
  off_t start, end;
  struct content content;
};
TRANSIENT static LIST(struct part) parts;

static int index_of_file(dev_t device, ino_t inode) {
  FOR_EACH(file, files) {
    if (file->device == device && file->inode == inode) return file - files.items;
  }
  *APPEND(files) = (struct memory_file){.device = device, .inode = inode};
  return files.count - 1;
}

/* Returns the index for `shared_memory_descriptor`. `memory` is the /proc/PID/mem of the mapping's process. */
int save_shared_mapping(dev_t device, ino_t inode, int memory, uint64_t start, uint64_t end, off_t offset) {
  struct part mapped = {.file = index_of_file(device, inode), .start = offset, .end = offset + end - start};
  struct memory_file *file = &files.items[mapped.file];
  if (file->is_complete) return mapped.file;
  FOR_EACH(part, parts) {
    if (part->file == mapped.file && part->start <= mapped.start && part->end >= mapped.end) return mapped.file;
  }
  if (mapped.end > file->size) file->size = mapped.end;
  store_pages(&mapped.content, memory, start, end, offset, false);
  *APPEND(parts) = mapped;
  return mapped.file;
}

int save_memory_file(int fd) {
  struct stat status;
  CHECKED(fstat(fd, &status));
  int index = index_of_file(status.st_dev, status.st_ino);
  struct memory_file *file = &files.items[index];
  if (file->is_complete) return index;
  file->is_complete = true;
  file->size = status.st_size;
  file->seals = CHECKED(fcntl(fd, F_GET_SEALS));
  struct content content = store_file(CHECKED(open(format_text("/proc/self/fd/%d", fd), O_RDONLY)));
  *APPEND(parts) = (struct part){index, 0, status.st_size, content};
  return index;
}

static int compare_ids(const void *a, const void *b) {
  return ((const struct segment *)a)->id - ((const struct segment *)b)->id;
}

static void save_segments(void) {
  struct shm_info usage;
  int memory = CHECKED(open("/proc/self/mem", O_RDONLY));
  int last_index = CHECKED(shmctl(0, SHM_INFO, (struct shmid_ds *)&usage));
  for (int index = 0; index <= last_index; index++) {
    struct shmid_ds status;
    int id = shmctl(index, SHM_STAT, &status);
    if (id < 0 || id == shared_memory_id) continue;
    struct segment *segment = APPEND(segments);
    *segment = (struct segment){.id = id, .mode = status.shm_perm.mode, .key = status.shm_perm.__key, .size = status.shm_segsz};
    uint64_t start = CHECKED(shmat(id, NULL, SHM_RDONLY));
    store_pages(&segment->content, memory, start, start + segment->size, 0, false);
  }
  if (segments.count > 0) qsort(segments.items, segments.count, sizeof *segments.items, compare_ids);
  next_segment_id = CHECKED(shmget(IPC_PRIVATE, 1, 0));
}

/* The kernel assigns ids in sequence, so the ones in between must be used up. */
static void create_segment(const struct segment *segment) {
  for (;;) {
    int id = CHECKED(shmget(segment->key, segment->size, IPC_CREAT | (segment->mode & 0777)));
    if (id == segment->id) break;
    if (id > segment->id) refuse_state("the id of a shared memory segment");
    CHECKED(shmctl(id, IPC_RMID, NULL));
  }
  char *bytes = (char *)CHECKED(shmat(segment->id, NULL, 0));
  FOR_EACH_EXTENT(extent, segment->content) memcpy(bytes + extent->position, bytes_of(extent->pages), extent->pages.length);
  shmdt(bytes);
}

static void create_segments(void) {
  int last_id = shared_memory_id;
  FOR_EACH(segment, segments) {
    create_segment(segment);
    last_id = segment->id;
  }
  while (last_id + 1 < next_segment_id) {
    last_id = CHECKED(shmget(IPC_PRIVATE, 1, 0));
    CHECKED(shmctl(last_id, IPC_RMID, NULL));
  }
}

/* Returns -1 if the kernel has no huge pages. The name is that of a memfd, because /proc/PID/maps shows it. */
static int create_huge_file(void) {
  int context = syscall(SYS_fsopen, "tmpfs", 0);
  bool is_created = syscall(SYS_fsconfig, context, FSCONFIG_SET_STRING, "huge", "always", 0) == 0 &&
                    syscall(SYS_fsconfig, context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0;
  int folder = is_created ? syscall(SYS_fsmount, context, 0, 0) : -1;
  int fd = openat(folder, "memfd:shared", O_CREAT | O_RDWR, 0600);
  unlinkat(folder, "memfd:shared", 0);
  close(folder);
  close(context);
  return fd;
}

/* Each of PostgreSQL's processes has page faults for its buffers. Without a descriptor, a program cannot tell the size of the pages. */
static int create_memory_file(const struct memory_file *file) {
  bool may_be_huge = !file->is_complete && file->size >= HUGE_BYTES_MIN && file->size <= HUGE_BYTES_MAX;
  int fd = may_be_huge ? create_huge_file() : -1;
  return fd >= 0 ? fd : CHECKED(memfd_create("shared", MFD_ALLOW_SEALING));
}

void transfer_shared_memory(void) {
  if (is_saving) save_segments();
  TRANSFER(next_segment_id);
  TRANSFER_LIST(segments);
  TRANSFER_LIST(files);
  TRANSFER_LIST(parts);
  if (is_saving) return;
  create_segments();
  FOR_EACH(file, files) file->fd = move_to_spare(create_memory_file(file));
  FOR_EACH(part, parts) write_content(files.items[part->file].fd, part->content);
  FOR_EACH(file, files) CHECKED(ftruncate(file->fd, file->size));
}

int shared_memory_descriptor(int index) {
  return files.items[index].fd;
}

/* Called once the processes have mapped the memory. */
void finish_shared_memory(void) {
  FOR_EACH(segment, segments) {
    if (segment->mode & SHM_DEST) CHECKED(shmctl(segment->id, IPC_RMID, NULL));
  }
  FOR_EACH(file, files) {
    if (file->is_complete) CHECKED(fcntl(file->fd, F_ADD_SEALS, file->seals));
    close(file->fd);
  }
}
