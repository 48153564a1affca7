/*
 * Containers: machines whose root folder is an image.
 *
 * The user namespace has one real user, who owns all files and may read and write each. Users, owners, modes, and inode
 * numbers are therefore virtual, and the supervisor checks permissions before the kernel executes a call.
 */
#pragma once
#include "../supervisor.h"
#include <linux/capability.h>

/* The value with which a call leaves a user or a group as it is. */
#define UNCHANGED_ID ((uint32_t)-1)

/* capabilities.c */
bool is_capable(const struct credentials *credentials, int capability);
void adjust_capabilities(struct credentials *credentials, const struct ids *former_user);
void recompute_capabilities(struct credentials *credentials);
handler handle_capget, handle_capset, handle_capability_prctl;

/* credentials.c */
bool is_member(const struct credentials *credentials, uint32_t group);
handler handle_get_id, handle_get_ids, handle_set_id, handle_set_two_ids, handle_set_three_ids, handle_set_file_id;
handler handle_getgroups, handle_setgroups, answer_peer_credentials;

/* first-process.c */
handler check_kill;
void redirect_to_first_process(struct thread *thread, int path_index, const char *resolved);

/* listings.c */
handler handle_getdents;

/* lookup.c */
/* The result of following a path. */
struct lookup {
  /* EACCES, or 0. The kernel reports all other errors itself. */
  int error;
  bool exists, has_folder;
  struct stat status, folder_status;
  /* The path under which the supervisor reaches the file, with its symbolic links resolved. */
  char place[PLACE_BYTES];
};
bool may_access(const struct credentials *credentials, const struct stat *status, int wanted);
bool is_owner(const struct credentials *credentials, const struct stat *status);
void follow_name(const struct thread *thread, const struct credentials *credentials, int folder, const char *name, bool follows_last,
                 struct lookup *lookup);
void follow_operand(const struct thread *thread, struct operand operand, bool follows_last, struct lookup *lookup);
bool is_read_only(const char *place);

/* owners.c */
uint32_t visible_number(const struct stat *status);
handler handle_chmod, handle_chown;
void allow_writing(const struct lookup *file);

/* permissions.c */
handler check_open, check_stat, check_access, check_execution, check_file_call, check_setxattr, check_bind, check_connect;

/* shared-folders.c */
void note_shared_write(const struct thread *thread, const struct stat *status);
handler note_lock, note_mapping;
