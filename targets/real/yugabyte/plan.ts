/** Starts a YugabyteDB node, with a master and a tablet server, in the official image. */

import { dirname } from 'node:path/posix';
import { imageOrServer } from '../../../harness/systems/program-dir.ts';
import type { NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import { flagsOf } from '../sql/flags.ts';

export const sqlPort = 5433;
export const peerPorts = { master: 7100, tserver: 9100 } as const;

const volume = '/data';

export function plan({ address, members, options, tls, programDir }: Placement): NodePlan {
  const masters = members.map((member) => `${member.address}:${peerPorts.master}`).join(',');
  const commonFlags = {
    fs_data_dirs: volume,
    enable_ysql: true,
    callhome_enabled: false,
    logtostderr: true,
    ...(tls && {
      certs_dir: dirname(tls.caFile),
      cert_node_filename: address,
      use_node_to_node_encryption: true,
      allow_insecure_connections: false,
    }),
  };
  // YugabyteDB looks for node.NAME.crt and node.NAME.key.
  const links = (tls === undefined ? [] : [tls.certFile, tls.keyFile]).map(
    (file) => `ln -sf ${file} ${file.replace(/\.\w+$/, `.${address}$&`)}`,
  );
  const server = (name: keyof typeof peerPorts, serverFlags: Parameters<typeof flagsOf>[0]) => {
    const flags = flagsOf({ ...commonFlags, rpc_bind_addresses: `${address}:${peerPorts[name]}`, ...serverFlags });
    return {
      command: [[...links, `exec ${programDir ? '' : '/home/yugabyte/bin/'}yb-${name} ${flags.join(' ')}`].join('\n')],
    };
  };
  return {
    image: imageOrServer('yugabytedb/yugabyte:2024.2.8.0-b85', 'yb-tserver', programDir),
    entrypoint: ['sh', '-c'],
    processes: {
      master: server('master', { master_addresses: masters, replication_factor: members.length }),
      tserver: server('tserver', {
        tserver_master_addrs: masters,
        pgsql_proxy_bind_address: `0.0.0.0:${sqlPort}`,
        durable_wal_write: options.durable_wal_write,
        // Otherwise read committed is mapped to snapshot isolation.
        yb_enable_read_committed_isolation: true,
        use_client_to_server_encryption: tls !== undefined,
      }),
    },
    volumes: [volume],
    // Its PostgreSQL layer rejects keys that other users can read.
    user: '0:0',
  };
}
