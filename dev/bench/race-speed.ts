/**
 * `npm run bench -- race-speed BUILD[,BUILD…] PROJECT[,PROJECT…] TARGET [OPTION…]`: searches each project with each built checkout in
 * turn, until every pair has had its first stage and all findings are confirmed and explained.
 */

import { existsSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { execa } from 'execa';
import type { RaceResults } from '../../races/model/verdict.ts';
import { costOf } from './command-cost.ts';

/** No first stage comes near this limit. */
const unlimitedSeconds = '36000';

const ftest = (build: string, cwd: string, args: readonly string[]) =>
  execa(process.execPath, [join(build, 'dist/cli/main.js'), ...args], { cwd, reject: false });

function firstStageOptionsOf(build: string): readonly string[] {
  // Older builds have the second path.
  const paths = ['races/search', 'explore/races'].map((folder) => join(build, folder, 'race-search.ts'));
  const source = readFileSync(paths.find((path) => existsSync(path))!, 'utf8');
  if (source.includes('stagesMax')) return ['--stages', '1'];
  if (source.includes('stages.slice(0, 1)')) return [];
  throw new Error(`${build} has no --stages: limit it as docs/contributing/benchmarks.md shows`);
}

/** Prints the cost of one search, and returns its CPU time. */
async function search(build: string, project: string, [target = '', ...options]: readonly string[]): Promise<number> {
  // An earlier search in the store would change the order.
  const store = mkdtempSync(join(tmpdir(), 'ftest-bench-'));
  const common = ['--seed', '1', '--json', '--store', store];
  const limits = ['--for', unlimitedSeconds, ...firstStageOptionsOf(build)];
  // This run migrates, and the search finds the data in the cache.
  await ftest(build, project, [target, '--runtime', 'sim', '--nodes', '1', '--no-report', ...common]);
  const command = ftest(build, project, ['races', target, ...common, ...limits, ...options]);
  const { cpuS, machineCpuS, wallS, peakGb } = await costOf(command);
  const { stdout, stderr } = await command;
  const { counts, findings }: RaceResults = JSON.parse(stdout || '{}');
  if (!counts?.pairsTested) throw new Error(`${build} tested nothing in ${project}: ${stdout}${stderr}`);
  console.log(
    `${basename(project)} with ${basename(build)}: ${cpuS.toFixed(0)} CPU s (the whole machine: ${machineCpuS.toFixed(0)}),`,
    `${wallS.toFixed(0)} s, ${peakGb.toFixed(1)} GB; ${counts.pairsTested} of ${counts.pairs} pairs, ${counts.orders} orders,`,
    `${counts.runs} runs, ${findings.length} findings in ${store}`,
  );
  return cpuS;
}

export async function benchRaceSpeed([buildList, projectList, ...args]: readonly string[]): Promise<void> {
  if (buildList === undefined || projectList === undefined || args.length === 0)
    throw new Error('expected BUILD[,BUILD…] PROJECT[,PROJECT…] TARGET [OPTION…]');
  const pathsIn = (list: string): string[] => list.split(',').map((path) => resolve(process.env.INIT_CWD ?? '.', path));
  const builds = pathsIn(buildList);
  const timesByProject: number[][] = [];
  for (const project of pathsIn(projectList)) {
    const times: number[] = [];
    for (const build of builds) times.push(await search(build, project, args));
    timesByProject.push(times);
  }
  for (const [index, build] of [...builds.entries()].slice(1)) {
    const speedUps = timesByProject.map((times) => times[0]! / times[index]!);
    const mean = speedUps.reduce((product, each) => product * each) ** (1 / speedUps.length);
    const shown = speedUps.map((each) => each.toFixed(2)).join(', ');
    console.log(`speed of ${basename(build)} as a multiple of the first: ${shown}; geometric mean ${mean.toFixed(2)}`);
  }
}
