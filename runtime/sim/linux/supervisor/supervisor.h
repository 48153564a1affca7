/*
 * The supervisor runs the programs of one simulated machine, one thread at a time and in virtual time.
 *
 * A seccomp filter stops a thread at each system call that could wait or that could reveal the real machine. A thread
 * that must wait stays in that stop, and its handler runs again whenever the outcome may have changed. Calls without a
 * handler are forwarded to the simulator, which owns the network, the disk model, and all faults.
 *
 * Each function is documented where it is defined, except those in processor.h.
 */
#pragma once
#define _GNU_SOURCE
#include "processor.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))

/* Marks a variable without pointers or descriptors as part of a checkpoint. Other state needs a function `transfer_…`. */
#define SAVED __attribute__((section("saved_variables")))

/* Times are nanoseconds on the machine's monotonic clock. */
#define NEVER INT64_MAX
#define INVALID_TIME (-1)
#define MICROSECOND 1000L
#define MILLISECOND 1000000L
#define SECOND 1000000000L

enum { FAST_CALLS_MAX = 32, FAST_DESCRIPTORS = 256 };

/* See fast-calls.c. The injected code has the offsets of these fields. */
struct fast_calls {
  /* The numbers of calls that the running thread may still make without a stop, and the number that it has made. */
  int64_t transfers, wakes, count;
  /* The injected code keeps registers and results here. */
  uint64_t scratch[8];
  struct fast_call {
    int64_t number, argument, time;
  } calls[FAST_CALLS_MAX];
  /* The SO_COOKIE of the working stream that each descriptor was last seen to be, or 0. */
  uint64_t cookies[FAST_DESCRIPTORS];
};

/* The memory that every process shares with the supervisor. The clock's code reads its first five fields. */
struct shared_page {
  int64_t now;
  /* The time after which the running thread must let others run. */
  int64_t slice_end;
  int64_t wall_clock_offset;
  /* The CPU clocks of the running thread, relative to `now`. */
  int64_t process_clock_offset, thread_clock_offset;
  int64_t zero_timeout[2];
  char replaced_argument[1024];
  struct fast_calls fast;
};

struct call {
  long number;
  uint64_t arguments[6];
};

enum { THREAD_SETTINGS = 4, GROUPS_MAX = 64 };

/* The virtual identity of a thread in a container. */
struct credentials {
  struct ids {
    uint32_t real, effective, saved, file;
  } user, group;
  uint32_t group_count, groups[GROUPS_MAX];
  /* The sets of capabilities. */
  uint64_t permitted, effective, inheritable, bounding, ambient;
  uint32_t secure_bits;
  bool gains_no_privileges;
};

struct thread {
  pid_t id;
  /* The first thread of the process, which represents it. */
  struct thread *leader;
  /* The program that the simulator started, of which this thread is a descendant. */
  int program;
  /* Set only in a leader. */
  int pidfd;
  bool is_first_process;
  bool expects_io_signals;
  bool has_fast_transfers, has_fast_wakes;
  /* The address of the executable's entry point, and its breakpoints or NULL. */
  uint64_t entry_point;
  struct breakpoint_table *breakpoints;
  struct goroutine_stall *goroutine_stalls;
  int64_t process_cpu_time, children_cpu_time;
  /* The number of recent turns that its threads have spent on reading the clock, and the end of the last. */
  int clock_polls;
  int64_t last_clock_poll;

  /* A fault pauses a thread, whereas a signal from a program stops it. */
  bool is_paused, is_stopped;
  bool has_next_turn;
  bool has_forked;
  int64_t started_at, cpu_time;
  /* The priority and similar values, which only the simulator interprets. */
  int settings[THREAD_SETTINGS];
  struct credentials credentials;

