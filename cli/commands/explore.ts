/** `ftest explore`: looks for a violation in rounds of many runs, makes what it finds small, and stores it. */
import { availableParallelism } from 'node:os';
import type { CommandUnknownOpts as Command } from '@commander-js/extra-typings';
import type { Validity } from '../../checkers/checker.ts';
import { notDeterministic } from '../../exploring/determinism.ts';
import { Exploration, type Progress } from '../../exploring/exploration.ts';
import type { Doubt } from '../../exploring/job.ts';
import { spaceOf } from '../../exploring/settings.ts';
import type { Violation } from '../../exploring/violation.ts';
import { isThirdParty } from '../../harness/container-system.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { type Registry, resolveTest } from '../../harness/resolved-test.ts';
import { type Results, reproduceCommand } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { describeUnreached } from '../../harness/tested.ts';
import { displayText, plural } from '../../history/display.ts';
import { findConfig } from '../../library/config/config.ts';
import { Search, type Searchers } from '../../library/explore/search.ts';
import {
  describeFinding,
  makeSmaller,
  startWorkers,
  storeFinding,
  type Workers,
} from '../../library/explore/smaller-run.ts';
import { createRegistry } from '../../library/registry.ts';
import { freshSeed } from '../../library/runs/fresh-seed.ts';
import { checkStore } from '../../library/runs/writable.ts';
import { createSpec } from '../../library/spec/spec.ts';
import type { NodeSystem } from '../../protocol/system.ts';
import { describeSearch, startSearchDisplay } from '../../reports/search-progress.ts';
import { type ExitCode, exitCodeOf } from '../exit.ts';
import { refuseExtraWords } from '../extra-words.ts';
import type { ExploreOptions } from '../program.ts';
import { tellGithub } from '../terminal/github.ts';
import { onInterrupt } from '../terminal/interrupt.ts';
import { printJson } from '../terminal/output.ts';
import { isWatched } from '../terminal/terminal.ts';

/** A finding gets no smaller after this time, unless the search is to give the same again. */
const shrinkingMs = 30_000;
const showEveryMs = 250;

/** What `--json` prints. */
interface ExploreResults {
  readonly valid: Validity;
  readonly target: string;
  /** The seed of the search, which with the number of rounds gives the same findings again. */
  readonly seed: number;
  readonly runs: number;
  readonly unknown: number;
  readonly progress: Progress;
  /** Marks of the target that no run has set. */
  readonly unreached: readonly string[];
  /** Of the runs that were unknown or showed a stated limit, the first for each checker. */
  readonly doubts: readonly (Omit<Doubt, 'spec'> & { readonly reproduce: string })[];
  readonly findings: readonly {
    readonly violation: Violation;
    /** Seconds from the beginning of the search. */
    readonly foundAfterS: number;
    /** The run in which it was found. */
    readonly reproduce: string;
    /** The smaller run, which is stored; null where it ends in an error. */
    readonly shrunk: Results | null;
    /** The schedule file of the smaller run. */
    readonly schedule: string;
  }[];
  readonly interrupted: boolean;
}

export async function exploreCommand(
  target: string,
  options: ExploreOptions,
  extra: readonly string[],
  command: Command,
): Promise<ExitCode> {
  const seed = options.seed ?? freshSeed(1);
  const config = await findConfig(options.config);
  const registry = createRegistry({ own: config ?? {} });
  refuseExtraWords(target, extra, options.nemesis ?? [], registry);
  const base = await createSpec(target, options, seed, registry, config);
  const system = registry.targets.get(base.target);
  if (system === undefined || isThirdParty(system) || base.runtime !== 'sim') {
    throw new BadInput(`explore needs a target that runs in the simulator, and ${base.target} does not`);
  }
  resolveTest(base, registry);
  checkStore(options.store);
  const sim = await registry.runtimes.get('sim')?.();
  const space = spaceOf(base, fixedBy(command), system, registry, ({ faults }) =>
    faults.some((fault) => sim?.refuses(fault, system) !== undefined),
  );
  const interrupt = onInterrupt(() =>
    process.stderr.write('stopping: says what was found; Ctrl-C again ends at once\n'),
  );
  const width = options.workers ?? availableParallelism();
  const breadth = options.breadth ?? (options.queue === undefined ? 1 : queuedBreadth);
  const workers = startWorkers(width);
  const searchers = options.queue === undefined ? workers : await startQueuedJobs(options.queue);
  try {
    const who = options.queue === undefined ? plural(width, 'worker') : 'workers of the queue';
    if (!options.quiet) process.stderr.write(`explores ${base.target}, seed ${seed}, ${who}\n`);
    if (!options.quiet && !space.anyOrder && !space.fixed.has('nemesis')) {
      process.stderr.write(`leaves out any-order, which ${base.target} does not promise to stand\n`);
    }
    const search = new Search(new Exploration(space, seed, breadth), searchers, options, interrupt.signal);
    await (options.quiet ? search.run() : runShown(search));
    for (const { spec, runs } of search.givenUp) {
      const again = `${reproduceCommand(spec)}${runs > 1 ? ` --runs ${runs}` : ''}`;
      process.stderr.write(
        `gave up what does not end, as when a node never comes back from a step: ${asTyped(again)}\n`,
      );
    }
    return await report(search, workers, base, registry, options, interrupt.signal);
  } finally {
    interrupt.release();
    await Promise.all([workers.close(), searchers === workers ? undefined : searchers.close()]);
  }
}

async function runShown(search: Search): Promise<void> {
  const display = await startSearchDisplay(process.stderr, isWatched());
  const timer = setInterval(() => display.update(search.snapshot()), showEveryMs);
  try {
    await search.run();
  } finally {
    clearInterval(timer);
    display.stop();
  }
}

