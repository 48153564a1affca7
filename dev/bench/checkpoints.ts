/**
 * `npm run bench -- checkpoints RUNS [CASE|OPTIONS…]`: makes each run from two separately made checkpoints, and compares the
 * histories, logs, system calls, and bytes sent. OPTIONS are those of `run`, as JSON. With `"bootSeed": null`, each run
 * boots instead. Exits with 1 after a difference.
 */
import { join } from 'node:path';
import { root } from './measured.ts';
import { runSeries } from './run-series.ts';

const shop = join(root, 'examples/10-shop/ftest.config.ts');

const cases: Readonly<Record<string, object>> = {
  etcd: { target: 'etcd', nodes: 3, nemesis: ['partition', 'lose-unfsynced'] },
  postgres: { target: 'postgres', nodes: 1, concurrency: 3, nemesis: ['kill', 'lose-unfsynced'] },
  redis: { target: 'redis', nodes: 3, nemesis: ['partition', 'kill'] },
  zookeeper: { target: 'zookeeper', nodes: 3, nemesis: ['partition', 'pause'] },
  shop: { target: 'shop', config: shop, supervised: true },
  visits: { target: 'visits', config: shop, nemesis: ['kill', 'reset'] },
};

export async function benchCheckpoints([count = '100', ...chosen]: readonly string[]): Promise<void> {
  process.chdir(process.env.INIT_CWD ?? '.');
  for (const name of chosen.length > 0 ? chosen : Object.keys(cases)) {
    const series = (): Promise<readonly string[]> => runSeries(cases[name] ?? JSON.parse(name), Number(count));
    const [first, second] = [await series(), await series()];
    const differing = [...first.keys()].filter((i) => first[i] !== second[i]);
    for (const i of differing.slice(0, 3)) console.log(`  seed ${i + 1}:\n    ${first[i]}\n    ${second[i]}`);
    console.log(`${name}: ${first.length - differing.length} of ${first.length} runs are identical`);
    if (differing.length > 0) process.exitCode = 1;
  }
}