  register_values registers;
  bool has_changed_registers;
  int signal_to_deliver;
  /* Set while the thread is known to have no pending signal, which saves asking the kernel before each wait. */
  bool has_no_signal;
  int consecutive_spins;
  /* The number of probes in a row that have found no spin. */
  int vain_probes;
  /* A hash of the instructions of the last loop in which the thread was suspended, or 0. */
  uint64_t last_spin;
  /* The number of yield points for which it has breakpoints. */
  int breakpoint_count;
  /* The address of a breakpoint whose visit has been reported, and whose instruction it has yet to execute, or 0. */
  uint64_t reported_address;
  int consecutive_yields;
  /* Whether its last stop has ended a turn in a loop that reads the clock. */
  bool polls_clock;
  bool has_polled_as_go;
  /* Set only while the thread sleeps. */
  bool is_go_monitor;
  /* The accepted stream from which the thread has read a request that it has not answered, or 0. */
  int served_stream;
  /* Whether it has ever had two such requests, and whether it has ever blocked until one server responded. */
  bool interleaves_requests, waits_for_responses;
  /* Whether its last wait for descriptors used epoll, as that of an event loop does. */
  bool has_waited_with_epoll;

  /* Set from the entry of a call until its outcome is decided. */
  bool is_in_call;
  bool has_executed_call;
  struct call call;
  /* Whether the call has already waited once. Its deadline and progress then still apply. */
  bool is_retry;
  /* Whether the failpoints have seen the call, and whether one of them or a breakpoint is stalling the thread. */
  bool was_intercepted, is_at_failpoint;
  int64_t deadline, timeout;
  bool has_wall_deadline;
  size_t bytes_transferred;
  /* The open of a named pipe that waits for the other end. The inode is 0 at all other times. */
  struct pipe_opening {
    uint64_t inode;
    int descriptor, access;
    bool has_partner;
  } pipe_opening;

  enum wait_kind { NOT_WAITING, STALLED, AWAITS_EVENT, AWAITS_FUTEX, AWAITS_CHILD, AWAITS_EXEC, AWAITS_SIBLINGS } wait;
  int64_t wakes_at;
  pid_t vfork_child;
  /* The supervisor's copies of the descriptors that end the wait. */
  struct pollfd *watched;
  size_t watched_count;
  /* The last period in which none of them was ready. */
  uint64_t unready_period;

  struct thread *next;
};

/* The values of these four enumerations are the indexes in ../frames.ts, which describes each frame. */
enum command {
  BEGIN, CONFIGURE, YIELD_AT, REPORT_PATHS, MOUNT, MOUNT_PROJECT, MAKE_READ_ONLY, DEFER_COPIES,
  BECOME_CONTAINER, ENTER_IMAGE, SET_USER, SET_OWNERS, DESCRIBE_FILE, SHARE_PATHS,
  FOLLOW, INHERIT_TIMES, START, KILL, SIGNAL, PAUSE, DELAY_PARENTS, LIST_TIMERS, LIST_STACKS, SEND, SHUT_DOWN, CLOSE,
  THROTTLE, BYPASS, SET_STREAM_STATE, INTERCEPT, ADD_BREAKPOINTS, END_STALLS, RUN, SAVE, RESTORE, END,
  READ_MEMORY, WRITE_MEMORY, SET_ARGUMENT, EXECUTE, OPEN_STREAM, CONSUME, ATTACH_STREAM, REPLACE_STREAM,
  TAKE_STREAM_ERROR, IS_STREAM_OPEN, STREAM_INODE, DESCRIBE_THREAD, DESCRIBE_CREDENTIALS, CHANGE_THREAD_SETTING,
  RETURN, PROCEED, WAIT, STALL
};
enum event {
  READY, IDLE, CALL, INTERCEPTED, REPLY, FAILED, HUNG, RECEIVED, ENDED, CONGESTED, EXITED, USED_PATHS, UNMODELLED, SHARED_USE,
  OPTION_SET, EXECUTED, REACHED
};
enum stream_state { UNCONNECTED, LISTENING, CONNECTING, CONNECTED, FORWARDED };
enum shared_use { CHANGED, RENAMED, LINKED, COORDINATED, MAPPED };

