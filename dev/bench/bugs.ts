/**
 * `npm run bugs -- [BUG|TARGET …] [--write]`: measures how many runs it takes to find each named bug. Arguments filter
 * by bug name, by target, or by both. `--write` updates testdata/bugs.json and the target pages.
 *
 * Exits with 1 if a bug was not found, and with 254 for an unknown name.
 */
import { availableParallelism } from 'node:os';
import { exitCodes } from '../../cli/exit.ts';
import { type RunPool, startRunPool } from '../../engine/runs/run-pool.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { type Results, reproduceCommand } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import { targets } from '../../targets/reference/index.ts';
import { type BugMeasurement, combinations, findBestCombination } from './findings.ts';
import { measured, writeMeasured } from './measured.ts';
import { medianText, repeatSearch } from './median-runs.ts';

const systems = [...targets.values()];

interface TargetBug {
  readonly system: NodeSystem;
  readonly bug: string;
}

const targetBugs: readonly TargetBug[] = systems.flatMap((system) =>
  system.bugs.map(({ name }) => ({ system, bug: name })),
);

async function search({ system, bug }: TargetBug, pool: RunPool): Promise<BugMeasurement> {
  let runs = 0;
  let errors = 0;
  const run = async (spec: TestSpec): Promise<Results | undefined> => {
    runs++;
    try {
      return await pool.run(spec);
    } catch (error) {
      if (errors++ === 0) console.error(`${bug}: ${error}\n  ${reproduceCommand(spec)}`);
      return undefined;
    }
  };
  const finding = await findBestCombination(combinations(system, bug), run);
  const { spec, invariant, violation } = finding;
  const detections = [invariant, violation].map((each) => (each === null ? 'none' : `${each.name} (${each.seed})`));
  console.log(
    `${bug}: ${detections.join(', ')}; ${runs} runs, ${errors} without a verdict\n  ${reproduceCommand(spec)}`,
  );
  const searches = await repeatSearch(finding.spec, run);
  console.log(`${bug}: median ${medianText(searches)}`);
  return { ...finding, ...searches };
}

/** Stores the new findings and keeps those of the other bugs, in declaration order. */
function write(newFindings: readonly BugMeasurement[]): void {
  const findings = targetBugs.flatMap(({ system, bug }) => {
    const isOfBug = ({ spec }: BugMeasurement): boolean => spec.target === system.name && spec.bug === bug;
    const finding = newFindings.find(isOfBug) ?? measured().findings.find(isOfBug);
    return finding === undefined ? [] : [finding];
  });
  writeMeasured({ findings });
}

async function main(args: readonly string[]): Promise<number> {
  const names = args.filter((arg) => arg !== '--write');
  const knownNames = [...targets.keys(), ...targetBugs.map(({ bug }) => bug)];
  const unknown = names.find((name) => !knownNames.includes(name));
  if (unknown !== undefined) {
    console.error(unknownName('bug', unknown, knownNames));
    return exitCodes.badInput;
  }
  const bugs = names.filter((name) => !targets.has(name));
  const selected = targetBugs.filter(
    ({ system, bug }) =>
      (bugs.length === 0 || bugs.includes(bug)) && (bugs.length === names.length || names.includes(system.name)),
  );
  const pool = startRunPool(availableParallelism());
  let newFindings: readonly BugMeasurement[];
  try {
    newFindings = await Promise.all(selected.map((targetBug) => search(targetBug, pool)));
  } finally {
    await pool.close();
  }
  if (args.includes('--write')) write(newFindings);
  return newFindings.every(({ invariant, violation }) => invariant ?? violation) ? exitCodes.valid : exitCodes.invalid;
}

process.exitCode = await main(process.argv.slice(2));
