/** `npm run bench -- clusters` and `cluster-truth`: the silent passes and false alarms of `ftest explore` on generated clusters. */

import { appendFile, mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { groupBy } from '../../../checkers/group-by.ts';
import { treeCpuSeconds } from '../cpu-time.ts';
import { forEachInJobs, hasTraits, wholeNumberOf } from '../generated-sets.ts';
import type { Design } from './design.ts';
import { generateDesign, traitsOf } from './generate.ts';
import { type Grade, gradeSearch, gradesOfBuggy, gradesOfCorrect, meetsGoal } from './grades.ts';
import { searchCluster } from './search.ts';
import { establishTruth, isAsDesigned } from './truth/experiments.ts';

const options = {
  seed: { type: 'string', default: '1' },
  count: { type: 'string', default: '100' },
  rounds: { type: 'string', default: '1' },
  jobs: { type: 'string', default: '1' },
  limit: { type: 'string', default: '600' },
  build: { type: 'string' },
  store: { type: 'string', default: 'store/generated-clusters' },
} as const;

interface Graded {
  readonly design: Design;
  readonly grade: Grade;
}

/** Each word selects clusters by a trait, or by any of several with commas between them. */
function readArguments(args: readonly string[]) {
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true });
  const numberOf = (name: keyof typeof options): number => wholeNumberOf(name, values[name]);
  const [seed, count] = [numberOf('seed'), numberOf('count')];
  const designs = Array.from({ length: count }, (_, index) => generateDesign(seed + index)).filter((design) =>
    hasTraits(traitsOf(design), positionals),
  );
  if (designs.length === 0) throw new RangeError(`no cluster matches ${positionals.join(' ')}`);
  const [build, store] = [values.build && resolve(values.build), resolve(values.store)];
  return {
    designs,
    seed,
    count,
    rounds: numberOf('rounds'),
    jobs: numberOf('jobs'),
    limitS: numberOf('limit'),
    build,
    store,
  };
}

const describe = (design: Design): string => `seed ${design.seed}: ${traitsOf(design).join(' ')}`;

export async function benchClusterTruth(args: readonly string[]): Promise<void> {
  const { designs, jobs, store } = readArguments(args);
  const buggy = designs.filter(({ bug }) => bug);
  let confirmed = 0;
  await forEachInJobs(buggy, jobs, async (design) => {
    console.log(
      await establishTruth(design, join(store, `truth-${design.seed}`)).then(
        (truth) => {
          if (isAsDesigned(truth)) confirmed++;
          const [withBug, inTwin] = [truth.withBug ?? 'NO VIOLATION', truth.inTwin ?? 'no violation'];
          return `${describe(design)}\n  with the bug: ${withBug}\n  correct twin: ${inTwin}`;
        },
        (error: Error) => `${describe(design)}\n  THE EXPERIMENT FAILED: ${error.message}`,
      ),
    );
  });
  console.log(`\n${confirmed} of ${buggy.length} bugs are confirmed, and absent from their correct twins`);
  if (confirmed < buggy.length) process.exitCode = 1;
}

export async function benchClusters(args: readonly string[]): Promise<void> {
  const { designs, seed, count, rounds, jobs, limitS, build, store } = readArguments(args);
  const resultsPath = join(store, `results-${seed}-${count}.jsonl`);
  await mkdir(store, { recursive: true });
  await writeFile(resultsPath, '');
  const all: Graded[] = [];
  await forEachInJobs(designs, jobs, async (design) => {
    const result = await searchCluster(design, { folder: join(store, String(design.seed)), rounds, limitS, build });
    const grade = gradeSearch(design, result);
    all.push({ design, grade });
    await appendFile(resultsPath, `${JSON.stringify({ seed: design.seed, grade, ...result, design })}\n`);
    console.log(`${grade.padEnd(16)}${describe(design)} (${result.runs} runs, ${result.wallS} s)`);
    if (result.message) console.log(`${' '.repeat(18)}${result.message.split('\n')[0]}`);
  });
  const [buggy, correct] = [all.filter(({ design }) => design.bug), all.filter(({ design }) => !design.bug)];
  printTable(buggy, gradesOfBuggy, ({ bug }) => bug!);
  printTable(correct, gradesOfCorrect, ({ topology }) => topology);
  console.log(`${all.length} searches took ${Math.round(treeCpuSeconds())} CPU seconds. Results: ${resultsPath}`);
  if (!meetsGoal(all.map(({ grade }) => grade))) process.exitCode = 1;
}

function printTable(all: readonly Graded[], grades: readonly Grade[], rowOf: (design: Design) => string): void {
  if (all.length === 0) return;
  const countsOf = (some: readonly Graded[]) =>
    Object.fromEntries(grades.map((grade) => [grade, some.filter((each) => each.grade === grade).length]));
  const rows = [...groupBy(all, ({ design }) => rowOf(design))].map(([row, some]) => [row, countsOf(some)]);
  console.table({ ...Object.fromEntries(rows), total: countsOf(all) });
}
