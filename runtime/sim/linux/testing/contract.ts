/** Runs the probes of a file in probes/ on real Linux and under the supervisor, and compares their answers. */
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, test } from 'vitest';
import { unmodelledFeaturesOf } from '../../machine/unmodelled.ts';
import { hasPython, onMachines, python } from './machines.ts';

const folder = fileURLToPath(new URL('probes', import.meta.url));

const argumentsFor = (file, variables) => [
  `PYTHONPATH=${folder}`,
  ...Object.entries(variables).map(([name, value]) => `${name}=${value}`),
  ...[python, '-BS', join(folder, file)],
];

/** Returns each probe's `answer` or `failure`. Any other output, such as a traceback, is an error. */
function parse(output) {
  const lines = output.trim().split('\n');
  const stray = lines.filter((line) => !line.startsWith('{"name"'));
  if (stray.length > 0) throw new Error(stray.join('\n'));
  return Object.fromEntries(lines.map((line) => JSON.parse(line)).map(({ name, ...outcome }) => [name, outcome]));
}

async function runOnLinux(file, variables, project) {
  const cwd = mkdtempSync(join(tmpdir(), 'ftest-probes-'));
  try {
    if (project !== undefined) cpSync(project, cwd, { recursive: true });
    const options = { cwd, env: { PATH: '/usr/bin:/bin' }, maxBuffer: 2 ** 30 };
    const { stdout, stderr } = await promisify(execFile)('/usr/bin/env', argumentsFor(file, variables), options);
    return parse(stdout + stderr);
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

/** `variables` are added to the environment. `reported` lists the unmodelled features that the simulator reported. */
export async function runInBoth(file, variables = {}, seed = 1, machine = {}) {
  const linux = await runOnLinux(file, variables, machine.project);
  const { result } = await onMachines(seed, async (add, world) => {
    const { output } = await add('n1', machine).start(
      '/usr/bin/env',
      ...argumentsFor(file, { ...variables, IS_SIMULATED: 1 }),
    ).ended;
    return { output, reported: world.stateOf(unmodelledFeaturesOf).all.map(({ feature }) => feature) };
  });
  return { linux, simulated: parse(result.output), reported: result.reported };
}

/** Returns the names of the calls at which the probes of a file stop. The first process only starts Python and forks. */
export async function callsOfProbes(file) {
  const command = argumentsFor(file, { IS_SIMULATED: 1 });
  const { transcript } = await onMachines(1, (add) => add().start('/usr/bin/env', ...command).ended);
  const calls = Buffer.from(transcript.steps.map(([, , each]) => each).join(''), 'latin1');
  const names = new Set();
  for (let at = 0; at < calls.length; at += 4) {
    if (calls.readUInt16LE(at + 2) !== calls.readUInt16LE(2)) names.add(transcript.callNames[calls.readUInt16LE(at)]);
  }
  return names;
}

/**
 * Declares a test for each probe of a file. `knownDifferences` has, by the name of a probe, the `simulated` answer and the
 * `reason` why it is not Linux's. `reported` lists all unmodelled features that the probes use.
 */
export function describeContract(file, { knownDifferences = {}, reported = [] } = {}) {
  const names = [...readFileSync(join(folder, file), 'utf8').matchAll(/^@probe\ndef (\w+)/gm)].map(([, name]) => name);

  describe.runIf(hasPython)(file, () => {
    const runs = {};
    beforeAll(async () => void Object.assign(runs, await runInBoth(file)));

    for (const name of names.filter((each) => !(each in knownDifferences))) {
      test(`${name} answers as on Linux`, () => {
        expect(runs.linux[name]).toHaveProperty('answer');
        expect(runs.simulated[name]).toEqual(runs.linux[name]);
      });
    }

    for (const [name, { simulated, reason }] of Object.entries(knownDifferences)) {
      test(`${name} differs from Linux, because ${reason}`, () => {
        expect(runs.linux[name]).toHaveProperty('answer');
        expect(runs.simulated[name]).toEqual({ answer: simulated });
        expect(runs.linux[name]).not.toEqual({ answer: simulated });
      });
    }

    test('reports exactly the unmodelled features', () => {
      expect(runs.reported.toSorted()).toEqual(reported.toSorted());
    });
  });
}
