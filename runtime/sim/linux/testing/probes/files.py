"""The status of files: times, owners, extended attributes, locks, and control requests."""
import fcntl
import os
import stat
import struct
import time

from children import raw
from file_times import await_tick, effect, times_of
from runner import answer, libc, main, probe

AT_FDCWD = -100
UTIME_NOW, UTIME_OMIT = 2**30 - 1, 2**30 - 2


def create(name='file'):
    descriptor = os.open(name, os.O_RDWR | os.O_CREAT, 0o644)
    os.pwrite(descriptor, b'text', 0)
    return descriptor


@probe
def new_files_have_the_time_of_their_creation():
    here = os.open('.', os.O_RDONLY)
    creators = {
        'open': lambda name: raw('open', name, os.O_CREAT, 0o644),
        'creat': lambda name: libc.creat(name, 0o644),
        'mkdir': os.mkdir,
        'mkdirat': lambda name: os.mkdir(name + b'/', dir_fd=here),
        'symlink': lambda name: os.symlink('.', name),
        'symlinkat': lambda name: os.symlink('.', name, dir_fd=here),
        'mknod': lambda name: raw('mknod', name, stat.S_IFREG | 0o644, 0),
        'mkfifo': os.mkfifo,
    }
    answers = {}
    for name, creator in creators.items():
        start = time.time_ns()
        _, folder_times = effect(['.'], creator, name.encode())
        end = time.time_ns()
        await_tick()
        answers[name] = [folder_times, [start < value <= end for value in times_of(os.lstat(name)).values()]]
    return answers


@probe
def file_without_a_name():
    start = time.time_ns()
    file, folder_times = effect(['.'], os.open, '.', os.O_TMPFILE | os.O_RDWR)
    return [folder_times, os.stat(file).st_mtime_ns > start, effect([file], os.chmod, f'/proc/self/fd/{file}', 0o600)]


@probe
def times_after_changes_of_content():
    file = create()
    return [
        effect([file, '.'], os.write, file, b'x'),
        effect([file], os.write, file, b''),
        effect([file], os.write, os.open('file', os.O_RDONLY), b'x'),
        effect([file], os.truncate, 'file', 1),
        effect([file], os.ftruncate, file, 2),
        effect([file], os.ftruncate, file, -1),
        effect([file], os.posix_fallocate, file, 0, 9000),
        effect([file, '.'], lambda: open('file', 'a').close()),
        effect([file, '.'], lambda: open('file', 'w').close()),
    ]


@probe
def only_the_first_read_after_a_change_sets_the_access_time():
    file = create()
    quiet = os.open('file', os.O_RDONLY | os.O_NOATIME)
    return [effect([file], os.read, each, 1) for each in [quiet, file, file]]


@probe
def times_after_changes_of_names():
    os.mkdir('sub')
    sub = os.open('sub', os.O_RDONLY)
    files = [create(), '.', sub]
    return [
        effect(files, os.link, 'file', 'second'),
        effect(files, lambda: os.link('file', 'third', dst_dir_fd=sub)),
        effect(files, os.rename, 'file', 'second'),
        effect(files, lambda: os.rename('second', 'moved', dst_dir_fd=sub)),
        effect(files, libc.renameat2, sub, b'moved', AT_FDCWD, b'back', 1),
        effect(files, os.rmdir, 'sub'),
        effect(files, lambda: os.unlink('third', dir_fd=sub)),
        effect(files, os.unlink, 'back'),
    ]


@probe
def times_after_changes_of_status():
    file, here, user = create(), os.open('.', os.O_RDONLY), os.getuid()
    os.symlink('file', 'link')
    return [
        effect([file], os.chmod, 'link', 0o600),
        effect([file], os.fchmod, file, 0o600),
        effect([file], lambda: os.chmod('file', 0o644, dir_fd=here)),
        effect([file], os.chown, 'link', user, -1),
        effect([file], os.lchown, 'link', user, -1),
        effect([file], os.fchown, file, -1, user),
        effect([file], lambda: os.chown('link', user, user, dir_fd=here, follow_symlinks=False)),
        effect([file], os.utime, file),
        effect([file], lambda: os.utime('link', follow_symlinks=False)),
    ]


@probe
def explicit_times():
    file = create()
    setters = [
        lambda: os.utime('file', ns=(1, 2_000_000_003)),
        lambda: os.utime(file, (0, -5)),
        lambda: raw('utime', b'file', struct.pack('2q', 6, 7)),
        lambda: raw('utimes', b'file', struct.pack('4q', 8, 9, 10, 11)),
        lambda: raw('futimesat', AT_FDCWD, b'file', struct.pack('4q', 12, 13, 14, 15)),
        lambda: raw('utimes', b'file', struct.pack('4q', 1, 10**6, 1, 0)),
    ]
    return [[answer(setter), os.stat(file).st_atime_ns, os.stat(file).st_mtime_ns] for setter in setters]


@probe
def omitted_times():
    file = create()
    pairs = [(UTIME_OMIT, UTIME_OMIT), (UTIME_NOW, UTIME_OMIT), (UTIME_OMIT, UTIME_NOW), (UTIME_OMIT, 5)]
    return [effect([file], libc.futimens, file, struct.pack('4q', 0, first, 0, second)) for first, second in pairs]


@probe
def all_calls_give_the_same_status():
    file = create()

    def agrees(name, argument):
        status = bytes(144)
        raw(name, argument, status)
        return struct.unpack_from('2Q72xq', status) == (os.stat(file).st_dev, os.stat(file).st_ino, os.stat(file)[stat.ST_MTIME])

    return [agrees('stat', b'file'), agrees('lstat', b'file'), agrees('fstat', file)]


@probe
def chown_of_a_missing_file():
    return [answer(os.chown, 'missing', 0, 0), answer(os.fchown, 99, -1, -1)]


@probe
def chown_to_another_user():
    return answer(os.fchown, create(), 0, 0)


@probe
def devices_cannot_be_created():
    return answer(os.mknod, 'null', stat.S_IFCHR | 0o600, os.makedev(1, 3))


@probe
def extended_attributes():
    file = create()
    return [
        [
            effect([file], lambda: os.setxattr(target, 'user.a', b'1', follow_symlinks=follows)),
            effect([file], lambda: os.getxattr(target, 'user.a', follow_symlinks=follows)),
            effect([file], lambda: os.removexattr(target, 'user.a', follow_symlinks=follows)),
            effect([file], lambda: os.removexattr(target, 'user.a', follow_symlinks=follows)),
        ]
        for target, follows in [('file', True), ('file', False), (file, True)]
    ]


@probe
def locks_wait_for_their_holder():
    def contend(lock):
        file = create()
        lock(file, fcntl.LOCK_EX)
        if os.fork() == 0:
            other = os.open('file', os.O_RDWR)
            lock(other, fcntl.LOCK_EX)
            os._exit(os.read(other, 1)[0])
        time.sleep(0.02)
        os.write(file, b'\7')
        lock(file, fcntl.LOCK_UN)
        return os.waitstatus_to_exitcode(os.wait()[1])

    return [contend(fcntl.flock), contend(fcntl.lockf)]


@probe
def unknown_requests():
    return [answer(fcntl.ioctl, create(), 0x7777), answer(fcntl.ioctl, 99, 0x7778), answer(fcntl.fcntl, create(), 7777)]


@probe
def lease():
    return answer(fcntl.fcntl, create(), fcntl.F_SETLEASE, fcntl.F_WRLCK)


main()
