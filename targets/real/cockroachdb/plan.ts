/** How a node of CockroachDB is started in its official image. */
import { dirname } from 'node:path/posix';
import type { ContainerPlan, Placement } from '../../../harness/systems/container-system.ts';
import { flagsOf } from '../sql/flags.ts';

export const sqlPort = 26257;
export const peerPort = 26357;

const volume = '/data';

export function plan({ id, address, members, tls }: Placement): ContainerPlan {
  // It takes the common name of a certificate for a user: `node` for its peers.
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
    // Each node would take a quarter of this machine's memory.
    'max-sql-memory': '512MiB',
    logtostderr: 'INFO',
  });
  const init = flagsOf({ ...security([`${id}:root`], '/tmp'), host: `${address}:${peerPort}` });
  // Its commands look for a certificate of root, under these names.
  const asRoot = tls && [
    `cp -p ${tls.certFile} /tmp/client.root.crt`,
    `cp -p ${tls.keyFile} /tmp/client.root.key`,
    `cp ${tls.caFile} /tmp`,
  ];
  // Nodes wait until one of them is told that it is a new cluster.
  const found = [
    ...(asRoot ?? []),
    `if [ ! -e ${volume}/store ]; then until cockroach init ${init.join(' ')}; do sleep 1; done & fi`,
  ];
  const script = [...(id === members[0]?.id ? found : []), `exec cockroach start ${start.join(' ')}`];
  return {
    image: { image: 'cockroachdb/cockroach:v24.3.5' },
    entrypoint: ['sh', '-c', script.join('\n')],
    environment: { COCKROACH_SKIP_ENABLING_DIAGNOSTIC_REPORTING: 'true' },
    volumes: [volume],
    // It refuses keys that others may read.
    user: '0:0',
  };
}
