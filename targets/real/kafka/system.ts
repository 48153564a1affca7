/** Kafka in KRaft mode. Each node is both a broker and a controller. */

import { recoveryAfter } from '../../../harness/systems/server-definition.ts';
import { defineServer } from '../define-server.ts';
import { clientPort, openLog } from './client.ts';
import { acks, isolationLevel } from './client-options.ts';
import { settled, setUpWith } from './cluster.ts';
import { digests } from './digest.ts';
import { guaranteesWith } from './guarantees.ts';
import { operations } from './operations.ts';
import { brokerPort, controllerPort, kafkaVersion, plan } from './plan.ts';
import { openStream } from './stream.ts';
import { tuningParameters } from './tuning.ts';

export const kafka = defineServer({
  name: 'kafka',
  summary: 'Kafka in KRaft mode: replicated logs and transactions.',
  sources: [
    'https://kafka.apache.org/documentation/#replication',
    'https://kafka.apache.org/documentation/#producerconfigs_acks',
    'https://aphyr.com/posts/293-jepsen-kafka',
    'https://jepsen.io/analyses/bufstream-0.1.0',
  ],
  defaultWorkload: 'kafka',
  options: [
    acks,
    {
      name: 'min.insync.replicas',
      values: ['2', '1'],
      summary: 'The number of in-sync replicas that a leader needs to accept messages with acks=all.',
    },
    {
      name: 'unclean.leader.election.enable',
      values: ['false', 'true'],
      summary: 'Whether an out-of-sync replica may become the leader if no other is available.',
    },
    isolationLevel,
    {
      name: 'flush',
      values: ['never', 'always'],
      summary: 'Whether a broker syncs each message that it appends (log.flush.interval.messages=1).',
      isExplored: true,
    },
  ],
  tuningParameters,
  guaranteesWith,
  sizes: [3, 5],
  clientPorts: [clientPort],
  peerPorts: [brokerPort, controllerPort],
  clientRouting: 'cluster',
  recoveryMs: recoveryAfter({ 'socket.connection.setup.timeout.max.ms': 30_000 }),
  plan,
  versionInLog: kafkaVersion.pattern,
  setUp: setUpWith('__consumer_offsets', '__transaction_state'),
  settled,
  digests,
  operations,
  clients: { log: openLog, stream: (setting) => openStream(setting, openLog(setting)) },
});
