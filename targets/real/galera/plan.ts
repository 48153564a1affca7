/** How a node of MariaDB with Galera is started: for the first time with an empty database, later where it was. */
import { existsSync } from 'node:fs';
import {
  type ContainerPlan,
  type ImageSource,
  installed,
  type Placement,
} from '../../../harness/systems/container-system.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import { mariadbPort } from './connection.ts';

/** Of the group, of the last transactions that a node has missed, and of a copy of the whole. */
export const peerPorts = [4567, 4568, 4444];

const volume = '/data';
const folder = `${volume}/mysql`;
const tlsConfiguration = '/conf/tls.cnf';

/** Of the cluster: 0; of its nodes: from 1. Logs show the first digits only. */
const uuidOf = (index: number): string => `6e5c1f4${index}-0000-11ee-8000-00000000000${index}`;

/**
 * What a node knows of the last view of its cluster. All begin as if they had been one with an empty database, and had been
 * killed together: so they find each other without one that is first, and none has to copy it.
 *
 * @see https://mariadb.com/docs/reference/mdb/wsrep_provider_options/pc.recovery/
 */
function viewOf(me: number, count: number): string {
  const members = Array.from({ length: count }, (_, i) => `member: ${uuidOf(i + 1)} 0`);
  return [
    `my_uuid: ${uuidOf(me + 1)}`,
    '#vwbeg',
    `view_id: 3 ${uuidOf(1)} 1`,
    'bootstrap: 0',
    ...members,
    '#vwend',
  ].join('\n');
}

/** Nobody but this machine reaches it. With `skip-grant-tables` instead, mariadb-backup could not copy it for another node. */
const rootFromAnywhere =
  "INSERT INTO mysql.global_priv SELECT '%', User, Priv FROM mysql.global_priv WHERE User = 'root' AND Host = 'localhost';";

/** Toward clients, and for the script that copies a whole database, which takes its settings from a file only. */
const tlsSettings = ({ caFile, certFile, keyFile }: TlsFiles): string => `[mysqld]
ssl-ca=${caFile}
ssl-cert=${certFile}
ssl-key=${keyFile}
require-secure-transport=ON
[sst]
ssl-mode=VERIFY_CA
`;

const tlsOfGroup = ({ caFile, certFile, keyFile }: TlsFiles): string =>
  `;socket.ssl=YES;socket.ssl_ca=${caFile};socket.ssl_cert=${certFile};socket.ssl_key=${keyFile}`;

export function plan({ id, address, members, options, tls }: Placement): ContainerPlan {
  const flags: Readonly<Record<string, string | undefined>> = {
    user: 'root',
    datadir: folder,
    tmpdir: `${volume}/tmp`,
    socket: `${volume}/socket`,
    'pid-file': `${volume}/pid`,
    port: String(mariadbPort),
    'bind-address': '0.0.0.0',
    'skip-name-resolve': 'ON',
    'max-connections': '500',
    'sql-mode': 'STRICT_TRANS_TABLES,PIPES_AS_CONCAT',
    // What Galera demands.
    'binlog-format': 'ROW',
    'default-storage-engine': 'InnoDB',
    'innodb-autoinc-lock-mode': '2',
    'innodb-flush-log-at-trx-commit': options.innodb_flush_log_at_trx_commit,
    'innodb-snapshot-isolation': options.innodb_snapshot_isolation,
    'transaction-isolation': options.isolation?.toUpperCase(),
    'wsrep-on': 'ON',
    'wsrep-provider': '/usr/lib/galera/libgalera_smm.so',
    'wsrep-cluster-name': 'ftest',
    'wsrep-cluster-address': `gcomm://${members.map((member) => member.address).join(',')}`,
    'wsrep-node-name': id,
    'wsrep-node-address': address,
    'wsrep-sync-wait': options.wsrep_sync_wait,
    'wsrep-sst-method': 'mariabackup',
    'wsrep-sst-auth': 'root:',
    // A node that comes back waits for the others, and does not give up.
    'wsrep-provider-options': `pc.wait_prim_timeout=PT1H;gcache.size=64M${tls === undefined ? '' : tlsOfGroup(tls)}`,
  };
  const defaults = tls === undefined ? '--no-defaults' : `--defaults-file=${tlsConfiguration}`;
  const server = `mariadbd ${defaults} ${Object.entries(flags)
    .map(([name, value]) => `--${name}='${value}'`)
    .join(' ')}`;
  const me = members.findIndex((member) => member.id === id);
  // While it looks for its position it must not listen, or the node would count as back.
  const script = `cd ${volume}
if [ ! -e begun ]; then
  mkdir -p ${folder} tmp
  echo "${rootFromAnywhere}" > root.sql
  mariadb-install-db --no-defaults --auth-root-authentication-method=normal --extra-file=${volume}/root.sql \\
    --force --user=root --datadir=${folder} --tmpdir=${volume}/tmp --skip-test-db > install.log 2>&1 || {
    cat install.log
    exit 1
  }
  echo '${viewOf(me, members.length)}' > ${folder}/gvwstate.dat
  printf 'version: 2.1\\nuuid: ${uuidOf(0)}\\nseqno: 0\\nsafe_to_bootstrap: 0\\n' > ${folder}/grastate.dat
  touch begun
  exec ${server} --wsrep-start-position=${uuidOf(0)}:0
fi
position=$(${server} --wsrep-recover --skip-networking 2>&1 | sed -n 's/.*WSREP: Recovered position: *//p')
exec ${server} --wsrep-start-position="$position"`;
  return {
    image: image(),
    entrypoint: ['bash', '-c', script],
    environment: { TMPDIR: `${volume}/tmp` },
    ...(tls && { files: { [tlsConfiguration]: tlsSettings(tls) } }),
    volumes: [volume],
  };
}

/** What the scripts of MariaDB call, to make a database and to copy one. */
const tools =
  'awk basename cat chmod chown cut date dirname du env find grep gzip head hostname id ls mkdir mktemp mv nproc openssl printf ps rm sed sleep socat sort ss stat tail timeout touch tr uname wc which xargs mariadb-backup mbstream my_print_defaults resolveip mariadb-install-db wsrep_sst_common wsrep_sst_mariabackup';

const image = (): ImageSource => ({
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
    // Root by its name.
    '/etc/passwd',
    '/usr/share/mysql',
    '/usr/share/mariadb',
    '/usr/lib/mysql/plugin',
    '/usr/lib/galera',
  ].filter((path) => existsSync(path)),
  official: 'mariadb:10.11',
  installation: {
    // innodb_snapshot_isolation exists since 10.6.18.
    ...installed('mariadbd', '10.6.18'),
    layout: ['/usr/sbin/mariadbd', '/usr/bin/mariadb-install-db', '/usr/lib/galera/libgalera_smm.so'],
  },
});
