/** Plans a node with an etcd member and Patroni, which manages the node's PostgreSQL. */

import { findIn, rootOf } from '../../../harness/systems/program-dir.ts';
import type { ImageSource, NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import { memberFlags } from '../etcd/members.ts';
import { postgresPort } from '../postgres/connection.ts';
import {
  addToPath,
  asPostgres,
  entriesMatching,
  hbaLine,
  machineImage,
  serverSettings,
  tlsSettings,
} from '../postgres/installation.ts';
import { flagsOf } from '../sql/flags.ts';
import { apiPort } from './api.ts';

export const etcdPeerPort = 2380;
const etcdPort = 2379;

const volume = '/data';

export function plan(placement: Placement): NodePlan {
  const { programDir } = placement;
  const etcd = ['exec etcd', ...flagsOf(memberFlags(placement, `${volume}/etcd`))].join(' ');
  return {
    ...asPostgres,
    image: image(programDir),
    entrypoint: ['sh', '-c'],
    processes: {
      etcd: { command: [etcd] },
      patroni: { command: [`${addToPath(postgresIn(programDir))} exec patroni ${volume}/patroni.yml`] },
    },
    // JSON is valid YAML.
    files: { ...asPostgres.files, [`${volume}/patroni.yml`]: JSON.stringify(configuration(placement), null, 2) },
    volumes: [volume],
  };
}

/**
 * Returns the configuration from Patroni's documentation, with a shorter lease so that a failover starts within ten
 * seconds.
 */
function configuration({ id, address, members, options, tls }: Placement): object {
  const mode = options.synchronous_mode;
  const user = {
    username: 'postgres',
    ...(tls && { sslmode: 'verify-full', sslrootcert: tls.caFile, sslcert: tls.certFile, sslkey: tls.keyFile }),
  };
  return {
    scope: 'ftest',
    name: id,
    restapi: {
      listen: `0.0.0.0:${apiPort}`,
      connect_address: `${address}:${apiPort}`,
      ...(tls && { cafile: tls.caFile, certfile: tls.certFile, keyfile: tls.keyFile }),
    },
    etcd3: {
      hosts: members.map((member) => `${member.address}:${etcdPort}`),
      ...(tls && { protocol: 'https', cacert: tls.caFile, cert: tls.certFile, key: tls.keyFile }),
    },
    bootstrap: {
      dcs: {
        // Must be at least loop_wait + 2 * retry_timeout.
        ttl: 10,
        loop_wait: 1,
        retry_timeout: 4,
        synchronous_mode: mode !== 'off',
        synchronous_mode_strict: mode === 'strict',
        postgresql: {
          use_pg_rewind: true,
          parameters: { ...serverSettings, ...tlsSettings(tls), synchronous_commit: options.synchronous_commit },
        },
      },
      initdb: [{ auth: 'trust' }, { encoding: 'UTF8' }, 'no-locale'],
    },
    postgresql: {
      listen: `0.0.0.0:${postgresPort}`,
      connect_address: `${address}:${postgresPort}`,
      data_dir: `${volume}/postgres`,
      pgpass: `${volume}/pgpass`,
      authentication: { superuser: user, replication: user, rewind: user },
      pg_hba: [hbaLine('all', tls), hbaLine('replication', tls)],
      basebackup: [{ checkpoint: 'fast' }],
    },
    watchdog: { mode: 'off' },
  };
}

/** The Python packages from Debian that Patroni imports, directly or indirectly. */
const packages =
  /^(patroni|psycopg2|etcd|urllib3|dns|dateutil|six|yaml|_yaml|psutil|click|prettytable|wcwidth|cdiff|pkg_resources)\b/;

/** An installation may have Patroni, PostgreSQL, or both. Returns its folder if PostgreSQL must come from it. */
const postgresIn = (programDir: string | undefined): string | undefined =>
  programDir && findIn(programDir, 'patroni') && !findIn(programDir, 'postgres') ? undefined : programDir;

function image(programDir: string | undefined): ImageSource {
  const source = machineImage(
    // Clients find the primary by in_hot_standby, which exists since version 14.
    '14',
    postgresIn(programDir),
    [
      { name: 'etcd', debianPackage: 'etcd-server' },
      { name: 'patroni', debianPackage: 'patroni' },
    ],
    [
      '/usr/bin/python3',
      ...entriesMatching('/usr/lib', /^python3\.\d+$/),
      ...entriesMatching('/usr/lib/python3/dist-packages', packages),
    ],
  );
  if (programDir === undefined || findIn(programDir, 'patroni') === undefined) return source;
  return { ...source, files: [...(source.files ?? []), rootOf(programDir)], installation: { server: 'patroni' } };
}
