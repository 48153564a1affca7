"""Probes of TCP sockets."""
import itertools
import os
import select
import signal
import struct
import threading
import time
from socket import *

from connections import *
from runner import answer, checked, libc, main, probe


def in_background(function, *arguments):
    """Returns a function that waits for the answer."""
    answers = []
    thread = threading.Thread(target=lambda: answers.append(answer(function, *arguments)))
    thread.start()
    return lambda: thread.join() or answers[0]


def with_option(option, family=AF_INET):
    fresh = socket(family)
    if option is not None:
        fresh.setsockopt(SOL_SOCKET, option, 1)
    return fresh


def full_listener():
    """Returns a listener that drops further handshakes, and the connection that fills its queue."""
    server = create_server(ANY_PORT, backlog=0)
    queued = create_connection(server.getsockname())
    settle()
    return server, queued


def set_timeout(any_socket, option):
    any_socket.setsockopt(SOL_SOCKET, option, struct.pack('ll', 0, 20_000))


def send_forever(connection):
    while True:
        connection.send(bytes(65536))


def basic_answers(any_socket):
    calls = [(any_socket.recv, 1), (any_socket.send, b'x'), (any_socket.getpeername,)]
    return [events(any_socket), tcp_state(any_socket), *(answer(*call) for call in calls)]


# States.


@probe
def new_socket():
    fresh = socket()
    return basic_answers(fresh), answer(fresh.accept), answer(fresh.shutdown, SHUT_WR), fresh.getsockname()


@probe
def listening_socket():
    server = create_server(ANY_PORT)
    return basic_answers(server), answer(server.connect, CLOSED_PORT), server.getsockopt(SOL_SOCKET, SO_ACCEPTCONN)


@probe
def connecting_socket():
    server, queued = full_listener()
    client = nonblocking()
    attempts = [answer(client.connect, server.getsockname()) for _ in range(2)]
    return attempts, basic_answers(client), answer(client.shutdown, SHUT_RDWR), pending_error(client)


@probe
def connected_socket():
    near, far = pair()
    return events(near), tcp_state(near), answer(near.listen), answer(near.accept), answer(near.connect, CLOSED_PORT)


@probe
def refused_socket():
    client = nonblocking()
    return answer(client.connect, CLOSED_PORT), events(client), pending_error(client), basic_answers(client)


@probe
def socket_after_both_shutdowns():
    near, far = pair()
    name = near.getsockname()
    near.shutdown(SHUT_WR)
    half_closed = tcp_state(far), events(far)
    far.shutdown(SHUT_WR)
    return half_closed, basic_answers(near), near.getsockname() == name, near.getsockopt(IPPROTO_TCP, TCP_NODELAY)


# Ports and addresses.


@probe
def sharing_a_port():
    answers = []
    options = [None, SO_REUSEADDR, SO_REUSEPORT]
    for first_option, second_option, listens in itertools.product(options, options, [False, True]):
        with with_option(first_option) as first, with_option(second_option) as second:
            first.bind(ANY_PORT)
            if listens:
                first.listen()
            answers.append(answer(second.bind, first.getsockname()))
    return answers


@probe
def second_listener_on_a_port():
    first, second = with_option(SO_REUSEADDR), with_option(SO_REUSEADDR)
    first.bind(ANY_PORT)
    second.bind(first.getsockname())
    return answer(first.listen), answer(second.listen), answer(first.close), answer(second.listen)


@probe
def port_is_free_after_the_last_close():
    first = socket()
    first.bind(ANY_PORT)
    name, duplicate = first.getsockname(), first.dup()
    first.close()
    for _ in range(600):
        socket().close()
    return answer(socket().bind, name), answer(duplicate.close), answer(socket().bind, name)


def socket_for(host, is_ipv6_only=False):
    fresh = socket(AF_INET6 if ':' in host else AF_INET)
    if is_ipv6_only:
        fresh.setsockopt(IPPROTO_IPV6, IPV6_V6ONLY, 1)
    return fresh


@probe
def addresses_that_a_listener_covers():
    hosts = ['0.0.0.0', LOOPBACK, '127.0.0.2', '::', '::1', '::ffff:127.0.0.1']
    answers = {}
    for port, (host, is_ipv6_only) in enumerate([*((host, False) for host in hosts), ('::', True)], 3000):
        server = socket_for(host, is_ipv6_only)
        server.bind((host, port))
        server.listen()
        binds = [answer(socket_for(other).bind, (other, port)) for other in hosts]
        peers = [answer(lambda: socket_for(other).connect((other, port)) or server.accept()[1][0]) for other in hosts]
        answers[f'{host} {is_ipv6_only}'] = binds, peers
    return answers


@probe
def connection_keeps_its_bound_address():
    server = create_server(ANY_PORT)
    client = create_connection(server.getsockname(), source_address=('127.0.0.3', 3100))
    return client.getsockname(), server.accept()[1], answer(client.bind, ANY_PORT)


