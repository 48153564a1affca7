/*
 * sendfile(2) to a socket or a pipe. The supervisor copies the data, because the amount that the kernel would accept at
 * once depends on the real page cache.
 */
#include "supervisor.h"

/* Sends the next part of the file, and advances the offset. Returns the number of bytes, or a negated error number. */
static long send_part(struct thread *thread, int target, int source) {
  static char part[65536];
  uint64_t offset_address = thread->call.arguments[2];
  size_t rest = thread->call.arguments[3] - thread->bytes_transferred;
  off_t offset = lseek(source, 0, SEEK_CUR);
  if (offset_address != 0 && read_memory(thread, offset_address, &offset, sizeof offset) < 0) return -EFAULT;
  long count = pread(source, part, rest < sizeof part ? rest : sizeof part, offset);
  if (count <= 0) return count < 0 ? -errno : 0;
  count = write_without_waiting(target, part, count);
  if (count < 0) return count;
  offset += count;
  if (offset_address == 0) lseek(source, offset, SEEK_SET);
  else write_memory(thread, offset_address, &offset, sizeof offset);
  return count;
}

static void send_file(struct thread *thread, const struct descriptor *target, int source) {
  long count;
  while ((count = send_part(thread, target->copy, source)) > 0) thread->bytes_transferred += count;
  if (S_ISFIFO(target->status.st_mode) && thread->bytes_transferred > 0) {
    // Linux does not wait for a pipe that has taken some of the data.
    notice_write(&target->status);
    finish_call(thread, thread->bytes_transferred);
  } else {
    finish_write(thread, target, 0, count);
  }
}

/* The kernel copies to a file. Other kinds of descriptors get EINVAL, after which programs copy the data themselves. */
void handle_sendfile(struct thread *thread) {
  struct descriptor target;
  struct stat status;
  if (!inspect(thread, 0, &target)) return;
  int source = copy_descriptor(thread, thread->call.arguments[1]);
  if (source < 0 || fstat(source, &status) < 0) {
    finish_call(thread, -EBADF);
  } else if (S_ISREG(status.st_mode) && is_private_file(&target.status)) {
    write_to_file(thread, &target.status, fcntl(target.copy, F_GETFL) & O_DSYNC);
  } else if (!S_ISREG(status.st_mode) || !is_byte_stream(&target) || stream_state_of(target.stream) == FORWARDED) {
    finish_call(thread, -EINVAL);
  } else if (!refuse_write(thread, &target, 0)) {
    send_file(thread, &target, source);
  }
  if (source >= 0) close(source);
  close(target.copy);
}
