import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

/** A proxy on loopback for the connections from one node to another, which can be blocked. */
export class Link {
  readonly from: string;
  readonly to: string;
  /** Whether the receiving node has ever answered. */
  hasCarriedReply = false;
  readonly #server = createServer((socket) => this.#forward(socket));
  readonly #sockets = new Set<Socket>();
  readonly #targetPort: number;
  #isBlocked = false;

  constructor(from: string, to: string, targetPort: number) {
    this.from = from;
    this.to = to;
    this.#targetPort = targetPort;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  async open(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
  }

  close(): void {
    this.block();
    this.#server.close();
  }

  block(): void {
    this.#isBlocked = true;
    for (const socket of this.#sockets) socket.destroy();
  }

  #forward(incoming: Socket): void {
    if (this.#isBlocked) return void incoming.destroy();
    const outgoing = connect({ host: '127.0.0.1', port: this.#targetPort });
    outgoing.once('data', () => (this.hasCarriedReply = true));
    this.#pipe(incoming, outgoing);
    this.#pipe(outgoing, incoming);
  }

  #pipe(source: Socket, destination: Socket): void {
    this.#sockets.add(source);
    source.on('error', () => source.destroy());
    source.on('close', () => {
      this.#sockets.delete(source);
      destination.destroy();
    });
    source.setNoDelay().pipe(destination);
  }
}