@probe
def reuse_port_spreads_connections():
    first = create_server(ANY_PORT, reuse_port=True)
    second = create_server(first.getsockname(), reuse_port=True)
    clients = [create_connection(first.getsockname()) for _ in range(40)]
    return events(first), events(second)


@probe
def port_in_time_wait():
    near, far = pair()
    name = near.getsockname()
    near.close()
    far.recv(1)
    far.close()
    settle()
    socket().bind(name)


@probe
def privileged_port():
    socket().bind((LOOPBACK, 80))


# Handshakes.


@probe
def full_backlog_delays_a_handshake():
    server, queued = full_listener()
    client = nonblocking()
    client.connect_ex(server.getsockname())
    before = events(client)
    server.accept()
    client.setblocking(True)
    return before, client.send(b'x'), server.accept()[0].recv(1)


@probe
def connect_again_after_a_refusal():
    server, client = socket(), socket()
    server.bind(ANY_PORT)
    set_timeout(client, SO_RCVTIMEO)
    refusals = [answer(client.connect, server.getsockname()) for _ in range(2)]
    server.listen()
    client.connect(server.getsockname())
    return refusals, client.get_inheritable(), answer(client.recv, 1), client.send(b'x'), server.accept()[0].recv(1)


@probe
def connect_again_in_an_epoll_set():
    server, client, epoll = create_server(ANY_PORT), socket(), select.epoll()
    epoll.register(client, select.EPOLLOUT)
    attempts = [answer(client.connect, address) for address in [CLOSED_PORT, server.getsockname()]]
    return attempts, epoll.poll() == [(client.fileno(), select.EPOLLOUT)], answer(epoll.unregister, client)


@probe
def connect_again_with_a_duplicate():
    client = socket()
    duplicate = client.dup()
    return [answer(client.connect, CLOSED_PORT) for _ in range(2)]


@probe
def poll_after_connect_has_returned_a_refusal():
    client = socket()
    client.connect_ex(CLOSED_PORT)
    return events(client)


@probe
def edge_triggered_connect():
    server, client, epoll = create_server(ANY_PORT), nonblocking(), select.epoll()
    epoll.register(client, select.EPOLLOUT | select.EPOLLET)
    before = epoll.poll()[0][1]
    client.connect_ex(server.getsockname())
    return before, epoll.poll()[0][1]


@probe
def shutdown_ends_a_blocked_accept():
    server = create_server(ANY_PORT)
    accepted = in_background(server.accept)
    time.sleep(0.02)
    server.shutdown(SHUT_RDWR)
    return accepted(), answer(create_connection, server.getsockname())


# Endings.


@probe
def close_with_unread_data_resets():
    near, far = pair()
    near.send(b'unread')
    far.send(b'y')
    settle()
    far.close()
    return basic_answers(near), basic_answers(near)


@probe
def close_without_lingering_resets():
    near, far = pair()
    abort(far)
    return basic_answers(near)


@probe
def closed_listener_resets_its_queue():
    server, queued = full_listener()
    server.close()
    return basic_answers(queued)


@probe
def disconnect_resets():
    near, far = pair()
    checked(libc.connect(near.fileno(), bytes(16), 16))
    return answer(near.recv, 1), answer(near.recv, 1), basic_answers(far)


@probe
def write_to_closed_peer():
    near, far = pair()
    far.close()
    return events(near), near.send(b'x'), basic_answers(near)


@probe
def reset_ends_a_blocked_write_with_unread_input():
    near, far = pair()
    set_timeout(far, SO_SNDTIMEO)
    answer(send_forever, far)
    sent = in_background(send_forever, near)
    time.sleep(0.1)
    abort(far)
    return sent() in ['ECONNRESET', 'EPIPE']


@probe
def poll_after_shutdown_and_reset():
    near, far = pair()
    near.shutdown(SHUT_WR)
    abort(far)
    return events(near), pending_error(near)


@probe
def data_after_shutdown_for_reading():
    near, far = pair()
    near.shutdown(SHUT_RD)
    far.send(b'x')
    settle()
    return near.recv(1)


@probe
def broken_pipe_signal():
    signals = []
    signal.signal(signal.SIGPIPE, lambda *_: signals.append(1))
    return [(answer(socket().send, b'x', flags), len(signals)) for flags in [MSG_NOSIGNAL, 0]]


# Timeouts.


@probe
def timeouts_expire():
    server, queued = full_listener()
    client = socket()
    for any_socket, option in itertools.product([server, client], [SO_RCVTIMEO, SO_SNDTIMEO]):
        set_timeout(any_socket, option)
    connected = answer(client.connect, server.getsockname())
    client.close()
    near, far = pair()
    set_timeout(near, SO_SNDTIMEO)
    set_timeout(far, SO_RCVTIMEO)
    return connected, answer(far.recv, 1), answer(send_forever, near)


