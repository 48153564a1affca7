/* Unix sockets, which include the programs' network sockets. sock_diag(7) reveals how they are connected. */
#include "checkpoint.h"
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/sysmacros.h>
#include <sys/un.h>

static const int kept_options[] = {
  SO_SNDBUF, SO_RCVBUF, SO_RCVTIMEO, SO_SNDTIMEO, SO_RCVLOWAT, SO_PASSCRED, SO_KEEPALIVE, SO_REUSEADDR, SO_LINGER,
};

struct option_value {
  socklen_t length;
  int words[4];
};

struct unix_socket {
  /* The inode numbers of the socket, of its peer, and of the file that it is bound to. */
  ino_t inode, peer, file;
  int type, state, backlog, error;
  bool is_connected, is_in_overlay;
  /* 1 for receiving, plus 2 for sending. */
  int closed_directions;
  struct sockaddr_un name;
  socklen_t name_length;
  struct option_value options[COUNT(kept_options)];
  /* The new socket, or -1. */
  int fd;
};
TRANSIENT static LIST(struct unix_socket) sockets;

struct unread_message {
  ino_t receiver;
  struct blob bytes;
};
TRANSIENT static LIST(struct unread_message) messages;

/* A socket in an overlay must be bound through the overlay, after a restore has created all files. */
static void save_bound_file(struct unix_socket *saved, const struct unix_diag_vfs *file) {
  enum { MINOR_NUMBERS = 1 << 20 };
  struct stat status = {.st_dev = makedev(file->udiag_vfs_dev / MINOR_NUMBERS, file->udiag_vfs_dev % MINOR_NUMBERS)};
  const char *name = saved->name.sun_path;
  saved->file = file->udiag_vfs_ino;
  saved->is_in_overlay = is_in_project(&status);
  if (!saved->is_in_overlay) return;
  if (!is_container) refuse_state(format_text("a Unix socket in the project folder (move %.108s to /tmp)", name));
  if (name[0] != '/') refuse_state(format_text("a Unix socket with the relative path %.108s", name));
}

static void diagnose(struct unix_socket *saved) {
  struct {
    struct nlmsghdr header;
    struct unix_diag_req body;
  } request = {
    {.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
    {.sdiag_family = AF_UNIX, .udiag_ino = saved->inode, .udiag_cookie = {~0U, ~0U},
     .udiag_show = UDIAG_SHOW_PEER | UDIAG_SHOW_VFS | UDIAG_SHOW_RQLEN},
  };
  struct {
    struct nlmsghdr header;
    struct unix_diag_msg body;
    char attributes[512];
  } reply;
  int fd = CHECKED(socket(AF_NETLINK, SOCK_RAW, NETLINK_SOCK_DIAG));
  CHECKED(send(fd, &request, sizeof request, 0));
  int length = CHECKED(recv(fd, &reply, sizeof reply, 0)) - NLMSG_LENGTH(sizeof reply.body);
  close(fd);
  if (reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) refuse_state("a socket without the kernel's module unix_diag");
  saved->type = reply.body.udiag_type;
  saved->state = reply.body.udiag_state;
  for (struct rtattr *each = (struct rtattr *)reply.attributes; RTA_OK(each, length); each = RTA_NEXT(each, length)) {
    if (each->rta_type == UNIX_DIAG_PEER) {
      saved->is_connected = true;
      saved->peer = *(uint32_t *)RTA_DATA(each);
    } else if (each->rta_type == UNIX_DIAG_VFS) {
      save_bound_file(saved, RTA_DATA(each));
    } else if (each->rta_type == UNIX_DIAG_SHUTDOWN) {
      saved->closed_directions = *(uint8_t *)RTA_DATA(each);
    } else if (each->rta_type == UNIX_DIAG_RQLEN && saved->state == TCP_LISTEN) {
      const struct unix_diag_rqlen *queues = RTA_DATA(each);
      if (queues->udiag_rqueue > 0) refuse_state("a Unix socket with connections that have not been accepted");
      saved->backlog = queues->udiag_wqueue;
    }
  }
}

static void save_unread_messages(const struct unix_socket *saved, int fd) {
  static char bytes[1 << 20];
  if (number_after(read_whole_file(format_text("/proc/self/fdinfo/%d", fd)), "scm_fds:", 10) > 0) {
    refuse_state("a descriptor that is being passed through a socket");
  }
  for (long count; (count = recv(fd, bytes, sizeof bytes, MSG_DONTWAIT)) >= 0;) {
    if (count == 0 && saved->type != SOCK_DGRAM && saved->closed_directions & 1) return;
    if (!saved->is_connected) refuse_state("an unconnected Unix socket with unread messages");
    *APPEND(messages) = (struct unread_message){saved->inode, store_bytes(bytes, count)};
  }
}

/* Returns the index for `take_socket`. */
int save_socket(int fd) {
  struct stat status;
  CHECKED(fstat(fd, &status));
  struct unix_socket *saved = APPEND(sockets);
  *saved = (struct unix_socket){.inode = status.st_ino, .name_length = sizeof saved->name, .fd = -1};
  CHECKED(getsockname(fd, (struct sockaddr *)&saved->name, &saved->name_length));
  diagnose(saved);
  CHECKED(getsockopt(fd, SOL_SOCKET, SO_ERROR, &saved->error, &(socklen_t){sizeof saved->error}));
  for (size_t i = 0; i < COUNT(kept_options); i++) {
    struct option_value *value = &saved->options[i];
    value->length = sizeof value->words;
    CHECKED(getsockopt(fd, SOL_SOCKET, kept_options[i], value->words, &value->length));
    // The kernel doubles the size that it is given.
    if (kept_options[i] == SO_SNDBUF || kept_options[i] == SO_RCVBUF) value->words[0] /= 2;
  }
  save_unread_messages(saved, fd);
  return sockets.count - 1;
}

void transfer_sockets(void) {
  TRANSFER_LIST(sockets);
  TRANSFER_LIST(messages);
}

static void bind_name(int fd, const struct unix_socket *saved) {
  CHECKED(bind(fd, (const struct sockaddr *)&saved->name, saved->name_length));
}

/*
 * A socket keeps the path with which it was bound, but its file must be created in the staging folder, before that path
 * exists. A temporary root makes the path lead there.
 */
static void bind_in_folder(const struct unix_socket *saved, int folder, const char *name) {
  int root = CHECKED(open("/", O_PATH));
  int view = CHECKED(syscall(SYS_open_tree, folder, ".", OPEN_TREE_CLONE));
  char *path = format_text("./%s", saved->name.sun_path);
  CHECKED(mount("tmpfs", "/proc", "tmpfs", 0, NULL));
  CHECKED(chdir("/proc"));
  CHECKED(chroot("."));
  const char *parent = ".";
  for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
    parent = format_text("%.*s", (int)(slash - path), path);
    mkdir(parent, 0700);
  }
  CHECKED(syscall(SYS_move_mount, view, "", AT_FDCWD, parent, MOVE_MOUNT_F_EMPTY_PATH));
  // A path does not cross a mount on the folder at which it starts.
  bool covers_root = strspn(parent, "./") == strlen(parent);
  if (covers_root) CHECKED(fchdir(view) < 0 ? -1 : chroot("."));
  bind_name(saved->fd, saved);
  CHECKED(renameat(folder, strrchr(path, '/') + 1, folder, name));
  CHECKED(fchdir(root));
  CHECKED(chroot("."));
  if (covers_root) CHECKED(umount2("/proc", MNT_DETACH));
  CHECKED(umount2("/proc", MNT_DETACH));
  close(view);
  close(root);
}

