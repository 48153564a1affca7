/**
 * Simulates Node.js programs on a worker thread. The simulator's patches then stay out of this thread, and a program that
 * never yields can be stopped.
 */

import { statSync } from 'node:fs';
import { isMainThread, Worker } from 'node:worker_threads';
import { ProgramHung } from '../../harness/diagnostics/failures.ts';
import { specOptions } from '../../harness/options/spec-options.ts';
import type { Execution } from '../../harness/results/execution.ts';
import type { Session } from '../../harness/run/interfaces.ts';
import { stepLimitS } from '../../harness/run/step-limit.ts';
import { unpackError, workerLimits } from '../../harness/run/worker-pool.ts';
import { maskSecrets, registerSecret } from '../../harness/secrets/secrets.ts';
import { isDriven, type TestSpec } from '../../harness/spec/spec.ts';
import { currentImageFolder } from '../../runtime/sim/linux/checkpoint/image-folder.ts';
import { builtFile } from '../built-file.ts';
import { sharedInputs } from '../inputs/shared-inputs.ts';
import { checkEveryMs, cpuMsOf, stepTimer } from './hang-watch.ts';
import { progressSlots, type Reply, type Request, type WorkerSettings } from './messages.ts';

interface Simulator {
  readonly worker: Worker;
  readonly progress: Int32Array;
  measuresLines?: Reply['measuresLines'];
}

/**
 * Idle workers keep their compiled code for this long. They do not keep the process alive. A thread of a search often waits
 * while another restarts a large application, and its workers end with it.
 */
const idleMsMax = isMainThread ? 10_000 : 60_000;

/** The idle workers, each with the conditions under which it can be used again. */
const idle = new Map<Simulator, { readonly key: string; readonly expiry: NodeJS.Timeout }>();

/** The workers that have a run, with the same conditions. */
const busy = new Map<Simulator, string>();

/** Whether the spec has only built-in parts and installed programs, for which the cached script has all the code. */
function usesScript(spec: TestSpec): boolean {
  const { compose, image, dockerfile, upgradeTo } = specOptions(spec);
  const others = [spec.config, spec.program, compose, image, dockerfile, upgradeTo];
  return !isDriven(spec) && others.every((each) => each === undefined) && process.env.FTEST_DEBUG !== '1';
}

/** A worker loads its config file once, which may read the worker's copy of the environment. */
function reuseKeyOf(spec: TestSpec): string {
  const configModifiedMs = spec.config && statSync(spec.config, { throwIfNoEntry: false })?.mtimeMs;
  return JSON.stringify([
    process.cwd(),
    process.env,
    spec.config,
    configModifiedMs,
    sharedInputs().revision,
    usesScript(spec),
  ]);
}

/** A worker must enable coverage before it compiles any of a program, and cannot disable it. */
function acquireSimulator(key: string, spec: TestSpec, wantsLines: boolean): Simulator {
  for (const [simulator, entry] of idle) {
    if (entry.key !== key || simulator.worker.threadId === -1 || simulator.measuresLines === !wantsLines) continue;
    clearTimeout(entry.expiry);
    idle.delete(simulator);
    return simulator;
  }
  return startSimulator(spec);
}

function releaseSimulator(simulator: Simulator, key: string): void {
  const expiry = setTimeout(() => {
    // The next jobs of a command may wait for a slow run on another worker.
    if ([...busy.values()].includes(key)) expiry.refresh();
    else if (idle.delete(simulator)) void simulator.worker.terminate();
  }, idleMsMax).unref();
  simulator.worker.unref();
  idle.set(simulator, { key, expiry });
}

function startSimulator(spec: TestSpec): Simulator {
  const progress = new Int32Array(new SharedArrayBuffer(4 * Object.keys(progressSlots).length));
  const workerData: WorkerSettings = { progress, usesScript: usesScript(spec) };
  const options = { resourceLimits: workerLimits, execArgv: [], workerData };
  // An idle worker can fail only through stray work of a config file, and the next run then starts another.
  return { worker: new Worker(builtFile('engine/simulator/worker.js'), options).on('error', () => {}), progress };
}

