"""Probes that run `ss` from iproute2."""
import os
import subprocess
from socket import create_connection, create_server

from connections import LOOPBACK
from runner import main, probe


def ss(*arguments):
    """Omits the queues, because /proc does not have a listener's backlog."""
    output = subprocess.run(['ss', '-H', *arguments], capture_output=True, check=True, text=True).stdout
    rows = [line.split() for line in output.replace(f'pid={os.getpid()},', 'pid=OWN,').splitlines()]
    return sorted([fields[0], *fields[3:]] for fields in rows)


@probe
def listener_with_its_process():
    with create_server(('', 2000)):
        [listening] = ss('-nlpt', '( sport = :2000 )')
    assert 'pid=OWN' in listening[-1]
    return listening, ss('-nlpt')


@probe
def established_connection():
    server = create_server((LOOPBACK, 2010))
    with create_connection((LOOPBACK, 2010), source_address=(LOOPBACK, 2011)), server.accept()[0]:
        return ss('-npt')


main()
