"""Sets up and inspects sockets for probes."""
import errno
import select
import struct
import time
from socket import IPPROTO_TCP, SO_ERROR, SO_LINGER, SOL_SOCKET, TCP_INFO, create_connection, create_server, socket

LOOPBACK = '127.0.0.1'
ANY_PORT = (LOOPBACK, 0)
CLOSED_PORT = (LOOPBACK, 1999)


def settle():
    """Lets packets arrive. On Linux, those on loopback have arrived when the call that sends them returns."""
    time.sleep(0.002)


def pair():
    with create_server(ANY_PORT) as server:
        return create_connection(server.getsockname()), server.accept()[0]


def nonblocking():
    fresh = socket()
    fresh.setblocking(False)
    return fresh


def abort(connection):
    connection.setsockopt(SOL_SOCKET, SO_LINGER, struct.pack('ii', 1, 0))
    connection.close()


def events(descriptor):
    settle()
    poll = select.poll()
    poll.register(descriptor, select.POLLIN | select.POLLOUT | select.POLLRDHUP)
    bits = sum(bits for _, bits in poll.poll(0))
    return ' '.join(name for name in ['IN', 'OUT', 'ERR', 'HUP', 'RDHUP'] if bits & getattr(select, f'POLL{name}'))


def pending_error(any_socket):
    return errno.errorcode.get(any_socket.getsockopt(SOL_SOCKET, SO_ERROR), 'none')


def tcp_state(connection):
    settle()
    return connection.getsockopt(IPPROTO_TCP, TCP_INFO, 1)[0]
