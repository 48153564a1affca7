/** Makes a series of simulated runs, for comparing it with another series. */
import { createHash } from 'node:crypto';
import { statfsSync } from 'node:fs';
import { performUnwatched } from '../../engine/runs/perform.ts';
import { prepareTest } from '../../engine/spec/prepare-test.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { withImageFolder } from '../../runtime/sim/linux/checkpoint/image-folder.ts';

const common = {
  ...{ runtime: 'sim', seed: 1, bootSeed: 1, rate: 20, timeLimitMs: 600, nemesisIntervalMs: 400, opTimeoutMs: 500 },
  nemesis: ['partition', 'pause', 'clock'],
};

const inMib = (bytes: number): number => Math.round(bytes / 2 ** 20);

/** Returns a digest of each run's history, logs, system calls, and bytes sent. */
export const runSeries = (options: object, runs: number): Promise<readonly string[]> =>
  withImageFolder((folder) => runIn(options, runs, folder));

async function runIn(options: object, runs: number, folder: string | undefined): Promise<readonly string[]> {
  if (folder === undefined) throw new Error('this machine cannot make checkpoints');
  const given = Object.entries({ ...common, ...options }).filter(([, value]) => value !== null);
  const { spec, registry } = await prepareTest('test', Object.fromEntries(given));
  const digests: string[] = [];
  const sizes: string[] = [];
  let faults = 0;
  for (let seed = 1; seed <= runs; seed++) {
    const logs = createHash('sha1');
    const journal = {
      ...unrecorded,
      announce: console.log,
      log: (...line: unknown[]) => void logs.update(line.join()),
    };
    const { results, transcript } = await performUnwatched({ ...spec, seed }, registry, journal);
    digests.push([results.history.sha256, logs.digest('hex'), transcript?.schedule, transcript?.output].join(' '));
    for (const count of Object.values(results.faults)) faults += count;
    if (results.valid !== true) console.log(`  ${results.valid || 'invalid'}: ${results.reproduce}`);
    const { blocks, bfree, bsize } = statfsSync(folder);
    if (seed % Math.ceil(runs / 4) === 0)
      sizes.push(`${inMib(process.memoryUsage.rss())} + ${inMib((blocks - bfree) * bsize)}`);
  }
  console.log(`  ${faults} faults; MiB of ftest + checkpoints: ${sizes.join(', ')}`);
  return digests;
}
