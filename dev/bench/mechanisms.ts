/**
 * `npm run bench -- mechanisms [BUG|TARGET …]`: searches the releases of `npm run bugs` until a CPU limit, and records every failed run
 * with its strategy and its faults. It takes the options of that command.
 */
import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BugArguments, readArguments } from './bug-arguments.ts';
import { NotInstalled, type Version } from './bug-cases.ts';
import { commitOf, search } from './bug-measurement.ts';
import type { Effort, FailedRun } from './bug-search.ts';
import { root } from './measured.ts';

export interface MechanismResult extends Effort {
  readonly label: string;
  readonly version: string;
  readonly seed: number;
  readonly commit: string;
  readonly without?: string | undefined;
  readonly problem?: string | undefined;
  readonly failedRuns: readonly FailedRun[];
}

const defaultFile = join(root, 'dev/bench/testdata/mechanism-results.jsonl');
const defaultLimitS = 400;

export const readMechanismResults = (file = defaultFile): readonly MechanismResult[] =>
  (existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : []).map((line) => JSON.parse(line));

async function measure(version: Version, seed: number, args: BugArguments): Promise<MechanismResult> {
  const { build, without, label = 'found', limitS = defaultLimitS } = args;
  const folder = mkdtempSync(join(tmpdir(), 'ftest-bugs-'));
  try {
    const options = { ...version.prepare(folder, build).options, ...(without !== undefined && { without }) };
    const request = { build, options, wanted: [], symptoms: version.symptoms ?? {}, seed, limitS, shrinkS: 0 };
    const { cpuS, runs, problem, failedRuns } = await search(request, folder);
    return { label, version: version.name, seed, commit: commitOf(build), without, cpuS, runs, problem, failedRuns };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

export async function benchMechanisms(words: readonly string[]): Promise<void> {
  const args = readArguments(words, defaultFile);
  const versions = new Set(args.cases.map(({ affected }) => affected));
  for (const seed of args.seeds) {
    for (const version of versions) {
      const isThis = (each: MechanismResult): boolean =>
        each.label === args.label && each.version === version.name && each.seed === seed;
      if (readMechanismResults(args.resultsFile).some(isThis)) continue;
      try {
        const result = await measure(version, seed, args);
        if (args.label !== undefined) appendFileSync(args.resultsFile, `${JSON.stringify(result)}\n`);
        const symptoms = [...new Set(result.failedRuns.map(({ symptom }) => symptom))];
        console.log(`${version.name}: seed ${seed}, ${result.runs} runs: ${result.problem ?? symptoms.join(', ')}`);
      } catch (error) {
        if (!(error instanceof NotInstalled)) throw error;
        console.log(`${version.name}: not installed: ${error.message}`);
      }
    }
  }
}
