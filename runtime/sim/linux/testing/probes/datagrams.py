"""Probes of UDP sockets and of network interfaces."""
import fcntl
import os
import struct
import termios
from socket import *

from connections import *
from runner import answer, checked, libc, main, probe


def udp(address=ANY_PORT, option=None):
    fresh = socket(type=SOCK_DGRAM)
    if option is not None:
        fresh.setsockopt(SOL_SOCKET, option, 1)
    fresh.bind(address)
    return fresh


def connected_to(address):
    sender = udp()
    sender.connect(address)
    return sender


@probe
def invalid_calls():
    one = udp()
    calls = [(one.listen,), (one.accept,), (one.bind, ANY_PORT), (one.send, b'x'), (one.sendto, bytes(66000), CLOSED_PORT)]
    return [answer(*call) for call in calls], answer(udp, one.getsockname(), SO_REUSEADDR)


@probe
def truncation():
    receiver = udp()
    sender = connected_to(receiver.getsockname())
    os.write(sender.fileno(), b'first')
    os.writev(sender.fileno(), [b'sec', b'ond'])
    sender.sendmsg([b'third'])
    settle()
    length = struct.unpack('i', fcntl.ioctl(receiver, termios.FIONREAD, bytes(4)))
    peeked = receiver.recv_into(bytearray(1), 1, MSG_PEEK | MSG_TRUNC)
    return length, peeked, receiver.recvmsg(2)[:3], os.read(receiver.fileno(), 4), os.readv(receiver.fileno(), [bytearray(9)])


@probe
def refusal():
    sender = connected_to(CLOSED_PORT)
    return sender.send(b'x'), answer(sender.recv, 1), events(sender), pending_error(sender)


@probe
def poll_after_a_refusal():
    sender = connected_to(CLOSED_PORT)
    sender.send(b'x')
    return events(sender)


@probe
def disconnect():
    receiver = udp((LOOPBACK, 3000))
    receiver.connect(CLOSED_PORT)
    udp().sendto(b'filtered', receiver.getsockname())
    settle()
    checked(libc.connect(receiver.fileno(), bytes(16), 16))
    udp().sendto(b'received', receiver.getsockname())
    return answer(receiver.getpeername), receiver.recv(9)


@probe
def shutdown():
    one = udp()
    return answer(one.shutdown, SHUT_RDWR), one.recvfrom(1), answer(one.sendto, b'x', CLOSED_PORT)


@probe
def reuse_port_spreads_senders():
    first = udp(option=SO_REUSEPORT)
    second = udp(first.getsockname(), SO_REUSEPORT)
    for _ in range(40):
        udp().sendto(b'x', first.getsockname())
    return events(first), events(second)


@probe
def other_port_of_the_name_server():
    receiver = udp(('127.0.0.11', 0))
    udp().sendto(b'not a query', receiver.getsockname())
    settle()
    return answer(receiver.recv, 20, MSG_DONTWAIT)


@probe
def broadcast_needs_its_option():
    return udp().sendto(b'x', ('127.255.255.255', 1999))


@probe
def joined_datagram():
    receiver = udp()
    sender = connected_to(receiver.getsockname())
    sender.send(b'a', MSG_MORE)
    sender.send(b'b')
    return receiver.recv(9)


@probe
def interface_names():
    return if_nameindex()[0], if_indextoname(1), if_nametoindex('lo'), answer(if_indextoname, 99)


main()
