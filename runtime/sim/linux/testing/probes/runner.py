"""Runs probes, which are functions that make system calls and return what they observed as JSON.

A file of probes marks them with `@probe` and ends with `main()`. `python3 FILE [NAME...]` prints Linux's answers.
"""
import ctypes
import errno
import fcntl
import json
import os
import signal
import socket
import struct
import sys

NOBODY = 65534
PATIENCE_SECONDS = 60

libc = ctypes.CDLL(None, use_errno=True)
probes = {}


def probe(function):
    probes[function.__name__] = function
    return function


def answer(function, *arguments):
    """Returns the function's result, 'ok' in place of None, or the name of its error."""
    try:
        result = function(*arguments)
    except OSError as error:
        return errno.errorcode.get(error.errno, 'timeout')
    return 'ok' if result is None else result


def checked(result):
    """Raises the error of a call through `libc`."""
    if result < 0:
        raise OSError(ctypes.get_errno(), 'a call failed')
    return result


def isolate():
    """Makes a real process resemble a simulated one: an unprivileged user with a network of its own."""
    CLONE_NEWUSER, CLONE_NEWNET, SIOCSIFFLAGS, IFF_UP, CAPABILITY_VERSION = 0x10000000, 0x40000000, 0x8914, 1, 0x20080522
    maps = {'setgroups': 'deny', 'uid_map': f'{NOBODY} {os.getuid()} 1', 'gid_map': f'{NOBODY} {os.getgid()} 1'}
    checked(libc.unshare(CLONE_NEWUSER | CLONE_NEWNET))
    for name, text in maps.items():
        with open(f'/proc/self/{name}', 'w') as file:
            file.write(text)
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack('16sH22x', b'lo', IFF_UP))
    checked(libc.capset(struct.pack('Ii', CAPABILITY_VERSION, 0), bytes(24)))


def report(name, **fields):
    print(json.dumps({'name': name, **fields}, default=lambda data: data.decode('latin1')), flush=True)


def run(name):
    """Runs a probe in a process and an empty folder of its own."""
    child = os.fork()
    if child == 0:
        os.mkdir(name)
        os.chdir(name)
        signal.alarm(PATIENCE_SECONDS)
        report(name, answer=answer(probes[name]))
        os._exit(0)
    code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    if code != 0:
        report(name, failure='hangs' if code == -signal.SIGALRM else f'exits with {code}')


def main():
    if 'IS_SIMULATED' not in os.environ:
        isolate()
    for name in sys.argv[1:] or probes:
        run(name)
