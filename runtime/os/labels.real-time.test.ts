import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { isOrphan, newRunLabels, runLabel } from './labels.ts';

const labels = newRunLabels();
/** Returns the labels after editing the owner's fields: boot id, namespace, pid, and start time. */
const ownedBy = (change: (words: string[]) => void) => {
  const words = (labels['ftest.owner'] as string).split(' ');
  change(words);
  return { ...labels, 'ftest.owner': words.join(' ') };
};

test('runs have unique ids', () => {
  expect(newRunLabels()[runLabel]).not.toBe(labels[runLabel]);
});

test('the resources of a live process are not orphaned', () => {
  expect(isOrphan(labels)).toBe(false);
});

test('the resources of an exited process are orphaned', async () => {
  const child = spawn(process.execPath, ['--version'], { stdio: 'ignore' });
  await once(child, 'exit');
  expect(isOrphan(ownedBy((words) => words.splice(2, 1, String(child.pid))))).toBe(true);
});

test('the resources of a zombie are orphaned', async () => {
  // The shell execs a program that never reaps the child.
  const parent = spawn('sh', ['-c', 'sleep 0.3 & echo $!; exec sleep 30'], { stdio: ['ignore', 'pipe', 'ignore'] });
  const [pid] = await once(parent.stdout.setEncoding('utf8'), 'data');
  const stat = (): string[] => readFileSync(`/proc/${pid.trim()}/stat`, 'utf8').split(' ');
  const started = stat()[21] as string;
  while (stat()[2] !== 'Z') await sleep(20);
  expect(isOrphan(ownedBy((words) => words.splice(2, 2, pid.trim(), started)))).toBe(true);
  parent.kill();
});

test('resources are orphaned if the pid was reused or the machine rebooted', () => {
  expect(isOrphan(ownedBy((words) => words.splice(3, 1, '1')))).toBe(true);
  expect(isOrphan(ownedBy((words) => words.splice(0, 1, 'another-boot')))).toBe(true);
});

test('resources are not orphaned if they are unlabeled or their owner is in another namespace', () => {
  expect(isOrphan(ownedBy((words) => words.splice(1, 2, 'pid:[1]', '1')))).toBe(false);
  expect(isOrphan({})).toBe(false);
});