/* The values are the indexes in `callKinds` of the harness. */
enum call_kind { OTHER_CALL = -1, SYNC_CALL, EDIT_CALL, CREATE_CALL, WRITE_CALL, ACCEPT_CALL, CONNECT_CALL, SEND_CALL, RECEIVE_CALL };

struct frame {
  uint32_t type;
  uint32_t length;
  double values[3];
};

typedef void handler(struct thread *thread);

/* affinity.c */
void share_processor(pid_t simulator);
void defer_to_wakers(void);
void start_pinning_process(void);

/* breakpoints.c */
extern bool has_planted_breakpoints, defers_counting;
void plant_breakpoints(struct thread *leader);
void begin_counting(void);
bool has_breakpoints(const struct thread *thread);
void remove_breakpoints(const struct thread *leader);
void add_breakpoints(int64_t id, void *items, size_t bytes);
bool clear_breakpoint(const struct thread *thread);
bool has_pending_trap(const struct thread *thread);
int pass_breakpoint(struct thread *thread, int status);

/* calls.c */
/* A call that stops. It is forwarded if it has no handler. */
struct traced_call {
  handler *handle;
  /* Whether the scheduler may switch threads before the call. */
  bool is_switch_point;
};
/* A call that stops, and has a special handler, if some bits of an argument have a value. */
struct special_case {
  int number, index;
  uint32_t mask, value;
  handler *handle;
};
struct traced_call traced_call_of(long number);
const struct path_call *path_call_of(long number);
bool is_special_case(const struct special_case *special, const struct call *call);
handler *handler_of(const struct call *call);
const struct file_call *find_file_call(long number);
const struct file_call *file_call_of(long number);
void install_filter(bool has_image_pages);

/* channel.c */
int open_channel(void);
void close_channel(void);
void send_event(enum event type, int64_t first, int64_t second, int64_t third, const void *payload, size_t length);
void flush_events(void);
bool has_events(void);
bool has_only_events(enum event type);
char *receive_command(struct frame *frame);
void *ask_out_of_band(struct frame question, const void *payload, struct frame *answer);
_Noreturn void fail(const char *action);
void check(long result, const char *action);
void *resize(void *memory, size_t bytes);

/* checkpoint/ */
extern bool is_saving;
#define TRANSFER(value) transfer(&(value), sizeof(value))
#define TRANSFER_ARRAY(items, count) (TRANSFER(count), (items) = transfer_block(items, (count) * sizeof *(items)))
void transfer(void *bytes, size_t length);
void *transfer_block(void *bytes, size_t length);
void transfer_descriptor(int *variable);
ino_t restored_inode(ino_t saved);
void save_machine(const char *path);
void restore_machine(const char *path);
handler detach_from_image;
_Noreturn void hold_image_folder(const char *size, char *template);
/* These are defined with the state that they transfer. */
void transfer_file_identities(void);
void transfer_final_times(void);
void transfer_logs(void);
void transfer_mounts(void);
void transfer_shared_paths(void);
void transfer_streams(void);
void transfer_threads(void);
void transfer_timers(void);

/* commands.c */
_Noreturn void serve_commands(void);
handler forward_call;
void consult_failpoints(struct thread *thread, enum call_kind kind);
uint64_t replacement_argument(int64_t value, const char *payload, size_t length);
void report_unmodelled(const struct thread *thread, const char *feature, int error);
void forward_proc_call(struct thread *thread, const char *proc_path);

/* container/ */
struct ownership {
  uint32_t user, group;
  /* The inode number that programs see, or 0 until one has. */
  uint32_t number;
  uint16_t mode;
  /* Whether every user has the rights of the owner, and may read and write the file. */
  bool is_unrestricted;
  bool is_kept_open;
};
/* The `ownersFile` of an unpacked image. */
struct owner_table {
  const struct owner_record {
    uint64_t inode;
    uint32_t user, group, mode, padding;
  } *records;
  size_t count;
};
extern bool is_container, has_shared_folders;
extern struct credentials next_credentials;
void enter_image(const char *layers);
void filter_container_calls(void);
bool answer_for_container(struct thread *thread);
void set_next_credentials(const char *payload);
void apply_set_id_bits(struct thread *leader);
uint64_t auxiliary_credential(const struct thread *thread, uint64_t type, uint64_t value);
const char *describe_credentials(pid_t id);
struct ownership initial_ownership(const struct stat *status);
void show_ownership(const struct thread *thread, const struct stat *real, struct stat *visible);
void adopt_file(const struct thread *thread, const char *place, const struct stat *status, const struct stat *folder);
void keep_inode_number(const char *place, const struct stat *status);
const char *describe_file(const char *path);
void set_owners(const char *payload, size_t length);
void share_paths(const char *paths, size_t length);
void note_shared_use(enum shared_use use, const char *place, const char *new_place);
void notice_container_write(const struct thread *thread, const struct stat *status);

