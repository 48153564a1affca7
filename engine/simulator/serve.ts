/** The work of the thread that simulates programs. It resolves each spec itself and streams the journal back. */

import { parentPort, workerData } from 'node:worker_threads';
import type { Execution } from '../../harness/results/execution.ts';
import type { Journal } from '../../harness/run/interfaces.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { interpret } from '../../harness/run/run.ts';
import { packError } from '../../harness/run/worker-pool.ts';
import { registeredSecrets } from '../../harness/secrets/secrets.ts';
import { executePrograms } from '../../runtime/sim/hosting/execute.ts';
import { functionTrackerOf } from '../../runtime/sim/linux/functions/function-tracker.ts';
import { CodeCoverage } from '../../runtime/sim/nodejs/code-coverage.ts';
import { cachedRegistryOf, publicModule } from '../config/config.ts';
import { withDriver } from '../registry.ts';
import { currentThreadId } from './hang-watch.ts';
import { type Entry, progressSlots, type Reply, type Request, type WorkerSettings } from './messages.ts';

const port = parentPort;
if (port === null) throw new Error('engine/simulator/serve.ts runs as a worker thread only');
const { progress } = workerData as WorkerSettings;
progress[progressSlots.thread] = currentThreadId();

/** Entries are sent in batches, but soon enough for the live view. */
const sendEveryMs = 50;

let interruption = new AbortController();
const entries: Entry[] = [];
let sentAtMs = 0;
let coverage: CodeCoverage | undefined;
let measuresLines: Reply['measuresLines'];

function send(finalFields?: Omit<Reply, 'entries' | 'secrets'>): void {
  sentAtMs = performance.now();
  port?.postMessage({ entries: entries.splice(0), secrets: registeredSecrets(), ...finalFields } satisfies Reply);
}

async function execute({
  spec,
  messagesFromMs,
  imageFolder,
  covers,
  functions,
  explains,
  recordsSites,
  takesCensus,
  recordsInputs,
  start,
}: Exclude<Request, string>): Promise<Execution> {
  const { signal } = interruption;
  const test = await withDriver(resolveTest(spec, await cachedRegistryOf(spec)));
  const journal: Journal = {
    record: (op) => void entries.push({ op }),
    log: (...log) => void entries.push({ log }),
    exchanged: (...exchanged) => void entries.push({ exchanged }),
    nodeChanged: (change) => void entries.push({ change }),
    counted: (counts) => void entries.push({ counts }),
    announce: (notice) => void entries.push({ notice }),
    flush() {},
    messagesFromMs,
    // The steps, the sites, the census, and the inputs are sent with the execution.
    programSteps: explains ? () => {} : undefined,
    inputs: recordsInputs ? () => {} : undefined,
    visited: recordsSites ? () => {} : undefined,
    census: takesCensus ? () => {} : undefined,
  };
  const { messages: log, ...execution } = await executePrograms(
    { test, journal, signal, ...start, begin: (view) => interpret(test, view, journal) },
    {
      ftest: spec.config === undefined ? undefined : await publicModule(),
      imageFolder,
      functionTracker: functions && functionTrackerOf(functions),
      announce: (announced) => void entries.push({ announced }),
      progressed({ machine }) {
        progress[progressSlots.count] = (progress[progressSlots.count] as number) + 1;
        progress[progressSlots.node] = test.nodeIds.indexOf(machine.id);
      },
      // Measuring lines slows down the simulator itself, so it begins only when there may be some to measure.
      loadingModules() {
        if (covers) coverage ??= new CodeCoverage();
        measuresLines = coverage !== undefined;
      },
      afterBatch() {
        if (performance.now() - sentAtMs >= sendEveryMs) send();
      },
    },
  );
  // A clone would lose the log's getters.
  return log === undefined ? execution : { ...execution, messages: { ...log, places: log.places, types: log.types } };
}

const takeCoverage = ({
  covers,
  functions,
}: Exclude<Request, string>): Pick<Reply, 'measuresLines' | 'covered' | 'executables'> => ({
  measuresLines,
  covered: coverage?.take(covers),
  executables: functions && functionTrackerOf(functions).takeReports(functions.knownDigests),
});

/** @param beforeLastReply Called after each run, while the thread that has started this one still waits for it. */
export function serve(beforeLastReply = (): void => {}): void {
  port?.on('message', async (request: Request) => {
    if (request === 'interrupt') return interruption.abort();
    interruption = new AbortController();
    try {
      const execution = await execute(request);
      beforeLastReply();
      send({ execution, ...takeCoverage(request) });
    } catch (error) {
      send({ error: packError(error), ...takeCoverage(request) });
    }
  });
}
