/** `ftest scorecard`: which consistency models a target keeps under each nemesis, by the same runs for all models. */
import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, relative, resolve, sep } from 'node:path';
import type { Validity } from '../../checkers/checker.ts';
import { canonicalModel, implies, prohibitedAnomalies } from '../../checkers/transactional/consistency-models.ts';
import type { TransactionalVerdict } from '../../checkers/transactional/evidence.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { MemoryJournal } from '../../harness/memory-journal.ts';
import { type Registry, resolveTest } from '../../harness/resolved-test.ts';
import type { Results } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { findConfig } from '../../library/config/config.ts';
import { checkSeedRange } from '../../library/options/arguments.ts';
import { createRegistry } from '../../library/registry.ts';
import { freshSeed } from '../../library/runs/fresh-seed.ts';
import { type RunPool, startRunPool } from '../../library/runs/run-pool.ts';
import { openRun, perform, runStored, store } from '../../library/runs/stored-run.ts';
import { checkStore, checkWritable } from '../../library/runs/writable.ts';
import { createSpec, readNemeses } from '../../library/spec/spec.ts';
import { builtAssets } from '../../reports/page.ts';
import {
  renderScorecard,
  type Scorecard,
  type ScorecardCell,
  type ScorecardRow,
  scorecardPage,
} from '../../reports/scorecard.ts';
import { describeVerdict, isTransactional } from '../../reports/verdict.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { scorecardLevels as levels, type ScorecardOptions } from '../program.ts';
import { onInterrupt } from '../terminal/interrupt.ts';
import { printJson } from '../terminal/output.ts';
import { terminal } from '../terminal/terminal.ts';

export async function scorecardCommand(target: string, options: ScorecardOptions): Promise<ExitCode> {
  if (options.html !== undefined) checkWritable('--html', options.html);
  const seed = options.seed ?? freshSeed(options.runs);
  checkSeedRange(seed, options.runs);
  const config = await findConfig(options.config);
  const registry = createRegistry({ own: config ?? {} });
  const workload = options.workload ?? 'list-append';
  const specOf = (nemesis: readonly string[]): Promise<TestSpec> =>
    createSpec(target, { ...options, workload, nemesis }, seed, registry, config);
  const calm = await specOf([]);
  if (!ofTransactions.has(calm.workload)) {
    throw new BadInput(
      `a scorecard compares models of transactions: expected --workload list-append or rw-register, not ${workload}`,
    );
  }
  const system = registry.targets.get(calm.target)!;
  const usual = await readNemeses(['all'], system, calm.runtime, registry);
  const asked = options.nemesis ?? ['none', ...usual];
  const together = options.nemesis === undefined && usual.length > 1 ? [usual] : [];
  const specs = await Promise.all([...asked.map((name) => (name === 'none' ? [] : [name])), ...together].map(specOf));
  for (const spec of specs) resolveTest(spec, registry);
  checkStore(options.store);
  const interrupt = onInterrupt(() =>
    process.stderr.write('stopping: shows what there is; Ctrl-C again ends at once\n'),
  );
  const { runtime } = calm;
  const pool = runtime === 'sim' ? startRunPool(Math.min(availableParallelism(), options.runs)) : undefined;
  const rows: ScorecardRow[] = [];
  try {
    for (const spec of specs) {
      if (interrupt.signal.aborted) break;
      const row = await rowOf(spec, registry, options, pool, interrupt.signal);
      if (row === undefined) break;
      rows.push(row);
      if (!options.quiet)
        process.stderr.write(`${row.nemesis}: ${row.strongest.join(', ') || 'nothing kept for certain'}\n`);
    }
  } finally {
    interrupt.release();
    await pool?.close();
  }
  const card: Scorecard = {
    target: calm.target,
    workload: calm.workload,
    bug: calm.bug,
    runtime,
    seed,
    runs: options.runs,
    models: levels,
    rows,
    interrupted: rows.length < specs.length,
  };
  if (options.html !== undefined) {
    const from = dirname(resolve(options.html));
    const linkTo = (report: string): string => relative(from, report).split(sep).map(encodeURIComponent).join('/');
    writeFileSync(options.html, scorecardPage(card, linkTo, builtAssets()));
  }
  if (options.json) printJson(card);
  else process.stdout.write(renderScorecard(card, terminal()));
  return codeOf(card, options.atLeast);
}

