/** The worker thread for parallel.ts. Receives the calls on an object and replies whether they are linearizable. */
import { parentPort } from 'node:worker_threads';
import { checkBySearch, type ObjectResult } from '../checkers/linearizable/check-object.ts';
import { Search } from '../checkers/linearizable/search.ts';
import { createModel } from '../checkers/models/index.ts';
import type { WorkerReply } from '../harness/worker-pool.ts';
import { unpackCalls, unpackOptions } from './packed-calls.ts';
import type { CheckJob, CheckReply } from './parallel.ts';

const port = parentPort;
if (port === null) throw new Error('history-check/worker.ts must run as a worker thread');
const search = new Search();

function replyTo({ model, options, calls, budget }: CheckJob): WorkerReply<CheckReply> {
  try {
    // Drop `order`, because functions cannot be sent between threads.
    const { order, ...result }: ObjectResult = checkBySearch(
      search,
      createModel(model, unpackOptions(options))!,
      unpackCalls(calls),
      budget,
    );
    return { answer: result };
  } catch (error) {
    const { name, message } = error instanceof Error ? error : new Error(String(error));
    return { error: { name, message } };
  }
}

port.on('message', (job: CheckJob) => port.postMessage(replyTo(job)));