/* cpu-time.c */
void update_cpu_time(void);
void switch_cpu_clocks(struct thread *thread);
void add_spin_time(int64_t duration);
bool is_cpu_clock(clockid_t clock);
clockid_t shareable_clock(const struct thread *thread, clockid_t clock);
int64_t read_cpu_clock(const struct thread *thread, clockid_t clock);

/* deferred-copies.c */
void defer_copies_below(const char *path);
bool open_without_copy(struct thread *thread, const struct stat *file, int flags);
int written_descriptor(const struct call *call);
void copy_before_write(struct thread *thread);

/* descriptor-links.c */
handler handle_readlink;

/* descriptors.c */
/* The descriptor in the first argument of a call. */
struct descriptor {
  int copy;
  struct stat status;
  /* The id of its stream, or 0. */
  int stream;
  int flags;
  bool blocks;
};
handler wait_for_connection, handle_read, handle_readv, handle_recvfrom, handle_recvmsg, handle_accept;
handler handle_write, handle_writev, handle_sendto, handle_sendmsg, handle_ioctl;
int copy_descriptor(const struct thread *thread, int number);
void watch(struct thread *thread, int number, short events);
bool is_any_watched_ready(const struct thread *thread);
void unwatch_all(struct thread *thread);
bool inspect(struct thread *thread, int message_flags, struct descriptor *descriptor);
bool is_byte_stream(const struct descriptor *descriptor);
long write_without_waiting(int copy, const char *bytes, size_t length);
void finish_write(struct thread *thread, const struct descriptor *descriptor, int flags, long result);
bool refuse_write(struct thread *thread, const struct descriptor *descriptor, int flags);

/* failpoints.c */
extern unsigned intercepted_kinds;
bool intercept_call(struct thread *thread);
void stall_at_failpoint(struct thread *thread, int64_t duration);
void end_stalls(void);

/* fast-calls.c */
void allow_fast_transfers(struct thread *thread, int stream);
void allow_fast_wakes(struct thread *thread);
void forbid_fast_transfers(int stream);
void forbid_all_fast_transfers(void);
void grant_fast_calls(struct thread *thread, int transfers, int wakes);
void replay_fast_calls(pid_t changed);
void end_fast_calls(void);

/* file-changes.c */
enum { NO_ARGUMENT = -1 };
/* The indexes of the arguments that name a file. A path is relative to the descriptor. */
struct operand {
  int descriptor, path;
};
struct file_call {
  int number;
  enum {
    OPENS, OPENS_EMPTY, CREATES, CREATES_NODE, LINKS, REMOVES, RENAMES, RESIZES, ALLOCATES, CHANGES_STATUS,
    CHANGES_OWNER, SETS_TIMES
  } effect;
  struct operand file, new_name;
  bool follows_link;
  /* The index of the argument that may have AT_SYMLINK_NOFOLLOW, or 0 if `follows_link` decides. */
  int link_flags;
};
uint64_t call_detail(const struct thread *thread, const struct file_call *call, int index);
bool follows_link(const struct thread *thread, const struct file_call *call);
int open_flags_of(const struct thread *thread, const struct file_call *call);
enum call_kind kind_of_file_call(const struct thread *thread, const struct file_call *call);
handler handle_open, handle_file_call;

