/** `run`: one run of a test. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { StaleReadDetector } from '../../checkers/linearizable/stale-reads.ts';
import { pauseBetweenRoundsMs } from '../../harness/parts/recovery-phases.ts';
import type { Test } from '../../harness/parts/test.ts';
import type { Journal } from '../../harness/run/interfaces.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { untestedWarnings } from '../../harness/systems/server-definition.ts';
import type { Op } from '../../history/op.ts';
import type { Body } from '../../node-contract/message.ts';
import type { Description } from '../../node-contract/node.ts';
import { renderJunit } from '../../reports/ci/junit.ts';
import { ProgressTracker } from '../../reports/terminal/progress.ts';
import { warn } from '../options/read-options.ts';
import type { LibraryOptions } from '../options/table.ts';
import { type Controls, type ProgressEvent, type Session, splitControls } from '../progress.ts';
import { tryWriting, warnOfFailedWrite } from '../searches/store-failures.ts';
import { restartAfter, withRestarts } from '../simulator/restarts.ts';
import type { Parts } from '../spec/parts.ts';
import { prepareTest, type SpecFields } from '../spec/prepare-test.ts';
import { perform, type TestedRun } from './perform.ts';
import { reportedToJunit } from './runs-results.ts';
import { createNewRun, explainerOfWholeRun, maskAborted, store, withMessagesNearViolation } from './stored-run.ts';
import { checkStore, checkWritable } from './writable.ts';

const manyRunsFields = ['runs', 'forMs', 'shard', 'queue', 'keepGoing'] as const;

/** The options that only `runMany` takes. @internal */
export type ManyRunsField = (typeof manyRunsFields)[number];

/**
 * A test: the options of `ftest TARGET` in camelCase, with durations in milliseconds. Omitted options have the defaults
 * of the command line, except that nothing is stored unless `store` is given.
 */
export interface RunOptions<State, Config, B extends Body, D extends Description>
  extends Omit<LibraryOptions<'test'>, ManyRunsField | keyof Parts | keyof SpecFields | 'bug'>,
    Parts<State, Config, B, D>,
    SpecFields,
    Controls {
  readonly target: NonNullable<Parts<State, Config, B, D>['target']>;
  readonly bug?: string | null | undefined;
}

type SpecPart = Partial<Omit<TestSpec, 'target' | 'workload' | 'nemesis'>>;

/** `RunOptions` in which the fields of a `TestSpec` have exactly the same types as there. */
export interface RunSpec<State, Config, B extends Body, D extends Description>
  extends Omit<RunOptions<State, Config, B, D>, keyof SpecPart>,
    SpecPart {}

/** A test of a program that speaks Maelstrom's protocol: the options of `ftest --bin PROGRAM`. */
export interface ProgramRunSpec extends Omit<LibraryOptions<'bin'>, ManyRunsField>, Controls {
  readonly bin: string;
  readonly args?: readonly string[] | undefined;
}

/**
 * Runs a test once. Aborting the signal heals the faults and checks the history so far. With `store`, the run gets a
 * folder and a report, whose paths are `results.store` and `results.report`. Throws a SpecError for an invalid option.
 */
export function run<State, Config, B extends Body, D extends Description>(
  input: RunOptions<State, Config, B, D> | ProgramRunSpec,
  signal?: AbortSignal,
): Promise<TestedRun>;
export function run<State, Config, B extends Body, D extends Description>(
  input: RunSpec<State, Config, B, D>,
  signal?: AbortSignal,
): Promise<TestedRun>;
export async function run<State, Config, B extends Body, D extends Description>(
  input: RunOptions<State, Config, B, D> | ProgramRunSpec,
  signal?: AbortSignal,
): Promise<TestedRun> {
  const [session, fields] = splitControls(signal === undefined ? input : { ...input, signal });
  const ignored = manyRunsFields.filter((field) => field in fields);
  for (const field of ignored) warn(`the option ${field} has no effect on run: use runMany`);
  const withoutIgnored = { ...fields, ...Object.fromEntries(ignored.map((field) => [field, undefined])) };
  return withRestarts(session, withoutIgnored, runOnce);
}

