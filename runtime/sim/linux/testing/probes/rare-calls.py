"""Probes of the handled calls that the other probes do not need."""
import ctypes
import fcntl
import os
import socket
import struct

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


@probe
def several_datagrams_in_one_call():
    def transfer(name, texts, *rest):
        buffers = [ctypes.create_string_buffer(text, len(text)) for text in texts]
        vectors = [longs(ctypes.addressof(each), len(each)) for each in buffers]
        headers = ctypes.create_string_buffer(b''.join(struct.pack('16xPQ32x', ctypes.addressof(each), 1) for each in vectors))
        count = c(name, udp.fileno(), headers, len(texts), *rest)
        return count, list(struct.iter_unpack('56xI4x', headers.raw[:-1])), [each.value for each in buffers]

    udp, marker = socket.socket(type=socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
    for each in udp, marker:
        each.bind(('127.0.0.1', 0))
    udp.connect(udp.getsockname())
    sent = transfer('sendmmsg', [b'a', b'bc'], 0)
    # The datagrams have arrived once a later one has.
    udp.sendto(b'', marker.getsockname())
    marker.recv(1)
    return sent, transfer('recvmmsg', [bytes(4)] * 3, socket.MSG_DONTWAIT, None)


main()
