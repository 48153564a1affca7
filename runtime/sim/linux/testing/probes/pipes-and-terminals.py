"""Named pipes and pseudo-terminals."""
import os
import select
import signal
import termios
import time
import tty

from runner import answer, libc, main, probe


def in_child(function):
    if os.fork() == 0:
        function()
        os._exit(0)


def exchange(reader_delay, writer_delay, text):
    def write():
        time.sleep(writer_delay)
        os.write(os.open('pipe', os.O_WRONLY | os.O_CREAT | os.O_TRUNC), text)
        os.unlink('pipe')

    os.mkfifo('pipe')
    in_child(write)
    time.sleep(reader_delay)
    with open('pipe', 'rb') as pipe:
        return [os.get_blocking(pipe.fileno()), len(pipe.read()), os.wait()[1]]


@probe
def reader_waits_for_a_writer():
    return [exchange(0, 0.03, text) for text in [b'', b'x', bytes(200_000)]]


@probe
def writer_waits_for_a_reader():
    return [exchange(0.03, 0, text) for text in [b'', b'x', bytes(200_000)]]


@probe
def opens_that_do_not_wait():
    os.mkfifo('pipe')
    answers = [answer(os.open, 'pipe', os.O_WRONLY | os.O_NONBLOCK)]
    reader = os.open('pipe', os.O_RDONLY | os.O_NONBLOCK)
    os.set_blocking(reader, True)
    answers += [os.read(reader, 1), select.select([reader], [], [], 0)[0] == []]
    os.set_blocking(reader, False)
    os.open('pipe', os.O_RDWR)
    return [*answers, answer(os.read, reader, 1), answer(os.open, 'pipe', os.O_CREAT | os.O_EXCL)]


@probe
def signal_interrupts_an_open():
    def interrupt(*_):
        raise TimeoutError()

    os.mkfifo('pipe')
    signal.signal(signal.SIGALRM, interrupt)

    def wait():
        signal.setitimer(signal.ITIMER_REAL, 0.02)
        os.open('pipe', os.O_RDONLY)

    return [answer(wait), answer(os.open, 'pipe', os.O_WRONLY | os.O_NONBLOCK)]


@probe
def signal_restarts_an_open():
    os.mkfifo('pipe')
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.siginterrupt(signal.SIGALRM, False)
    signal.setitimer(signal.ITIMER_REAL, 0.02)
    in_child(lambda: (time.sleep(0.05), os.write(os.open('pipe', os.O_WRONLY), b'x')))
    return os.read(libc.open(b'pipe', os.O_RDONLY), 1)


def read_exactly(descriptor, length):
    data = b''
    while len(data) < length:
        data += os.read(descriptor, length - len(data))
    return data


@probe
def terminal_edits_and_echoes_lines():
    master, slave = os.openpty()
    os.write(master, b'ab\x7fc\nd\n\x04')
    lines = [os.read(slave, 99) for _ in range(3)]
    return [os.ttyname(slave).startswith('/dev/pts/'), lines, read_exactly(master, 11)]


@probe
def terminal_passes_more_than_its_buffer():
    master, slave = os.openpty()
    in_child(lambda: os.write(slave, b'line\n' * 30_000))
    os.close(slave)
    return [read_exactly(master, 180_000) == b'line\r\n' * 30_000, answer(os.read, master, 1)]


@probe
def terminal_wakes_epoll():
    master, slave = os.openpty()
    poller = select.epoll()
    poller.register(master, select.EPOLLIN)
    in_child(lambda: os.write(slave, b'x'))
    return [events for _, events in poller.poll()]


@probe
def terminal_read_times_out():
    _, slave = os.openpty()
    tty.setraw(slave)
    settings = termios.tcgetattr(slave)
    settings[tty.CC][termios.VMIN], settings[tty.CC][termios.VTIME] = 0, 1
    termios.tcsetattr(slave, termios.TCSANOW, settings)
    return os.read(slave, 1)


@probe
def terminal_sends_signals():
    def signal_after(action):
        child, master = os.forkpty()
        if child == 0:
            for number in [signal.SIGINT, signal.SIGHUP]:
                signal.signal(number, signal.SIG_DFL)
            os.write(1, b'x')
            signal.pause()
        os.read(master, 1)
        time.sleep(0.02)
        action(master)
        return os.waitstatus_to_exitcode(os.wait()[1])

    return [signal_after(lambda master: os.write(master, b'\x03')), signal_after(os.close)]


main()
