/**
 * `npm run bench -- checkpoints RUNS [CASE|OPTIONS…]`: makes each run from two separately made checkpoints, and compares the
 * histories, logs, system calls, and bytes sent. OPTIONS are those of `run`, as JSON. With `"bootSeed": null`, each run
 * boots instead. Exits with 1 after a difference.
 */
import { createHash } from 'node:crypto';
import { statfsSync } from 'node:fs';
import { join } from 'node:path';
import { performUnwatched } from '../../engine/runs/perform.ts';
import { prepareTest } from '../../engine/spec/prepare-test.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { withImageFolder } from '../../runtime/sim/linux/checkpoint/image-folder.ts';
import { root } from './measured.ts';

const common = {
  ...{ runtime: 'sim', seed: 1, bootSeed: 1, rate: 20, timeLimitMs: 600, nemesisIntervalMs: 400, opTimeoutMs: 500 },
  nemesis: ['partition', 'pause', 'clock'],
};

const shop = join(root, 'examples/10-shop/ftest.config.ts');

const cases: Readonly<Record<string, object>> = {
  etcd: { target: 'etcd', nodes: 3, nemesis: ['partition', 'lose-unfsynced'] },
  postgres: { target: 'postgres', nodes: 1, concurrency: 3, nemesis: ['kill', 'lose-unfsynced'] },
  redis: { target: 'redis', nodes: 3, nemesis: ['partition', 'kill'] },
  zookeeper: { target: 'zookeeper', nodes: 3, nemesis: ['partition', 'pause'] },
  shop: { target: 'shop', config: shop, supervised: true },
  visits: { target: 'visits', config: shop, nemesis: ['kill', 'reset'] },
};

const inMib = (bytes: number): number => Math.round(bytes / 2 ** 20);

/** Returns a digest of each run. */
async function runSeries(options: object, runs: number, folder: string | undefined): Promise<readonly string[]> {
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
    if (results.valid === false) console.log(`  invalid: ${results.reproduce}`);
    const { blocks, bfree, bsize } = statfsSync(folder);
    if (seed % Math.ceil(runs / 4) === 0)
      sizes.push(`${inMib(process.memoryUsage.rss())} + ${inMib((blocks - bfree) * bsize)}`);
  }
  console.log(`  ${faults} faults; MiB of ftest + checkpoints: ${sizes.join(', ')}`);
  return digests;
}

export async function benchCheckpoints([count = '100', ...chosen]: readonly string[]): Promise<void> {
  process.chdir(process.env.INIT_CWD ?? '.');
  for (const name of chosen.length > 0 ? chosen : Object.keys(cases)) {
    const series = (): Promise<readonly string[]> =>
      withImageFolder((folder) => runSeries(cases[name] ?? JSON.parse(name), Number(count), folder));
    const [first, second] = [await series(), await series()];
    const differing = [...first.keys()].filter((i) => first[i] !== second[i]);
    for (const i of differing.slice(0, 3)) console.log(`  seed ${i + 1}:\n    ${first[i]}\n    ${second[i]}`);
    console.log(`${name}: ${first.length - differing.length} of ${first.length} runs are identical`);
    if (differing.length > 0) process.exitCode = 1;
  }
}
