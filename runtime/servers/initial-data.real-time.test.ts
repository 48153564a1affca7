import { mkdtempSync, readdirSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Sandbox } from '../pods/sandbox.ts';
import { fillVolumes, removeInitialData } from './initial-data.ts';

test('data is initialized again only if the programs or the command change, or the entry is damaged or removed', async () => {
  const home = mkdtempSync(join(tmpdir(), 'cache-'));
  vi.stubEnv('XDG_CACHE_HOME', home);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(home, { recursive: true });
  });
  let runs = 0;
  /** Returns the number of the initialization whose data the node got. */
  async function fill(installation: string, command = 'init'): Promise<number> {
    let data = 0;
    const sandbox = {
      create: async () => {},
      attach: async () => ({ ended: Promise.resolve() }),
      start: async () => {
        data = ++runs;
      },
      wait: async () => 0,
    };
    await fillVolumes(
      { initialize: [command], volumes: ['/data'] },
      { host: '127.0.0.1', ports: {} },
      {
        installation,
        sandboxFor: () => sandbox as unknown as Sandbox,
        pack: async () => Buffer.of(data),
        unpack: async (_, archive) => {
          data = archive.readUInt8();
        },
      },
    );
    return data;
  }
  expect([await fill('a'), await fill('a'), await fill('b'), await fill('a', 'other')]).toEqual([1, 1, 2, 3]);
  const folder = join(home, 'ftest', 'initial-data');
  for (const name of readdirSync(folder)) truncateSync(join(folder, name), 20);
  expect([await fill('a'), await fill('a')]).toEqual([4, 4]);
  await removeInitialData();
  expect(await fill('a')).toBe(5);
});
