/** Spark: a standalone cluster whose jobs commit their output to HDFS. */

import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { defineServer } from '../define-server.ts';
import { durable, type Options, type Terms, withoutFaults } from '../guarantees.ts';
import { callGateway, gatewayPort, openGateway } from '../hadoop/gateway.ts';
import { versionOf } from '../hadoop/program.ts';
import { until } from '../until.ts';
import { committer, peerPorts, plan, workerWebPort } from './plan.ts';

const firstJobMs = 58_000;

function termsOfResults({ spread, marker }: Options): Terms {
  if (spread === 'random')
    return withoutFaults('a retried task chooses different keys, and Spark mixes the output of both attempts');
  return marker === 'none' ? withoutFaults('a failed job may leave partial output') : durable;
}

const guaranteesWith = (options: Options): readonly Guarantee[] => [
  { property: 'exactly-once-result', ...termsOfResults(options) },
  { property: 'recovery', ...durable },
];

export const spark = defineServer({
  name: 'spark',
  summary: 'Spark: jobs with shuffles, whose tasks are retried when executors die.',
  sources: ['https://github.com/apache/spark/pull/22112', 'https://github.com/apache/spark/pull/35460'],
  defaultWorkload: 'jobs',
  options: [
    {
      name: 'spread',
      values: ['repartition', 'random'],
      summary: 'How a job rebalances its input: with repartition(), or with a shuffle on random keys.',
    },
    {
      name: 'spark.speculation',
      values: ['true', 'false'],
      summary: 'Whether a slow task gets a second, concurrent attempt.',
    },
    {
      name: committer,
      values: ['1', '2'],
      summary: 'Whether files move to the output folder at job commit (1) or at task commit (2).',
    },
    {
      name: 'marker',
      values: ['_SUCCESS', 'none'],
      summary: 'Whether readers require the marker of a committed job, or read any files that a job left.',
    },
  ],
  guaranteesWith,
  roles: { worker: { nodes: 2, clients: false }, driver: { nodes: 1 } },
  clientPorts: [gatewayPort, workerWebPort],
  clientPortsOf: (id) => [id.startsWith('worker') ? workerWebPort : gatewayPort],
  peerPorts,
  plan,
  versionInLog: versionOf.spark.pattern,
  setUp: (endpoints) => until((signal) => settled(endpoints, signal), firstJobMs, 'no job succeeded'),
  status: async ({ role }) => ({ role: role as string, term: 0, primary: role === 'driver' }),
  settled,
  // The driver, workers, and executors may have to restart in sequence.
  recoveryMs: 90_000,
  clients: { jobs: openGateway },
});

/** Whether no job is running, the last job succeeded, and every worker has an executor. */
async function settled(endpoints: readonly Endpoint[], signal: AbortSignal): Promise<boolean> {
  const driver = endpoints.find(({ role }) => role === 'driver') as Endpoint;
  return (
    (await callGateway<boolean>(driver, 'settle', signal)) &&
    (await callGateway<number>(driver, 'executors', signal)) >= endpoints.length - 1
  );
}