@probe
def accepted_socket_inherits_options():
    server = create_server(ANY_PORT)
    set_timeout(server, SO_RCVTIMEO)
    server.setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1)
    client = create_connection(server.getsockname())
    accepted = server.accept()[0]
    return answer(server.accept), answer(accepted.recv, 1), accepted.getsockopt(SOL_SOCKET, SO_KEEPALIVE)


@probe
def user_timeout_ends_a_blocked_write():
    near, far = pair()
    near.setsockopt(IPPROTO_TCP, TCP_USER_TIMEOUT, 100)
    send_forever(near)


# Data.


@probe
def addresses_in_reads_and_writes():
    near, far = pair()
    sent = near.sendto(b'ab', CLOSED_PORT), near.sendmsg([b'c', b'd'], [], 0, CLOSED_PORT)
    settle()
    return sent, far.recvfrom(1, MSG_PEEK), far.recvmsg(2), far.recvfrom(2, MSG_WAITALL)


@probe
def data_arrives_during_the_write():
    near, far = pair()
    arrivals = 0
    for _ in range(10):
        near.send(b'x')
        arrivals += len(select.select([far], [], [], 0)[0])
        far.recv(1)
    return arrivals > 5


@probe
def empty_special_queues():
    near, far = pair()
    near.send(b'x')
    return [answer(far.recv, 1, flags) for flags in [MSG_OOB, MSG_ERRQUEUE, 0, MSG_DONTWAIT]]


@probe
def unusual_flags():
    near, far = pair()
    near.send(b'x')
    sends = [answer(near.send, b'x', flags) for flags in [MSG_OOB, MSG_FASTOPEN]]
    near.close()
    return *sends, far.recv(2, MSG_WAITALL | MSG_PEEK), answer(far.recv_into, bytearray(1), 1, MSG_TRUNC)


@probe
def calls_that_need_not_wait():
    reader, writer = os.pipe()
    return answer(os.write, reader, b'x'), answer(os.read, writer, 1), os.read(reader, 0)


def file_with(data):
    file = os.open('file', os.O_CREAT | os.O_RDWR)
    os.pwrite(file, data, 0)
    return file


@probe
def sendfile_offsets():
    file, (near, far), (reader, writer) = file_with(b'0123456789'), pair(), os.pipe()
    counts = [os.sendfile(near.fileno(), file, offset, 3) for offset in [None, 8, None, 20]]
    piped = os.sendfile(writer, file, None, 99), os.read(reader, 99)
    fresh = socket()
    errors = [answer(os.sendfile, *ends, 0, 1) for ends in [(fresh.fileno(), file), (writer, 99), (reader, file)]]
    return counts, far.recv(8, MSG_WAITALL), piped, errors


@probe
def sendfile_of_more_than_the_buffers():
    data = bytes(range(251)) * 8000
    file, (near, far) = file_with(data), pair()
    received = in_background(far.recv, 2 * len(data), MSG_WAITALL)
    blocking = os.sendfile(near.fileno(), file, 0, len(data))
    near.settimeout(50)
    return blocking, near.sendfile(open(file, 'rb')), received() == 2 * data


def used_pair():
    """Returns nonblocking ends that have exchanged data, so that the supervisor recognizes them and carries their data itself."""
    ends = pair()
    for sender, receiver in [ends, ends[::-1]] * 2:
        sender.setblocking(False)
        sender.send(b'x')
        settle()
        receiver.recv(1)
    return ends


@probe
def used_connection_keeps_its_order_beyond_the_buffers():
    near, far = used_pair()
    parts = [bytes([number]) * (1 + number * 997) for number in range(100)]
    far.setblocking(True)
    near.setblocking(True)
    received = in_background(lambda: time.sleep(0.05) or b''.join(iter(lambda: far.recv(30_000), b'')))
    for part in parts:
        near.sendall(part)
    near.close()
    return received() == b''.join(parts)


@probe
def used_connection_after_its_peer_has_gone():
    def answers(end):
        near, far = used_pair()
        end(near, far)
        return [settle() or answer(*call) for call in [(near.recv, 1), (near.send, b'x'), (near.send, b'x')]]

    def close_with_unread_data(near, far):
        near.send(b'x')
        settle()
        far.close()

    return answers(lambda near, far: far.close()), answers(lambda near, far: abort(far)), answers(close_with_unread_data)


@probe
def used_descriptor_that_becomes_blocking():
    near, far = used_pair()
    before = answer(os.read, near.fileno(), 1)
    os.set_blocking(os.dup(near.fileno()), True)
    received = in_background(os.read, near.fileno(), 1)
    settle()
    far.send(b'y')
    return before, received()


@probe
def used_descriptor_that_is_replaced():
    (near, far), (reader, writer) = used_pair(), os.pipe()
    number = near.detach()
    os.dup2(reader, number)
    received = in_background(os.read, number, 1)
    settle()
    os.write(writer, b'y')
    from_pipe = received()
    os.dup2(nonblocking().detach(), number)
    unconnected = answer(os.read, number, 1), answer(os.write, number, b'x')
    os.close(number)
    return from_pipe, unconnected, answer(os.read, number, 1)


main()
