/** The worker thread of run-pool.ts. It runs each spec in memory and replies with the results. */
import { parentPort } from 'node:worker_threads';
import type { Results } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { packError, type WorkerReply } from '../../harness/worker-pool.ts';
import { runUnstored } from './unstored-run.ts';

const port = parentPort;
if (port === null) throw new Error('engine/runs/run-worker.ts runs as a worker thread only');

const replyTo = (spec: TestSpec): Promise<WorkerReply<Results>> =>
  runUnstored(spec).then(
    (answer) => ({ answer }),
    (error: unknown) => ({ error: packError(error) }),
  );

port.on('message', async (spec: TestSpec) => port.postMessage(await replyTo(spec)));
