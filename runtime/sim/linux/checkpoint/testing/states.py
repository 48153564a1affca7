"""
States of the kernel that a checkpoint must keep. Each function builds one, yields for the checkpoint, and then yields what it
observes. The arguments name the states.
"""
import ctypes
import fcntl
import json
import mmap
import os
import random
import resource
import select
import signal
import socket
import sys
import threading
import time
import zlib

libc = ctypes.CDLL(None, use_errno=True)


def outcome(call, *args):
    try:
        return call(*args)
    except OSError as error:
        return os.strerror(error.errno)


def create(path, data=b''):
    fd = os.open(path, os.O_CREAT | os.O_RDWR)
    os.write(fd, data)
    return fd


def in_child(work):
    child = os.fork()
    if child == 0:
        os._exit(work() or 0)
    return child


def files():
    os.mkdir('tree')
    for name in 'cabd':
        os.close(create(f'tree/{name}', name.encode()))
    os.rename('tree/c', 'tree/e')
    os.unlink('tree/d')
    os.link('tree/a', 'tree/hard')
    os.symlink('b', 'tree/soft')
    os.chmod('tree/b', 0o606)
    sparse = create('tree/sparse')
    os.pwrite(sparse, b'end', 1 << 20)
    deleted = create('deleted', b'still here')
    os.unlink('deleted')
    os.lseek(deleted, 6, os.SEEK_SET)
    shares_offset = os.dup(deleted)
    yield
    listing = [(name, tuple(os.lstat(f'tree/{name}'))) for name in os.listdir('tree')]
    reads = os.read(deleted, 2), os.read(shares_offset, 2), os.fstat(deleted).st_nlink
    yield listing, reads, os.lseek(sparse, 0, os.SEEK_DATA), os.fstat(create('new')).st_ino, os.listdir('/dev')


def trees():
    """Random trees, of which a restore can create some parts in place, and must stage the others."""
    choices, kept = random.Random(1), []
    for tree in range(40):
        os.mkdir(f'tree{tree}')
        folders, names = [f'tree{tree}'], []
        for step in range(12):
            path = f'{choices.choice(folders)}/{choices.randrange(100)}-{step}'
            action = choices.choice(['folder', 'file', 'file', 'pipe'] + ['rename', 'link', 'open'] * bool(names and tree % 2))
            if action == 'folder':
                os.mkdir(path, choices.choice([0o700, 0o2777]))
                folders.append(path)
            elif action == 'file':
                os.close(create(path, choices.randbytes(choices.choice([0, 5, 8192]))))
                os.chmod(path, choices.choice([0o600, 0o666]))
                names.append(path)
            elif action == 'pipe':
                os.mkfifo(path)
            elif action == 'rename':
                os.rename(names.pop(0), path)
                names.append(path)
            else:
                os.link(choices.choice(names), path)
            if action == 'open':
                kept.append(os.open(path, os.O_RDONLY))
                os.unlink(path)
    yield

    def listing(folder):
        for entry in os.scandir(folder):
            content = zlib.crc32(open(entry, 'rb').read()) if entry.is_file() else None
            yield entry.name, tuple(entry.stat()), list(listing(entry)) if entry.is_dir() else content
    yield [list(listing(f'tree{tree}')) for tree in range(40)], [tuple(os.fstat(fd)) for fd in kept]


def locks():
    fcntl.lockf(create('posix'), fcntl.LOCK_EX, 10, 5)
    fcntl.flock(create('whole'), fcntl.LOCK_SH)
    yield
    flags = fcntl.LOCK_EX | fcntl.LOCK_NB
    attempts = [(fcntl.lockf, create('whole'), flags), (fcntl.flock, create('whole'), flags)]
    attempts += [(fcntl.lockf, create('posix'), flags, 1, start) for start in (4, 5, 14, 15)]
    yield [os.waitpid(in_child(lambda: outcome(*each) is None), 0)[1] for each in attempts]


def queues():
    reader, writer = os.pipe()
    os.write(writer, b'in a pipe')
    os.close(writer)
    inode = os.fstat(reader).st_ino
    stream, datagrams, reset = (socket.socketpair(type=each) for each in (1, 2, 1))
    stream[0].send(b'half closed')
    stream[0].shutdown(socket.SHUT_WR)
    for message in b'one', b'', b'three':
        datagrams[0].send(message)
    reset[0].send(b'never read')
    reset[1].close()
    counter, semaphore = os.eventfd(0), os.eventfd(5, os.EFD_SEMAPHORE)
    os.eventfd_write(counter, 1 << 40)
    yield
    yield (
        [os.read(reader, 99), os.read(reader, 99), os.fstat(reader).st_ino == inode, os.get_inheritable(reader)],
        [stream[1].recv(99), stream[1].recv(99), stream[1].send(b'back')],
        [datagrams[1].recv(99) for _ in range(3)],
        [outcome(reset[0].recv, 1), os.eventfd_read(counter), os.eventfd_read(semaphore)],
    )


