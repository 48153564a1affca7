/**
 * Starts a MariaDB node with Galera. The first start creates an empty database, and later starts recover the last
 * position.
 */

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { programIn } from '../../../harness/systems/program-dir.ts';
import {
  type ImageSource,
  installationOnPath,
  type NodePlan,
  type Placement,
} from '../../../harness/systems/server-definition.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import { mariadbPort } from './connection.ts';

/** The ports for group communication, incremental state transfer, and full state transfer. */
export const peerPorts = [4567, 4568, 4444];

const volume = '/data';
const folder = `${volume}/mysql`;
const tlsConfiguration = '/conf/tls.cnf';

/**
 * Returns the UUID of the cluster (index 0) or of a node (from 1). The index also appears in the first group, because
 * logs show only that.
 */
const uuidOf = (index: number): string => `6e5c1f4${index}-0000-11ee-8000-00000000000${index}`;

/**
 * Returns a node's saved view of the cluster. All nodes start as if they had formed a cluster with an empty database
 * and crashed together. No node then has to bootstrap the cluster, and none needs a state transfer.
 *
 * @see https://mariadb.com/docs/reference/mdb/wsrep_provider_options/pc.recovery/
 */
function viewOf(ownIndex: number, count: number): string {
  const members = Array.from({ length: count }, (_, i) => `member: ${uuidOf(i + 1)} 0`);
  return [
    `my_uuid: ${uuidOf(ownIndex + 1)}`,
    '#vwbeg',
    `view_id: 3 ${uuidOf(1)} 1`,
    'bootstrap: 0',
    ...members,
    '#vwend',
  ].join('\n');
}

/**
 * Allows root to connect from any address. Only this host can reach the nodes. `skip-grant-tables` would break state
 * transfers by mariadb-backup.
 */
const rootFromAnywhere =
  "INSERT INTO mysql.global_priv SELECT '%', User, Priv FROM mysql.global_priv WHERE User = 'root' AND Host = 'localhost';";

/** TLS settings for clients and for the state transfer script, which only reads settings from a file. */
const tlsSettings = ({ caFile, certFile, keyFile }: TlsFiles): string => `[mysqld]
ssl-ca=${caFile}
ssl-cert=${certFile}
ssl-key=${keyFile}
require-secure-transport=ON
[sst]
ssl-mode=VERIFY_CA
`;

const groupTlsOptions = ({ caFile, certFile, keyFile }: TlsFiles): string =>
  `;socket.ssl=YES;socket.ssl_ca=${caFile};socket.ssl_cert=${certFile};socket.ssl_key=${keyFile}`;