/* file-controls.c */
handler handle_flock, handle_fcntl, control_file;

/* file-times.c */
enum file_time {
  ACCESS_TIME = 1, MODIFICATION_TIME = 2, CHANGE_TIME = 4,
  CONTENT_TIMES = MODIFICATION_TIME | CHANGE_TIME, ALL_TIMES = ACCESS_TIME | CONTENT_TIMES
};
void transfer_file_times(void);
void start_file_times(void);
struct ownership *ownership_of(const struct stat *status);
void show_times(struct stat *status);
void touch_file(const struct stat *status, enum file_time which);
void accept_times(const struct stat *status, enum file_time which);
bool is_pristine(const struct stat *status);
void inherit_times(const char *payload);
void keep_times(const struct stat *before, const struct stat *after);
bool is_access_time_stale(const struct stat *status);

/* files.c */
extern bool forwards_file_changes;
handler handle_stat, handle_pwrite;
uint64_t private_inode(const struct stat *status);
ino_t visible_inode(ino_t inode);
void notice_read(const struct descriptor *descriptor);
void write_buffers_to_file(struct thread *thread, int copy, const struct stat *status);
bool is_private_file(const struct stat *status);
void write_to_file(struct thread *thread, const struct stat *status, bool may_sync);

/* filter.c */
void filter_special_case(const struct special_case *special);
void filter_by_arguments(void);
void filter_fast_calls(void);
void filter_calls(const int *numbers, size_t count, uint32_t action);
void activate_filter(void);

/* paths.c */
struct path_call {
  int number;
  enum { TESTED, OPENED, LISTED } use;
  /* Whether the first argument is the descriptor of a folder. The path then is the second. */
  bool has_descriptor;
};
/* The room for a path that starts at a thread's folder in /proc. */
enum { PLACE_BYTES = PATH_MAX + 64 };
extern bool reports_paths, stops_at_all_paths;
bool answer_for_proc(struct thread *thread);
int read_operand(const struct thread *thread, struct operand operand, char name[PATH_MAX]);
void locate_absolute(const struct thread *thread, const char *name, char place[PLACE_BYTES]);
bool locate(const struct thread *thread, struct operand operand, char place[PLACE_BYTES]);
void report_executable(const struct thread *thread);
void send_used_paths(void);
void report_path(const struct thread *thread, const struct path_call *call);

/* go.c */
enum { GO_POLL_EVENTS = 128, MASK_BYTES = 8 };
bool is_go_poller(const struct thread *thread);
bool is_go_monitor_sleep(int64_t duration);
int64_t go_monitor_delay(const struct thread *monitor);

/* injection.c */
void copy_injected_code(char *page);
uint64_t address_of_code(const char *code);
const char *replacement_of(const char *name);
uint64_t patch_code(const struct thread *thread, uint64_t address, uint64_t code, int length);
long inject_call(struct thread *thread, struct call call);
void virtualize_processor(struct thread *thread, uint64_t vdso);

/* isolation.c */
/* The root folder in memory, which an image may cover. */
extern int first_root;
void make_read_only(const char *path);
void enter_namespaces(void);
void build_root(void);
void bind_mount(const char *source, const char *target);

/* job-control.c */
bool is_group_stop(int status);
bool has_stopped_thread(const struct thread *leader);
bool take_stop_signals(struct thread *thread, uint64_t signals);
void stop_process(struct thread *stopped);
void continue_process(const struct thread *leader);

/* known-streams.c */
int known_stream_of(const struct thread *thread);
void remember_stream(const struct thread *thread, int stream);

/* logs.c */
void follow_pipe(int fd);
void follow_file(const char *path);
void notice_write(const struct stat *status);

/* main.c */
/* The size of a page under this kernel. */
extern size_t page_bytes;

/* named-pipes.c */
extern bool has_named_pipes;
bool is_named_pipe(const struct stat *status);
bool has_writer(int reader);
void open_named_pipe(struct thread *thread, struct operand operand, const char *place, const struct stat *status,
                     int flags);
handler await_pipe_partner;

