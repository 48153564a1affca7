import { markdownTable } from '../docs/markdown.ts';
import { generateHistory, type HistoryFamily, type HistoryShape } from './histories.ts';
import { jsonLines } from './history-files.ts';
import { generated, measureCase } from './scaling.ts';
import type { ScalingResult } from './scaling-case.ts';

const families: readonly HistoryFamily[] = ['distinct', 'compare-and-set', 'few-values'];
const concurrencies = [10, 20, 50];
const crashedPerMilles = [0, 10, 50];
const sizes = [10_000, 100_000, 1_000_000];

export async function benchLinearizability(args: readonly string[]): Promise<void> {
  const selectedFamilies = families.filter((family) => args.length === 0 || args.includes(family));
  const opsMax = Math.max(...args.map(Number).filter(Number.isFinite), 0) || sizes.at(-1)!;
  for (const family of selectedFamilies) await benchFamily(family, opsMax);
}

async function benchFamily(family: HistoryFamily, opsMax: number): Promise<void> {
  const rows: string[][] = [];
  let decidedCount = 0;
  let caseCount = 0;
  for (const concurrency of concurrencies) {
    for (const crashedPerMille of crashedPerMilles) {
      for (const stale of [false, true]) {
        const cells: string[] = [];
        for (const invocations of sizes.filter((size) => size <= opsMax)) {
          const result = await runCase({ family, concurrency, crashedPerMille, invocations, stale, seed: 1 });
          caseCount++;
          if (result.valid !== 'unknown') decidedCount++;
          const verdict = result.valid === 'unknown' ? 'undecided' : result.valid ? 'valid' : 'invalid';
          cells.push(`${verdict}, ${(result.cpuS - result.readS).toFixed(2)} s, ${Math.round(result.peakMb)} MB`);
        }
        rows.push([`${concurrency}`, `${crashedPerMille / 10} %`, stale ? 'one stale read' : 'correct', ...cells]);
        process.stderr.write('.');
      }
    }
  }
  process.stderr.write('\n');
  console.log(`${family}: ${decidedCount} of ${caseCount} decided within 60 s\n`);
  const columns = sizes.filter((size) => size <= opsMax).map((size) => `${size.toLocaleString('en')} ops`);
  console.log(`${markdownTable([['clients', 'crashed', 'history', ...columns], ...rows])}\n`);
}

async function runCase(shape: HistoryShape): Promise<ScalingResult> {
  const options = { workload: 'cas-register', budget: 1e9, timeoutMs: 60_000 };
  const historyCase = generated(shape.family, () => jsonLines(generateHistory(shape)), options);
  return (await measureCase(historyCase, shape.invocations))!;
}