export function plan({ id, address, members, options, tls, programDir }: Placement): NodePlan {
  const base = programDir === undefined ? '/usr' : dirname(dirname(programIn(programDir, 'mariadbd')));
  const flags: Readonly<Record<string, string | undefined>> = {
    user: 'root',
    ...(programDir && { basedir: base }),
    datadir: folder,
    tmpdir: `${volume}/tmp`,
    socket: `${volume}/socket`,
    'pid-file': `${volume}/pid`,
    port: String(mariadbPort),
    'bind-address': '0.0.0.0',
    'skip-name-resolve': 'ON',
    'max-connections': '500',
    'sql-mode': 'STRICT_TRANS_TABLES,PIPES_AS_CONCAT',
    // Required by Galera.
    'binlog-format': 'ROW',
    'default-storage-engine': 'InnoDB',
    'innodb-autoinc-lock-mode': '2',
    'innodb-flush-log-at-trx-commit': options.innodb_flush_log_at_trx_commit,
    // Releases before 10.6.18 lack the setting, and behave as if it were off.
    [`${options.innodb_snapshot_isolation === 'ON' ? '' : 'loose-'}innodb-snapshot-isolation`]:
      options.innodb_snapshot_isolation,
    'transaction-isolation': options.isolation?.toUpperCase(),
    'wsrep-on': 'ON',
    'wsrep-provider': providerOf(base),
    'wsrep-cluster-name': 'ftest',
    'wsrep-cluster-address': `gcomm://${members.map((member) => member.address).join(',')}`,
    'wsrep-node-name': id,
    'wsrep-node-address': address,
    'wsrep-sync-wait': options.wsrep_sync_wait,
    'wsrep-sst-method': 'mariabackup',
    'wsrep-sst-auth': 'root:',
    // Make a restarted node wait for its peers instead of exiting.
    'wsrep-provider-options': `pc.wait_prim_timeout=PT1H;gcache.size=64M${tls === undefined ? '' : groupTlsOptions(tls)}`,
  };
  const defaults = tls === undefined ? '--no-defaults' : `--defaults-file=${tlsConfiguration}`;
  const server = `mariadbd ${defaults} ${Object.entries(flags)
    .map(([name, value]) => `--${name}='${value}'`)
    .join(' ')} "$@"`;
  const ownIndex = members.findIndex((member) => member.id === id);
  // The installer gives its folders to --user, which only root may do, and a simulated node is not root.
  // The server must not listen while it recovers its position, or the node would appear ready.
  const script = `cd ${volume}
if [ ! -e begun ]; then
  mkdir -p ${folder} tmp
  echo "${rootFromAnywhere}" > root.sql
  [ "$(id -u)" = 0 ] && user=--user=root
  mariadb-install-db --no-defaults ${programDir ? `--basedir='${base}' ` : ''}--auth-root-authentication-method=normal --extra-file=${volume}/root.sql \\
    --force $user --datadir=${folder} --tmpdir=${volume}/tmp --skip-test-db > install.log 2>&1 || {
    cat install.log
    exit 1
  }
  echo '${viewOf(ownIndex, members.length)}' > ${folder}/gvwstate.dat
  printf 'version: 2.1\\nuuid: ${uuidOf(0)}\\nseqno: 0\\nsafe_to_bootstrap: 0\\n' > ${folder}/grastate.dat
  touch begun
  exec ${server} --wsrep-start-position=${uuidOf(0)}:0
fi
position=$(${server} --wsrep-recover --skip-networking 2>&1 | sed -n 's/.*WSREP: Recovered position: *//p')
exec ${server} --wsrep-start-position="$position"`;
  return {
    image: image(base),
    entrypoint: ['bash', '-c', script],
    environment: { TMPDIR: `${volume}/tmp` },
    ...(tls && { files: { [tlsConfiguration]: tlsSettings(tls) } }),
    volumes: [volume],
  };
}

/** The programs that MariaDB's installation and state transfer scripts call. */
const tools =
  'awk basename cat chmod chown cut date dirname du env find grep gzip head hostname id ls mkdir mktemp mv nproc openssl printf ps rm sed sleep socat sort ss stat tail timeout touch tr uname wc which xargs mariadb-backup mbstream my_print_defaults resolveip mariadb-install-db wsrep_sst_common wsrep_sst_mariabackup';

/** Returns the Galera library of the installation in `base`, or otherwise Debian's. */
const providerOf = (base: string): string =>
  ['lib/galera', 'lib'].map((folder) => join(base, folder, 'libgalera_smm.so')).find((path) => existsSync(path)) ??
  '/usr/lib/galera/libgalera_smm.so';

const image = (base: string): ImageSource => ({
  programs: [
    { name: 'mariadbd', debianPackage: 'mariadb-server' },
    { name: 'mariabackup', debianPackage: 'mariadb-backup' },
    { name: 'socat', debianPackage: 'socat' },
    { name: 'bash', debianPackage: 'bash' },
    { name: 'sh', debianPackage: 'dash' },
  ],
  files: [
    '/usr/sbin/mariadbd',
    ...tools.split(' ').map((name) => `/usr/bin/${name}`),
    // Needed to resolve the user name root.
    '/etc/passwd',
    '/usr/share/mysql',
    '/usr/share/mariadb',
    '/usr/lib/mysql/plugin',
    '/usr/lib/galera',
    ...(base === '/usr' ? [] : [base]),
  ].filter((path) => existsSync(path)),
  official: 'mariadb:10.11',
  installation: {
    // innodb_snapshot_isolation exists since 10.6.18.
    ...installationOnPath('mariadbd', '10.6.18'),
    layout: [...(base === '/usr' ? ['/usr/sbin/mariadbd', '/usr/bin/mariadb-install-db'] : []), providerOf(base)],
  },
});
