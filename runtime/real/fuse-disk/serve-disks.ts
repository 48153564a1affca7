/**
 * The disk server. It runs in a separate process so that the harness never blocks on it. When its stdin closes, it
 * unmounts the disks and exits.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, openSync, read, rmdirSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { DiskModel } from '../../../harness/options/spec-options.ts';
import type { DiskFault } from '../../disk/faulty-disk.ts';
import type { Labels } from '../../os/labels.ts';
import { FileSystem } from './file-system.ts';
import { requestBytesMax } from './fuse-messages.ts';
import { mountOf } from './leftovers.ts';
import { fuseDevice } from './prerequisites.ts';

/** A command from the harness, sent as one line of JSON and acknowledged with the line `done`. */
export type DiskCommand =
  | {
      readonly do: 'add';
      readonly node: string;
      readonly volumes: number;
      readonly model: DiskModel;
      readonly seed: number | undefined;
    }
  | { readonly do: 'keep' | 'reread' | 'cut-power' | 'restart'; readonly node: string }
  | { readonly do: 'hold'; readonly node: string; readonly nth: number }
  | { readonly do: 'inject'; readonly node: string; readonly fault: DiskFault };

/** Two concurrent reads let the next request arrive while one is being handled. */
const readers = 2;

/** Creates `folder`, mounts the file system on it, prints `done`, and then executes commands from stdin. */
export async function serveDisks(folder: string, labels: Labels): Promise<void> {
  const device = openSync(fuseDevice, 'r+');
  mkdirSync(folder);
  await run(['mount', ...mountOf(folder, labels)], device);
  const system = new FileSystem((answer) => reply(device, answer));
  for (let i = 0; i < readers; i++) receive(device, system, () => end(folder));
  console.log('done');
  for await (const line of createInterface({ input: process.stdin })) {
    execute(system, JSON.parse(line) as DiskCommand);
    console.log('done');
  }
  await run(['umount', '-i', '-l', folder]);
  end(folder);
}

function execute(system: FileSystem, command: DiskCommand): void {
  const { node } = command;
  if (command.do === 'add') {
    system.addDisk(node, command.volumes, command.model, command.seed);
    system.diskOf(node).onEffect = (effect) => console.log(`effect ${node} ${effect}`);
  }
  if (command.do === 'keep') system.diskOf(node).syncAll();
  if (command.do === 'reread') system.diskOf(node).reread();
  if (command.do === 'cut-power') system.cutPower(node);
  if (command.do === 'restart') system.diskOf(node).restart();
  if (command.do === 'hold') system.diskOf(node).holdSync(command.nth, () => console.log(`holding ${node}`));
  if (command.do === 'inject') system.diskOf(node).inject(command.fault);
}

function reply(device: number, answer: Buffer): void {
  try {
    writeSync(device, answer);
  } catch (error) {
    // The requesting process was killed, or the file system was unmounted.
    if (!['ENOENT', 'ENODEV'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

function receive(device: number, system: FileSystem, onUnmount: () => void): void {
  const buffer = Buffer.alloc(requestBytesMax);
  const next = (): void =>
    read(device, buffer, 0, buffer.length, null, (error, length) => {
      if (error?.code === 'ENODEV') return onUnmount();
      if (error === null) system.handle(buffer.subarray(0, length));
      // These errors mean that the request was interrupted; see fuse(4).
      else if (!['ENOENT', 'EINTR', 'EAGAIN'].includes(error.code ?? '')) throw error;
      next();
    });
  next();
}

function end(folder: string): never {
  rmdirSync(folder);
  process.exit();
}

async function run([program, ...args]: readonly string[], file?: number): Promise<void> {
  const child = spawn(program as string, args, { stdio: ['ignore', 'inherit', 'inherit', file ?? 'ignore'] });
  const [code] = await once(child, 'exit');
  if (code !== 0) throw new Error(`${program} failed`);
}
