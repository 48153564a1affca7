"""Child processes, threads, and raw system calls for probes."""
import ctypes
import os
import signal
import struct
import threading
import time

from runner import answer, checked, libc

# The calls that the C library does not make, or not in every version, with their numbers on x86-64 and on arm64.
NUMBERS = dict(
    fstat=(5, 80), nanosleep=(35, 101), accept=(43, 202), clone=(56, 220), gettimeofday=(96, 169), setrlimit=(160, 164),
    tkill=(200, 130), futex=(202, 98), timer_create=(222, 107), timer_settime=(223, 110), timer_gettime=(224, 108),
    timer_getoverrun=(225, 109), timer_delete=(226, 111), clock_gettime=(228, 113), ioprio_set=(251, 30),
    ioprio_get=(252, 31), faccessat=(269, 48), getcpu=(309, 168), getrandom=(318, 278), faccessat2=(439, 439),
)
# arm64 lacks these. The C library has functions of the same names, which make newer calls.
OLD_NUMBERS = dict(open=2, stat=4, lstat=6, select=23, creat=85, utime=132, mknod=133, time=201, utimes=235, futimesat=261)
IS_ARM64 = os.uname().machine == 'aarch64'


def raw(name, *arguments):
    """Returns the result of a system call, or the name of its error."""
    words = [ctypes.c_long(each) if isinstance(each, int) else each for each in arguments]
    if name not in OLD_NUMBERS:
        return c('syscall', NUMBERS[name][IS_ARM64], *words)
    return c(name, *words) if IS_ARM64 else c('syscall', OLD_NUMBERS[name], *words)


def c(name, *arguments):
    """Like `raw`, for a function of the C library."""
    return answer(checked, getattr(libc, name)(*arguments))


def longs(*values):
    return (ctypes.c_long * len(values))(*values)


def signal_set(*numbers):
    return struct.pack('Q120x', sum(1 << number - 1 for number in numbers))


def block(*numbers):
    signal.pthread_sigmask(signal.SIG_BLOCK, numbers)


def in_child(function, *arguments):
    """Returns the id of a process that exits with the function's result."""
    child = os.fork()
    if child == 0:
        os._exit(function(*arguments) or 0)
    return child


def in_thread(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def exit_code_of(child):
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def stat_fields(pid):
    """The indexes are the numbers in proc(5)."""
    with open(f'/proc/{pid}/stat') as file:
        return [None, *file.read().split()]


def await_sleep(pid):
    """Waits until a process or thread is in a system call that waits."""
    while stat_fields(pid)[3] != 'S':
        time.sleep(0.001)


def compute(seconds):
    end = time.thread_time() + seconds
    while time.thread_time() < end:
        pass
