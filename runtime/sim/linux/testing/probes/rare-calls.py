"""Probes of the handled calls that the other probes do not need."""
import ctypes
import fcntl
import os
import socket
import struct
import time

from children import *
from runner import answer, main, probe


@probe
def accept_without_flags():
    listener = socket.create_server(('127.0.0.1', 0))
    client = socket.create_connection(listener.getsockname())
    client.send(b'x')
    accepted = raw('accept', listener.fileno(), 0, 0)
    return os.read(accepted, 1), os.get_inheritable(accepted)


@probe
def creat_truncates():
    os.write(raw('creat', b'file', 0o600), b'old')
    file, direct, through_library = raw('creat', b'file', 0o644), longs(*[0] * 18), longs(*[0] * 18)
    answers = raw('fstat', file, direct), c('stat', b'file', through_library), direct[:] == through_library[:]
    return answers, os.fstat(file).st_size, os.fstat(file).st_mode


def wait_for_lock(lock):
    holder = open('lock', 'w')
    lock(holder, fcntl.LOCK_EX)
    is_busy = exit_code_of(in_child(lambda: answer(lock, open('lock', 'w'), fcntl.LOCK_EX | fcntl.LOCK_NB) == 'EAGAIN'))
    waiter = in_child(lambda: lock(open('lock', 'w'), fcntl.LOCK_EX))
    await_sleep(waiter)
    lock(holder, fcntl.LOCK_UN)
    return is_busy, exit_code_of(waiter)


@probe
def locks_wait():
    return wait_for_lock(fcntl.flock), wait_for_lock(fcntl.lockf)


def transfer(name, own, texts, *rest):
    """Calls sendmmsg or recvmmsg. Returns the result, and the length and the content of each message."""
    buffers = [ctypes.create_string_buffer(text, len(text)) for text in texts]
    vectors = [longs(ctypes.addressof(each), len(each)) for each in buffers]
    headers = ctypes.create_string_buffer(b''.join(struct.pack('16xPQ32x', ctypes.addressof(each), 1) for each in vectors))
    count = c(name, own.fileno(), headers, len(texts), *rest)
    return count, list(struct.iter_unpack('56xI4x', headers.raw[:-1])), [each.value for each in buffers]


def exchange_datagrams(sender, receiver):
    sent = transfer('sendmmsg', sender, [b'a', b'bc'], 0)
    time.sleep(0.02)
    return sent, transfer('recvmmsg', receiver, [bytes(4)] * 3, socket.MSG_DONTWAIT, None)


@probe
def several_udp_datagrams_in_one_call():
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind(('127.0.0.1', 0))
    udp.connect(udp.getsockname())
    return exchange_datagrams(udp, udp)


@probe
def several_unix_datagrams_in_one_call():
    return exchange_datagrams(*socket.socketpair(type=socket.SOCK_DGRAM))


main()
