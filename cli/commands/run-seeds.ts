/** `ftest <target>` with `--runs N` or `--for 5m`: many runs, from their beginning to the exit code. */
import type { Registry } from '../../harness/resolved-test.ts';
import type { Results } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import { plural } from '../../history/display.ts';
import type { AskedSeeds } from '../../library/runs/asked-seeds.ts';
import { runMany } from '../../library/runs/many-runs.ts';
import { storeShard } from '../../library/runs/shard.ts';
import type { Outcome } from '../../library/runs/stored-run.ts';
import type { ExitCode } from '../exit.ts';
import type { AnyRunOptions } from '../program.ts';
import { reportRuns } from '../terminal/report-runs.ts';

/** @param spec has the first of the seeds. */
export async function runSeeds(
  spec: TestSpec,
  { runs }: AskedSeeds,
  registry: Registry,
  options: AnyRunOptions,
  signal: AbortSignal,
): Promise<ExitCode> {
  const each: Results[] = [];
  const sayProgress = options.quiet
    ? () => {}
    : everyFewSeconds((done) => process.stderr.write(`${plural(done, 'run')} done\n`));
  const onOutcome = (results: Results): void => {
    const { seed, valid } = results;
    sayProgress();
    if (options.junit !== undefined || options.shard !== undefined) each.push(results);
    if (!options.quiet && valid !== true) {
      process.stderr.write(`seed ${seed}: ${valid === false ? 'invalid' : 'unknown'}\n`);
    }
  };
  const { store, report, quiet, for: forMs, keepGoing = false, shard, queue } = options;
  const limits = { runs, for: forMs, keepGoing, queue };
  const done = await runMany(spec, registry, { store, report, quiet, ...limits, onOutcome }, signal);
  if (done.firstFailure !== undefined && done.firstFailure.results.valid !== false) {
    process.stderr.write(`${describeUnsteady(done.firstFailure)}\n`);
  }
  if (shard === undefined) return reportRuns({ ...done, spec, each }, options);
  const whole = { spec: { ...spec, seed: options.seed ?? spec.seed }, runs: options.runs ?? runs, keepGoing };
  const results = { ...done.results, shard: { ...shard, ...whole, store, each } };
  storeShard(results);
  return reportRuns({ ...done, results, spec, each }, { ...options, runs });
}

const progressEveryMs = 2000;

/** Counts its calls, and reports the count every few seconds. */
function everyFewSeconds(report: (count: number) => void): () => void {
  let count = 0;
  let dueMs = performance.now() + progressEveryMs;
  return () => {
    count++;
    if (performance.now() < dueMs) return;
    dueMs = performance.now() + progressEveryMs;
    report(count);
  };
}

/** Only a user's own target can do this: in ftest's own the seed decides everything. */
const describeUnsteady = ({ spec }: Outcome): string =>
  `seed ${spec.seed} failed, but not when it was done again to be stored: the seed alone must decide what ${spec.target} does, so its nodes may have no clock, no randomness, and no state but what create gives`;
