/** Makes the same runs from two unpackings of their images. */
import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { type StandInName, standInArchive } from './stand-ins.ts';

export const shopConfig: string = fileURLToPath(new URL('shop/ftest.config.ts', import.meta.url));
const program = fileURLToPath(new URL('../../../dist/dev/bench/print-digests.js', import.meta.url));
const nobody = { uid: 65534, gid: 65534 };
const nemesis = ['partition', 'kill', 'lose-unfsynced'];

export interface ImageCase {
  readonly images: readonly StandInName[];
  /** Those of `run`. */
  readonly options: object;
}

export const imageCases: Readonly<Record<string, ImageCase>> = {
  etcd: { images: ['etcd'], options: { target: 'etcd', image: 'ftest-stand-in/etcd', nodes: 3, nemesis } },
  zookeeper: {
    images: ['zookeeper'],
    options: { target: 'zookeeper', image: 'ftest-stand-in/zookeeper', nodes: 3, nemesis: ['partition', 'kill'] },
  },
  shop: {
    images: ['nginx', 'node', 'python', 'postgres', 'redis'],
    options: { target: 'shop', config: shopConfig, workload: 'proxied-sales', nemesis, opTimeoutMs: null },
  },
  'mysql-shop': {
    images: ['node', 'mariadb'],
    options: { target: 'mysql-shop', config: shopConfig, workload: 'sales', nemesis, opTimeoutMs: null },
  },
};

interface Series {
  readonly uid: number;
  readonly digests: readonly string[];
  readonly faults: number;
  /** The lines about runs that were not valid. */
  readonly failures: readonly string[];
}

async function seriesAs(user: Partial<typeof nobody>, options: object, runs: number): Promise<Series> {
  const home = await mkdtemp(join(tmpdir(), 'ftest-unpacking-'));
  try {
    await chmod(home, 0o777);
    const settings = { ...user, cwd: home, env: { HOME: home, XDG_CACHE_HOME: home } };
    const { stdout } = await execa(process.execPath, [program, String(runs), JSON.stringify(options)], settings);
    return {
      uid: user.uid ?? process.getuid!(),
      digests: stdout.match(/^digest .*/gm) ?? [],
      faults: Number(/(\d+) faults/.exec(stdout)?.[1]),
      failures: stdout.match(/^ +(?:invalid|unknown): .*/gm) ?? [],
    };
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

/** The user `nobody` makes the second series, if this process is root and that user may read the project. */
export async function fromTwoUnpackings({ images, options }: ImageCase, runs: number): Promise<[Series, Series]> {
  const all = { imageArchive: await Promise.all(images.map((name) => standInArchive(name))), ...options };
  const { failed } = await execa(process.execPath, ['--check', program], { ...nobody, cwd: '/', reject: false });
  return [await seriesAs({}, all, runs), await seriesAs(failed ? {} : nobody, all, runs)];
}
