/**
 * `npm run bench -- linearizability [FAMILY] [MAX_OPS]`: measures which register histories the linearizability search
 * decides, each in a new process with a limit of 60 s. They vary in family, concurrency, crashed ops, and whether there
 * is a stale read.
 */
import { join } from 'node:path';
import { execa } from 'execa';
import { markdownTable } from '../docs/markdown.ts';
import type { HistoryFamily, HistoryShape } from './histories.ts';
import type { CaseResult } from './linearizability-case.ts';

const families: readonly HistoryFamily[] = ['distinct', 'compare-and-set', 'few-values'];
const concurrencies = [10, 20, 50];
const crashedPerMilles = [0, 10, 50];
const sizes = [10_000, 100_000, 1_000_000];

export async function benchLinearizability(args: readonly string[]): Promise<void> {
  const chosen = families.filter((family) => args.length === 0 || args.includes(family));
  const most = Math.max(...args.map(Number).filter(Number.isFinite), 0) || sizes.at(-1)!;
  for (const family of chosen) await generated(family, most);
}

async function generated(family: HistoryFamily, most: number): Promise<void> {
  const rows: string[][] = [];
  let decided = 0;
  let cases = 0;
  for (const concurrency of concurrencies) {
    for (const crashedPerMille of crashedPerMilles) {
      for (const stale of [false, true]) {
        const cells: string[] = [];
        for (const invocations of sizes.filter((size) => size <= most)) {
          const result = await runCase({ family, concurrency, crashedPerMille, invocations, stale, seed: 1 });
          cases++;
          if (result.valid !== 'unknown') decided++;
          const verdict = result.valid === 'unknown' ? 'undecided' : result.valid ? 'valid' : 'invalid';
          cells.push(`${verdict}, ${(result.checkMs / 1000).toFixed(2)} s, ${Math.round(result.peakMb)} MB`);
        }
        rows.push([`${concurrency}`, `${crashedPerMille / 10} %`, stale ? 'one stale read' : 'correct', ...cells]);
        process.stderr.write('.');
      }
    }
  }
  process.stderr.write('\n');
  console.log(`${family}: ${decided} of ${cases} decided within 60 s\n`);
  const columns = sizes.filter((size) => size <= most).map((size) => `${size.toLocaleString('en')} ops`);
  console.log(`${markdownTable([['clients', 'crashed', 'history', ...columns], ...rows])}\n`);
}

async function runCase(shape: HistoryShape): Promise<CaseResult> {
  const program = join(import.meta.dirname, 'linearizability-case.js');
  const { stdout } = await execa(process.execPath, [...process.execArgv, program, JSON.stringify(shape)]);
  return JSON.parse(stdout) as CaseResult;
}