/* polls.c */
handler handle_epoll_wait, handle_poll, handle_ppoll, handle_select, handle_pselect;

/* processes.c */
extern struct thread *threads;
void start_program(int program, int first_stream, int argument_count, char *words, size_t length);
void reset_process(void);
void seize_process(pid_t id);
void kill_program(int program);
void signal_program(int program, int signal_number);
void pause_program(int program, bool is_paused);
struct thread *find_thread(pid_t id);
bool has_siblings(const struct thread *thread);
void delay_parents(int program, int64_t now);
void wake_waiting_parents(void);
void remove_thread(struct thread *thread, int status);
void adopt_child(struct thread *parent, int event);
void prepare_new_image(struct thread *thread);
void await_process_end(pid_t leader);
void report_exits(void);
handler handle_exit, handle_wait4, handle_waitid;

/* projects.c */
/* Set in the `private_inode` of a project's real files. */
#define REAL_INODE_BIT (1UL << 48)
#define WHITEOUT "/.ftest/whiteout"
long mount_project(const char *words);
const struct owner_table *owner_table_of(const struct stat *status);
bool is_in_project(const struct stat *status);
bool has_real_origin(const struct stat *status);
uint64_t project_inode(const struct stat *status);
void join_link(const struct stat *source, const struct stat *link);
void join_copy(const char *path, uint64_t copy);
void transfer_joined_links(void);
bool detach_folder(const char *place);
void explain_failed_change(const struct thread *thread, const char *folder, const char *place, int error);

/* random.c */
void seed_random(uint64_t seed);
uint64_t random_below(uint64_t bound);
uint64_t peek_random_below(int skipped, uint64_t bound);
uint64_t hash_bytes(uint64_t hash, const void *bytes, size_t length);
long write_random(struct thread *thread, uint64_t address, size_t length);
handler handle_getrandom;

/* scheduler.c */
extern int stall_one_in, stall_doublings;
extern bool preempts_wakers, slows_polls_early;
extern bool ends_step;
void run_until(int64_t horizon);
void end_step_soon(void);
void suspend(struct thread *thread, enum wait_kind wait, int64_t wakes_at);
void wake(struct thread *thread);
bool was_just_polled_in_vain(const struct thread *thread);
handler handle_yield, proceed;
void give_way_to_woken(struct thread *thread);
void note_fast_call(struct thread *thread, long number, int64_t time);
void count_idle_call(struct thread *thread);

/* sendfile.c */
handler handle_sendfile;

/* signal-timers.c */
int64_t expire_timers(void);
void print_signal_timers(FILE *list, int program);
void delete_timers(const struct thread *leader, bool keeps_interval_timers);
handler handle_alarm, handle_setitimer, handle_getitimer;
handler handle_timer_create, handle_timer_settime, handle_timer_gettime, handle_timer_getoverrun, handle_timer_delete;

/* signals.c */
enum pending_signals { NO_SIGNAL, BLOCKED_SIGNAL, INTERRUPTING_SIGNAL };
enum pending_signals check_signals(struct thread *thread, uint64_t mask_address);
uint64_t swap_signal_mask(struct thread *thread, uint64_t mask);
void notice_signals(pid_t leader);
void notice_io_signals(void);
bool has_timer_signal(const struct thread *thread, int timer_id);
handler handle_io_signal_request, handle_kill, handle_pause, handle_sigtimedwait;

/* socket-options.c */
handler handle_setsockopt;

/* spins.c */
/* A thread that has YIELDED at a yield point is treated as if it were SPINNING. One that is SUSPENDED already waits. */
enum { SPINNING = -2, NOT_SPINNING = -4, YIELDED = -5, SUSPENDED = -6 };
extern int compute_limit_seconds;
void start_spin_timer(void);
bool step(struct thread *thread, int *status);
int run_to_next_stop(struct thread *thread);

