"""The files, the records, and the server of a generated store. Any failed file operation ends the process."""
import json
import os
import re
import socketserver
import sys
import threading
import time
from collections.abc import Callable

with open('settings.json') as settings_file:
    settings = json.load(settings_file)

folder = sys.argv[1]
os.makedirs(folder + '/work', exist_ok=True)
folder_fd = os.open(folder, os.O_RDONLY)
base_fd = folder_fd if settings['spelling'] == 'dir-fd' else None
if settings['spelling'] not in ('absolute', 'dir-fd'):
    os.chdir(folder)

values: dict[str, str] = {}
log_fd = -1
last_record = ''
lock = threading.Lock()
work_is_due = threading.Event()
pending_writes = pending_bytes = 0
serving = worker_has_lock = False

# Files


def path(name: str) -> str:
    prefixes = {'absolute': folder + '/', 'dot': './', 'dot-dot': 'work/../'}
    return prefixes.get(settings['spelling'], '') + name


def open_file(name: str, flags: int) -> int:
    return os.open(path(name), flags, 0o644, dir_fd=base_fd)


def exists(name: str) -> bool:
    return os.access(path(name), os.F_OK, dir_fd=base_fd)


def read_text(name: str) -> str:
    with open(open_file(name, os.O_RDONLY), encoding='latin1') as file:
        return file.read()


def read_lines(name: str) -> list[str]:
    return read_text(name).splitlines()


def list_files(series: str) -> list[str]:
    pattern = r'\d+'.join(map(re.escape, series.split('#')))
    return sorted(name for name in os.listdir(folder) if re.fullmatch(pattern, name))


def list_temporaries() -> list[str]:
    return sorted(name for name in os.listdir(folder) if name.endswith('.tmp'))


