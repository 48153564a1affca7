/** A process that performs one run in real time for `RealRuns`. It heals and cleans up if its parent disconnects. */

import type { Job, JobReport } from '../../explore/runs/job.ts';
import { failedJob, runRealJob } from '../../explore/runs/real-job.ts';
import { replyFor, type WorkerReply } from '../../harness/run/worker-pool.ts';
import { registryOf } from '../config/config.ts';
import { performUnwatched } from '../runs/perform.ts';

const stopped = new AbortController();

function finish(reply: WorkerReply<JobReport>): void {
  if (process.connected) process.send?.(reply, () => process.exit());
  else process.exit();
}

async function work(job: Job): Promise<JobReport> {
  // A client library may throw outside any op. The runtimes clean up on exit.
  process.on('uncaughtException', (error) => finish({ answer: failedJob(job.spec, String(error)) }));
  const registry = await registryOf(job.spec, 'inherited');
  return runRealJob(job, (spec, journal) => {
    stopped.signal.throwIfAborted();
    return performUnwatched(spec, registry, journal, stopped.signal);
  });
}

process.on('disconnect', () => stopped.abort());
process.once('message', (job: Job) => replyFor(work(job)).then(finish));
