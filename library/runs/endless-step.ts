/**
 * Ends the process when code of the target never comes back. The thread that it keeps busy heeds neither a timer nor
 * Ctrl-C, so another one watches it.
 */
import { Worker } from 'node:worker_threads';
import type { Runtime } from '../../harness/ports.ts';

/** Longer than any 20,000 events take, after which the simulator lets other things happen. */
const limitS = Number(process.env.FTEST_STEP_LIMIT) || 30;
const beatEveryMs = 1000;

/** Runs in the thread that watches. The first number counts beats, the second says whether a run is under way. */
const watcher = `
const { workerData: { beats, limitMs, message } } = require('node:worker_threads');
for (let last = -1; ; ) {
  const now = Atomics.load(beats, 0);
  if (now === last && Atomics.load(beats, 1) === 1) {
    require('node:fs').writeSync(2, message);
    process.kill(process.pid, 'SIGKILL');
  }
  last = now;
  Atomics.wait(beats, 0, now, limitMs);
}`;

let beats: Int32Array | undefined;

function watched(): Int32Array {
  if (beats !== undefined) return beats;
  beats = new Int32Array(new SharedArrayBuffer(8));
  const message = `ftest: code of the target has been in one step for ${limitS} s, and is given up; with more time for it in FTEST_STEP_LIMIT, in seconds, a debugger can show where\n`;
  new Worker(watcher, { eval: true, workerData: { beats, limitMs: 1000 * limitS, message } }).unref();
  return beats;
}

/** The same runtime, for a target of the user's own. */
export const watchedRuntime = (runtime: Runtime): Runtime => ({
  ...runtime,
  async execute(session) {
    const counts = watched();
    const beat = (): void => {
      Atomics.add(counts, 0, 1);
      Atomics.notify(counts, 0);
    };
    const timer = setInterval(beat, beatEveryMs);
    beat();
    Atomics.store(counts, 1, 1);
    try {
      return await runtime.execute(session);
    } finally {
      Atomics.store(counts, 1, 0);
      clearInterval(timer);
    }
  },
});