def next_name(series: str) -> str:
    number = 1 + max((int(re.sub(r'\D', '', name)) for name in list_files(series)), default=0)
    if settings['numbering'] == 'timestamps':
        number = max(number, time.time_ns() // 1_000_000)
    return series.replace('#', f'{number:06}')


def temporary_name(name: str) -> str:
    if settings['temporaries'] == 'fixed':
        return name + '.tmp'
    letters = 'abcdefghijklmnopqrstuvwxyz0123456789_'
    return f"{name}.{''.join(letters[byte % len(letters)] for byte in os.urandom(8))}.tmp"


def write_file(name: str, text: str, is_synced: bool = False) -> None:
    with open(open_file(name, os.O_WRONLY | os.O_CREAT | os.O_TRUNC), 'w') as file:
        file.write(text)
        file.flush()
        if is_synced:
            os.fsync(file.fileno())


def write_synced(name: str, text: str) -> None:
    write_file(name, text, is_synced=True)


def sync_file(name: str) -> None:
    fd = open_file(name, os.O_RDWR)
    os.fsync(fd)
    os.close(fd)


def truncate(name: str, length: int) -> None:
    fd = open_file(name, os.O_RDWR)
    os.ftruncate(fd, length)
    os.fsync(fd)
    os.close(fd)


def sync_folder() -> None:
    os.fsync(folder_fd)


def rename(old: str, new: str) -> None:
    os.rename(path(old), path(new), src_dir_fd=base_fd, dst_dir_fd=base_fd)


def remove(name: str) -> None:
    os.unlink(path(name), dir_fd=base_fd)


def open_log(name: str) -> None:
    global log_fd
    if log_fd >= 0:
        os.close(log_fd)
    log_fd = open_file(name, os.O_WRONLY | os.O_CREAT | os.O_APPEND)


def append_log(record: str) -> None:
    global last_record
    last_record = record
    if os.write(log_fd, record.encode()) < len(record):
        fail('short write')


def sync_log() -> None:
    try:
        os.fdatasync(log_fd)
    except OSError:
        # A record whose sync has failed stays readable, but never becomes durable.
        os.ftruncate(log_fd, os.fstat(log_fd).st_size - len(last_record))
        raise


# Records


def intact_part(text: str) -> str:
    return re.match(r'(?:\w+ \w+\n)*', text)[0]


def parse(text: str) -> dict[str, str]:
    return dict(line.split() for line in intact_part(text).splitlines())


def serialize(records: dict[str, str]) -> str:
    return ''.join(f'{key} {value}\n' for key, value in records.items())


def apply(text: str) -> None:
    values.update(parse(text))


def dump() -> str:
    return serialize(values) + 'END\n'


def is_complete(table: str) -> bool:
    return table == intact_part(table) + 'END\n'


def latest_records(names: list[str]) -> str:
    return serialize(parse(''.join(intact_part(read_text(name)) for name in names)))


def keys_in(text: str) -> list[str]:
    return list(parse(text))


def key_list() -> str:
    return ''.join(key + '\n' for key in values)


def record_of(key: str) -> str:
    return f'{key} {values[key]}\n'


# Lists

size = count = len


def last(names: list[str]) -> str:
    return names[-1]


def all_but_last(names: list[str]) -> list[str]:
    return names[:-1]


def newest_first(names: list[str]) -> list[str]:
    return names[::-1]


def contains(names: list[str], name: str) -> bool:
    return name in names


# The server


def note(message: str) -> None:
    if settings['logs']:
        print(message, flush=True)


def fail(message: str) -> None:
    print('fatal:', message, file=sys.stderr, flush=True)
    os._exit(1)


def or_fail(action: Callable[[], None]) -> None:
    try:
        action()
    except Exception as error:
        fail(repr(error))


def is_serving() -> bool:
    return serving


def is_due() -> bool:
    return {'writes': pending_writes, 'bytes': pending_bytes, 'seconds': 0}[settings['unit']] >= settings['every']


def allow_writes() -> None:
    global worker_has_lock
    if worker_has_lock:
        worker_has_lock = False
        lock.release()


def serve(open_store: Callable[[], None], store: Callable[[str], None], maintain: Callable[[], None]) -> None:
    global serving

    def run_maintenance() -> None:
        global pending_writes, pending_bytes
        pending_writes = pending_bytes = 0
        work_is_due.clear()
        or_fail(maintain)

    def work_in_background() -> None:
        global worker_has_lock
        while True:
            if settings['unit'] == 'seconds':
                time.sleep(settings['every'])
            else:
                work_is_due.wait()
            lock.acquire()
            worker_has_lock = True
            if pending_writes > 0:
                run_maintenance()
            allow_writes()

    def put(key: str, value: str) -> None:
        global pending_writes, pending_bytes
        with lock:
            values[key] = value
            pending_writes += 1
            pending_bytes += len(record_of(key))
            or_fail(lambda: store(record_of(key)))
            if is_due() and settings['inBackground']:
                work_is_due.set()
            elif is_due():
                run_maintenance()

    def get(key: str) -> str | None:
        with lock:
            return values.get(key)

    or_fail(open_store)
    if settings['maintainsAtStart']:
        run_maintenance()
    serving = True
    if settings['inBackground']:
        threading.Thread(target=work_in_background, daemon=True).start()
    socketserver.TCPServer.allow_reuse_address = True
    socketserver.TCPServer.request_queue_size = 128
    server = (http_server if settings['protocol'] == 'http' else line_server)(put, get)
    note('ready')
    server.serve_forever()


def line_server(put: Callable[[str, str], None], get: Callable[[str], str | None]) -> socketserver.TCPServer:
    class Handler(socketserver.StreamRequestHandler):
        timeout = 1

        def handle(self) -> None:
            line = self.rfile.readline().decode()
            if request := re.fullmatch(r'SET (\w+) (\w+)\n', line):
                put(request[1], request[2])
                self.wfile.write(b'OK\n')
            elif request := re.fullmatch(r'GET (\w+)\n', line):
                self.wfile.write(f"{get(request[1]) or 'NOT_FOUND'}\n".encode())

    return socketserver.TCPServer(('', settings['port']), Handler)


def http_server(put: Callable[[str, str], None], get: Callable[[str], str | None]) -> socketserver.TCPServer:
    from http.server import BaseHTTPRequestHandler

    class Handler(BaseHTTPRequestHandler):
        protocol_version = 'HTTP/1.1'
        wbufsize = -1

        def do_PUT(self) -> None:
            length = int(self.headers['Content-Length'])
            value = self.rfile.read(length).decode()
            if len(value) == length:
                put(self.path.removeprefix('/kv/'), value)
                self.reply(200, 'OK')

        def do_GET(self) -> None:
            value = get(self.path.removeprefix('/kv/'))
            self.reply(200 if value else 404, value or 'not found')

        def reply(self, status: int, body: str) -> None:
            self.send_response_only(status)
            self.send_header('Content-Length', str(len(body)))
            self.end_headers()
            self.wfile.write(body.encode())

    return socketserver.ThreadingTCPServer(('', settings['port']), Handler)
