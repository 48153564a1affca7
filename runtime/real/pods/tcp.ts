/**
 * Hosts a NodeSystem inside a pod. Peers and the harness connect to one TCP port. Messages to a peer use a separate
 * outgoing connection, and all others use the connection on which their recipient last sent.
 */

import { createServer, type Socket } from 'node:net';
import type { Message } from '../../../node-contract/message.ts';
import { HostedNode, type NodeProgram } from '../../host/stdio.ts';
import { harnessId, type InitBody, LineWriter, parseMessage, readLines } from '../../host/wire.ts';
import { type Delay, PeerLink } from './peer-link.ts';

/** An `init` message that includes the peers' addresses. */
export interface AddressedInitBody extends InitBody {
  /** Every node's address by id, including this node's, such as `172.18.0.2:7000`. */
  readonly addresses: Readonly<Record<string, string>>;
}

/** Sets the delay of a hosted node's messages to each peer. Peers that are not listed get no delay. */
export interface DelaysBody {
  readonly type: 'delays';
  readonly delays: Readonly<Record<string, Delay>>;
}

/** Runs a node in this process. Exits with 0 when stdin closes, or with 1 and a reason on stderr if the node fails. */
export function hostNodeOnTcp(program: NodeProgram, port: number): void {
  const network = new Network();
  const node = new HostedNode(program, (dest, line) => network.send(dest, line));
  network.received = (message) => node.receive(message);
  network.failed = (reason) => node.fail(reason);
  const server = createServer({ noDelay: true }, (socket) => network.listen(socket));
  server.on('error', (error) => node.fail(error));
  server.listen(port);
  process.stdin.resume();
  // Stdin closes when the harness exits.
  process.stdin.on('end', () => process.exit(0));
}

class Network {
  received: (message: Message) => void = () => {};
  failed: (reason: string) => void = () => {};
  #id = '';
  readonly #peers = new Map<string, PeerLink>();
  /** For each sender that is not a peer, the connection that it last used. */
  readonly #others = new Map<string, LineWriter>();

  listen(socket: Socket): void {
    const writer = new LineWriter(socket);
    readLines(socket, (line) => {
      const message = parseMessage(line);
      if (message === undefined) this.failed(`expected one JSON message per line, got: ${line}`);
      else this.#handleMessage(writer, message);
    });
    // The other side reconnects after an error.
    socket.on('error', () => {});
  }

  send(dest: string, line: string): void {
    const peer = this.#peers.get(dest);
    if (peer !== undefined) peer.send(line);
    else if (dest === this.#id) setImmediate(() => this.received(JSON.parse(line) as Message));
    // A client that contacted a different node is reached through the harness.
    else (this.#others.get(dest) ?? this.#others.get(harnessId))?.write(line);
  }

  #handleMessage(writer: LineWriter, message: Message): void {
    const { src, body } = message;
    if (!this.#peers.has(src)) this.#others.set(src, writer);
    if (body.type === 'init') {
      this.#others.set(harnessId, writer);
      this.#connectToPeers(body as AddressedInitBody);
    }
    if (body.type === 'delays') this.#delay(body as DelaysBody);
    else this.received(message);
  }

  #connectToPeers({ node_id, addresses }: AddressedInitBody): void {
    this.#id = node_id;
    for (const [id, address] of Object.entries(addresses)) {
      if (id !== node_id && !this.#peers.has(id)) this.#peers.set(id, new PeerLink(address));
    }
  }

  #delay({ delays }: DelaysBody): void {
    for (const [id, peer] of this.#peers) peer.delay = delays[id];
  }
}
