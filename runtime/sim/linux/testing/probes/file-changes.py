"""Probes of the calls that change or sync files. Their answers are the same on ext4, XFS, and overlayfs."""
import ctypes
import mmap
import os
import socket
import time

from runner import answer, checked, libc, main, probe

PAGE = mmap.PAGESIZE
AT_FDCWD = -100
KEEP_SIZE, PUNCH_HOLE, ZERO_RANGE = 1, 2, 0x10
NOREPLACE, EXCHANGE = 1, 2
MS_ASYNC, MS_INVALIDATE, MS_SYNC = 1, 2, 4

libc.mmap.restype = ctypes.c_long


def call(name, *arguments):
    """Calls the C library with integers of 64 bits."""
    wide = [ctypes.c_long(each) if isinstance(each, int) else each for each in arguments]
    return answer(lambda: checked(getattr(libc, name)(*wide)))


def create(name, content=b'', flags=0):
    fd = os.open(name, os.O_CREAT | os.O_RDWR | flags)
    os.pwrite(fd, content, 0)
    return fd


def state(fd):
    return [os.pread(fd, 100, 0), os.lseek(fd, 0, os.SEEK_CUR)]


def later(action):
    if os.fork() == 0:
        time.sleep(0.02)
        action()
        os._exit(0)


@probe
def writes():
    results = []
    for flags in 0, os.O_APPEND, os.O_DSYNC, os.O_SYNC:
        fd = create(str(flags), b'........', flags)
        buffer = ctypes.create_string_buffer(b'e')
        vector = (ctypes.c_long * 2)(ctypes.addressof(buffer), 1)
        results += [os.write(fd, b'a'), os.writev(fd, [b'b', b'c']), os.pwrite(fd, b'd', 5)]
        results += [call('pwritev', fd, vector, 1, 7), answer(os.pwrite, fd, b'f', -2), state(fd)]
    return results


@probe
def flags_of_pwritev2():
    fd = create('a', b'....')
    flags = 0, os.RWF_DSYNC, os.RWF_SYNC, os.RWF_HIPRI, os.RWF_APPEND, 1 << 30
    return [[answer(os.pwritev, fd, [b'x', b'y'], at, flag), state(fd)] for flag in flags for at in (1, -1)]


@probe
def flags_of_preadv2():
    fd = create('a', b'abcdefghij')
    buffer = bytearray(2)
    flags = 0, os.RWF_HIPRI, os.RWF_DSYNC, 1 << 30
    return [[answer(os.preadv, fd, [buffer], at, flag), bytes(buffer)] for flag in flags for at in (1, -1)]


@probe
def vectored_calls_on_a_pipe():
    reader, writer = os.pipe()
    later(lambda: os.pwritev(writer, [b'ab'], -1))
    return [os.preadv(reader, [bytearray(5)], -1), answer(os.pwritev, writer, [b'a'], 0)]


@probe
def truncation():
    fd = create('a', b'abcdef')
    results = [os.ftruncate(fd, 2), state(fd), os.truncate('a', 4), state(fd), answer(os.ftruncate, fd, -1)]
    os.open('a', os.O_WRONLY | os.O_TRUNC)
    return [results, state(fd), answer(os.truncate, '.', 0), answer(os.truncate, 'missing', 0)]


@probe
def modes_of_fallocate():
    modes = 0, KEEP_SIZE, PUNCH_HOLE, PUNCH_HOLE | KEEP_SIZE, PUNCH_HOLE | KEEP_SIZE | ZERO_RANGE, 1 << 20
    files = [(create(str(mode), b'abcd'), mode) for mode in modes]
    return [[call('fallocate', fd, mode, 2, 4), state(fd)] for fd, mode in files]


@probe
def zero_range():
    results = []
    for mode in ZERO_RANGE, ZERO_RANGE | KEEP_SIZE:
        fd = create(str(mode), b'abcd')
        # The real folder may be in a tmpfs, which lacks this mode.
        if call('fallocate', fd, mode, 2, 4) == 'ENOTSUP' and 'IS_SIMULATED' not in os.environ:
            os.pwrite(fd, bytes(2 if mode & KEEP_SIZE else 4), 2)
        results.append(state(fd))
    return results


@probe
def errors_of_fallocate():
    fd = create('a')
    cases = (fd, 0, 0), (fd, -1, 1), (os.open('a', os.O_RDONLY), 0, 1), (os.pipe()[1], 0, 1), (99, 0, 1)
    return [call('fallocate', each, 0, offset, length) for each, offset, length in cases]