def listeners():
    names = ['/tmp/absolute', 'relative', '\0abstract']
    servers = [socket.create_server(name, family=socket.AF_UNIX) for name in names]
    tcp = socket.create_server(('127.0.0.1', 80))
    waiting = socket.create_connection(('127.0.0.1', 80))
    waiting.send(b'before')
    yield
    yield [(each.getsockname(), socket.socket(socket.AF_UNIX).connect_ex(name)) for each, name in zip(servers, names)], tcp.accept()[0].recv(9)


def socket_lists():
    seen = socket.create_server(('127.0.0.1', 81))
    before = open('/proc/net/tcp').read()
    unseen = socket.create_server(('127.0.0.1', 82))
    yield
    links = [os.readlink(f'/proc/self/fd/{each.fileno()}') for each in (seen, unseen)]
    yield before, links, open('/proc/net/tcp').read()


def edges():
    epoll = select.epoll()
    seen, late, early, once = pipes = [os.pipe() for _ in range(4)]
    for each in pipes:
        epoll.register(each[0], select.EPOLLIN | (select.EPOLLONESHOT if each is once else select.EPOLLET))
    for each in seen, once:
        os.write(each[1], b'x')
    epoll.poll(0)
    for each in early, late:
        os.write(each[1], b'x')
    yield
    yield epoll.poll(0), epoll.poll(0)


def memory():
    private = mmap.mmap(-1, 1 << 16, flags=mmap.MAP_PRIVATE)
    private.write(b'x' * len(private))
    copied = mmap.mmap(create('copied', b'y' * 8192), 8192, flags=mmap.MAP_PRIVATE)
    copied[:4096] = bytes(4096)
    memory_file = os.memfd_create('file')
    os.write(memory_file, b'memfd')
    view = mmap.mmap(memory_file, 5)
    libc.shmat.restype = ctypes.c_void_p
    libc.shmctl(libc.shmget(0, 1, 0o600), 0, None)
    segment = libc.shmat(libc.shmget(42, 4096, 0o1600), None, 0)
    ctypes.memmove(segment, b'segment', 7)
    libc.sbrk.restype = ctypes.c_void_p
    yield
    private.madvise(mmap.MADV_DONTNEED, 0, 4096)
    view[0:1] = b'M'
    ids = libc.shmget(42, 0, 0), libc.shmget(0, 1, 0o600)
    yield private[4095:4097], copied[4095:4097], os.pread(memory_file, 9, 0), ctypes.string_at(segment), ids, libc.sbrk(0)


def image_pages():
    part, wipe_on_fork = 1 << 17, 18
    areas = [mmap.mmap(-1, 3 * part, flags=mmap.MAP_PRIVATE) for _ in range(7)]
    grown, shrunk, discarded, freed, wiped, inherited, protected = areas
    for each in areas:
        each[:part] = each[-part:] = b'x' * part
    address = ctypes.c_void_p(ctypes.addressof(ctypes.c_char.from_buffer(protected)))
    libc.mprotect(address, part, 0)
    yield
    grown[0:1] = b'y'
    shrunk.resize(part // 2)
    discarded.madvise(mmap.MADV_DONTNEED, mmap.PAGESIZE, 2 * part + 1)
    for each in grown, shrunk, discarded:
        each.resize(4 * part)
    freed.madvise(mmap.MADV_FREE, 0, part)
    freed[:part] = b'y' * part
    wiped.madvise(wipe_on_fork)
    protected.madvise(mmap.MADV_DONTNEED, 0, 4096)
    libc.mprotect(address, part, mmap.PROT_READ)
    child = in_child(lambda: inherited.madvise(mmap.MADV_DONTNEED) or inherited[0] + wiped[0])
    yield os.waitpid(child, 0), [each[::4096] for each in areas]


def maps():
    yield
    yield [line for line in open('/proc/self/maps') if 'image' in line or '/' not in line]


def processes():
    shared = mmap.mmap(-1, 4096)
    shared.write(b'parent ')
    reader, writer = os.pipe()

    def leader():
        os.setsid()
        os.chdir('/tmp')
        os.umask(0o27)
        resource.setrlimit(resource.RLIMIT_NOFILE, (500, 600))
        os.read(reader, 1)
        shared.write(repr((os.getsid(0), os.getcwd(), os.umask(0), resource.getrlimit(resource.RLIMIT_NOFILE))).encode())

    children = [in_child(leader), in_child(lambda: 7), in_child(lambda: os.kill(os.getpid(), signal.SIGTERM))]
    descriptor = os.pidfd_open(children[0])
    yield
    os.write(writer, b'x')
    select.select([descriptor], [], [])
    yield [os.waitpid(each, 0) for each in [*children, in_child(lambda: 0)]], shared[:].rstrip(b'\0')


def threads():
    events, go = [], threading.Event()

    def wait():
        go.wait()
        events.append(threading.get_native_id())

    waiter, sleeper = threading.Thread(target=wait), threading.Timer(20, lambda: events.append(int(time.monotonic())))
    waiter.start()
    sleeper.start()
    signal.signal(signal.SIGUSR1, lambda number, _: events.append(number))
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    signal.pthread_kill(threading.get_ident(), signal.SIGUSR1)
    yield
    go.set()
    sleeper.join()
    signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGUSR1])
    yield events, os.urandom(4)


