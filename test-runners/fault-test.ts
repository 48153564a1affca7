/** Implements `faultTest` and `racesTest` without depending on a test runner. */

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeApplicationFinding, describeFinding, isApplicationFinding } from '../engine/explore/finding-text.ts';
import { shrink } from '../engine/explore/shrink.ts';
import type { ProgressEvent } from '../engine/progress.ts';
import { type RunOptions, run } from '../engine/runs/run.ts';
import { runMany } from '../engine/runs/run-many.ts';
import { checkStore } from '../engine/runs/writable.ts';
import type { AddedOptions } from '../engine/simulator/restarts.ts';
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { specOptions } from '../harness/options/spec-options.ts';
import type { BootOptions } from '../harness/results/boot-plan.ts';
import type { ListedRun } from '../harness/results/results.ts';
import { capabilitiesOf } from '../harness/spec/capabilities.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import type { Body } from '../node-contract/message.ts';
import type { Description } from '../node-contract/node.ts';
import { type RacesOptions, races } from '../races/command/races.ts';
import { hasFullyPassed } from '../races/model/verdict.ts';
import { renderRaces } from '../races/report/races-terminal.ts';
import { isApplicationRun } from '../reports/application/run-text.ts';
import { describeVerdict } from '../reports/explain/verdict.ts';
import { renderSeeds } from '../reports/terminal/seeds-summary.ts';
import { renderSummary, type Summary } from '../reports/terminal/terminal.ts';

const plainTerminal = { colours: false, columns: 120 };

/** A test must also pass in a read-only checkout. */
function defaultStore(): string {
  try {
    checkStore('store');
    return 'store';
  } catch {
    return join(tmpdir(), `ftest-store-${process.pid}`);
  }
}

/** Runs the test with each seed. Returns the failure message, or undefined if every run is valid. */
export async function describeFailure<State, Config, B extends Body, D extends Description>(
  { runs = 1, store = defaultStore(), ...test }: RunOptions<State, Config, B, D> & { readonly runs?: number },
  shrinkForMs: number,
  onWarning: (warning: string) => void = () => {},
): Promise<string | undefined> {
  let failure: Summary | undefined;
  let spec: TestSpec | undefined;
  const boots = new Map<number, BootOptions>();
  let added: AddedOptions = {};
  const withSeed = (seed: number, boot = boots.get(seed)): string =>
    `this test with ${Object.entries({ seed, ...boot, ...added })
      .map(([name, value]) => `${name}: ${Array.isArray(value) ? JSON.stringify(value) : value}`)
      .join(', ')}`;
  const onProgress = (event: ProgressEvent): unknown => {
    if (event.type === 'start') spec = event.spec;
    if (event.type === 'restart') {
      added = { ...added, ...event.options };
      boots.clear();
    }
    if (event.type === 'notice') onWarning(event.message);
    if (event.type === 'run' && event.results.boot) boots.set(event.results.seed, event.results.boot);
    if (event.type === 'failure') failure = event.run;
    return test.onProgress?.(event);
  };
  const all = await runMany({ ...test, runs, store, onProgress });
  if (all.valid === true) {
    // A test that passes prints nothing else.
    if (spec?.isScenario) for (const warning of all.untested) onWarning(warning);
    return undefined;
  }
  const isSimulated = spec !== undefined && capabilitiesOf(spec.runtime).deterministic;
  const { target, workload, nemesis = [], config, report, source, checkpoints, signal } = test;
  // No command line can name a part that was passed by value.
  const isByValue = [target, workload, ...nemesis].some((part) => typeof part === 'object');
  const [unknown] = all.unknownRuns;
  // An unknown run is not stored. Only the simulator can repeat it.
  if (failure === undefined && unknown !== undefined && isSimulated)
    failure = await run({ ...test, seed: unknown.seed, ...boots.get(unknown.seed), ...added, store });
  const expected = `expected a valid run, but it is ${all.valid === false ? 'invalid' : 'unknown'}:`;
  // A scenario that keeps state has another verdict each time.
  if (
    failure === undefined ||
    (all.valid === 'unknown' && describeVerdict(failure.results) !== unknown?.reason && spec?.isScenario)
  ) {
    const withSeeds = <Run extends ListedRun>(listed: readonly Run[]): readonly Run[] =>
      isByValue ? listed.map((each) => ({ ...each, reproduce: withSeed(each.seed) })) : listed;
    const lists = { failedRuns: withSeeds(all.failedRuns), unknownRuns: withSeeds(all.unknownRuns) };
    return `${expected}\n\n${renderSeeds({ ...all, ...lists, requestedRuns: runs, keepGoing: false, isStrict: test.strict === true }, plainTerminal)}`;
  }

  const { results } = failure;
  const failOnError = specOptions(failure.spec).failOnError ? ' and failOnError: true' : '';
  const reproduce = isByValue ? withSeed(results.seed, results.boot ?? {}) + failOnError : results.reproduce;
  const sections = [expected, renderSummary({ ...failure, results: { ...results, reproduce } }, plainTerminal)];
  const paths = [
    ...(results.store === null ? [] : [`Failing run, with its logs: ${results.store}`]),
    ...(results.report === null || isApplicationRun(failure) ? [] : [`Report: ${results.report}`]),
  ];
  if (results.valid === false && results.store !== null && isSimulated && !signal?.aborted) {
    try {
      const { shrunk, schedule } = await shrink({
        ...{
          run: results.store,
          target,
          workload,
          nemesis,
          config,
          store,
          report,
          source,
          checkpoints,
          test: test.test,
          forMs: shrinkForMs,
          signal,
        },
        onProgress(event) {
          if (event.type !== 'shrunk') return;
          // The shrunk run of an application replaces the original one, so that the failure appears once.
          if (isApplicationFinding(event.shrunk))
            sections[1] = describeApplicationFinding(event.shrunk, plainTerminal, isByValue ? reproduce : undefined);
          else sections.push(`Shrunk:\n${describeFinding(event.shrunk, plainTerminal, !isByValue)}`);
        },
      });
      if (shrunk !== null && !isApplicationRun(failure)) paths.push(`Shrunk run: ${shrunk.report ?? shrunk.store}`);
      paths.push(`Schedule of the shrunk run: ${schedule}`);
    } catch (error) {
      if (!(error instanceof BadInput)) throw error;
      paths.push(`The run was not shrunk: ${error.message}`);
    }
  }
  return [...sections, paths.join('\n')].join('\n\n');
}

/** Searches for races. Returns the failure message, or undefined if the search is valid. */
export async function describeRaces(
  { store = defaultStore(), ...options }: RacesOptions,
  onWarning: (warning: string) => void,
): Promise<string | undefined> {
  const results = await races({ ...options, store });
  const { valid, pairs, stale, warnings } = results;
  const text = renderRaces(results, plainTerminal);
  if (valid !== true)
    return `expected a valid search for races, but it is ${valid === false ? 'invalid' : 'unknown'}:\n\n${text}`;
  if (!pairs.every(hasFullyPassed) || stale.length > 0 || warnings.length > 0) onWarning(text);
  return undefined;
}
