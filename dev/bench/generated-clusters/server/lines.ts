import type { Socket } from 'node:net';

/** Calls `receive` with each complete line, without its line break. Errors only close the socket. */
export function onLines(socket: Socket, receive: (line: string) => void): void {
  let rest = '';
  socket.setNoDelay().setEncoding('utf8');
  socket.on('error', () => socket.destroy());
  socket.on('data', (text: string) => {
    const lines = (rest + text).split(/\r?\n/);
    rest = lines.pop()!;
    for (const line of lines) receive(line);
  });
}
