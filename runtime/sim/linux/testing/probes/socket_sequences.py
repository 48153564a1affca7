"""Random calls on a few nonblocking sockets. Packets settle after each call, so no answer depends on their timing.

The calls avoid the known differences that ../../socket-contract.simulators.test.ts lists.
"""
from socket import *

from connections import LOOPBACK, abort, events, pending_error, settle
from runner import answer

SOCKETS = 4


class SocketCalls:
    """Each name in a subclass's `weights` is a method that takes the index of a socket, and one of its `choices`."""

    def __init__(self, random):
        self.random = random
        self.sockets = [self.create() for _ in range(SOCKETS)]
        self.choices = {'bind': [3000, 3001], 'connect': [3000, 3000, 3001], 'send': [b'', b'a', b'bcd'], 'recv': [1, 99]}

    def step(self):
        [name] = self.random.choices(list(self.weights), self.weights.values())
        arguments = [self.random.randrange(SOCKETS)]
        if name in self.choices:
            arguments.append(self.random.choice(self.choices[name]))
        result = answer(getattr(self, name), *arguments)
        settle()
        return f'{name} {arguments}', result

    def close(self, index):
        self.sockets[index].close()
        self.sockets[index] = self.create()

    def bind(self, index, port):
        self.sockets[index].bind((LOOPBACK, port))

    def connect(self, index, port):
        self.sockets[index].connect((LOOPBACK, port))

    def send(self, index, data):
        return self.sockets[index].send(data)

    def recv(self, index, size):
        return self.sockets[index].recv(size)

    def peek(self, index):
        return self.sockets[index].recv(99, MSG_PEEK)

    def error(self, index):
        return pending_error(self.sockets[index])

    def peer(self, index):
        return self.sockets[index].getpeername()[0]


class DatagramCalls(SocketCalls):
    weights = {'bind': 3, 'connect': 2, 'send': 5, 'recv': 4, 'peek': 1, 'error': 1, 'peer': 1, 'close': 1}

    def create(self):
        return socket(type=SOCK_DGRAM | SOCK_NONBLOCK)


class StreamCalls(SocketCalls):
    """A listener on port 3000 stays open, so that most sequences have connections."""

    weights = {'connect': 5, 'accept': 4, 'send': 6, 'recv': 4, 'peek': 1, 'poll': 4, 'error': 1, 'peer': 1,
               'shutdown': 2, 'close': 1, 'abort': 1, 'listen': 0.5}

    def __init__(self, random):
        super().__init__(random)
        self.server = self.create()
        self.server.bind((LOOPBACK, 3000))
        self.server.listen()
        self.ignored_events = {}

    def create(self):
        return self.configure(socket())

    def configure(self, fresh):
        """The options keep TIME_WAIT and Nagle's algorithm from mattering."""
        fresh.setblocking(False)
        fresh.setsockopt(SOL_SOCKET, SO_REUSEADDR, 1)
        fresh.setsockopt(IPPROTO_TCP, TCP_NODELAY, 1)
        return fresh

    def listen(self, index):
        """Only a new socket gets the fixed port, because one that could not listen might then connect to itself."""
        self.close(index)
        try:
            self.bind(index, 3001)
            self.sockets[index].listen()
        except OSError:
            self.close(index)
            raise

    def accept(self, index):
        accepted = self.server.accept()[0]
        self.sockets[index].close()
        self.sockets[index] = self.configure(accepted)

    def connect(self, index, port):
        result = answer(super().connect, index, port)
        if result == 'EINPROGRESS':
            self.ignored_events[self.sockets[index]] = []
        elif result not in ['ok', 'EISCONN']:
            self.ignored_events[self.sockets[index]] = ['IN', 'RDHUP']
        return result

    def shutdown(self, index):
        # Linux remembers a shutdown of an unconnected socket, although the call fails.
        self.peer(index)
        self.sockets[index].shutdown(SHUT_WR)
        self.ignored_events[self.sockets[index]] = ['ERR']

    def abort(self, index):
        abort(self.sockets[index])
        self.close(index)

    def poll(self, index):
        ignored = self.ignored_events.get(self.sockets[index], [])
        return [name for name in events(self.sockets[index]).split() if name not in ignored]