def thread_settings():
    """Each thread has its own signal stack and name."""
    stack_t, set_name, get_name = ctypes.c_size_t * 3, 15, 16
    observed, go = {}, threading.Event()

    def keep(size):
        memory, stack, name = ctypes.create_string_buffer(size), stack_t(), ctypes.create_string_buffer(16)
        assert libc.sigaltstack(stack_t(ctypes.addressof(memory), 0, size), None) == 0
        libc.prctl(set_name, b'stack %d' % size)
        go.wait()
        libc.sigaltstack(None, stack)
        libc.prctl(get_name, name)
        observed[size] = stack[0] == ctypes.addressof(memory), stack[1:], name.value

    sizes = [2**16, 2**17]
    keepers = [threading.Thread(target=keep, args=[size]) for size in sizes]
    for keeper in keepers:
        keeper.start()
    yield
    go.set()
    for keeper in keepers:
        keeper.join()
    yield [observed[size] for size in sizes]


def restarted_call():
    reader, writer = os.pipe()
    counts = []
    signal.signal(signal.SIGUSR2, lambda *_: None)
    signal.siginterrupt(signal.SIGUSR2, False)
    thread = threading.Thread(target=lambda: counts.append(libc.read(reader, ctypes.create_string_buffer(9), 9)))
    thread.start()
    yield
    signal.pthread_kill(thread.ident, signal.SIGUSR2)
    time.sleep(1)
    os.write(writer, b'abc')
    thread.join()
    yield counts


def timers():
    timer = ctypes.c_void_p()
    libc.timer_create(time.CLOCK_MONOTONIC, None, ctypes.byref(timer))
    signal.alarm(1000)
    os.nice(3)
    yield
    yield libc.timer_delete(timer), signal.alarm(0), os.nice(0), time.process_time_ns()


def passed_descriptor():
    sender, receiver = socket.socketpair()
    socket.send_fds(sender, [b'x'], [1])
    yield
    yield socket.recv_fds(receiver, 1, 1)[:2]


def io_signals():
    received = []
    signal.signal(signal.SIGIO, lambda number, _: received.append(signal.Signals(number).name))
    channels = [os.pipe(), [end.detach() for end in socket.socketpair()]]
    for reader, _ in channels:
        fcntl.fcntl(reader, fcntl.F_SETOWN, os.getpid())
        fcntl.fcntl(reader, fcntl.F_SETFL, os.O_ASYNC)
    yield
    for _, writer in channels:
        received.append('write')
        os.write(writer, b'x')
        time.sleep(1)
    yield received


def chosen_io_signal():
    received = []
    signal.signal(signal.SIGUSR1, lambda number, _: received.append(number))
    reader, writer = os.pipe()
    fcntl.fcntl(reader, fcntl.F_SETOWN, os.getpid())
    fcntl.fcntl(reader, fcntl.F_SETSIG, signal.SIGUSR1)
    fcntl.fcntl(reader, fcntl.F_SETFL, os.O_ASYNC)
    yield
    os.write(writer, b'x')
    time.sleep(1)
    yield received


def folder_notifications():
    received = []
    signal.signal(signal.SIGIO, lambda number, _: received.append(number))
    fcntl.fcntl(os.open('.', os.O_RDONLY), fcntl.F_NOTIFY, fcntl.DN_CREATE)
    yield
    os.mkdir('noticed')
    time.sleep(1)
    yield received


def project_files():
    os.unlink('real/replaced')
    replaced, kept = create('real/replaced', b'new'), os.open('real/kept', os.O_RDONLY)
    os.mkdir('real/added')
    yield
    listing = [(name, tuple(os.stat(f'real/{name}'))) for name in os.listdir('real')]
    yield listing, os.pread(replaced, 9, 0), os.read(kept, 9)


def changed_project_files():
    log = os.open('changed/log', os.O_RDWR | os.O_APPEND)
    os.write(log, b' before')
    os.utime('changed/touched')
    os.link('changed/linked', 'changed/link')
    os.rename('changed/folder', 'changed/moved')
    paths = [f'changed/{name}' for name in ('log', 'touched', 'linked', 'link', 'moved/inner')]
    numbers = [os.stat(path).st_ino for path in paths]
    yield
    os.write(log, b' after')
    assert numbers == [os.stat(path).st_ino for path in paths]
    yield [(tuple(os.stat(path)), open(path).read()) for path in paths], tuple(os.fstat(log))


states = {name: globals()[name]() for name in sys.argv[1:]}
for state in states.values():
    next(state)
time.sleep(10)
print(json.dumps({name: repr(next(state)) for name, state in states.items()}))
