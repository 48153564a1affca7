/**
 * `npm run mutations -- [--count N] [--seed N] [NUMBER …]`: applies a random sample of mutations, one at a time, to a copy of the
 * code in areas.ts, and prints the quick test that notices each. The numbers select some of the sample.
 */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import fc from 'fast-check';
import { areas } from './areas.ts';
import { mutantsOf } from './mutants.js';

const root = join(import.meta.dirname, '../..');

/** A mutant may loop forever. */
const timeLimitS = 300;

function copyProject() {
  const copy = mkdtempSync(join(tmpdir(), 'ftest-mutations-'));
  const filter = (path) => !['.git', 'node_modules', 'store'].includes(relative(root, path));
  cpSync(root, copy, { recursive: true, filter });
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  return copy;
}

/** Resolves with the name of the first test that fails, or with undefined if all pass. */
async function firstFailureIn(copy, filters) {
  const report = join(copy, 'report.json');
  const flags = ['--project=unit', '--bail=1', '--reporter=json', `--outputFile=${report}`];
  rmSync(report, { force: true });
  // Unlike execa's own limit, `timeout` ends Vitest's workers too.
  const inCopy = execa({ cwd: copy, preferLocal: true, reject: false });
  const { failed } = await inCopy`timeout --signal=KILL ${timeLimitS} vitest run ${flags} --passWithNoTests ${filters}`;
  if (!failed) return undefined;
  const files = existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')).testResults : [];
  const file = files.find(({ status }) => status === 'failed');
  if (file === undefined) return 'a crash or the time limit';
  const test = file.assertionResults.find(({ status }) => status === 'failed');
  return `${relative(copy, file.name)}: ${test?.title ?? file.message}`;
}

/** Tries the file's own tests first, because they notice most mutants. */
async function testMutant(copy, { file, source }) {
  const path = join(copy, file);
  const original = readFileSync(path);
  const { tests } = areas.find(({ sources }) => sources.includes(file));
  writeFileSync(path, source);
  const failure = (await firstFailureIn(copy, [file.replace(/ts$/, 'test.ts')])) ?? (await firstFailureIn(copy, tests));
  writeFileSync(path, original);
  return failure;
}

async function sampleMutants(count, seed) {
  const files = areas.flatMap(({ sources }) => sources);
  const all = (await Promise.all(files.map((file) => mutantsOf(root, file)))).flat();
  console.log(`sampling ${count} of ${all.length} mutants in ${files.length} files, with the seed ${seed}`);
  const [sample] = fc.sample(fc.shuffledSubarray(all, { minLength: count, maxLength: count }), { seed, numRuns: 1 });
  return sample.map((mutant, index) => ({ ...mutant, number: String(index + 1) }));
}

const options = { count: { type: 'string', default: '40' }, seed: { type: 'string', default: '1' } };
const { values, positionals: numbers } = parseArgs({ options, allowPositionals: true });
const sample = await sampleMutants(Number(values.count), Number(values.seed));
const mutants = sample.filter(({ number }) => numbers.length === 0 || numbers.includes(number));
const copy = copyProject();
try {
  const allTests = areas.flatMap(({ tests }) => tests);
  const broken = await firstFailureIn(copy, allTests);
  if (broken !== undefined) throw new Error(`a test fails without any mutation: ${broken}`);
  let killed = 0;
  for (const mutant of mutants) {
    const failure = await testMutant(copy, mutant);
    if (failure !== undefined) killed++;
    console.log(`${mutant.number}. ${mutant.description}\n    ${failure ? `killed by ${failure}` : 'SURVIVED'}`);
  }
  console.log(`${killed} of ${mutants.length} mutants were killed`);
} finally {
  rmSync(copy, { recursive: true, force: true });
}