export async function executeInWorker(session: Session): Promise<Execution> {
  const key = reuseKeyOf(session.test.spec);
  const simulator = acquireSimulator(key, session.test.spec, session.journal.covered !== undefined);
  busy.set(simulator, key);
  const finalReply = await lastReplyOf(simulator, session)
    .catch(async (error: unknown) => {
      await simulator.worker.terminate();
      throw error;
    })
    .finally(() => busy.delete(simulator));
  simulator.measuresLines = finalReply.measuresLines;
  releaseSimulator(simulator, key);
  if (finalReply.error !== undefined) throw unpackError(finalReply.error);
  return finalReply.execution as Execution;
}

function lastReplyOf({ worker, progress }: Simulator, session: Session): Promise<Reply> {
  const { test, journal, signal, discardSignal, startsWithout, tracesStart } = session;
  const post = (request: Request): void => worker.postMessage(request);
  const interrupt = (): void => post('interrupt');
  let cleanUp = (): void => {};
  return new Promise<Reply>((resolve, reject) => {
    const onMessage = (reply: Reply): void => {
      try {
        for (const secret of reply.secrets) registerSecret(secret);
        for (const entry of reply.entries) {
          if ('op' in entry) journal.record(entry.op);
          else if ('log' in entry) journal.log(...entry.log);
          else if ('exchanged' in entry) journal.exchanged?.(...entry.exchanged);
          else if ('notice' in entry) journal.announce?.(entry.notice);
          else if ('announced' in entry) process.stderr.write(`${maskSecrets(entry.announced)}\n`);
          else if ('counts' in entry) journal.counted?.(entry.counts);
          else journal.nodeChanged?.(entry.change);
        }
        // A run that is stopped from outside must leave its logs.
        journal.flush();
        if (reply.covered !== undefined) journal.covered?.(reply.covered);
        if (reply.executables !== undefined) journal.functions?.reached(reply.executables);
        if ('execution' in reply || 'error' in reply) resolve(reply);
      } catch (error) {
        reject(error);
      }
    };
    const onExit = (): void =>
      reject(new Error("the simulation exited: the target's clients must not call process.exit()"));
    const onError = (error: Error): void => reject(new Error(`the simulation failed: ${error.message}`));
    const onDiscard = (): void => reject(discardSignal?.reason);
    const watchdog = watchForStall(progress, () => {
      const node = test.nodeIds[progress[progressSlots.node] as number];
      const message = `${node ?? "the target's client code"} ran for ${stepLimitS} s without returning to the event loop; if it is not an endless loop, set FTEST_STEP_LIMIT to more seconds`;
      reject(node === undefined ? new Error(message) : new ProgramHung(message));
    });
    worker.on('message', onMessage).on('exit', onExit).on('error', onError).ref();
    signal?.addEventListener('abort', interrupt);
    discardSignal?.addEventListener('abort', onDiscard);
    cleanUp = () => {
      clearInterval(watchdog);
      worker.off('message', onMessage).off('exit', onExit).off('error', onError);
      signal?.removeEventListener('abort', interrupt);
      discardSignal?.removeEventListener('abort', onDiscard);
    };
    post({
      spec: test.spec,
      messagesFromMs: journal.messagesFromMs,
      covers: journal.covered && (journal.coveredPackages ?? []),
      functions: journal.functions?.request,
      imageFolder: currentImageFolder(),
      explains: journal.programSteps !== undefined,
      start: { startsWithout, tracesStart },
      recordsInputs: journal.inputs !== undefined,
      recordsSites: journal.visited !== undefined,
      takesCensus: journal.census !== undefined,
    });
    if (signal?.aborted) interrupt();
    if (discardSignal?.aborted) onDiscard();
  }).finally(() => cleanUp());
}

function watchForStall(progress: Int32Array, onStall: () => void): NodeJS.Timeout {
  const slot = (name: keyof typeof progressSlots): number => Atomics.load(progress, progressSlots[name]);
  const measureStepMs = stepTimer(slot('count'));
  return setInterval(() => {
    if (measureStepMs(slot('count'), cpuMsOf(slot('thread'))) >= stepLimitS * 1000) onStall();
  }, checkEveryMs);
}