/* streams.c */
void open_streams(void);
void add_stream(int id, int fd);
long open_socket_stream(struct thread *thread, int id, int flags, enum stream_state state, int parent);
long replace_socket_stream(struct thread *thread, int id, int flags, int copy, const void *payload, size_t length);
void attach_stream(int id, int copy, enum stream_state state);
bool is_stream_open(int id);
ino_t stream_inode(int id);
void resume_streams(void);
int stream_id_in(const void *name);
int stream_id_of(int copy);
void note_stream_user(int id, const struct thread *thread, int number);
void note_stream_read(int id, struct thread *thread, int copy);
void note_stream_write(int id, struct thread *thread);
void note_wait(struct thread *thread);
bool can_ignore_reads(const struct thread *thread);
bool can_ignore_read(int id, const struct thread *thread);
bool is_stream_working(int id);
enum stream_state stream_state_of(int id);
void set_stream_state(int id, enum stream_state state);
bool overrides_stream_read(int id, int copy, int flags, long *result);
int stream_write_error(int id, int copy, bool is_first_part);
int take_stream_error(int id, int copy);
void send_to_stream(int id, const char *bytes, size_t length);
void shut_down_stream(int id);
void close_stream(int id, int error);
void throttle_stream(int id, bool is_throttled);
void bypass_simulator(int id, int destination);
void serve_streams(void);
struct pollfd serve_written_streams(void);

/* thread-info.c */
/* The reply to DESCRIBE_THREAD. */
struct thread_description {
  double state, id, started_at, cpu_time, process_cpu_time, children_cpu_time;
  double settings[THREAD_SETTINGS];
};
void keep_final_times(const struct thread *leader);
struct thread_description describe_thread(pid_t id);
void change_thread_setting(pid_t id, size_t index, int value);
void print_stacks(FILE *list, int program);

/* system-info.c */
handler handle_sysinfo;

/* terminals.c */
bool is_terminal(const struct stat *status);
void deliver_terminal_data(const struct stat *written);
int64_t terminal_timeout(const struct descriptor *terminal);
long read_terminal(struct thread *thread, const struct descriptor *terminal, struct iovec buffer);

/* time.c */
extern struct shared_page *shared;
extern int shared_memory_id;
void create_shared_page(void);
void set_clocks(int64_t now, int64_t wall_clock_offset);
int64_t read_clock(const struct thread *thread, clockid_t clock);
int64_t read_duration(struct thread *thread, uint64_t address, long fraction_unit);
long write_duration(struct thread *thread, uint64_t address, int64_t duration, long fraction_unit);
bool has_timed_out(struct thread *thread, int64_t timeout);
handler handle_clock_gettime, handle_gettimeofday, handle_time, handle_nanosleep, handle_clock_nanosleep, handle_futex;
void wake_changed_futexes(void);
void wake_one_waiter(struct thread *waker, uint64_t address);

/* tracing.c */
enum { GONE = -1, TIMER_TICK = -3 };
long trace_request(int request, pid_t id, uintptr_t address, uintptr_t data, const char *action);
#define TRACE(request, id, address, data) \
  trace_request(request, id, (uintptr_t)(address), (uintptr_t)(data), "trace a process with " #request)
long read_memory(const struct thread *thread, uint64_t address, void *bytes, size_t length);
long write_memory(const struct thread *thread, uint64_t address, const void *bytes, size_t length);
void resume(struct thread *thread, int request);
int await_stop_or_tick(pid_t id);
int await_stop(pid_t id);
void await_first_stop(pid_t id);
long execute_call(struct thread *thread, const struct call *call);
void reenter_call(struct thread *thread);
long execute_before_call(struct thread *thread, struct call call);
void finish_call(struct thread *thread, long result);
void interrupt_call(struct thread *thread, bool may_restart);

/* transfers.c */
handler handle_preadv2, handle_pwritev2, handle_copy_file_range, handle_splice, handle_mmap, handle_mprotect;

/* yield-points.c */
bool has_yield_points(void);
void add_yield_point(uint64_t address);
bool is_at_yield_point(const struct thread *thread);
void update_breakpoints(struct thread *thread);
int count_pass(struct thread *thread, int status, int *passes);
uint64_t locate_loop(struct thread *thread);