const ofTransactions: ReadonlySet<string> = new Set(['list-append', 'rw-register']);

/** Without a model that is asked for, a red cell is a result like others. */
function codeOf({ rows, interrupted }: Scorecard, atLeast: string | undefined): ExitCode {
  const cells = rows.flatMap((row) => row.cells).filter(({ model }) => atLeast === undefined || model === atLeast);
  if (atLeast !== undefined && cells.some(({ valid }) => valid === false)) return exitCodes.invalid;
  return interrupted || cells.some(({ valid }) => valid === 'unknown') ? exitCodes.unknown : exitCodes.valid;
}

/** All runs under one nemesis, those stored that first rule out a model. Undefined where it was interrupted. */
async function rowOf(
  spec: TestSpec,
  registry: Registry,
  options: ScorecardOptions,
  pool: RunPool | undefined,
  signal: AbortSignal,
): Promise<ScorecardRow | undefined> {
  const seeds = Array.from({ length: options.runs }, (_, place) => spec.seed + place);
  const runs: Results[] = [];
  const ruledOut = new Map<string, Results>();
  const add = async (results: Results, storeIt: () => Promise<Results>): Promise<void> => {
    runs.push(results);
    const news = levels.filter((level) => !ruledOut.has(level) && judge(results, level) === false);
    if (news.length === 0) return;
    const stored = await storeIt();
    for (const level of news) ruledOut.set(level, stored);
  };
  const quiet = { ...options, quiet: true as const };
  if (pool !== undefined) {
    const all = await Promise.all(seeds.map((seed) => (signal.aborted ? undefined : pool.run({ ...spec, seed }))));
    for (const results of all) {
      if (results === undefined || signal.aborted) return undefined;
      // The same seed is the same run.
      const again = { ...spec, seed: results.seed };
      await add(results, async () => (await runStored(again, registry, quiet, new AbortController().signal)).results);
    }
  } else {
    for (const seed of seeds) {
      const journal = new MemoryJournal();
      const outcome = await perform({ ...spec, seed }, registry, journal, signal);
      if (signal.aborted) return undefined;
      await add(outcome.results, async () => {
        const run = openRun(outcome.spec, quiet);
        journal.copyTo(run);
        return (await store(run, outcome, quiet)).results;
      });
    }
  }
  const cells = levels.map((model): ScorecardCell => {
    const witness = ruledOut.get(model);
    if (witness === undefined)
      return { model, valid: runs.every((run) => judge(run, model) === true) ? true : 'unknown' };
    return { model, valid: false, seed: witness.seed, why: describeVerdict(witness), report: witness.report };
  });
  const kept = cells.filter(({ valid }) => valid === true).map(({ model }) => model);
  const others = runs.flatMap(({ checkers }) =>
    Object.entries(checkers).flatMap(([name, verdict]) =>
      verdict.valid === false && !isTransactional(verdict) ? [name] : [],
    ),
  );
  return {
    nemesis: spec.nemesis.join(', ') || 'none',
    runs: runs.length,
    strongest: kept.filter((model) => !kept.some((other) => other !== model && implies(other, model))),
    cells,
    otherFailures: [...new Set(others)],
  };
}

/** Whether a run kept a model, by the one verdict that it has on its transactions. */
function judge({ checkers, stats, interrupted }: Results, level: string): Validity {
  const verdict = Object.values(checkers).find((one): one is TransactionalVerdict => isTransactional(one));
  if (verdict === undefined) return 'unknown';
  const model = canonicalModel(level);
  if ([...verdict.not, ...verdict.alsoNot].some((name) => canonicalModel(name) === model)) return false;
  const isTested = stats.ok > 0 && !interrupted && checkers.faults?.valid !== 'unknown';
  const open = new Set(prohibitedAnomalies(level));
  const isDecided = verdict.valid !== 'unknown' && !verdict.undecided.some((anomaly) => open.has(anomaly));
  return isTested && isDecided ? true : 'unknown';
}
