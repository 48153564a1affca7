/** The worker thread of `explore` and `shrink`. */
import { parentPort } from 'node:worker_threads';
import type { JobReport } from '../../explore/search/job.ts';
import type { RecordedSchedule } from '../../explore/shrink/recorded-schedule.ts';
import type { Registry } from '../../harness/resolved-test.ts';
import { packError, type WorkerReply } from '../../harness/worker-pool.ts';
import { registryOf } from '../config/config.ts';
import { answer, type Question } from './worker-requests.ts';

const port = parentPort;
if (port === null) throw new Error('engine/explore/explore-worker.ts runs as a worker thread only');
/** Cached, because a worker receives specs of only one target. */
let registry: Promise<Registry> | undefined;

port.on('message', async (question: Question) => {
  let reply: WorkerReply<JobReport | RecordedSchedule>;
  try {
    registry ??= registryOf('job' in question ? question.job.spec : question.record);
    reply = { answer: await answer(question, await registry) };
  } catch (error) {
    reply = { error: packError(error) };
  }
  port.postMessage(reply);
});
