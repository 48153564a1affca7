/** The worker thread for parallel.ts. Receives the calls on an object and replies whether they are linearizable. */
import { checkBySearch } from '../checkers/linearizable/check-object.ts';
import { Search } from '../checkers/linearizable/search.ts';
import { createModel } from '../checkers/models/index.ts';
import { serveJobs } from '../harness/run/worker-pool.ts';
import { unpackCalls, unpackOptions } from './packed-calls.ts';
import type { CheckJob, CheckReply } from './parallel.ts';

const search = new Search();

serveJobs(async ({ model, options, calls, budget }: CheckJob): Promise<CheckReply> => {
  const object = createModel(model, unpackOptions(options))!;
  // Drop `order`, because functions cannot be sent between threads.
  const { order, ...result } = checkBySearch(search, object, unpackCalls(calls), budget);
  return result;
});
