/**
 * `npm run bugs -- [BUG|TARGET|GROUP|HALF …]`: measures the CPU time that `explore` needs to find each bug without hints, and
 * searches the fixed versions for false alarms. docs/contributing/search-benchmark.md describes the options.
 *
 * Exits with 1 after a missed bug or a false alarm, and with 254 for bad arguments.
 */
import { groupBy } from '../../checkers/group-by.ts';
import { exitCodes } from '../../cli/exit.ts';
import { type BugArguments, readArguments } from './bug-arguments.ts';
import { type BugCase, idOf } from './bug-cases.ts';
import { Measurement, type Task } from './bug-measurement.ts';
import { type BugResult, readResults } from './bug-results.ts';
import { comparisonTables, totalsTable } from './bug-tables.ts';

const defaultLimitsS: Partial<Record<BugCase['group'], number>> = {
  named: 60,
  patched: 60,
  opaque: 30,
  simulated: 1200,
};

const limitOf = ({ group }: BugCase, { limitS }: BugArguments): number => limitS ?? defaultLimitsS[group] ?? 300;

const affectedTasks = (args: BugArguments): readonly Task[] =>
  [...groupBy(args.cases, ({ affected }) => affected).values()].map((bugs) => ({
    version: bugs[0]!.affected,
    ids: new Map(bugs.map((bug) => [bug.name, idOf(bug)])),
    seeds: args.seeds,
    limitS: limitOf(bugs[0]!, args),
  }));

function fixedTasks(args: BugArguments): readonly Task[] {
  const tasks = new Map<string, Task>();
  for (const bug of args.cases) {
    if (bug.fixed === undefined) continue;
    const ids = new Map([['any', `fixed/${bug.fixed.name}`]]);
    tasks.set(bug.fixed.name, { version: bug.fixed, ids, seeds: args.seeds.slice(0, 1), limitS: limitOf(bug, args) });
  }
  return [...tasks.values()];
}

function printComparisons({ cases, resultsFile }: BugArguments, label: string): void {
  const ids = new Set(cases.map(idOf));
  const results = readResults(resultsFile).filter(({ id }) => ids.has(id));
  const tables = comparisonTables(results, label);
  if (tables.length === 0) console.log(`\nNo other label shares a search of these bugs with ${label}.`);
  else console.log(`\nAt equal CPU time, in the searches that both labels have:\n\n${tables.join('\n\n')}`);
}

/** Returns whether all searches ended as expected. */
async function measure(args: BugArguments): Promise<boolean> {
  const interrupt = new AbortController();
  // Ctrl-C stops the search. This process must survive it to remove the folder.
  process.once('SIGINT', () => interrupt.abort());
  const measurement = new Measurement(args, interrupt.signal);
  const affected: BugResult[] = [];
  const fixed: BugResult[] = [];
  if (args.only !== 'fixed') for (const task of affectedTasks(args)) affected.push(...(await measurement.run(task)));
  if (args.only !== 'affected') for (const task of fixedTasks(args)) fixed.push(...(await measurement.run(task)));
  const valid = fixed.filter(({ found, unmatched, problem }) => !found && !unmatched && !problem);
  if (affected.length > 0) console.log(`\n${totalsTable(affected)}`);
  if (fixed.length > 0) console.log(`\nfixed: ${valid.length} of ${fixed.length} searches were valid`);
  return valid.length === fixed.length && affected.every(({ found, problem }) => found && !problem);
}

async function main(): Promise<number> {
  const args = readArguments();
  const hasPassed = args.comparedLabel !== undefined || (await measure(args));
  const label = args.comparedLabel ?? args.label;
  if (label !== undefined) printComparisons(args, label);
  return hasPassed ? exitCodes.valid : exitCodes.invalid;
}

process.exitCode = await main().catch((error: Error) => {
  console.error(error.message);
  return exitCodes.badInput;
});