/** A round is to keep some dozen threads busy. */
const queuedBreadth = 16;
/** Some seconds of work. */
const jobsPerBlock = 8;
const queuedJobsMax = 4096 * jobsPerBlock;

async function startQueuedJobs(url: string): Promise<Searchers> {
  const { startQueuePool } = await import('../../library/fleet/queue-pool.ts');
  const onLonely = (message: string): void => void process.stderr.write(`warning: ${message}\n`);
  const pool = await startQueuePool({ url, task: 'jobs', perBlock: jobsPerBlock, onLonely });
  return {
    width: queuedJobsMax,
    close: () => pool.close(),
    async run({ job }, signal) {
      const report = await pool.run(job, signal);
      const { config } = job.spec;
      if (config === undefined) return report;
      // A worker has the user's own parts from another file.
      return { ...report, findings: report.findings.map((each) => ({ ...each, spec: { ...each.spec, config } })) };
    },
  };
}

/** By the names of options, the fields of a spec. */
const fieldOf: Readonly<Record<string, string>> = {
  timeLimit: 'timeLimitMs',
  opTimeout: 'opTimeoutMs',
  nemesisInterval: 'nemesisIntervalMs',
};

const fixedBy = (command: Command): ReadonlySet<string> =>
  new Set(
    command.options
      .map((option) => option.attributeName())
      .filter((name) => command.getOptionValueSource(name) === 'cli')
      .map((name) => fieldOf[name] ?? name),
  );

async function report(
  search: Search,
  workers: Workers,
  base: TestSpec,
  registry: Registry,
  options: ExploreOptions,
  signal: AbortSignal,
): Promise<ExitCode> {
  const { exploration } = search;
  const { progress, unreached } = exploration;
  const chosen = options.keepGoing ? exploration.findings : exploration.findings.slice(0, 1);
  const findings: ExploreResults['findings'][number][] = [];
  const told: string[] = [];
  const say = (text: string): void => {
    told.push(text);
    if (!options.json) process.stdout.write(text);
  };
  say(`${describeSearch(progress)}\n`);
  const forMs = options.rounds === undefined ? shrinkingMs : Number.POSITIVE_INFINITY;
  for (const finding of chosen) {
    const small = await makeSmaller(finding, workers, registry, forMs, signal);
    const stored = await storeFinding(small, registry, options);
    const { spec } = finding;
    const again =
      stored.violation ?? notDeterministic(`a violation of ${finding.violation.checker} does not show again`);
    const violation = again.checker === 'determinism' ? again : finding.violation;
    const foundAfterS = Number(((search.foundAfterMs.get(finding) ?? 0) / 1000).toFixed(1));
    const reproduce = reproduceCommand(spec);
    const shrunk = stored.outcome?.results ?? null;
    findings.push({ violation, foundAfterS, reproduce, shrunk, schedule: stored.schedule });
    const found = `\n${describeFound(foundAfterS, violation)}\n  found by  ${asTyped(reproduce)}\n`;
    say(found + describeFinding(small, stored));
  }
  const runs = progress.shortRuns + progress.longRuns;
  const valid =
    findings.length > 0
      ? false
      : progress.validWhole === 0 || search.givenUp.length > 0 || signal.aborted
        ? 'unknown'
        : true;
  const doubts = exploration.doubts.map(({ spec, ...doubt }) => ({ ...doubt, reproduce: reproduceCommand(spec) }));
  if (findings.length === 0) {
    say(describeDoubts(progress, doubts));
    if (unreached.length > 0) say(describeMarks(unreached, registry.targets.get(base.target) as NodeSystem));
    say(valid === true ? 'no violation found\n' : `no violation found, but unknown: ${whyUnknown(search, signal)}\n`);
  }
  if (options.json) {
    const { unknown } = progress;
    const results: ExploreResults = {
      valid,
      target: base.target,
      seed: base.seed,
      runs,
      unknown,
      progress,
      unreached,
      doubts,
      findings,
      interrupted: signal.aborted,
    };
    printJson(results);
  }
  const code = exitCodeOf(valid);
  const first = findings.map(({ foundAfterS, violation }) => ({ message: describeFound(foundAfterS, violation) }));
  const problems = first.length > 0 ? first : [{ message: 'unknown ? no violation found' }];
  await tellGithub(code, () => ({ valid, results: told, problems }));
  return code;
}

/** With what each means, as the target says it. */
const describeMarks = (unreached: readonly string[], { marks }: NodeSystem): string =>
  [describeUnreached('No run has', unreached), ...unreached.map((name) => `  ${name}: ${marks[name]}`)]
    .map((line) => `${displayText(line)}\n`)
    .join('');

/** An example of each kind. That a system did not show its data in the end matters more than that a run tested little. */
function describeDoubts({ unknown, limits }: Progress, doubts: ExploreResults['doubts']): string {
  const told = (kind: Doubt['kind'], count: number, what: string): string => {
    const those = doubts.filter((each) => each.kind === kind);
    const example = those.find(({ checker }) => checker === 'recovery') ?? those[0];
    const such =
      example && `, such as ${example.checker}: ${displayText(example.reason)}\n  ${asTyped(example.reproduce)}`;
    return count === 0 ? '' : `${plural(count, 'run')} ${what}${such ?? ''}\n`;
  };
  return told('unknown', unknown, 'came to no verdict') + told('limit', limits, 'broke what is not promised');
}

const whyUnknown = ({ givenUp }: Search, signal: AbortSignal): string =>
  signal.aborted ? 'interrupted' : givenUp.length > 0 ? 'a run did not end' : 'no whole run was valid';

const describeFound = (afterS: number, { checker, reason }: Violation): string =>
  `Found after ${afterS} s: ${checker}: ${displayText(reason)}`;
