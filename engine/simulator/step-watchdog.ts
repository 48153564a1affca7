/**
 * A watchdog that kills the process if the target's code never returns. It runs on its own thread, because the blocked
 * thread can handle neither timers nor Ctrl-C.
 */

import { Worker } from 'node:worker_threads';
import { stepLimitS } from '../../harness/run/step-limit.ts';

const beatEveryMs = 1000;

/**
 * The watchdog's code. `beats[0]` counts heartbeats, and `beats[1]` is 1 while a run is in progress. A step may be slow only
 * because the machine is busy, so it must also have used that much CPU time, or have been blocked ten times as long.
 */
const watchdogSource = `
const { workerData: { beats, limitMs, message } } = require('node:worker_threads');
for (let last = -1, cpu, waits = 0; ; waits++) {
  const now = Atomics.load(beats, 0);
  if (now !== last) [last, cpu, waits] = [now, process.cpuUsage(), 0];
  const { user, system } = process.cpuUsage(cpu);
  if (waits >= 4 && Atomics.load(beats, 1) === 1 && ((user + system) / 1000 >= limitMs || waits >= 40)) {
    require('node:fs').writeSync(2, message);
    process.kill(process.pid, 'SIGKILL');
  }
  Atomics.wait(beats, 0, now, limitMs / 4);
}`;

let beats: Int32Array | undefined;

function startWatchdog(): Int32Array {
  if (beats !== undefined) return beats;
  beats = new Int32Array(new SharedArrayBuffer(8));
  const message = `ftest: one step of the target did not return within ${stepLimitS} s; to inspect it in a debugger, set FTEST_STEP_LIMIT to more seconds\n`;
  new Worker(watchdogSource, { eval: true, workerData: { beats, limitMs: 1000 * stepLimitS, message } }).unref();
  return beats;
}

/** Does the work under the watchdog. */
export async function withWatchdog<Result>(work: () => Promise<Result>): Promise<Result> {
  const counts = startWatchdog();
  const beat = (): void => {
    Atomics.add(counts, 0, 1);
    Atomics.notify(counts, 0);
  };
  const timer = setInterval(beat, beatEveryMs);
  beat();
  Atomics.store(counts, 1, 1);
  try {
    return await work();
  } finally {
    Atomics.store(counts, 1, 0);
    clearInterval(timer);
  }
}
