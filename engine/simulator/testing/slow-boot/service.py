"""A counter that loses updates, and whose start takes enough system calls for a checkpoint to pay."""
import _thread
import os
import socket
import time

for _ in range(4500):
    os.stat('/')

values = {'/count': 0, '/token': os.urandom(8).hex()}


def serve(connection):
    words = connection.recv(4096).decode().split()
    if words[:1] == ['POST']:
        count = values['/count']
        time.sleep(0.001)
        values['/count'] = count + 1
    if words:
        body = values.get(words[1], os.urandom(8).hex())
        connection.sendall(f'HTTP/1.0 200 OK\r\n\r\n{body}'.encode())
    connection.close()


server = socket.create_server(('', 80))
print('started', flush=True)
while True:
    _thread.start_new_thread(serve, server.accept()[:1])
