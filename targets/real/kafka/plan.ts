/** How a node of Kafka starts: a broker and a controller in one process. */
import type { ContainerPlan, Placement } from '../../../harness/systems/container-system.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import { imageOfJars } from '../java/jars.ts';
import { jarVersion, javaCommand } from '../java/java.ts';
import { clientPort } from './client.ts';

export const brokerPort = 9093;
export const controllerPort = 9094;

const volume = '/data';
const configuration = '/conf/server.properties';

/** Where Kafka is in its official image, and where it is looked for on this machine. */
const jars = '/opt/kafka/libs';
const archive = '/opt/kafka/kafka.jsa';
const official = 'apache/kafka:4.1.0';

export const kafkaVersion = jarVersion(jars, 'kafka-clients');

/** Of all clusters: nobody but the run's own nodes hears of it. */
const clusterId = 'ftestftestftestftestfg';

const numberOf = (id: string): string => id.slice(1);

const encryptionBy = ({ keyAndCertFile, caFile }: TlsFiles) => ({
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.location': keyAndCertFile,
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.location': caFile,
  'ssl.client.auth': 'required',
});

/** Only a cluster that was formatted by Kafka's own tool has the features of its version, such as eligible leaders. */
function script(): string {
  const java = (main: string): string => javaCommand(main, { classpath: `${jars}/*`, heapMb: 512, volume, archive });
  const format = java(`kafka.tools.StorageTool format --cluster-id ${clusterId} --config ${configuration}`);
  return `${kafkaVersion.command}\n[ -e ${volume}/logs/meta.properties ] || (${format}) || exit\n${java(`kafka.Kafka ${configuration}`)}`;
}

export function plan({ id, address, members, options, tls }: Placement): ContainerPlan {
  const protocol = tls === undefined ? 'PLAINTEXT' : 'SSL';
  const replicas = Math.min(3, members.length);
  const settings = {
    'process.roles': 'broker,controller',
    'node.id': numberOf(id),
    'controller.quorum.voters': members
      .map((member) => `${numberOf(member.id)}@${member.address}:${controllerPort}`)
      .join(','),
    listeners: `CLIENTS://:${clientPort},BROKERS://:${brokerPort},CONTROLLERS://:${controllerPort}`,
    'advertised.listeners': `CLIENTS://${address}:${clientPort},BROKERS://${address}:${brokerPort}`,
    'listener.security.protocol.map': `CLIENTS:${protocol},BROKERS:${protocol},CONTROLLERS:${protocol}`,
    ...(tls && encryptionBy(tls)),
    'inter.broker.listener.name': 'BROKERS',
    'controller.listener.names': 'CONTROLLERS',
    // Three times what they are by default: brokers that start side by side on a busy machine would find no leader.
    'controller.quorum.election.timeout.ms': 3000,
    'controller.quorum.fetch.timeout.ms': 6000,
    'controller.quorum.request.timeout.ms': 6000,
    // By default a broker that comes back ends after a minute without a majority of the controllers.
    'initial.broker.registration.timeout.ms': 600_000,
    'log.dirs': `${volume}/logs`,
    'default.replication.factor': replicas,
    'min.insync.replicas': options['min.insync.replicas'],
    'unclean.leader.election.enable': options['unclean.leader.election.enable'],
    'offsets.topic.replication.factor': replicas,
    'transaction.state.log.replication.factor': replicas,
    'transaction.state.log.min.isr': Math.min(2, replicas),
    // A coordinator on each node. The usual 50 partitions of each take seconds to make.
    'offsets.topic.num.partitions': members.length,
    'transaction.state.log.num.partitions': members.length,
    // Not every 10 s: consumers wait until the transaction of a dead client is aborted.
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': 1000,
  };
  const lines = Object.entries(settings).map(([name, value]) => `${name}=${value}\n`);
  return {
    image: imageOfJars({ system: 'kafka', jars, official, besides: [archive] }),
    entrypoint: ['sh', '-c', script()],
    files: { [configuration]: lines.join('') },
    volumes: [volume],
    // That of the official image may not write there.
    user: '0:0',
  };
}
