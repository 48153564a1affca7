/** Starts TiDB's three kinds of nodes. Each has an official image whose entrypoint is the server. */

import { imageOrServer } from '../../../harness/systems/program-dir.ts';
import type { NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import { flagsOf } from '../sql/flags.ts';

/** The service port of each role. */
export const ports = { tikv: 20160, pd: 2379, tidb: 4000 } as const;
export const pdPeerPort = 2380;

export type Role = keyof typeof ports;

const version = 'v8.5.6';
const volume = '/data';
const configuration = '/conf/server.toml';

type Settings = Parameters<typeof flagsOf>[0];

interface Server {
  readonly flags: Settings;
  /** The configuration file's settings, by dotted TOML key. */
  readonly file: Settings;
}

const driversIn = ({ members }: Placement) => members.filter(({ role }) => role === 'pd');

const driverAddresses = (placement: Placement): string =>
  driversIn(placement)
    .map(({ address }) => `${address}:${ports.pd}`)
    .join(',');

/** Returns the TLS settings. Each server uses different names for the same three files. */
const security = ({ tls }: Placement, ca: string, cert: string, key: string): Settings =>
  tls === undefined
    ? {}
    : { [`security.${ca}`]: tls.caFile, [`security.${cert}`]: tls.certFile, [`security.${key}`]: tls.keyFile };

function pd(placement: Placement): Server {
  const { id, address, tls } = placement;
  const url = (host: string, port: number): string => `${tls === undefined ? 'http' : 'https'}://${host}:${port}`;
  const cluster = driversIn(placement).map((driver) => `${driver.id}=${url(driver.address, pdPeerPort)}`);
  return {
    flags: {
      name: id,
      'data-dir': `${volume}/pd`,
      'client-urls': url('0.0.0.0', ports.pd),
      'advertise-client-urls': url(address, ports.pd),
      'peer-urls': url('0.0.0.0', pdPeerPort),
      'advertise-peer-urls': url(address, pdPeerPort),
      'initial-cluster': cluster.join(','),
    },
    file: { 'dashboard.enable-telemetry': false, ...security(placement, 'cacert-path', 'cert-path', 'key-path') },
  };
}

const tikv = (placement: Placement): Server => ({
  flags: {
    addr: `0.0.0.0:${ports.tikv}`,
    'advertise-addr': `${placement.address}:${ports.tikv}`,
    'data-dir': `${volume}/tikv`,
    pd: driverAddresses(placement),
  },
  file: {
    // By default a store sizes its memory, disk, and open files as if it had the host to itself.
    'storage.block-cache.capacity': '256MB',
    'storage.reserve-space': 0,
    'storage.reserve-raft-space': 0,
    'rocksdb.max-open-files': 256,
    'raftdb.max-open-files': 256,
    ...security(placement, 'ca-path', 'cert-path', 'key-path'),
  },
});

const tidb = (placement: Placement): Server => ({
  flags: { store: 'tikv', path: driverAddresses(placement), 'advertise-address': placement.address },
  file: {
    'enable-telemetry': false,
    ...security(placement, 'ssl-ca', 'ssl-cert', 'ssl-key'),
    ...security(placement, 'cluster-ssl-ca', 'cluster-ssl-cert', 'cluster-ssl-key'),
  },
});

export function plan(placement: Placement): NodePlan {
  const role = placement.role as Role;
  const { flags, file } = { pd, tikv, tidb }[role](placement);
  const lines = Object.entries(file).map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`);
  return {
    image: imageOrServer(`pingcap/${role}:${version}`, `${role}-server`, placement.programDir),
    ...(placement.programDir && { entrypoint: [`${role}-server`] }),
    command: flagsOf({ ...flags, config: configuration }),
    files: { [configuration]: lines.join('') },
    volumes: [volume],
    // As in PingCAP's Compose file.
    restart: 'always',
  };
}