async function runOnce(session: Session, fields: object): Promise<TestedRun> {
  const { spec, registry, test, given, options } = await prepareTest('test', fields);
  if (options.junit !== undefined) checkWritable('--junit', options.junit);
  await session.emit({ type: 'start', spec });
  if (given.store !== undefined) checkStore(given.store);
  emitWarnings(test, session);

  const folder = given.store === undefined ? undefined : createNewRun(spec, options, session);
  const failedWrites: unknown[] = [];
  const deferFailedWrites = (): void => {
    if (folder !== undefined) folder.onFailure = (error) => failedWrites.push(error);
  };
  // Real nodes may share the full disk, so a violation after that point could be a false alarm.
  if (capabilitiesOf(spec.runtime).deterministic) deferFailedWrites();
  const violated = new AbortController();
  const isReported = session.isObserved && options.quiet !== true;
  const onEvent = (event: ProgressEvent): void => {
    if (isReported) session.emit(event);
    else if (event.type === 'runtime') process.stderr.write(`${event.message}\n`);
    if (event.type === 'violation') deferFailedWrites();
    // The abort is deferred because the run is in the middle of a step.
    if (event.type === 'violation' && options.failFast) setImmediate(() => violated.abort());
  };
  const follower = isReported || options.failFast ? follow(folder ?? unrecorded, test, onEvent) : undefined;
  const stopped = AbortSignal.any([session.signal, violated.signal]);
  try {
    const explainer = folder && (await explainerOfWholeRun(spec, stopped));
    let outcome = await perform(
      spec,
      registry,
      follower?.journal ?? folder ?? unrecorded,
      stopped,
      explainer?.watching(unrecorded),
    );
    const { valid, checkers } = outcome.results;
    deferFailedWrites();
    if (folder && explainer && valid === false && checkers.determinism === undefined && !stopped.aborted)
      outcome = await explainer.explain(outcome, folder, registry);
    if (folder !== undefined)
      outcome = await store(folder, await withMessagesNearViolation(outcome, registry, stopped), options);
    for (const error of failedWrites) {
      if (valid !== false) throw error;
      warnOfFailedWrite(error, session);
    }
    const { junit } = options;
    if (junit !== undefined) tryWriting(session, () => writeFileSync(junit, renderJunit([outcome])), valid === false);
    return outcome;
  } catch (error) {
    if (restartAfter(error)) {
      folder?.discard();
      throw error;
    }
    if (folder !== undefined) maskAborted(folder, spec);
    throw reportedToJunit(error, spec, options.junit, folder && join(folder.path, 'junit.xml'));
  } finally {
    follower?.stop();
  }
}

/** Emits the warnings that are known before a test starts. */
export function emitWarnings({ faultObstacles: obstacles = [], system }: Test, { emit }: Session): void {
  const messages = [
    ...obstacles.map((obstacle) => `${obstacle}: the verdict may be unknown`),
    ...untestedWarnings(system),
  ];
  for (const message of messages) emit({ type: 'warning', message });
}

const snapshotEveryMs = 100;

interface Follower {
  /** The journal to give to the run. It forwards everything to the original one. */
  readonly journal: Journal;
  stop(): void;
}

/**
 * Emits `load` and `runtime` events, and one `violation` event when an invariant or the online register check first
 * fails.
 */
function follow(journal: Journal, { spec, system }: Test, emit: (event: ProgressEvent) => void): Follower {
  const tracker = new ProgressTracker(spec, pauseBetweenRoundsMs(spec, system));
  const beganMs = performance.now();
  // The online check supports only registers that start as nil.
  const staleReadDetector = spec.workload === 'register' ? new StaleReadDetector() : undefined;
  let hasViolation = false;
  const reportViolation = (reason: string): void => {
    tracker.onViolation(reason);
    if (!hasViolation) emit({ type: 'violation', reason });
    hasViolation = true;
  };
  const timer = setInterval(
    () => emit({ type: 'load', snapshot: tracker.snapshot(performance.now() - beganMs) }),
    snapshotEveryMs,
  );
  return {
    journal: {
      record(op: Op): void {
        journal.record(op);
        tracker.onOp(op);
        const reason = hasViolation ? undefined : staleReadDetector?.onOp(op);
        if (reason !== undefined) reportViolation(reason);
      },
      log: (node, time, text) => journal.log(node, time, text),
      flush: () => journal.flush(),
      announce(words, isPending) {
        const message = words.trimEnd();
        if (isPending !== undefined) tracker.onWait(message, isPending);
        emit({ type: 'runtime', message });
      },
      nodeChanged: (change) => tracker.onNode(change),
      counted: (counts) => tracker.onCounts(counts),
      invariantBroken: ({ node, violationTitle, name, reason }) =>
        reportViolation(`${violationTitle ?? name} on ${node}: ${reason}`),
      ...(journal.digest === undefined ? {} : { digest: () => journal.digest!() }),
      inputs: journal.inputs,
      messagesFromMs: journal.messagesFromMs,
    },
    stop: () => clearInterval(timer),
  };
}
