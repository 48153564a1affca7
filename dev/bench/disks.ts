/**
 * `npm run bench -- disks`: measures the overhead of the fault-injecting FUSE disk. Each load alternates between a
 * local folder and that disk. Requires root.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Disks } from '../../runtime/real/fuse-disk/disks.ts';
import { newRunLabels } from '../../runtime/real/os/labels.ts';
import { markdownTable } from '../docs/markdown.ts';

const rounds = 5;
const seconds = 2;
const port = 7390;

/** Writes fixed-size blocks to a file and prints the writes per second. */
const program = `
const { openSync, writeSync, fdatasyncSync } = require('node:fs');
const [folder, length, syncs] = process.argv.slice(1);
const file = openSync(folder + '/file', 'w');
const bytes = Buffer.alloc(Number(length), 'x');
const end = performance.now() + ${seconds * 1000};
let count = 0;
for (; performance.now() < end; count++) {
  writeSync(file, bytes);
  if (syncs === 'true') fdatasyncSync(file);
}
console.log(count / ${seconds});`;

/** Runs a load in a folder and returns its operations per second. */
type Load = (folder: string) => Promise<number>;

const writes =
  (length: number, syncs: boolean): Load =>
  async (folder) =>
    Number((await promisify(execFile)(process.execPath, ['-e', program, folder, `${length}`, `${syncs}`])).stdout);

const sets =
  (appendfsync: string): Load =>
  async (folder) => {
    const options = ['--dir', folder, '--save', '', '--appendonly', 'yes', '--appendfsync', appendfsync];
    const server = spawn('redis-server', ['--port', `${port}`, ...options], { stdio: 'ignore' });
    await sleep(500);
    const args = ['-p', `${port}`, '-t', 'set', '-n', '20000', '-c', '50', '--csv'];
    const { stdout } = await promisify(execFile)('redis-benchmark', args);
    server.kill('SIGKILL');
    await once(server, 'exit');
    return Number(/"SET","([\d.]+)"/.exec(stdout)?.[1]);
  };

const loads: Readonly<Record<string, Load>> = {
  'writes of 128 KiB': writes(128 << 10, false),
  'writes of 100 bytes': writes(100, false),
  'writes of 100 bytes, each synced': writes(100, true),
  'Redis, SET with 50 clients, `everysec`': sets('everysec'),
  'Redis, SET with 50 clients, `always`': sets('always'),
};

export async function benchDisks(): Promise<void> {
  const rows = [['ops/s', 'local folder', 'FUSE disk']];
  for (const [name, load] of Object.entries(loads)) {
    const found: [number[], number[]] = [[], []];
    for (let round = 0; round < rounds; round++) {
      const folder = await mkdtemp(join(tmpdir(), 'ftest-bench-'));
      found[0].push(await load(folder));
      await rm(folder, { recursive: true });
      const disks = await Disks.open(fileURLToPath(new URL('../../cli/disks.js', import.meta.url)), newRunLabels());
      found[1].push(await load((await disks.add('n1', 1)).folders[0] as string));
      await disks.close();
    }
    rows.push([name, ...found.map((each) => Math.round(median(each)).toLocaleString('en'))]);
  }
  console.log(markdownTable(rows, [1, 2]));
}

const median = (numbers: readonly number[]): number => numbers.toSorted((a, b) => a - b)[numbers.length >> 1] as number;
