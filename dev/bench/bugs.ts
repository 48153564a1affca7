/**
 * `npm run bugs -- [BUG|TARGET|GROUP …]`: measures the CPU time that `explore` needs to find each bug without hints, and
 * searches the fixed versions for false alarms. docs/contributing/validation.md describes the options.
 *
 * Exits with 1 after a missed bug or a false alarm, and with 254 for bad arguments.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { exitCodes } from '../../cli/exit.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { integer } from '../../harness/options/value-types.ts';
import { type BugCase, bugCases, tuningSubset, type Version } from './bug-cases.ts';
import type { SearchRequest, SearchResult } from './bug-search.ts';
import { root } from './measured.ts';

const partOf = ({ name }: BugCase): string => (tuningSubset.includes(name) ? 'subset' : 'rest');
const namesOf = (each: BugCase): readonly string[] => [each.name, each.target, each.group, partOf(each)];

const defaultLimits: Partial<Record<BugCase['group'], string>> = { named: '60', patched: '60', simulated: '1200' };

function readArguments() {
  const text = { type: 'string' } as const;
  const options = { seeds: text, limit: text, shrink: text, only: text };
  const { values, positionals: names } = parseArgs({ allowPositionals: true, options });
  const { seeds = '1,2,3', limit, shrink = '0', only } = values;
  const known = [...new Set(bugCases.flatMap(namesOf))];
  for (const name of names) if (!known.includes(name)) throw new Error(unknownName('bug', name, known));
  if (![undefined, 'affected', 'fixed'].includes(only))
    throw new Error(`--only expects affected or fixed, got ${only}`);
  const seconds = integer('seconds', 0, 86_400);
  const requestsFor = ({ group }: BugCase) =>
    seeds.split(',').map((seed) => ({
      seed: integer('a seed', 0, 2 ** 32 - 1).parse(seed, '--seeds'),
      cpuSMax: seconds.parse(limit ?? defaultLimits[group] ?? '300', '--limit'),
      shrinkS: seconds.parse(shrink, '--shrink'),
    }));
  const cases = bugCases.filter((each) => names.length === 0 || namesOf(each).some((name) => names.includes(name)));
  return { cases, only, requestsFor };
}

const interrupt = new AbortController();

/** Makes each search in a process of its own, so that none profits from the compiled code of another. */
async function search(version: Version, requests: readonly Omit<SearchRequest, 'options'>[]): Promise<SearchResult[]> {
  console.log(version.name);
  const cwd = mkdtempSync(join(tmpdir(), 'ftest-bugs-'));
  try {
    const { options, build = root } = version.prepare(cwd);
    const results: SearchResult[] = [];
    for (const request of requests) {
      const args = [
        join(build, 'dist/dev/bench/bug-search.js'),
        JSON.stringify({ ...request, options, symptom: version.symptom }),
      ];
      const result: SearchResult = JSON.parse((await execa(process.execPath, args, { cwd })).stdout);
      interrupt.signal.throwIfAborted();
      const { cpuS, runs, finding = 'no violation', problem } = result;
      console.log(`  seed ${request.seed}, ${cpuS.toFixed(1)} s, ${runs} runs: ${finding}`);
      if (problem !== undefined) console.log(`    failed: ${problem}`);
      results.push(result);
    }
    return results;
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

/** Prints a line of totals, and returns whether all searches ended as expected. A miss counts with its whole time. */
function summarize(title: string, results: readonly SearchResult[]): boolean {
  const isFixed = title === 'fixed';
  const passed = results.filter(({ finding, problem }) => !problem && (finding === undefined) === isFixed).length;
  const meanS = Math.exp(results.reduce((sum, { cpuS }) => sum + Math.log(cpuS), 0) / results.length);
  const outcome = isFixed ? 'were valid' : `found the bug; geometric mean ${meanS.toFixed(1)} s`;
  console.log(`${title}: ${passed} of ${results.length} searches ${outcome}`);
  return passed === results.length;
}

async function main(): Promise<number> {
  const { cases, only, requestsFor } = readArguments();
  const totals = new Map<string, readonly SearchResult[]>();
  const searched = new Set<string>();
  const add = async (title: string, version: Version | undefined, requests: ReturnType<typeof requestsFor>) => {
    if (version === undefined || searched.has(version.name)) return;
    searched.add(version.name);
    totals.set(title, [...(totals.get(title) ?? []), ...(await search(version, requests))]);
  };
  for (const each of cases) {
    if (only !== 'fixed') await add(`${partOf(each)}, ${each.group}`, each.affected, requestsFor(each));
    if (only !== 'affected') await add('fixed', each.fixed, requestsFor(each).slice(0, 1));
  }
  const passed = [...totals].map(([title, results]) => summarize(title, results));
  return passed.every(Boolean) ? exitCodes.valid : exitCodes.invalid;
}

// Ctrl-C stops the search. This process must survive it to remove the folder.
process.once('SIGINT', () => interrupt.abort());
process.exitCode = await main().catch((error: Error) => {
  console.error(error.message);
  return exitCodes.badInput;
});
