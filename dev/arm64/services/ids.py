"""Issues ids from a counter on disk, with a thread for each connection. Each reply also has the time and a random number."""
import os
import socketserver
import threading
import time

file = os.open('/data/ids', os.O_CREAT | os.O_WRONLY | os.O_APPEND)
lock = threading.Lock()


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        while self.rfile.readline().strip():
            pass
        with lock:
            os.write(file, b'x')
            os.fsync(file)
            count = os.fstat(file).st_size
        body = f'"{os.environ["HOSTNAME"]} {count} {time.time_ns()} {os.urandom(4).hex()}"'
        self.wfile.write(f'HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(('', 80), Handler).serve_forever()
