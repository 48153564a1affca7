"""Sends each request's path to Redis, from one thread for each request or from an event loop."""
import asyncio, os, socket, sys, threading, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlparse

redis = urlparse(os.environ["REDIS"])


def get(key):
    with socket.create_connection((redis.hostname, redis.port)) as connection:
        connection.sendall(f"*2\r\n$3\r\nGET\r\n${len(key)}\r\n{key}\r\n".encode())
        connection.recv(100)


def poll():
    while True:
        get("background")
        time.sleep(0.02)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        for _ in range(3):
            get(self.path)
            time.sleep(0.02)
        self.send_response(204)
        self.end_headers()


async def serve(reader, writer):
    head = (await reader.read(1000)).decode()
    for _ in range(3 if head else 0):
        await asyncio.sleep(0.02)
        get(head.split()[1])
    writer.write(b"HTTP/1.1 204 No Content\r\n\r\n")
    writer.close()


async def main():
    await asyncio.start_server(serve, "0.0.0.0", 8000)
    while True:
        await asyncio.sleep(0.01)
        get("timer")


threading.Thread(target=poll).start()
asyncio.run(main()) if sys.argv[1] == "loop" else ThreadingHTTPServer(("", 8000), Handler).serve_forever()
