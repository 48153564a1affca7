/*
 * Saves a machine to an image between two steps, and rebuilds it in an empty supervisor of the same build.
 *
 * Each part of the state has one function `transfer_…` for both directions, which `is_saving` chooses. Saving destroys the
 * machine, so it frees nothing. A state that cannot be rebuilt is refused, and the simulator then boots the machine instead.
 */
#pragma once
#include "../supervisor.h"
#include <dirent.h>
#include <limits.h>
#include <sys/mman.h>

/* Returns the result of a call of the C library, and fails with the call's text if it is negative. */
#define CHECKED(call) checked((long)(call), "execute " #call)

/* Marks the variables of one transfer. They are cleared before a machine is saved, because it may have been restored. */
#define TRANSIENT __attribute__((section("transient_variables")))

/* A growing array. APPEND returns a new item of zeros, and invalidates the pointers to the others. */
#define LIST(type) struct { type *items; size_t count; }
#define APPEND(list) \
  ((list).items = grow_list((list).items, (list).count++, sizeof *(list).items), &(list).items[(list).count - 1])
#define FOR_EACH(item, list) for (typeof((list).items) item = (list).items; item != (list).items + (list).count; item++)
#define TRANSFER_LIST(list) TRANSFER_ARRAY((list).items, (list).count)

/* Some bytes in the image. */
struct blob {
  off_t offset;
  size_t length;
};

/* Consecutive pages in the image, and their address in a process or their offset in a file. */
struct extent {
  uint64_t position;
  struct blob pages;
  /* The image that has the pages. Only the private memory of processes may be in an earlier one. */
  int source;
};
enum { OWN_IMAGE = 0 };

/* The launcher's standard input is the folder of the images. */
enum { IMAGE_FOLDER = STDIN_FILENO };

/* A range of `extents`. The pages that it omits are zero or, in a mapped file, unchanged. */
struct content {
  size_t first, count;
};
#define FOR_EACH_EXTENT(extent, content) \
  for (const struct extent *extent = extents + (content).first; extent != extents + (content).first + (content).count; extent++)

/* descriptors.c */
int move_to_spare(int fd);
void save_descriptors(const struct thread *leader);
void restore_own_descriptors(void);
void transfer_descriptor_tables(void);
void install_descriptors(pid_t process);
void script_descriptors(pid_t process);

/* earlier-images.c */
int link_earlier_image(ino_t inode);
void transfer_earlier_images(void);
int descriptor_of_extent(const struct extent *extent);
void close_earlier_images(void);

/* image.c */
extern int image;
extern const char *image_path;
extern struct extent *extents;
long checked(long result, const char *action);
void *grow_list(void *items, size_t count, size_t item_size);
_Noreturn void refuse_state(const char *state);
void create_image(const char *path);
void open_image(const char *path);
void close_image(void);
struct blob store_bytes(const void *bytes, size_t length);
struct blob store_text(const char *text);
const char *bytes_of(struct blob blob);
uint64_t round_up_to_page(uint64_t bytes);
bool is_zero_page(const char *page);
void add_extent(struct content *content, struct extent extent);
void store_pages(struct content *content, int fd, uint64_t start, uint64_t end, uint64_t position, bool keeps_zeros);
struct content store_file(int fd);
off_t write_content(int fd, struct content content);

/* image-pages.c */
extern bool maps_image;
void choose_image_mapping(void);
bool is_image_device(dev_t device);

/* memory.c */
/* The addresses of the vDSO and its data, which the kernel maps and which a restore must leave in place. */
struct kernel_mappings {
  uint64_t start, end, vdso;
};
struct kernel_mappings save_memory(pid_t process);
void transfer_memory(void);
void script_memory(pid_t process, struct kernel_mappings kernel);
void close_mapped_files(void);

/* open-files.c */
int list_open_file(int fd);
void save_open_files(void);
void transfer_open_files(void);
int descriptor_of_open_file(int index);
void restore_signal_owners(void);
void close_open_files(void);

/* process-tree.c */
void list_processes(void);
void save_processes(void);
void transfer_processes(void);

/* script.c */
#define SCRIPT(number, ...) add_to_script((struct call){number, {__VA_ARGS__}})
void add_to_script(struct call call);
uint64_t script_data(const void *bytes, size_t length);
long run_script(struct thread *thread);
void map_script_area(struct thread *thread);
void unmap_script_area(struct thread *thread);
uint64_t script_area_end(void);

/* shared-memory.c */
int save_shared_mapping(dev_t device, ino_t inode, int memory, uint64_t start, uint64_t end, off_t offset);
int save_memory_file(int fd);
void transfer_shared_memory(void);
int shared_memory_descriptor(int index);
void finish_shared_memory(void);

/* sockets.c */
int save_socket(int fd);
void transfer_sockets(void);
int create_socket_file(ino_t inode, int folder, const char *name);
int take_socket(int index);

/* text.c */
char *format_text(const char *pattern, ...) __attribute__((format(printf, 1, 2)));
char *read_whole_file(const char *path);
char *read_link_at(int folder, const char *path);
uint64_t number_after(const char *text, const char *name, int base);
size_t list_numbers(const char *folder, int **numbers);

/* thread-states.c */
void save_thread(struct thread *thread);
void save_thread_settings(const struct thread *leader);
void transfer_thread_states(void);
void restore_threads(struct thread *leader);
void restore_last_id(void);

/* tree.c */
void open_tree_for_transfer(void);
const char *save_deleted_file(int fd);
const char *saved_path_of(dev_t device, ino_t inode);
void save_tree(void);
void transfer_tree(void);
void finish_tree(void);
