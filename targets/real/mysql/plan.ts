/** Starts a MySQL node. The first start creates an empty database. */
import { dirname } from 'node:path';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import type { NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import { flagsOf } from '../sql/flags.ts';
import { imageOf, serverIn } from './installation.ts';

const volume = '/data';
const folder = `${volume}/mysql`;
const accounts = '/conf/accounts.sql';

/** Settings that also apply during initialization. */
const baseSettings = {
  user: 'root',
  datadir: folder,
  tmpdir: volume,
  'secure-file-priv': 'NULL',
  // These features add seconds to each start, and tests do not use them.
  'performance-schema': 'OFF',
  // With `loose`, a release that lacks a setting ignores it.
  'loose-innodb-redo-log-capacity': '16M',
  'auto-generate-certs': 'OFF',
  'sha256-password-auto-generate-rsa-keys': 'OFF',
  'caching-sha2-password-auto-generate-rsa-keys': 'OFF',
};

export function plan({ id, members, options, tls, programDir }: Placement): NodePlan {
  const index = members.findIndex((member) => member.id === id);
  const settings = {
    ...baseSettings,
    socket: `${volume}/socket`,
    mysqlx: 'OFF',
    'skip-name-resolve': 'ON',
    'max-connections': 500,
    'sql-mode': 'STRICT_TRANS_TABLES,PIPES_AS_CONCAT',
    'transaction-isolation': options.isolation?.toUpperCase(),
    'innodb-flush-log-at-trx-commit': options.innodb_flush_log_at_trx_commit,
    'sync-binlog': options.sync_binlog,
    'server-id': index + 1,
    'gtid-mode': 'ON',
    'enforce-gtid-consistency': 'ON',
    'super-read-only': index === 0 ? 'OFF' : 'ON',
    'relay-log': 'relay',
    // The relay log is not synced, so after a crash a replica must fetch unapplied events again.
    'relay-log-recovery': 'ON',
    // By default a replica takes a minute to drop a dead connection.
    'loose-replica-net-timeout': 4,
    ...(tls && {
      'ssl-ca': tls.caFile,
      'ssl-cert': tls.certFile,
      'ssl-key': tls.keyFile,
      'require-secure-transport': 'ON',
    }),
  };
  const server = serverIn(programDir);
  const initialize = `PATH=${shellWord(dirname(server ?? '/usr/sbin/mysqld'))}:$PATH
[ -e ${folder} ] || mysqld --no-defaults ${flagsOf(baseSettings).join(' ')} --initialize-insecure --init-file=${accounts} || exit`;
  const script = `${initialize}
exec mysqld --no-defaults ${flagsOf(settings).join(' ')} "$@"`;
  return {
    image: imageOf(server),
    // Each copy must generate its own server UUID, or replication fails.
    initialize: ['sh', '-c', `${initialize}\n: > ${folder}/auto.cnf`],
    entrypoint: ['sh', '-c', script],
    // No password, because only this host can reach the nodes.
    files: { [accounts]: "CREATE USER root@'%';\nGRANT ALL ON *.* TO root@'%';\n" },
    volumes: [volume],
  };
}
