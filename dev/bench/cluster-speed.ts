/**
 * `npm run bench -- cluster-speed BUILD[,BUILD…] [SYSTEM] [REPETITIONS]`: compares the CPU time of built checkouts for the same runs of a
 * simulated cluster. SYSTEM is `etcd`, `nats`, `nats=PROGRAM_DIR`, `example-13`, `plain-etcd`, or `TARGET=PROJECT`.
 */

import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { execa } from 'execa';
import { costOf } from './command-cost.ts';
import { median } from './cpu-time.ts';

interface System {
  /** The target and its options. */
  readonly args: readonly string[];
  readonly cwd: string;
}

/** A build, and the options that it adds to the fixed runs. */
interface Variant {
  readonly build: string;
  readonly args: readonly string[];
}

interface Measurement {
  readonly cpuS: number;
  readonly runs: number;
}

/** A series would otherwise start a worker for each core, and each of them has to warm up. */
const onOneCore = `--require=${resolve('cli/testing/one-core.cjs')}`;

const episodes = resolve('dev/bench/testing/typical-episodes.yaml');

/**
 * Runs that are typical of a search. Each series shares a checkpoint if a search would. With fewer runs, the start of ftest would
 * dominate. They record neither I/O sites nor coverage, which only the search measures.
 */
const fixedRuns: Readonly<Record<string, readonly string[]>> = {
  'short loads': '--runs 45 --time-limit 1 --rate 40'.split(' '),
  'faults with restarts': '--runs 18 --time-limit 10 --rate 10 --nemesis kill,partition --nemesis-interval 2'.split(
    ' ',
  ),
  episodes: [...'--runs 18 --time-limit 7 --schedule'.split(' '), episodes],
};

/** Each build chooses these runs by itself, so only their average is comparable. */
const search = '--rounds 3 --workers 1 --keep-going'.split(' ');

const pathOf = (path: string): string => resolve(process.env.INIT_CWD ?? '.', path);

/** Builds the example with the fix of the tutorial, because a violation would end a series. */
async function fixedExample(folder: string): Promise<System> {
  const cwd = join(folder, 'example');
  cpSync('examples/13-raft-store', cwd, { recursive: true });
  const source = join(cwd, 'raft.go');
  writeFileSync(source, readFileSync(source, 'utf8').replace('LastTerm:  n.term,', 'LastTerm:  n.lastTerm(),'));
  await execa('go', ['build', '-o', 'kv', '.'], { cwd });
  return { args: ['cluster'], cwd };
}

async function systemOf(text: string, folder: string): Promise<System> {
  const [name = '', path] = text.split('=');
  if (name === 'example-13') return fixedExample(folder);
  if (name === 'plain-etcd') return { args: ['plain'], cwd: resolve('dev/bench/testing/plain-etcd') };
  if (name !== 'etcd' && name !== 'nats') return { args: [name], cwd: pathOf(path ?? '.') };
  return { args: [name, '--nodes', '3', ...(path === undefined ? [] : ['--program-dir', pathOf(path)])], cwd: folder };
}

const mainOf = (build: string): string => join(build, 'dist/cli/main.js');

/** A build that has `--gomaxprocs` is measured both ways, because its search gives that option to most runs. */
async function variantsOf(build: string): Promise<readonly Variant[]> {
  const { stdout } = await execa(process.execPath, [mainOf(build), 'test', '--help-all']);
  const plain = { build, args: [] };
  return stdout.includes('--gomaxprocs') ? [plain, { build, args: ['--gomaxprocs', '1'] }] : [plain];
}

async function measure(build: string, cwd: string, args: readonly string[]): Promise<Measurement> {
  const store = mkdtempSync(join(tmpdir(), 'ftest-bench-'));
  const common = ['--runtime', 'sim', '--seed', '1', '--no-report', '--json', '--store', store];
  const command = execa(process.execPath, [onOneCore, mainOf(build), ...args, ...common], { cwd, reject: false });
  const { cpuS } = await costOf(command).finally(() => rmSync(store, { recursive: true }));
  const { stdout, stderr, exitCode } = await command;
  const { runs, controlNoticedBy, findings = [], failed = 0 } = JSON.parse(stdout || '{}');
  if (runs === undefined) throw new Error(`ftest ${args.join(' ')} exited with ${exitCode}: ${stderr}`);
  if (findings.length > 0) console.log(`  the time of ${basename(build)} includes the work on a finding`);
  if (failed > 0) console.log(`  a violation ended the series of ${basename(build)}, so the runs may not be the same`);
  // A search counts its other self-checks, but not its control.
  return { cpuS, runs: runs + Number(controlNoticedBy !== undefined) };
}

/** Measures the variants in turns, so that a change in the machine's speed affects all of them. Returns their median times per run. */
async function compare(
  variants: readonly Variant[],
  repetitions: number,
  measureOne: (variant: Variant) => Promise<Measurement>,
): Promise<readonly number[]> {
  const all = variants.map((): Measurement[] => []);
  for (let i = 0; i < repetitions; i++)
    for (const [index, variant] of variants.entries()) all[index]!.push(await measureOne(variant));
  const medians = all.map((each) => median(each.map(({ cpuS, runs }) => cpuS / runs)));
  for (const [index, measurements] of all.entries()) {
    const details = `${measurements[0]!.runs} runs in ${measurements.map(({ cpuS }) => cpuS.toFixed(1)).join(', ')} s`;
    console.log(`${describe(variants, medians, index)} (${details})`);
  }
  return medians;
}

function describe(variants: readonly Variant[], timesS: readonly number[], index: number): string {
  const { build, args } = variants[index]!;
  const ratio = (timesS[index]! / timesS[0]!).toFixed(2);
  return `  ${[basename(build), ...args].join(' ')}: ${timesS[index]!.toFixed(3)} CPU s per run, ${ratio} of the first`;
}

export async function benchClusterSpeed([
  buildList = '.',
  systemText = 'etcd',
  repetitionsText = '3',
]: readonly string[]): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'ftest-bench-'));
  try {
    const { args, cwd } = await systemOf(systemText, folder);
    const builds = buildList.split(',').map(pathOf);
    const variants = (await Promise.all(builds.map(variantsOf))).flat();
    const repetitions = Number(repetitionsText);
    // A build's first command fills its caches.
    for (const build of builds) await measure(build, cwd, [...args, '--runs', '2', '--time-limit', '1']);
    const series: (readonly number[])[] = [];
    for (const [name, options] of Object.entries(fixedRuns)) {
      console.log(name);
      series.push(
        await compare(variants, repetitions, (each) => measure(each.build, cwd, [...args, ...options, ...each.args])),
      );
    }
    console.log('the average of these three');
    const averages = variants.map(
      (_, index) => series.reduce((sum, timesS) => sum + timesS[index]!, 0) / series.length,
    );
    for (const index of variants.keys()) console.log(describe(variants, averages, index));
    console.log('a search');
    const plain = variants.filter((each) => each.args.length === 0);
    await compare(plain, repetitions, ({ build }) => measure(build, cwd, ['explore', ...args, ...search]));
  } finally {
    rmSync(folder, { recursive: true });
  }
}
