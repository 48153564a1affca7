import { expect, test } from 'vitest';
import { specOfCommand } from '../../cli/testing/spec-of.ts';
import { sampled } from '../../dev/testing/cases.ts';
import { chooseRealRun } from '../../explore/space/real-settings.ts';
import { isKnownLimitation } from '../../harness/parts/guarantees.ts';
import { reproduceCommand } from '../../harness/results/results.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { beginsFault } from '../../harness/spec/fault.ts';
import { randomStream } from '../../harness/support/random.ts';
import { realSystems } from '../../targets/real/index.ts';
import { prepareTest } from '../spec/prepare-test.ts';

async function draws(input, count: number, refuses = () => undefined) {
  const { test, given, registry } = await prepareTest('explore', { runtime: 'docker', seed: 1, ...input });
  const space = { test, registry, fixed: new Set(Object.keys(given)), runtime: { refuses } };
  const random = randomStream(1, 'test');
  const specs = [];
  for (let run = 0; run < count; run++) {
    specs.push(chooseRealRun(random, space, run, { novel: specs.at(-3), phrases: ['became leader at term'] }));
  }
  return specs.map((spec) => resolveTest(spec, registry));
}

test('varies every setting, and each run has a command that repeats it', async () => {
  const specs = (await draws({ target: 'etcd' }, 120)).map(({ spec }) => spec);
  const distinct = (read) => new Set(specs.flatMap(read)).size;
  for (const field of ['workload', 'nodes', 'concurrency', 'rate', 'timeLimitMs', 'nemesisIntervalMs', 'nemesis']) {
    expect(
      distinct((spec) => spec[field]),
      field,
    ).toBeGreaterThan(2);
  }
  expect(specs.filter(({ nemesis }) => nemesis.includes('operation')).length).toBeGreaterThan(25);
  const options = specs.flatMap((spec) => Object.entries(spec.options).map((pair) => pair.join('='))).join(' ');
  for (const part of ['target-option=', 'primaries', 'fsync:', 'log:']) expect(options).toContain(part);
  for (const spec of specs.slice(0, 48)) {
    const words = reproduceCommand(spec)
      .match(/'[^']*'|\S+/g)
      .map((word) => word.replaceAll("'", ''));
    expect(await specOfCommand(...words.slice(1))).toEqual(spec);
  }
});

test('keeps the settings that were given, and omits faults that the runtime refuses', async () => {
  const input = { target: 'etcd', nodes: 3, rate: 50, workload: 'set', targetOption: 'lease=2s' };
  for (const { spec, faults } of await draws(input, 16, (fault) => (fault === 'start' ? 'no' : undefined))) {
    expect(spec).toMatchObject({ nodes: 3, rate: 50, workload: 'set' });
    expect(spec.options['target-option']).toContain('lease=2s');
    expect(faults).not.toContain('start');
  }
});

test('changes a target option only if that adds to the guarantees', async () => {
  const optionsOf = async (target) =>
    (await draws({ target, nodes: 1 }, 10)).map(({ spec }) => spec.options['target-option']).join();
  expect(await optionsOf('redis')).toContain('appendfsync=always');
  expect(await optionsOf('etcd')).not.toMatch(/reads=|lease=/);
});

const others = sampled([...realSystems.keys()], 1);

test.each([...new Set(['redis', ...others])])(
  'no fault voids a guarantee of %s that the run checks',
  async (target) => {
    const tests = await draws({ target, ...(target === 'redis' && { nodes: 1 }) }, 16);
    if (target === 'redis') expect(tests.some(({ faults }) => faults.length > 0)).toBe(true);
    for (const { spec, guarantees, checkers, faults } of tests) {
      // A run can still violate a weaker model that holds under its faults.
      const weakest = guarantees.map((each) => ({ ...each, under: each.still?.under ?? each.under }));
      const voided = (begun) =>
        checkers.map(({ name }) => name).filter((name) => isKnownLimitation(weakest, name, begun));
      expect(voided(faults.filter(beginsFault)), reproduceCommand(spec)).toEqual(voided([]));
    }
  },
);
