/** Redpanda, with the Kafka clients. Untested: written from the documentation and never run. */

import type { ClientSetting } from '../../../harness/systems/server-definition.ts';
import { defineServer } from '../define-server.ts';
import { durable, type Options, withoutCrashes } from '../guarantees.ts';
import { clientPort, openLog } from '../kafka/client.ts';
import { acks, isolationLevel } from '../kafka/client-options.ts';
import { settled, setUpWith } from '../kafka/cluster.ts';
import { guaranteesToClients } from '../kafka/guarantees.ts';
import { openStream } from '../kafka/stream.ts';
import { plan, rpcPort } from './plan.ts';

const cached = {
  under: withoutCrashes,
  except: 'write caching acknowledges messages that are only in the brokers’ memory',
};

const guaranteesWith = (options: Options, service?: string) =>
  guaranteesToClients(options.write_caching_default === 'true' ? cached : durable, options, service);

/**
 * Treats every broker error as indeterminate. The list of definite errors comes from Kafka's source and may not apply
 * to Redpanda.
 */
const log = (setting: ClientSetting) => openLog(setting, new Map());

export const redpanda = defineServer({
  name: 'redpanda',
  summary: 'Redpanda (untested): Kafka-compatible logs, replicated by Raft.',
  sources: ['https://jepsen.io/analyses/redpanda-21.10.1'],
  defaultWorkload: 'kafka',
  options: [
    acks,
    isolationLevel,
    {
      name: 'write_caching_default',
      values: ['false', 'true'],
      summary: 'Whether replicas acknowledge a message before they have synced it.',
    },
  ],
  guaranteesWith,
  sizes: [3, 5],
  clientPorts: [clientPort],
  peerPorts: [rpcPort],
  clientRouting: 'cluster',
  plan,
  untested: true,
  versionInLog: /Redpanda (?:- )?v(\d[\w.-]*)/,
  setUp: setUpWith(),
  settled,
  clients: { log, stream: (setting) => openStream(setting, log(setting), () => false) },
});
