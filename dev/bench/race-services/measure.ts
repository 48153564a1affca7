/** `npm run bench -- races` and `race-truth`: the misses and false alarms of `ftest races` on generated services. */

import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { groupBy } from '../../../checkers/group-by.ts';
import { type AnyDesign, generateDesigns, inBatches, isWorkflow, servicesMax, traitsOf } from './designs.ts';
import { type Graded, gradeService, grades } from './grades.ts';
import { searchServices } from './search.ts';
import { establishTruth, isAsDesigned } from './truth.ts';

const foundShareMin = 0.95;

const options = {
  seed: { type: 'string', default: '1' },
  count: { type: 'string', default: '200' },
  rounds: { type: 'string', default: '100' },
  batch: { type: 'string', default: '10' },
  workers: { type: 'string', default: '1' },
  build: { type: 'string' },
  store: { type: 'string', default: 'store/race-services' },
} as const;

/** Each word selects services by a trait, or by any of several with commas between them. */
function readArguments(args: readonly string[]) {
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true });
  function numberOf(name: keyof typeof options, max = 2 ** 31): number {
    const number = Number(values[name]);
    if (Number.isInteger(number) && number >= 1 && number <= max) return number;
    throw new RangeError(`--${name} must be a whole number from 1 to ${max}, got ${values[name]}`);
  }
  const designs = generateDesigns(numberOf('seed'), numberOf('count', servicesMax)).filter((design) =>
    positionals.every((word) => word.split(',').some((trait) => traitsOf(design).includes(trait))),
  );
  if (designs.length === 0) throw new RangeError(`no service matches ${positionals.join(' ')}`);
  return { values, numberOf, byDatabase: [...groupBy(designs, ({ database }) => database).values()] };
}

function describe(design: AnyDesign): string {
  const traits = `${traitsOf(design).join(' ')} ${design.table}.${design.column} /${design.path}`;
  if (isWorkflow(design)) return traits;
  const { noise, generatedColumns, hasJob, ttlSeconds } = design;
  const extras = [...noise, ...generatedColumns, hasJob && 'job', ttlSeconds > 0 && `ttl ${ttlSeconds} s`];
  return `${traits} [${extras.filter(Boolean).join(', ')}]`;
}

export async function benchRaceTruth(args: readonly string[]): Promise<void> {
  const { byDatabase, numberOf } = readArguments(args);
  let confirmed = 0;
  for (const designs of byDatabase) {
    for (const truth of await establishTruth(designs, numberOf('rounds'))) {
      const remark = isAsDesigned(truth) ? '' : ', NOT AS DESIGNED';
      console.log(`${describe(truth.design)}: broken in ${truth.violations} of ${truth.rounds} rounds${remark}`);
      if (isAsDesigned(truth)) confirmed++;
      else process.exitCode = 1;
    }
  }
  console.log(`\n${confirmed} of ${byDatabase.flat().length} services behave as designed`);
}

export async function benchRaces(args: readonly string[]): Promise<void> {
  const { byDatabase, numberOf, values } = readArguments(args);
  const [seed, workers, size] = [numberOf('seed'), numberOf('workers'), numberOf('batch')];
  const build = values.build && resolve(values.build);
  const all: Graded[] = [];
  for (const designs of byDatabase) {
    for (const batch of inBatches(designs, size)) {
      const folder = join(values.store, `${seed}-${batch[0]!.name}-${batch.length}`);
      const results = await searchServices(batch, { folder, build, seed, workers });
      console.log(`${folder}: ${results.counts.runs} runs in ${Math.round(results.wallMs / 1000)} s`);
      for (const graded of batch.map((design) => gradeService(design, results))) {
        all.push(graded);
        console.log(`  ${graded.grade.padEnd(22)}${describe(graded.design)}`);
        if (graded.grade !== 'found') for (const note of graded.notes) console.log(`${' '.repeat(26)}${note}`);
      }
    }
  }
  summarize(all);
}

function summarize(all: readonly Graded[]): void {
  const countsOf = (some: readonly Graded[]) =>
    Object.fromEntries(grades.map((grade) => [grade, some.filter((each) => each.grade === grade).length]));
  const rows = [...groupBy(all, ({ design }) => design.database)].map(([database, some]) => [database, countsOf(some)]);
  const total = countsOf(all);
  console.table({ ...Object.fromEntries(rows), total });
  const races = all.filter(({ design }) => design.hasBug).length;
  if (total.found! < foundShareMin * races || total['passed silently']! + total['false alarm']! > 0)
    process.exitCode = 1;
}
