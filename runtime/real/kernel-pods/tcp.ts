/**
 * Hosts a NodeSystem inside a pod. Peers and the harness connect to one TCP port. Messages to a peer use a separate
 * outgoing connection, and all others use the connection on which their recipient last sent.
 */

import { createServer } from 'node:net';
import type { Message } from '../../../node-contract/message.ts';
import { HostedNode, type NodeProgram } from '../../host/stdio.ts';
import { harnessId, type InitBody, LineWriter, parseMessage, readLines } from '../../host/wire.ts';
import { type Delay, PeerLink } from '../../pods/peer-link.ts';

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
  let ownId = '';
  const peers = new Map<string, PeerLink>();
  /** For each sender that is not a peer, the connection that it last used. */
  const others = new Map<string, LineWriter>();

  const node: HostedNode = new HostedNode(program, (dest, line) => {
    const peer = peers.get(dest);
    if (peer !== undefined) peer.send(line);
    else if (dest === ownId) setImmediate(() => node.receive(JSON.parse(line) as Message));
    // A client that contacted a different node is reached through the harness.
    else (others.get(dest) ?? others.get(harnessId))?.write(line);
  });

  function handleMessage(writer: LineWriter, message: Message): void {
    const { src, body } = message;
    if (!peers.has(src)) others.set(src, writer);
    if (body.type === 'init') {
      const { node_id, addresses } = body as AddressedInitBody;
      ownId = node_id;
      others.set(harnessId, writer);
      for (const [id, address] of Object.entries(addresses)) {
        if (id !== ownId && !peers.has(id)) peers.set(id, new PeerLink(address));
      }
    }
    if (body.type !== 'delays') node.receive(message);
    else for (const [id, peer] of peers) peer.delay = (body as DelaysBody).delays[id];
  }
  const server = createServer({ noDelay: true }, (socket) => {
    const writer = new LineWriter(socket);
    readLines(socket, (line) => {
      const message = parseMessage(line);
      if (message === undefined) node.fail(`expected one JSON message per line, got: ${line}`);
      else handleMessage(writer, message);
    });
    // The other side reconnects after an error.
    socket.on('error', () => {});
  });
  server.on('error', (error) => node.fail(error));
  server.listen(port);
  process.stdin.resume();
  // Stdin closes when the harness exits.
  process.stdin.on('end', () => process.exit(0));
}
