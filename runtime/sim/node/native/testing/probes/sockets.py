"""Probes of TCP sockets."""
from socket import *

from runner import answer, main, probe


@probe
def accept_without_listen():
    fresh = socket()
    fresh.setblocking(False)
    return answer(fresh.accept)


main()
