/** antietcd: a small replacement for etcd, written for Node.js, that implements part of etcd's API. */

import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { getOrInsert } from '../../../checkers/group-by.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { peerImporters } from '../../../harness/systems/peer-packages.ts';
import { foldersIn, missingFileError } from '../../../harness/systems/program-dir.ts';
import type { Endpoint, ImageSource, NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { defineServer } from '../define-server.ts';
import { clientPort, encode, Gateway } from '../etcd/gateway.ts';
import { registerFactory } from '../etcd/register.ts';
import { openTxn } from '../etcd/txn.ts';
import { durable, guaranteeing, never, type Options } from '../guarantees.ts';
import { until } from '../until.ts';
import { openLock } from './lock.ts';

const volume = '/data';

const firstElectionMs = 30_000;

const freshReadCheckers = ['linearizable', 'list-append', 'rw-register', 'causal'];

/** Guarantees from antietcd's README: strict serializability, or serializability with `stale_read`. */
const guaranteesWith = ({ stale_read: stale }: Options): readonly Guarantee[] => [
  ...guaranteeing(
    stale === '1' ? never('followers serve reads from their local state') : durable,
    ...freshReadCheckers,
  ),
  ...guaranteeing(durable, 'long-fork', 'lock-ownership', 'recovery'),
];

export const antietcd = defineServer({
  name: 'antietcd',
  summary: 'antietcd, a small etcd for Node.js: registers, transactions, and locks. It has known bugs.',
  sources: ['https://git.yourcmc.ru/vitalif/antietcd', 'https://git.yourcmc.ru/vitalif/tinyraft'],
  defaultWorkload: 'register',
  options: [
    { name: 'stale_read', values: ['0', '1'], summary: 'Whether followers serve reads locally.' },
    {
      name: 'election_timeout',
      values: ['default', '2000'],
      summary: 'The election timeout in milliseconds. With default, the flag is omitted and antietcd uses 5000.',
    },
  ],
  guaranteesWith,
  sizes: [3, 5],
  clientPorts: [clientPort],
  peerPorts: [clientPort],
  plan,
  version: async (endpoint, signal) =>
    (await callGateway<Status>(endpoint, 'maintenance/status', signal)).version.replace('antietcd ', ''),
  setUp: (endpoints) =>
    until((signal) => readFromAll(endpoints, signal), firstElectionMs, 'the nodes did not elect a leader'),
  async status(endpoint, signal) {
    const { raftState: role, raftTerm: term } = await callGateway<Status>(endpoint, 'maintenance/status', signal);
    return { role, term, primary: role === 'leader' };
  },
  // antietcd expects comparison values as plain text, not base64.
  clients: { register: registerFactory((value) => JSON.stringify(value)), txn: openTxn, lock: openLock },
});

interface Status {
  readonly version: string;
  readonly raftState: string;
  readonly raftTerm: number;
}

/** Polls reuse their connection, which closes when the node stops. An idle one does not keep the process alive. */
const gateways = new WeakMap<Endpoint, Gateway>();

function callGateway<Answer>(endpoint: Endpoint, method: string, signal: AbortSignal, argument = {}): Promise<Answer> {
  const gateway = getOrInsert(gateways, endpoint, () => new Gateway(endpoint));
  return gateway.call(method, argument, signal) as Promise<Answer>;
}

/** Reads from every node. A read succeeds only once there is a quorum. */
async function readFromAll(endpoints: readonly Endpoint[], signal: AbortSignal): Promise<boolean> {
  await Promise.all(endpoints.map((endpoint) => callGateway(endpoint, 'kv/range', signal, { key: encode('ready') })));
  return true;
}

function plan({ id, members, options, tls, programDir }: Placement): NodePlan {
  const scheme = tls === undefined ? 'http' : 'https';
  const flags: Readonly<Record<string, string | number | undefined>> = {
    port: clientPort,
    data: `${volume}/data.gz`,
    node_id: id,
    cluster_key: 'ftest',
    cluster: members.map((member) => `${member.id}=${scheme}://${member.address}:${clientPort}`).join(','),
    stale_read: options.stale_read,
    ...(options.election_timeout === 'default' ? {} : { election_timeout: options.election_timeout }),
    logs: 'cluster',
    ...(tls && { cert: tls.certFile, key: tls.keyFile, ca: tls.caFile, peer_ca: tls.caFile, client_cert_auth: 1 }),
  };
  const folders = packageFolders(programDir);
  return {
    image: image(folders),
    entrypoint: ['node', join(folders[0] ?? '', 'antietcd-app.js')],
    command: Object.entries(flags).flatMap(([name, value]) => [`--${name}`, String(value)]),
    volumes: [volume],
    // Its README runs it under systemd, which restarts it.
    restart: 'always',
  };
}

/** Returns the folders of the antietcd package and its dependencies, or an empty list if it is not installed. */
function packageFolders(programDir: string | undefined): readonly string[] {
  const selected = programDir && packageIn(programDir);
  const folderOf = (name: string, from: string): string => dirname(createRequire(from).resolve(`${name}/package.json`));
  const importer = peerImporters().find((each) => orUndefined(() => folderOf('antietcd', each))) ?? import.meta.url;
  try {
    const antietcdFolder = selected ?? folderOf('antietcd', importer);
    return [antietcdFolder, ...['tinyraft', 'ws'].map((name) => folderOf(name, join(antietcdFolder, 'package.json')))];
  } catch {
    return selected ? [selected] : [];
  }
}

/** Returns the package's folder, given that folder or the prefix in which npm installed it. */
function packageIn(programDir: string): string {
  const folders = foldersIn(programDir, ['node_modules/antietcd', 'lib/node_modules/antietcd']);
  const found = folders.find((folder) => existsSync(join(folder, 'antietcd-app.js')));
  if (found === undefined) throw missingFileError(folders, 'antietcd-app.js');
  return found;
}

const image = (folders: readonly string[]): ImageSource =>
  folders.length === 0
    ? { programs: [{ name: 'antietcd', toHaveIt: 'npm install antietcd' }] }
    : {
        programs: [{ name: 'node', toHaveIt: 'install Node.js from https://nodejs.org' }],
        files: folders,
        installation: { server: folders[0] as string },
      };
