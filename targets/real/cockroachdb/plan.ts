/** Starts a CockroachDB node in the official image. */

import { dirname } from 'node:path/posix';
import { imageOrServer } from '../../../harness/systems/program-dir.ts';
import type { NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import { flagsOf } from '../sql/flags.ts';

export const sqlPort = 26257;
export const peerPort = 26357;

const volume = '/data';

export function plan({ id, address, members, tls, programDir }: Placement): NodePlan {
  // CockroachDB treats a certificate's common name as the user name, and peers must be the user `node`.
  const security = (users: readonly string[], folder?: string) =>
    tls === undefined
      ? { insecure: true }
      : { 'certs-dir': folder ?? dirname(tls.caFile), 'cert-principal-map': users.join(',') };
  const start = flagsOf({
    ...security([...members.map((member) => `${member.id}:node`), 'client:root']),
    store: `path=${volume}/store,ballast-size=0`,
    'listen-addr': `:${peerPort}`,
    'advertise-addr': `${address}:${peerPort}`,
    'sql-addr': `:${sqlPort}`,
    join: members.map((member) => `${member.address}:${peerPort}`).join(','),
    // By default each node may use a quarter of the host's memory.
    'max-sql-memory': '512MiB',
    logtostderr: 'INFO',
  });
  const init = flagsOf({ ...security([`${id}:root`], '/tmp'), host: `${address}:${peerPort}` });
  // The CLI looks for root's client certificate under these names.
  const asRoot = tls && [
    `cp -p ${tls.certFile} /tmp/client.root.crt`,
    `cp -p ${tls.keyFile} /tmp/client.root.key`,
    `cp ${tls.caFile} /tmp`,
  ];
  // Nodes wait until `cockroach init` has run against one of them.
  const bootstrap = [
    ...(asRoot ?? []),
    `if [ ! -e ${volume}/store ]; then until cockroach init ${init.join(' ')}; do sleep 1; done & fi`,
  ];
  const script = [...(id === members[0]?.id ? bootstrap : []), `exec cockroach start ${start.join(' ')} "$@"`];
  return {
    image: imageOrServer('cockroachdb/cockroach:v24.3.5', 'cockroach', programDir),
    entrypoint: ['sh', '-c', script.join('\n')],
    environment: { COCKROACH_SKIP_ENABLING_DIAGNOSTIC_REPORTING: 'true' },
    volumes: [volume],
    // CockroachDB rejects keys that other users can read.
    user: '0:0',
  };
}
