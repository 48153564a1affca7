import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { handlerTables } from './program.ts';
import { callsOfProbes, describeContract } from './testing/contract.ts';
import { hasPython } from './testing/machines.ts';

describeContract('rare-calls.py');

const read = (path) => readFileSync(new URL(path, import.meta.url), 'utf8');

const missingOnArm64 = read('supervisor/arm64/definitions.h').match(/(?<=SYS_)\w+/g);

/** The files of probes that some test compares with Linux. */
function comparedFiles() {
  const tests = readdirSync(new URL('.', import.meta.url), { recursive: true }).filter((path) =>
    path.endsWith('.test.ts'),
  );
  const files = tests.flatMap((path) => [...read(path).matchAll(/describeContract\('(.+?)'/g)].map(([, file]) => file));
  return new Set(files);
}

test.runIf(hasPython)('each system call that has a handler is made by a probe', async () => {
  const inSupervisor = [...read('supervisor/calls.c').matchAll(/\[SYS_(\w+)\] =/g)].map(([, name]) => name);
  expect(inSupervisor).toContain('futex');
  const unprobed = new Set([...inSupervisor, ...handlerTables.flatMap(Object.keys)]);
  for (const name of unprobed) if (process.arch === 'arm64' && missingOnArm64.includes(name)) unprobed.delete(name);
  for (const file of comparedFiles()) {
    for (const name of await callsOfProbes(file)) unprobed.delete(name);
  }
  expect([...unprobed]).toEqual([]);
});
