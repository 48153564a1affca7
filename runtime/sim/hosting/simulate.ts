/** Runs a function as the harness of a new simulation on this thread. */

import { Writable } from 'node:stream';
import { specOptions } from '../../../harness/options/spec-options.ts';
import { startMsOf } from '../../../harness/options/start-time.ts';
import type { Execution } from '../../../harness/results/execution.ts';
import type { Journal, Session } from '../../../harness/run/interfaces.ts';
import { optimizeAsUsual, optimizeFor } from '../../../harness/support/optimizer.ts';
import { LineSplitter } from '../../host/wire.ts';
import { BootAgain } from '../linux/checkpoint/shared-boot.ts';
import { goProcessorsOf } from '../linux/go-processors.ts';
import { type Kernels, kernelsOf } from '../linux/kernel.ts';
import { runtimeDefaultsOf } from '../linux/runtime-defaults.ts';
import { transcriptOf } from '../linux/transcript.ts';
import { pathObserverOf } from '../machine/files/used-paths.ts';
import { runAs } from '../machine/running.ts';
import { unmodelledFeaturesOf } from '../machine/unmodelled.ts';
import { World, type WorldObserver } from '../machine/world.ts';
import { install } from '../nodejs/install.ts';
import { nodeSupportOf } from '../nodejs/node-support.ts';
import { drainTicks, observeResources, routeProcessErrors } from '../nodejs/private/async-resources.ts';
import { unlistTimeouts } from '../nodejs/private/timers.ts';
import { isolateGlobals } from '../nodejs/programs/globals.ts';
import { digestOfSources, loadedPathsOf } from '../nodejs/programs/modules.ts';
import { clientOutputOf } from '../nodejs/programs/process.ts';
import { saveSharedObjects } from '../nodejs/programs/shared-objects.ts';
import { InputRecorder } from './run-inputs.ts';

/** Callbacks for the thread that supervises a simulation. */
export type Supervision = Partial<Pick<WorldObserver, 'progressed' | 'afterBatch' | 'issuing' | 'loadingModules'>>;

/** The simulations of a thread run one at a time, because they share its globals. */
let previousSimulation: Promise<unknown> = Promise.resolve();

/** Resolves with the result of `main`, which runs in simulated time. */
export function simulate<Result>(
  seed: number,
  main: (world: World) => Promise<Result>,
  { progressed = () => {}, afterBatch = () => {}, issuing, loadingModules }: Supervision = {},
): Promise<Result> {
  const result = previousSimulation.then(async () => {
    install();
    optimizeFor('simulator');
    routeProcessErrors();
    const betweenBatches = (): void => {
      routeProcessErrors();
      afterBatch();
    };
    const world = new World(seed, {
      progressed,
      drain: drainTicks,
      afterEvent: unlistTimeouts,
      afterBatch: betweenBatches,
      issuing,
      loadingModules,
    });
    const undos = [isolateGlobals(), observeResources(), saveSharedObjects(), optimizeAsUsual];
    try {
      return await world.run(() => main(world));
    } finally {
      for (const undo of undos) undo();
    }
  });
  previousSimulation = result.then(
    () => {},
    () => {},
  );
  return result;
}

/**
 * Executes a session in simulated time. The journal is written outside the simulation, because it may start real I/O and
 * timers.
 */
export async function simulateSession(
  session: Session,
  execute: (session: Session, world: World) => Promise<Execution>,
  supervision: Supervision = {},
): Promise<Execution> {
  const writes: (() => void)[] = [];
  const outer = session.journal;
  const journal: Journal = {
    record: (op) => void writes.push(() => outer.record(op)),
    log: (node, time, text) => void writes.push(() => outer.log(node, time, text)),
    nodeChanged: (change) => void writes.push(() => outer.nodeChanged?.(change)),
    counted: (counts) => void writes.push(() => outer.counted?.(counts)),
    flush() {},
    messagesFromMs: outer.messagesFromMs,
    programSteps: outer.programSteps,
    visited: outer.visited,
    census: outer.census,
  };
  let interrupt: (() => void) | undefined;
  let kernels: Kernels | undefined;
  const writeJournal = (): void => {
    const due = writes.splice(0);
    for (const write of due) write();
    if (due.length > 0) outer.flush();
  };
  const afterBatch = (): void => {
    // A shared boot may have to start again, and its lines would then appear twice.
    if (kernels?.sharedBoot === undefined) writeJournal();
    if (session.signal?.aborted) interrupt?.();
    supervision.afterBatch?.();
  };
  const main = async (world: World): Promise<Execution> => {
    world.wallClock.startMs = startMsOf(session.test.spec);
    kernels = world.stateOf(kernelsOf);
    kernels.yieldPoints = specOptions(session.test.spec).yieldAt;
    world.stateOf(goProcessorsOf).count = specOptions(session.test.spec).gomaxprocs;
    const controller = new AbortController();
    interrupt = () => {
      interrupt = undefined;
      world.harness.after(0, () => controller.abort());
    };
    const lines = new LineSplitter((line) => journal.log('harness', world.now, line));
    world.harness.stateOf(clientOutputOf).stream = new Writable({
      write: (bytes, _, done) => done(void lines.push(bytes)),
    });
    const inputs = outer.inputs && new InputRecorder();
    if (inputs) world.stateOf(pathObserverOf).onPath = (path, use) => inputs.add(path, use);
    const execution = await execute({ ...session, journal, signal: controller.signal }, world);
    const support = nodeSupportOf();
    const remarks = [...(support.status === 'untested' ? [support.message] : []), ...(execution.remarks ?? [])];
    const transcript = world.stateOf(transcriptOf).finish();
    const runtimeDefaults = world.stateOf(runtimeDefaultsOf);
    return {
      ...execution,
      ...(runtimeDefaults.size > 0 && { runtimeDefaults: Object.fromEntries(runtimeDefaults) }),
      ...(transcript && { transcript }),
      ...(inputs && { inputs: runAs(undefined, () => inputs.finish(loadedPathsOf(world))) }),
      remarks,
      unmodelled: world.stateOf(unmodelledFeaturesOf).all,
      code: { node: process.versions.node, ...digestOfSources(world) },
    };
  };
  const { spec } = session.test;
  try {
    return await simulate(specOptions(spec).bootSeed ?? spec.seed, main, { ...supervision, afterBatch });
  } catch (error) {
    if (error instanceof BootAgain) writes.length = 0;
    throw error;
  } finally {
    writeJournal();
  }
}
