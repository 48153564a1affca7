/** `scorecard`: the consistency models that a target satisfies under each nemesis. All models check the same runs. */
import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, relative, resolve, sep } from 'node:path';
import type { Validity } from '../../checkers/checker.ts';
import { canonicalModel, implies, prohibitedAnomalies } from '../../checkers/transactional/consistency-models.ts';
import type { TransactionalVerdict } from '../../checkers/transactional/evidence.ts';
import type { Results } from '../../harness/results/results.ts';
import { type Registry, resolveTest } from '../../harness/run/resolved-test.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { Body } from '../../node-contract/message.ts';
import type { Description } from '../../node-contract/node.ts';
import { describeVerdict, isTransactional } from '../../reports/explain/verdict.ts';
import { builtAssets } from '../../reports/html/page.ts';
import { type Scorecard, type ScorecardCell, type ScorecardRow, scorecardPage } from '../../reports/html/scorecard.ts';
import { scorecardModels as levels } from '../options/command-options.ts';
import type { LibraryOptions, Options } from '../options/table.ts';
import { type Controls, type Session, splitControls } from '../progress.ts';
import { expandNemeses } from '../spec/create-spec.ts';
import type { Parts } from '../spec/parts.ts';
import { prepareTest } from '../spec/prepare-test.ts';
import type { TestedRun } from './perform.ts';
import { type RunPool, startRunPool } from './run-pool.ts';
import { performInMemory, rerunStored } from './stored-run.ts';
import { checkStore, checkWritable } from './writable.ts';

/** The options of `ftest scorecard`. */
export interface ScorecardOptions<State, Config, B extends Body, D extends Description>
  extends Omit<LibraryOptions<'scorecard'>, 'nemesis'>,
    Pick<Parts, 'nemesis'>,
    Controls {
  readonly target: NonNullable<Parts<State, Config, B, D>['target']>;
}

/**
 * Checks which consistency models a target satisfies under each nemesis, and resolves with the output of
 * `ftest scorecard --json`. Stores the first run in each row that violates a model.
 */
export async function scorecard<State, Config, B extends Body, D extends Description>(
  input: ScorecardOptions<State, Config, B, D>,
): Promise<Scorecard> {
  const [session, fields] = splitControls(input);
  const prepared = await prepareTest('scorecard', fields, { nemesis: [] });
  const { spec: faultFreeSpec, registry, isLocal, test, given, options } = prepared;
  const { runtime, seed } = faultFreeSpec;
  if (options.html !== undefined) checkWritable('--html', options.html);
  const expand = (name: string): Promise<readonly string[]> => expandNemeses([name], test.system, runtime, registry);
  const all = await expand('all');
  const combined = given.nemesis === undefined && all.length > 1 ? [all] : [];
  const single = await Promise.all((given.nemesis ?? ['none', ...all]).map(expand));
  const specs = [...single, ...combined].map((nemesis) => resolveTest({ ...faultFreeSpec, nemesis }, registry).spec);
  checkStore(options.store);
  await session.emit({ type: 'start', spec: faultFreeSpec });
  const size = Math.min(availableParallelism(), options.runs);
  const pool = capabilitiesOf(runtime).deterministic ? startRunPool(size, isLocal ? registry : undefined) : undefined;
  const rows: ScorecardRow[] = [];
  try {
    for (const spec of specs) {
      const row = session.signal.aborted ? undefined : await rowOf(spec, registry, options, pool, session);
      if (row === undefined) break;
      rows.push(row);
      session.emit({ type: 'row', row });
    }
  } finally {
    await pool?.close();
  }
  const card: Scorecard = {
    target: faultFreeSpec.target,
    workload: faultFreeSpec.workload,
    bug: faultFreeSpec.bug,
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
  return card;
}

/** Runs all seeds under one nemesis, and stores the first violation of each model. Returns undefined if aborted. */
async function rowOf(
  spec: TestSpec,
  registry: Registry,
  options: Options<'scorecard'>,
  pool: RunPool | undefined,
  session: Session,
): Promise<ScorecardRow | undefined> {
  const { signal } = session;
  const seeds = Array.from({ length: options.runs }, (_, offset) => spec.seed + offset);
  const runs: Results[] = [];
  const ruledOut = new Map<string, Results>();
  const add = async (results: Results, storeIt: () => Promise<TestedRun>): Promise<void> => {
    runs.push(results);
    const newlyViolated = levels.filter((level) => !ruledOut.has(level) && validityAt(results, level) === false);
    if (newlyViolated.length === 0) return;
    const stored = (await storeIt()).results;
    for (const level of newlyViolated) ruledOut.set(level, stored);
  };
  if (pool !== undefined) {
    const all = await Promise.all(
      seeds.map((seed) =>
        pool
          .run({ ...spec, seed }, signal)
          .catch((error: unknown) => (signal.aborted ? undefined : Promise.reject(error))),
      ),
    );
    for (const results of all) {
      if (results === undefined || signal.aborted) return undefined;
      await add(results, () => rerunStored({ ...spec, seed: results.seed }, registry, options, session));
    }
  } else {
    for (const seed of seeds) {
      const unstored = await performInMemory({ ...spec, seed }, registry, options, session);
      if (signal.aborted) return undefined;
      await add(unstored.results, unstored.store);
    }
  }
  const cells = levels.map((model): ScorecardCell => {
    const witness = ruledOut.get(model);
    if (witness === undefined)
      return { model, valid: runs.every((run) => validityAt(run, model) === true) ? true : 'unknown' };
    return { model, valid: false, seed: witness.seed, why: describeVerdict(witness), report: witness.report };
  });
  const satisfied = cells.filter(({ valid }) => valid === true).map(({ model }) => model);
  const others = runs.flatMap(({ checkers }) =>
    Object.entries(checkers).flatMap(([name, verdict]) =>
      verdict.valid === false && !isTransactional(verdict) ? [name] : [],
    ),
  );
  return {
    nemesis: spec.nemesis.join(', ') || 'none',
    runs: runs.length,
    strongest: satisfied.filter((model) => !satisfied.some((other) => other !== model && implies(other, model))),
    cells,
    otherFailures: [...new Set(others)],
  };
}

/** Derives whether a run satisfies a model from its single transactional verdict. */
function validityAt({ checkers, stats, interrupted }: Results, level: string): Validity {
  const verdict = Object.values(checkers).find((one): one is TransactionalVerdict => isTransactional(one));
  if (verdict === undefined) return 'unknown';
  const model = canonicalModel(level);
  if ([...verdict.not, ...verdict.alsoNot].some((name) => canonicalModel(name) === model)) return false;
  const isTested = stats.ok > 0 && !interrupted && checkers.faults?.valid !== 'unknown';
  const prohibited = new Set(prohibitedAnomalies(level));
  const isDecided = verdict.valid !== 'unknown' && !verdict.undecided.some((anomaly) => prohibited.has(anomaly));
  return isTested && isDecided ? true : 'unknown';
}
