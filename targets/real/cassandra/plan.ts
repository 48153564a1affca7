/** Starts Cassandra by its main class, because Maven provides the jars but not the launch scripts. */

import { readdirSync } from 'node:fs';
import type { NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import { isOlder } from '../../../harness/systems/version-numbers.ts';
import { imageOfJars, jarsIn } from '../java/jars.ts';
import { javaCommand } from '../java/java.ts';
import { nativePort } from './connection.ts';

export const storagePort = 7000;

/** The official image uses the same path. */
const defaultJars = '/opt/cassandra/lib';
const volume = '/data';
const configuration = '/conf/cassandra.yaml';
const logging = '/conf/logback.xml';

/** The JDK packages that Cassandra accesses by reflection, by module. */
const openedPackages = {
  'java.base': [
    ...['io', 'nio', 'math', 'net', 'util', 'util.concurrent', 'util.concurrent.atomic'].map((name) => `java.${name}`),
    ...['', '.module', '.ref', '.reflect'].map((name) => `java.lang${name}`),
    ...['loader', 'math', 'misc', 'module', 'ref', 'reflect', 'util'].map((name) => `jdk.internal.${name}`),
    'sun.nio.ch',
  ],
  'jdk.management': ['com.sun.management.internal'],
};

const flagsFor = (jars: string) => [
  // Cassandra 3 needs Java 8, which has no modules.
  '-XX:+IgnoreUnrecognizedVMOptions',
  ...Object.entries(openedPackages).flatMap(([module, names]) =>
    names.map((name) => `--add-opens=${module}/${name}=ALL-UNNAMED`),
  ),
  `-javaagent:$(echo "${jars}"/jamm-*.jar)`,
  `-Djna.tmpdir=${volume}`,
  `-Dlogback.configurationFile=${logging}`,
  `-Dcassandra.config=file://${configuration}`,
  `-Dcassandra.storagedir=${volume}`,
  '-Dcassandra-foreground=yes',
  // By default it measures 100,000 rows to estimate their memory overhead, which takes a third of the startup time.
  '-Dcassandra.memtable_row_overhead_computation_step=1000',
  // ftest does not use JMX.
  '-Dorg.apache.cassandra.disable_mbean_registration=true',
  // `setUp` waits until the nodes know each other, and a restarted node has the ring on disk.
  '-Dcassandra.skip_wait_for_gossip_to_settle=0',
];

const logback = `<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %level %logger{0}: %msg%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="out"/></root>
</configuration>
`;

/** Returns the node's token. Tokens divide the ring, from -2^63 to 2^63, evenly. */
const tokenOf = ({ id, members }: Placement): bigint =>
  (2n ** 64n / BigInt(members.length)) * BigInt(members.findIndex((member) => member.id === id)) - 2n ** 63n + 1n;

function encryptionSettings({ keyAndCertFile, caFile }: TlsFiles) {
  const mutual = {
    ssl_context_factory: { class_name: 'org.apache.cassandra.security.PEMBasedSslContextFactory' },
    keystore: keyAndCertFile,
    truststore: caFile,
    require_client_auth: true,
    optional: false,
  };
  return {
    client_encryption_options: { ...mutual, enabled: true },
    server_encryption_options: {
      ...mutual,
      outbound_keystore: keyAndCertFile,
      internode_encryption: 'all',
      require_endpoint_verification: true,
    },
  };
}

/** Returns the settings that differ between releases. Before 4.1, names include their unit, and Paxos has only v1. */
function settingsOfRelease({ options, programDir }: Placement, jars: string): object {
  const names = programDir === undefined ? '' : readdirSync(jars).join(' ');
  const [, version] = /(?:cassandra-all|apache-cassandra)-(\d+\.\d+)/.exec(names) ?? [];
  const isPeriodic = options.commitlog_sync === 'periodic';
  if (version === undefined || !isOlder(version, '4.1'))
    return { paxos_variant: options.paxos_variant, ...(isPeriodic && { commitlog_sync_period: '10000ms' }) };
  return {
    start_native_transport: true,
    ...(isPeriodic ? { commitlog_sync_period_in_ms: 10_000 } : { commitlog_sync_batch_window_in_ms: 2 }),
  };
}

export function plan(placement: Placement): NodePlan {
  const { address, members, options, tls, programDir } = placement;
  const jars = programDir === undefined ? defaultJars : jarsIn(programDir, 'cassandra-all', 'apache-cassandra');
  const seeds = members.map((member) => member.address).join();
  const settings = {
    cluster_name: 'ftest',
    partitioner: 'org.apache.cassandra.dht.Murmur3Partitioner',
    endpoint_snitch: 'SimpleSnitch',
    // Seeds with fixed tokens can start concurrently, whereas other nodes must join one at a time.
    seed_provider: [{ class_name: 'org.apache.cassandra.locator.SimpleSeedProvider', parameters: [{ seeds }] }],
    num_tokens: 1,
    initial_token: String(tokenOf(placement)),
    listen_address: address,
    storage_port: storagePort,
    rpc_address: '0.0.0.0',
    broadcast_rpc_address: address,
    native_transport_port: nativePort,
    commitlog_sync: options.commitlog_sync,
    ...settingsOfRelease(placement, jars),
    ...(tls && encryptionSettings(tls)),
  };
  const main = `${flagsFor(jars).join(' ')} "$@" org.apache.cassandra.service.CassandraDaemon`;
  return {
    image: imageOfJars({ system: 'cassandra', jars, official: 'cassandra:5.0', programDir, javaFrom: 11 }),
    entrypoint: ['sh', '-c', javaCommand(main, { classpath: `${jars}/*`, heapMb: 768, volume })],
    // Otherwise libfaketime makes Java's timed waits return immediately, and every thread spins.
    environment: { FAKETIME_FORCE_MONOTONIC_FIX: '0' },
    // JSON is valid YAML.
    files: { [configuration]: JSON.stringify(settings, null, 2), [logging]: logback },
    volumes: [volume],
    clock: 'libfaketime',
  };
}
