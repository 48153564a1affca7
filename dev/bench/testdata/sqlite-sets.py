"""Serves sets from SQLite, for power-failures.ts. Usage: sqlite-sets.py PORT FILE JOURNAL_MODE SYNCHRONOUS"""
import json
import socket
import sqlite3
import sys

port, file, journal_mode, synchronous = sys.argv[1:]
db = sqlite3.connect(file, isolation_level=None)
db.executescript(f'''
    PRAGMA synchronous = {synchronous};
    PRAGMA journal_mode = {journal_mode};
    PRAGMA wal_autocheckpoint = 20;
    CREATE TABLE IF NOT EXISTS elements (name text, element text, padding text, UNIQUE (name, element));
''')


def padding_of(element):
    """Makes each transaction span several pages."""
    return (element * 6000)[:6000]


def perform(f, name, element):
    if f == 'read':
        return [json.loads(each) for each, in db.execute('SELECT element FROM elements WHERE name = ?', [name])]
    db.execute('INSERT OR IGNORE INTO elements VALUES (?, ?, ?)', [name, element, padding_of(element)])
    return json.loads(element)


assert db.execute('PRAGMA integrity_check').fetchall() == [('ok',)]
assert all(padding == padding_of(element) for element, padding in db.execute('SELECT element, padding FROM elements'))

server = socket.create_server(('', int(port)))
while True:
    try:
        with server.accept()[0] as client, client.makefile() as request:
            headers = dict(line.lower().partition(': ')[::2] for line in iter(lambda: request.readline().strip(), ''))
            if body := request.read(int(headers.get('content-length', 0))):
                op = json.loads(body)
                result = perform(op['f'], json.dumps(op.get('key')), json.dumps(op.get('value')))
                client.sendall(b'HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n' + json.dumps(result).encode())
    except ConnectionError:
        pass
