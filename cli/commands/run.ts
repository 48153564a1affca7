/** `ftest TARGET` and `ftest --bin PROGRAM`: one run, or many with `--runs` or `--for`. */

import { type GivenOptions, libraryOptions, withDefaults } from '../../engine/options/table.ts';
import type { Controls, ProgressEvent, StartEvent } from '../../engine/progress.ts';
import { type ProgramRunSpec, run } from '../../engine/runs/run.ts';
import { runMany } from '../../engine/runs/run-many.ts';
import { checkStore } from '../../engine/runs/writable.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { type Activity, addActivity, describeActivity, testsApplication } from '../../harness/results/activity.ts';
import { describeNemeses, type TestSpec } from '../../harness/spec/spec.ts';
import { displayMs, displayText, plural } from '../../history/display.ts';
import { describeTest } from '../../reports/application/run-text.ts';
import { type ProgressSnapshot, startProgress } from '../../reports/terminal/progress.ts';
import { renderSummary } from '../../reports/terminal/terminal.ts';
import type { ExitCode } from '../exit.ts';
import { refuseExtraWords } from '../parsing/extra-words.ts';
import { exitCodeWanted } from '../terminal/expect.ts';
import { reportToGithub } from '../terminal/github.ts';
import { LiveDisplay } from '../terminal/live-display.ts';
import { printJson, printProgress } from '../terminal/output.ts';
import { obtainPrivileges } from '../terminal/privileges.ts';
import { problemsOfRun, RunsReport } from '../terminal/report-runs.ts';
import { inTerminal } from '../terminal/session.ts';
import { isInteractive, plainTerminal, terminal } from '../terminal/terminal.ts';

type RunOptions = Omit<GivenOptions<'test'>, 'nodes'>;

export async function runCommand(args: readonly string[], options: GivenOptions<'test'>): Promise<ExitCode> {
  await refuseExtraWords(args, options);
  return runOneOrMany({ ...libraryOptions('test', options), target: args[0], loadsDefaultConfig: true }, options);
}

export function runProgramCommand(args: readonly string[], flags: GivenOptions<'bin'>): Promise<ExitCode> {
  // Maelstrom's `--test-count 1` is a single run.
  const options = (flags.testCount ?? 1) > 1 ? { runs: flags.testCount, ...flags } : flags;
  return runOneOrMany({ ...libraryOptions('bin', options), args }, options);
}

async function runOneOrMany(fields: object, options: RunOptions): Promise<ExitCode> {
  const isMany = [options.runs, options.forMs, options.shard, options.queue].some((value) => value !== undefined);
  if (options.keepGoing && !isMany) {
    throw BadInput.conflict('--keep-going has no effect on a single run: add --runs N or --for 5m');
  }
  if (options.shard !== undefined && options.expect !== undefined) {
    throw BadInput.conflict('--expect applies to all shards together: pass it to ftest merge instead');
  }
  return (isMany ? runSeeds : runOnce)(
    { ...fields, store: withDefaults('test', options).store } as ProgramRunSpec,
    options,
  );
}

const stopMessage = 'stopping: healing faults and checking the history so far; press Ctrl-C again to quit immediately';

/** Runs `work` in the terminal, with the privileges that its runtime needs. */
function inSession<Result>(
  work: (controls: Controls) => Promise<Result>,
  { store }: RunOptions,
  onEvent: (event: ProgressEvent) => unknown,
): Promise<Result> {
  return inTerminal(work, stopMessage, onEvent, async (start) => {
    await obtainPrivileges(start);
    // The library checks the store only after this event, but a refusal must be the only output.
    checkStore(withDefaults('test', { store }).store);
  });
}

/** Announces the test, so that a run that never ends can be repeated. */
function announce({ spec, runs }: StartEvent, { quiet, forMs, shard }: RunOptions): void {
  if (quiet) return;
  const { target, workload, nemesis, runtime, seed } = spec;
  const isOpenEnded = runs === undefined && forMs !== undefined;
  const seeds = isOpenEnded
    ? `seeds from ${seed}`
    : (runs ?? 1) === 1
      ? `seed ${seed}`
      : `seeds ${seed} to ${seed + runs! - 1}`;
  const limits = [
    ...(shard === undefined ? [] : [`shard ${shard}`]),
    ...(forMs === undefined ? [] : [`for ${displayMs(forMs)}`]),
  ];
  const faults = `${nemesis.length > 0 ? 'nemesis ' : ''}${describeNemeses(spec)}`;
  const test = testsApplication(spec) ? describeTest(spec) : [target, workload, faults];
  printProgress([...test, `${runtime} runtime`, seeds, ...limits].join(', '));
}

/** A simulated run often ends before the live view would have loaded, so the view waits this long. */
const liveAfterMs = 500;

async function runOnce(input: ProgramRunSpec, options: RunOptions): Promise<ExitCode> {
  const display = new LiveDisplay<ProgressSnapshot>();
  const interactive = isInteractive();
  let started: { readonly spec: TestSpec; readonly atMs: number };
  const show = (): Promise<void> => display.start(() => startProgress(process.stderr, started.spec, interactive));
  const onEvent = async (event: ProgressEvent): Promise<void> => {
    if (event.type === 'start') {
      announce(event, options);
      started = { spec: event.spec, atMs: performance.now() };
      if (!interactive && !options.quiet) await show();
    } else if (event.type === 'load') {
      if (performance.now() - started.atMs >= liveAfterMs) void show();
      display.update(event.snapshot);
    } else if (event.type === 'runtime') display.print(event.message);
    else if (event.type === 'violation' && !interactive) printProgress(`violation: ${displayText(event.reason)}`);
  };
  const running = inSession((controls) => run({ ...input, ...controls }), options, onEvent);
  const outcome = await running.finally(() => display.stop());
  const { results } = outcome;
  if (options.json) printJson(results);
  else process.stdout.write(renderSummary(outcome, terminal()));
  const code = exitCodeWanted(results.valid, results.expected, options.expect);
  await reportToGithub(code, () => ({
    valid: results.valid,
    results: [renderSummary(outcome, plainTerminal)],
    problems: problemsOfRun(results),
  }));
  return code;
}

const progressEveryMs = 2000;

async function runSeeds(input: ProgramRunSpec, options: RunOptions): Promise<ExitCode> {
  const report = new RunsReport();
  let completedRuns = 0;
  let activity: Activity | undefined;
  let lastProgressMs = performance.now();
  const onEvent = (event: ProgressEvent): unknown => {
    report.onEvent(event);
    if (event.type === 'start') return announce(event, options);
    if (event.type === 'restart') [completedRuns, activity] = [0, undefined];
    if (event.type !== 'run' || options.quiet) return undefined;
    completedRuns++;
    activity = addActivity(activity, event.results.activity);
    if (performance.now() - lastProgressMs >= progressEveryMs) {
      lastProgressMs = performance.now();
      printProgress(`${plural(completedRuns, 'run')} done${activity ? `, with ${describeActivity(activity)}` : ''}`);
    }
    const { seed, valid } = event.results;
    return valid === true || printProgress(`seed ${seed}: ${valid === false ? 'invalid' : 'unknown'}`);
  };
  return report.print(await inSession((controls) => runMany({ ...input, ...controls }), options, onEvent), options);
}
