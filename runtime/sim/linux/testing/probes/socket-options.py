"""Probes of the values of socket options."""
import socket as constants
from socket import *

from connections import pair
from runner import answer, main, probe

LEVELS = {'SO': SOL_SOCKET, 'IP': IPPROTO_IP, 'IPV6': IPPROTO_IPV6, 'TCP': IPPROTO_TCP}
COMMON = '''SO_REUSEADDR SO_REUSEPORT SO_TYPE SO_ERROR SO_BROADCAST SO_KEEPALIVE SO_SNDLOWAT SO_ACCEPTCONN SO_PROTOCOL SO_DOMAIN
SO_OOBINLINE SO_DONTROUTE IP_TTL IPV6_V6ONLY IPV6_UNICAST_HOPS TCP_KEEPIDLE TCP_KEEPINTVL TCP_KEEPCNT TCP_USER_TIMEOUT
TCP_NODELAY TCP_CORK'''.split()


def values_of(family, kind):
    answers = {}
    for name in COMMON:
        option, fresh = (LEVELS[name.split('_')[0]], getattr(constants, name)), socket(family, kind)
        answers[name] = [answer(fresh.getsockopt, *option)]
        for value in [5, 0, -1, 40_000, b'\1']:
            answers[name] += answer(fresh.setsockopt, *option, value), answer(fresh.getsockopt, *option)
    return answers


@probe
def options_of_tcp():
    return values_of(AF_INET, SOCK_STREAM), values_of(AF_INET6, SOCK_STREAM)


@probe
def options_of_a_connection():
    near, _ = pair()
    answers = []
    for name in 'SO_KEEPALIVE TCP_NODELAY TCP_KEEPIDLE TCP_KEEPINTVL TCP_KEEPCNT'.split():
        option = LEVELS[name.split('_')[0]], getattr(constants, name)
        for value in [5, 0, 127, 128, -1, b'\1', 1]:
            answers.append([answer(near.setsockopt, *option, value), answer(near.getsockopt, *option)])
    return answers


@probe
def options_of_udp():
    return values_of(AF_INET, SOCK_DGRAM), values_of(AF_INET6, SOCK_DGRAM)


@probe
def sizes_of_values():
    fresh = socket()
    fresh.setsockopt(SOL_SOCKET, SO_SNDBUF, 10_000)
    values = [fresh.getsockopt(SOL_SOCKET, option, size) for option in [SO_SNDBUF, SO_LINGER, SO_PEERCRED] for size in [2, 99]]
    return values, answer(fresh.setsockopt, SOL_SOCKET, SO_LINGER, 1)


@probe
def unknown_option():
    return answer(socket().setsockopt, IPPROTO_TCP, 9999, 1), answer(socket().getsockopt, IPPROTO_TCP, 9998)


@probe
def unmodelled_option_with_its_initial_value():
    socket(type=SOCK_DGRAM).setsockopt(IPPROTO_IP, IP_MULTICAST_LOOP, 1)


@probe
def unmodelled_option():
    near, far = pair()
    far.setsockopt(SOL_SOCKET, SO_RCVLOWAT, 2)
    far.settimeout(0.05)
    near.send(b'x')
    return far.recv(9)


@probe
def linger_with_a_timeout():
    return socket().setsockopt(SOL_SOCKET, SO_LINGER, bytes([1, 0, 0, 0, 5, 0, 0, 0]))


main()
