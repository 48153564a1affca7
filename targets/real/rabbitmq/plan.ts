/** Starts a RabbitMQ node. */

import { existsSync } from 'node:fs';
import { rootOf } from '../../../harness/systems/program-dir.ts';
import type { ImageSource, NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import { amqpPort } from './client.ts';
import { managementPort } from './management.ts';

const volume = '/data';
const configuration = '/conf/rabbitmq.conf';
const legacyConfiguration = '/conf/3.10.conf';
const distribution = '/conf/distribution.config';
const plugins = '/conf/enabled_plugins';

/** Debian's folders for RabbitMQ and Erlang. Images have both on their PATH. */
const installFolders = ['/usr/lib/rabbitmq', '/usr/lib/erlang'];

export const nameOf = (id: string): string => `rabbit@${id}`;

/** Returns the listener settings. With TLS, encrypted listeners replace the plain ones on the same ports. */
function listeners(tls: TlsFiles | undefined): readonly string[] {
  if (tls === undefined) return [`listeners.tcp.default = ${amqpPort}`, `management.tcp.port = ${managementPort}`];
  return [
    'listeners.tcp = none',
    `listeners.ssl.default = ${amqpPort}`,
    `management.ssl.port = ${managementPort}`,
    ...['ssl_options', 'management.ssl'].flatMap((section) =>
      sslOptions(tls, '').map(([name, value]) => `${section}.${name} = ${value}`),
    ),
  ];
}

/** Returns options for Erlang's `ssl` module, with each path wrapped in `quote`. */
const sslOptions = ({ caFile, certFile, keyFile }: TlsFiles, quote: string) => [
  ['cacertfile', `${quote}${caFile}${quote}`],
  ['certfile', `${quote}${certFile}${quote}`],
  ['keyfile', `${quote}${keyFile}${quote}`],
  ['verify', 'verify_peer'],
];

/** Returns the TLS configuration for both ends of inter-node connections. */
function distributionConfig(tls: TlsFiles): string {
  const terms = sslOptions(tls, '"')
    .map((option) => `{${option.join(', ')}}`)
    .join(', ');
  return `[{server, [${terms}]}, {client, [${terms}]}].\n`;
}

const script = `PATH=${installFolders.map((folder) => `${folder}/bin`).join(':')}:$PATH
[ -e /usr/lib/rabbitmq/lib/rabbitmq_server-3.10.* ] || unset RABBITMQ_CONFIG_FILES
exec rabbitmq-server "$@"`;

/** The script for `--program-dir`, whose server is already first on the PATH. */
const selectedScript = `PATH=$PATH:/usr/lib/erlang/bin
unset RABBITMQ_CONFIG_FILES
exec rabbitmq-server "$@"`;

export function plan({ id, members: nodes, options, tls, programDir }: Placement): NodePlan {
  const settings = [
    ...listeners(tls),
    'loopback_users = none',
    'cluster_formation.peer_discovery_backend = classic_config',
    ...nodes.map((node, i) => `cluster_formation.classic_config.nodes.${i + 1} = ${nameOf(node.id)}`),
    `cluster_partition_handling = ${options.cluster_partition_handling}`,
    // By default nodes take a minute to detect a partition.
    'net_ticktime = 5',
    'log.console = true',
    'log.file = false',
  ];
  const secure = tls === undefined ? '' : ` -proto_dist inet_tls -ssl_dist_optfile ${distribution}`;
  return {
    image: image(programDir),
    entrypoint: ['sh', '-c', programDir === undefined ? script : selectedScript],
    environment: {
      HOME: volume,
      RABBITMQ_NODENAME: nameOf(id),
      RABBITMQ_CONFIG_FILE: configuration,
      RABBITMQ_CONFIG_FILES: legacyConfiguration,
      RABBITMQ_ENABLED_PLUGINS_FILE: plugins,
      RABBITMQ_MNESIA_BASE: `${volume}/mnesia`,
      RABBITMQ_LOG: '-color',
      RABBITMQ_LOG_BASE: `${volume}/log`,
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: `-setcookie ftest${secure}`,
      // By default every node binds its first scheduler, which does most of the work, to the same core.
      RABBITMQ_SCHEDULER_BIND_TYPE: 'u',
    },
    files: {
      [configuration]: `${settings.join('\n')}\n`,
      [plugins]: '[rabbitmq_management].\n',
      // In 3.10, the first node retries discovery ten times while it holds the lock that the others wait for.
      [legacyConfiguration]: 'cluster_formation.discovery_retry_interval = 20\n',
      ...(tls && { [distribution]: distributionConfig(tls) }),
    },
    volumes: [volume],
    // The official image's user cannot write to the volume.
    user: '0:0',
  };
}

/** The programs that RabbitMQ, Erlang, and their scripts call. */
const tools = 'basename cat date df dirname expr getconf id mkdir readlink rm sed sleep uname'.split(' ');

const image = (programDir: string | undefined): ImageSource => ({
  programs: [
    { name: 'rabbitmq-server', debianPackage: 'rabbitmq-server' },
    { name: 'sh', debianPackage: 'dash' },
  ],
  files: [
    ...tools.map((name) => `/usr/bin/${name}`),
    ...installFolders,
    ...(programDir ? [rootOf(programDir)] : []),
  ].filter((path) => existsSync(path)),
  official: 'rabbitmq:3.13',
  installation: programDir
    ? { server: 'rabbitmq-server' }
    : {
        server: 'rabbitmq-server',
        layout: installFolders.map((folder) => `${folder}/bin`),
        // The server has no flag for its version. Quorum queues exist since 3.8.
        version: { command: ['sh', '-c', `echo /usr/lib/rabbitmq/lib/rabbitmq_server-* | sed 's/.*-//'`], from: '3.8' },
      },
});
