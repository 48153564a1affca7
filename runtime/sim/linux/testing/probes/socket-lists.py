"""Probes of the lists of sockets in /proc/net, and of the links that lead from them to a process."""
import ctypes
import os
from socket import *

from connections import *
from runner import answer, checked, libc, main, probe


def inode_of(any_socket):
    return os.fstat(any_socket.fileno()).st_ino


def rows(name):
    """Returns the fields of each socket by its inode, which is 0 unless a process has the socket."""
    with open(f'/proc/net/{name}') as file:
        lines = [line.split() for line in file][1:]
    return {int(fields[9]): fields for fields in lines if fields[9] != '0'}


def listed(name, *sockets):
    """Returns the length of a list, and the addresses and the state of each socket."""
    settle()
    found = rows(name)
    return len(found), [found.get(inode_of(each), [])[1:4] for each in sockets]


@probe
def first_inode_is_long_enough_for_netstat():
    return inode_of(socket()) >= 10


@probe
def headers():
    return [open(f'/proc/self/net/{name}').readline().strip() for name in ['tcp', 'tcp6', 'udp', 'udp6']]


@probe
def listener():
    server = socket()
    server.bind((LOOPBACK, 2000))
    bound = rows('tcp')
    server.listen()
    fields = rows('tcp')[inode_of(server)]
    server.close()
    return bound, fields[:9], len(fields), rows('tcp')


@probe
def connection():
    server = create_server(('', 2010))
    client = create_connection((LOOPBACK, 2010), source_address=(LOOPBACK, 2011))
    settle()
    queues = rows('tcp')[inode_of(server)][4]
    accepted = server.accept()[0]
    established = listed('tcp', server, client, accepted)
    client.close()
    return queues, established, listed('tcp', server, accepted)


@probe
def handshake():
    server = create_server((LOOPBACK, 2020), backlog=0)
    queued = create_connection(server.getsockname())
    settle()
    client = nonblocking()
    client.bind((LOOPBACK, 2021))
    client.connect_ex(server.getsockname())
    return listed('tcp', client)


@probe
def both_families():
    local = create_server(('::1', 2032), family=AF_INET6)
    server = create_server(('::', 2030), family=AF_INET6, dualstack_ipv6=True)
    client = create_connection((LOOPBACK, 2030), source_address=(LOOPBACK, 2031))
    return listed('tcp6', local, server, server.accept()[0]), listed('tcp', client)


@probe
def datagram_sockets():
    def observe(name, family, address):
        unbound, bound, connected = sockets = [socket(family, SOCK_DGRAM) for _ in range(3)]
        bound.bind(('', 2040))
        connected.bind(('', 2041))
        connected.connect((address, 2040))
        return listed(name, *sockets)

    return observe('udp', AF_INET, LOOPBACK), observe('udp6', AF_INET6, '::1'), rows('udp')


@probe
def links_have_the_inode():
    folder = os.open('/proc', os.O_RDONLY)
    return [
        target.replace(str(os.fstat(fd).st_ino), 'INODE')
        for fd in [socket().detach(), socket(AF_UNIX).detach(), os.pipe()[0]]
        for target in [os.readlink(f'/proc/{os.getpid()}/fd/{fd}'), os.readlink(f'self/fd/{fd}', dir_fd=folder)]
    ]


@probe
def link_with_a_bad_buffer():
    path, buffer = b'/proc/self/fd/%d' % socket().detach(), ctypes.create_string_buffer(b'.' * 9)
    read = lambda *arguments: checked(libc.readlink(path, *arguments))
    return answer(read, buffer, 4), buffer.value, answer(read, buffer, 0), answer(read, None, 9)


@probe
def other_links():
    os.symlink('long' * 20, '1')
    return os.readlink('1'), answer(os.readlink, '2'), os.readlink(f'/proc/self/fd/{os.open("/dev/null", os.O_RDONLY)}')


main()