/* Creates the file of a socket, and the socket that is bound to it, if any. */
int create_socket_file(ino_t inode, int folder, const char *name) {
  FOR_EACH(saved, sockets) {
    if (saved->file != inode || saved->is_connected || saved->is_in_overlay) continue;
    saved->fd = move_to_spare(CHECKED(socket(AF_UNIX, saved->type, 0)));
    bind_in_folder(saved, folder, name);
    return 0;
  }
  return mknodat(folder, name, S_IFSOCK, 0);
}

static struct unix_socket *peer_of(const struct unix_socket *saved) {
  FOR_EACH(other, sockets) {
    if (other->inode != saved->peer) continue;
    if (other->peer != saved->inode) refuse_state("a datagram socket that is connected to a named Unix socket");
    return other;
  }
  return NULL;
}

static void send_unread_messages(const struct unix_socket *receiver, int sender) {
  CHECKED(setsockopt(sender, SOL_SOCKET, SO_SNDBUF, &(int){INT_MAX / 2}, sizeof(int)));
  FOR_EACH(message, messages) {
    if (message->receiver != receiver->inode) continue;
    size_t count = CHECKED(send(sender, bytes_of(message->bytes), message->bytes.length, MSG_DONTWAIT));
    if (count != message->bytes.length) refuse_state("so much unread data in a socket");
  }
}

/* An accepted socket has the name of its listener, which only a real connection could give it. Streams need their names. */
static void fill_connected_socket(struct unix_socket *saved, int fd, int other_end) {
  if (stream_id_in(&saved->name) > 0) bind_name(fd, saved);
  send_unread_messages(saved, other_end);
  saved->fd = fd;
}

static void create_connection(struct unix_socket *saved) {
  struct unix_socket *peer = peer_of(saved);
  int ends[2];
  CHECKED(socketpair(AF_UNIX, saved->type, 0, ends));
  fill_connected_socket(saved, ends[0], ends[1]);
  if (peer != NULL) {
    fill_connected_socket(peer, ends[1], ends[0]);
    return;
  }
  // Closing the other end with unread data sets the error.
  if (saved->error != 0) CHECKED(send(ends[0], "", 1, 0));
  close(ends[1]);
}

/* Replaces the restored file of a socket. The programs of a container do not see that its inode number changes. */
static void bind_in_overlay(const struct unix_socket *saved) {
  const char *path = format_text("%.108s", saved->name.sun_path);
  struct stat before, after;
  if (lstat(path, &before) < 0 || before.st_ino != saved->file) refuse_state(format_text("the Unix socket %s, whose file has gone", path));
  CHECKED(unlink(path));
  bind_name(saved->fd, saved);
  CHECKED(lstat(path, &after));
  keep_times(&before, &after);
}

static void create_unconnected_socket(struct unix_socket *saved) {
  saved->fd = CHECKED(socket(AF_UNIX, saved->type, 0));
  if (saved->is_in_overlay) return bind_in_overlay(saved);
  if (saved->file != 0) refuse_state(format_text("the Unix socket %s, whose file has gone", saved->name.sun_path));
  if (saved->name_length > offsetof(struct sockaddr_un, sun_path)) bind_name(saved->fd, saved);
}

/* Returns the restored socket. The caller must close it. */
int take_socket(int index) {
  struct unix_socket *saved = &sockets.items[index];
  if (saved->fd < 0) (saved->is_connected ? create_connection : create_unconnected_socket)(saved);
  for (size_t i = 0; i < COUNT(kept_options); i++) {
    CHECKED(setsockopt(saved->fd, SOL_SOCKET, kept_options[i], saved->options[i].words, saved->options[i].length));
  }
  if (saved->state == TCP_LISTEN) CHECKED(listen(saved->fd, saved->backlog));
  if (saved->closed_directions != 0) CHECKED(shutdown(saved->fd, saved->closed_directions - 1));
  return saved->fd;
}
