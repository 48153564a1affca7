/** `npm run bench -- stores` and `store-truth`: the crash bugs that `ftest explore` finds in generated stores. */

import { appendFile, mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { search } from '../bug-measurement.ts';
import type { SearchResult } from '../bug-search.ts';
import { forEachInJobs, hasTraits, wholeNumberOf } from '../generated-sets.ts';
import { root } from '../measured.ts';
import { correctTwinOf, type Design } from './design.ts';
import { generateDesigns, traitsOf } from './generate.ts';
import { writeProject } from './project.ts';
import { establishTruth, isConfirmed, type Outcome } from './truth.ts';

const options = {
  seed: { type: 'string', default: '1' },
  count: { type: 'string', default: '40' },
  jobs: { type: 'string', default: '1' },
  only: { type: 'string' },
  limit: { type: 'string', default: '120' },
  'search-seed': { type: 'string', default: '1' },
  build: { type: 'string', default: root },
  store: { type: 'string', default: 'store/generated-stores' },
} as const;

/** Each word selects stores by a trait or an id, or by any of several with commas between them. */
function readArguments(args: readonly string[]) {
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true });
  const numberOf = (name: keyof typeof options): number => wholeNumberOf(name, values[name]);
  const { only } = values;
  if (only !== undefined && only !== 'bugs' && only !== 'twins')
    throw new RangeError(`--only must be bugs or twins, got ${only}`);
  const seed = numberOf('seed');
  const designs = generateDesigns(seed, numberOf('count')).filter((design) =>
    hasTraits([design.id, ...traitsOf(design)], positionals),
  );
  if (designs.length === 0) throw new RangeError(`no store matches ${positionals.join(' ')}`);
  return {
    designs,
    seed,
    only,
    jobs: numberOf('jobs'),
    limitS: numberOf('limit'),
    searchSeed: numberOf('search-seed'),
    build: resolve(values.build),
    store: resolve(values.store),
  };
}

const describe = (design: Design): string => `${design.id}: ${traitsOf(design).join(' ')}`;
const describeOutcome = ({ verdict, reason, hasAllFaults }: Outcome): string =>
  `${verdict}${hasAllFaults ? '' : ' (a fault did not fire)'} ${reason.slice(0, 200)}`.trim();

export async function benchStoreTruth(args: readonly string[]): Promise<void> {
  const { designs, jobs, store } = readArguments(args);
  let confirmed = 0;
  await forEachInJobs(designs, jobs, async (design) => {
    const truth = await establishTruth(design, join(store, 'truth'));
    if (isConfirmed(truth)) confirmed++;
    console.log(`${isConfirmed(truth) ? 'confirmed' : 'NOT CONFIRMED'} ${describe(design)}`);
    console.log(`  with the bug, at seed ${truth.seed}: ${describeOutcome(truth.withBug)}`);
    console.log(`  correct twin: ${describeOutcome(truth.inTwin)}`);
  });
  console.log(`\n${confirmed} of ${designs.length} bugs are confirmed, and absent from their correct twins`);
  if (confirmed < designs.length) process.exitCode = 1;
}

const grades = ['found', 'MISSED', 'twin valid', 'unknown', 'FALSE ALARM'] as const;
type Grade = (typeof grades)[number];

/** bug-search.ts reports an error of the search as a finding of the checker `error`. */
function gradeSearch({ isTwin }: Design, { found: { bug: finding }, problem }: SearchResult): Grade {
  if (finding !== undefined && finding.checker !== 'error') return isTwin ? 'FALSE ALARM' : 'found';
  if (finding !== undefined || problem !== undefined) return 'unknown';
  return isTwin ? 'twin valid' : 'MISSED';
}

export async function benchStores(args: readonly string[]): Promise<void> {
  const { designs, seed, only, jobs, limitS, searchSeed, build, store } = readArguments(args);
  const [buggy, twins] = [only === 'twins' ? [] : designs, only === 'bugs' ? [] : designs.map(correctTwinOf)];
  const resultsPath = join(store, `results-${seed}-${only ?? 'all'}.jsonl`);
  await mkdir(store, { recursive: true });
  await writeFile(resultsPath, '');
  const totals = Object.fromEntries(grades.map((grade) => [grade, 0])) as Record<Grade, number>;
  await forEachInJobs([...buggy, ...twins], jobs, async (design) => {
    const request = { build, options: { target: 'cluster' }, wanted: ['bug'], seed: searchSeed, limitS, shrinkS: 0 };
    const result = await search(request, await writeProject(design, store));
    const [grade, finding] = [gradeSearch(design, result), result.found.bug];
    const { cpuS, runs } = finding ?? result;
    const reason = finding ? `${finding.checker}: ${finding.reason}` : result.problem;
    totals[grade]++;
    await appendFile(resultsPath, `${JSON.stringify({ id: design.id, grade, cpuS, runs, reason, design })}\n`);
    console.log(`${grade.padEnd(12)}${describe(design)} (${cpuS.toFixed(1)} CPU s, ${runs} runs)`);
    if (reason) console.log(`${' '.repeat(14)}${reason.split('\n')[0]}`);
  });
  console.table({ [`${buggy.length} bugs, ${twins.length} twins`]: totals });
  console.log(`Results: ${resultsPath}`);
  if (totals.found < 0.9 * buggy.length || totals['twin valid'] < twins.length) process.exitCode = 1;
}
