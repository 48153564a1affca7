/** The server of every generated cluster. It reads design.json from its working directory. */

import assert from 'node:assert';
import { existsSync, readFileSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type Design, lateNodesOf } from '../design.ts';
import { createClientServer } from './clients.ts';
import { LogFile } from './log-file.ts';
import { Peer, servePeers } from './peers.ts';
import { PrimaryBackup } from './primary.ts';
import { Quorum } from './quorum.ts';
import { Raft } from './raft.ts';
import type { NodeContext, Replica } from './replica.ts';
import { ReplyFormatter } from './replies.ts';
import { type Forwarded, Router } from './router.ts';

const protocols = { single: PrimaryBackup, primary: PrimaryBackup, election: Raft, quorum: Quorum };

const { values } = parseArgs({
  options: {
    id: { type: 'string', default: 'n1' },
    host: { type: 'string', default: '0.0.0.0' },
    port: { type: 'string', default: '8080' },
    dir: { type: 'string', default: '.' },
    /** All nodes, as `ID=HOST:PORT` with commas between. */
    peers: { type: 'string' },
  },
});
const { id, host, dir } = values;
const design: Design = JSON.parse(readFileSync('design.json', 'utf8'));
const members = values.peers?.split(',').map(parsePeer) ?? [];

if (design.survives !== 'partitions') writePidFile();
const file = new LogFile(design, dir);
const peers = design.bug === 'separate-clusters' ? [] : members.filter((member) => member.id !== id);
const node: NodeContext = { design, id, peers, file };
const replica: Replica = new protocols[design.topology](node);
const router = new Router(node, replica);

if (!lateNodesOf(design).includes(id)) joinCluster();
else if (design.bug !== 'never-joins') setTimeout(joinCluster, file.isRestart ? 0 : design.formationMs);

if (design.bug === 'late-assertion' && file.isRestart)
  setTimeout(() => assert.fail('the index does not match the log'), design.bugDelayMs);

const port = Number(values.port);
createClientServer(design, router, new ReplyFormatter(design, id, port)).listen(port, host, () =>
  console.log(`${id} listens on port ${port}`),
);

function parsePeer(text: string): Peer {
  const [id, host, port] = text.split(/[=:]/);
  return new Peer(id!, { host: host!, port: Number(port) });
}

function writePidFile(): void {
  const path = join(dir, 'pid');
  if (design.bug === 'crash-at-recovery' && existsSync(path)) {
    unlinkSync(path);
    throw new TypeError("Cannot read properties of undefined (reading 'pid')");
  }
  writeFileSync(path, `${process.pid}\n`);
}

function joinCluster(): void {
  router.hasJoined = true;
  const self = members.find((member) => member.id === id);
  if (!self) return;
  servePeers({ host, port: self.address.port }, (message: Forwarded | object) =>
    'forwarded' in message ? router.executeIfLeader(message.forwarded) : replica.receive(message as never),
  );
}