@probe
def names():
    here = os.open('.', os.O_RDONLY)
    results = []
    for folder in None, here:
        create('a')
        both = {'src_dir_fd': folder, 'dst_dir_fd': folder}
        steps = [
            lambda: os.mkdir('folder', dir_fd=folder),
            lambda: os.link('a', 'folder/b', **both),
            lambda: os.symlink('a', 'link', dir_fd=folder),
            lambda: os.rmdir('folder', dir_fd=folder),
            lambda: os.rename('folder/b', 'link', **both),
            lambda: os.unlink('link', dir_fd=folder),
            lambda: os.rmdir('folder', dir_fd=folder),
        ]
        results += [[answer(step), answer(step), sorted(os.listdir())] for step in steps]
    return results


@probe
def flags_of_rename():
    create('a')
    os.mkdir('b')
    cases = (b'b', NOREPLACE), (b'c', EXCHANGE), (b'b', NOREPLACE | EXCHANGE), (b'b', 64), (b'b', EXCHANGE), (b'c', NOREPLACE)
    return [[call('renameat2', AT_FDCWD, b'a', AT_FDCWD, to, flags), os.path.isdir('b')] for to, flags in cases]


@probe
def syncs():
    descriptors = create('a'), os.open('.', os.O_RDONLY), os.open('a', os.O_PATH), os.pipe()[0], 99
    results = [[call('fsync', fd), call('fdatasync', fd)] for fd in descriptors]
    # A real sync(2) has no result, and would wait for all of the machine's disks.
    if 'IS_SIMULATED' in os.environ:
        os.sync()
    return [results, call('syncfs', os.pipe()[0]), call('syncfs', 99)]


@probe
def errors_of_msync():
    start = call('mmap', 0, 2 * PAGE, mmap.PROT_READ, mmap.MAP_SHARED, create('a', bytes(2 * PAGE)), 0)
    results = [call('mprotect', start, PAGE, mmap.PROT_READ | mmap.PROT_WRITE), call('munmap', start + PAGE, PAGE)]
    for flags in 0, MS_SYNC, MS_ASYNC, MS_SYNC | MS_INVALIDATE, MS_SYNC | MS_ASYNC, 64:
        results.append([call('msync', start + at, length, flags) for at, length in ((0, 1), (0, 0), (1, 1), (0, 2 * PAGE))])
    return results


@probe
def copy_file_range():
    source, target, appending = create('a', b'abcdef'), create('b'), create('c', flags=os.O_APPEND)
    cases = (target, 2), (target, 2, 3), (target, 1 << 40, None, 8), (target, 1), (appending, 1), (os.pipe()[1], 1), (99, 1)
    return [[answer(os.copy_file_range, source, *each), state(source), state(target)] for each in cases]


@probe
def sendfile_to_a_file():
    source, target = create('a', b'abcdef'), create('b')
    return [[os.sendfile(target, source, offset, 4), state(source), state(target)] for offset in (None, 1, None, None)]


@probe
def splice():
    source, target, (reader, writer) = create('a', b'abcdef'), create('b'), os.pipe()
    cases = [(source, writer, 2), (source, writer, 9, 3), (reader, target, 1), (reader, target, 9, None, 4)]
    cases += [(reader, target, 1, None, None, os.SPLICE_F_NONBLOCK), (reader, target, 0), (source, target, 1), (writer, target, 1)]
    return [[answer(os.splice, *each), state(source), state(target)] for each in cases]


@probe
def splice_waits_for_both_ends():
    (reader, writer), (full_reader, full_writer) = os.pipe(), os.pipe()
    os.write(full_writer, bytes(16 * PAGE))
    later(lambda: (os.write(writer, b'abc'), time.sleep(0.02), os.read(full_reader, 16 * PAGE)))
    os.close(writer)
    return [os.splice(reader, full_writer, 9), os.splice(reader, full_writer, 9)]


@probe
def unmodelled_transfers():
    one, _other = socket.socketpair()
    reader, writer = os.pipe()
    os.write(writer, b'a')
    # The real answers to these three depend on the file system.
    fd = create('a', bytes(2 * PAGE))
    answer(os.pwritev, fd, [b'a'], 0, os.RWF_NOWAIT)
    for collapse_or_insert in 8, 32:
        call('fallocate', fd, collapse_or_insert, 0, PAGE)
    return [answer(os.splice, reader, one.fileno(), 1), answer(os.pwritev, writer, [b'a'], -1, os.RWF_DSYNC)]


main()
