/** Starts a Kafka node, with a broker and a controller in one process. */
import type { NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import { imageOfJars, jarsIn } from '../java/jars.ts';
import { jarVersion, javaCommand } from '../java/java.ts';
import { changedParameters } from '../tuning.ts';
import { clientPort } from './client.ts';
import { tuningParameters } from './tuning.ts';

export const brokerPort = 9093;
export const controllerPort = 9094;

const volume = '/data';
const configuration = '/conf/server.properties';

/** Kafka's path in the official image and on the host. */
const defaultJars = '/opt/kafka/libs';
const defaultArchive = '/opt/kafka/kafka.jsa';
const official = 'apache/kafka:4.1.0';

export const kafkaVersion = jarVersion('kafka-clients');

/** All clusters can share one id, because runs are isolated from each other. */
const clusterId = 'ftestftestftestftestfg';

export const replicationFactor = 3;

export const brokerIdOf = (node: string): number => Number(node.slice(1));

const encryptionSettings = ({ keyAndCertFile, caFile }: TlsFiles) => ({
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.location': keyAndCertFile,
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.location': caFile,
  'ssl.client.auth': 'required',
});

/**
 * Formats the storage on first start. Only Kafka's own tool enables the features of its version, such as eligible
 * leader replicas.
 */
function script(jars: string, archive: string | undefined): string {
  const java = (main: string): string => javaCommand(main, { classpath: `${jars}/*`, heapMb: 512, volume, archive });
  const format = java(`kafka.tools.StorageTool format --cluster-id ${clusterId} --config ${configuration}`);
  return `${kafkaVersion.command(jars)}\n[ -e ${volume}/logs/meta.properties ] || (${format}) || exit\n${java(`kafka.Kafka ${configuration} "$@"`)}`;
}

export function plan({ id, address, members, options, tls, programDir }: Placement): NodePlan {
  const protocol = tls === undefined ? 'PLAINTEXT' : 'SSL';
  const replicas = Math.min(replicationFactor, members.length);
  const settings = {
    'process.roles': 'broker,controller',
    'node.id': brokerIdOf(id),
    'controller.quorum.voters': members
      .map((member) => `${brokerIdOf(member.id)}@${member.address}:${controllerPort}`)
      .join(','),
    listeners: `CLIENTS://:${clientPort},BROKERS://:${brokerPort},CONTROLLERS://:${controllerPort}`,
    'advertised.listeners': `CLIENTS://${address}:${clientPort},BROKERS://${address}:${brokerPort}`,
    'listener.security.protocol.map': `CLIENTS:${protocol},BROKERS:${protocol},CONTROLLERS:${protocol}`,
    ...(tls && encryptionSettings(tls)),
    'inter.broker.listener.name': 'BROKERS',
    'controller.listener.names': 'CONTROLLERS',
    // Three times the defaults. Otherwise brokers that start together on a busy host fail to elect a leader.
    'controller.quorum.election.timeout.ms': 3000,
    'controller.quorum.fetch.timeout.ms': 6000,
    'controller.quorum.request.timeout.ms': 6000,
    // By default a restarted broker exits after one minute without a controller quorum.
    'initial.broker.registration.timeout.ms': 600_000,
    'log.dirs': `${volume}/logs`,
    'default.replication.factor': replicas,
    'min.insync.replicas': options['min.insync.replicas'],
    'unclean.leader.election.enable': options['unclean.leader.election.enable'],
    'offsets.topic.replication.factor': replicas,
    'transaction.state.log.replication.factor': replicas,
    'transaction.state.log.min.isr': Math.min(2, replicas),
    // One coordinator per node. Creating the default 50 partitions per topic takes seconds.
    'offsets.topic.num.partitions': members.length,
    'transaction.state.log.num.partitions': members.length,
    // The default is 10 s, and consumers are blocked until a dead client's transaction is aborted.
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': 1000,
    ...(options.flush === 'always' && { 'log.flush.interval.messages': 1 }),
    ...Object.fromEntries(changedParameters(tuningParameters, options, '.')),
  };
  const lines = Object.entries(settings).map(([name, value]) => `${name}=${value}\n`);
  const jars = programDir === undefined ? defaultJars : jarsIn(programDir, 'kafka');
  const archive = programDir === undefined ? defaultArchive : undefined;
  return {
    image: imageOfJars({ system: 'kafka', jars, official, programDir, extraFiles: archive ? [archive] : [] }),
    entrypoint: ['sh', '-c', script(jars, archive)],
    files: { [configuration]: lines.join('') },
    volumes: [volume],
    // The official image's user cannot write to the volume.
    user: '0:0',
  };
}
