/** Replays the findings of a suite: first exactly, and then with other runs around the same places. */

import { setMaxListeners } from 'node:events';
import type { ReplayFinding, ReplayRequest } from '../../engine/searches/search-kind.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { shellWord } from '../../harness/diagnostics/shell-word.ts';
import { withSecretsMasked } from '../../harness/secrets/secrets.ts';
import { displayList, plural } from '../../history/display.ts';
import { describeTest, type ReplayedFailure } from '../model/results.ts';
import { isFailure, stalledMsOf } from '../model/test-run.ts';
import { type FinishedRun, withoutFalseOverlap } from '../search/finished-run.ts';
import { searchAround } from '../search/recheck.ts';
import { TestSearch } from '../search/test-search.ts';
import { type BuiltSuite, withBuiltSuite } from './built-suite.ts';
import { replayCommandOf } from './conclude-suite.ts';
import { batchMax, defaultDelayMsMax } from './explore-suite.ts';
import { FairTurns } from './fair-turns.ts';
import { readSuiteFinding } from './finding-file.ts';

const defaultRuns = 100;

/** The files may come from someone else, so their command runs only if the caller gives it again. */
export async function withSuiteReplays<Result>(
  { files, options: { suite: command, runs = defaultRuns }, session }: ReplayRequest,
  work: (replay: ReplayFinding) => Promise<Result>,
): Promise<Result> {
  if (command === undefined) {
    const stored = shellWord(readSuiteFinding(files[0]!).suite);
    throw SpecError.missingValue(
      `the finding has a suite's command, which runs only if you give it: add --suite ${stored}`,
    );
  }
  const announce = (message: string): void => void session.emit({ type: 'notice', message });
  return withBuiltSuite({ command, signal: session.signal, announce }, (suite) =>
    work(async (file) => {
      const result = await replayFailure(file, suite, runs, session.signal);
      return withSecretsMasked({ file, ...result, reproduce: replayCommandOf(file, command) });
    }),
  );
}

function reproduced(reason: string, runs: number, finished: FinishedRun, isIdentical = false) {
  const { seed, stalls, delays } = withoutFalseOverlap(finished).run;
  const { ending, symptom, output, threads } = finished.outcome;
  const failure: ReplayedFailure = { variation: { seed, stalls, delays }, output, threads, isIdentical };
  const violation = { checker: 'suite', kind: ending, reason: symptom || reason, isVisible: true };
  return { valid: false, runs, violation, reason, failure };
}

async function replayFailure(file: string, suite: BuiltSuite, runsMax: number, signal: AbortSignal) {
  const { test, build, variation, settings, digest } = readSuiteFinding(file);
  const name = describeTest(test, suite.native.programs.size === 1);
  if (!suite.native.tests.some((each) => each.program === test.program && each.name === test.name))
    throw SpecError.unknownName([`the suite has no test ${describeTest(test)}`, ...suite.native.omissions].join('; '));
  const isSameBuild = suite.native.programs.get(test.program)!.digest === build;
  const { yieldAt, ...portable } = settings;
  const run = { test, ...variation, ...(isSameBuild ? settings : portable), listsThreads: true };
  const exact = await suite.run(run, signal);
  if (isFailure(exact)) {
    const isIdentical = exact.digest === digest;
    const how = isIdentical ? 'reproduced exactly' : 'reproduced, but not with the same system calls and output';
    return reproduced(`${how}: ${name} ${exact.reason}`, 1, { run, outcome: exact }, isIdentical);
  }

  const interrupted = AbortSignal.any([signal]);
  setMaxListeners(0, interrupted);
  const perform = new FairTurns(suite, interrupted, interrupted).open();
  const delayMsMax = Math.max(defaultDelayMsMax, stalledMsOf(variation.stalls));
  const search = new TestSearch(test, { ...portable, seed: variation.seed, delayMsMax, runsMax, batchMax }, perform);
  const missing = await searchAround(search, variation, settings);
  signal.throwIfAborted();
  const runs = search.all.runs + 1;
  const [failure] = search.failures;
  if (failure !== undefined) {
    const outcome = await suite.run({ ...failure.run, listsThreads: true }, signal);
    const reason = `the stored run passes, but in another of ${plural(runs, 'run')} ${name} ${outcome.reason}`;
    return reproduced(reason, runs, { run: failure.run, outcome });
  }
  const unknown = (why: string) =>
    ({ valid: 'unknown', runs, violation: null, reason: `unknown, because ${why}` }) as const;
  if (!search.hasPassed || search.firstAbort !== undefined)
    return unknown(search.firstAbort?.reason ?? `${name} skipped itself`);
  if (missing.length > 0)
    return unknown(`${name} passed ${plural(runs, 'run')}, but none reached ${displayList(missing, 'or')}`);
  return { valid: true, runs, violation: null, reason: `not reproduced: ${name} passed ${plural(runs, 'run')}` };
}
