import { describe, expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { shrink } from './shrink.ts';

const violation = { checker: 'linearizable', kind: '', reason: '', isVisible: true };
const spec = { ...defaultSpec('raft', 'register', 1, 3), nemesis: ['any-order'], rate: 40, timeLimitMs: 800 };

/** Shrinks against the predicate `isViolated` instead of real runs, and counts the attempts. */
async function shrunk({ width, isViolated, runsMax = Number.POSITIVE_INFINITY }) {
  let runs = 0;
  const small = await shrink(
    { spec, violation },
    {
      width,
      isOver: () => runs >= runsMax,
      workloadForExplicitOps: (workload) => workload,
      // The recorded schedule never reproduces the violation, which forces a search over seeds.
      record: async () => ({ whole: { faults: [], steps: [] }, faultsOnly: { faults: [], steps: [] } }),
      attempt: async (specs, seeds) =>
        specs.map((each) => {
          for (let seed = each.seed; seed < each.seed + seeds; seed++) {
            runs++;
            if (each.schedule === undefined && isViolated({ ...each, seed }))
              return { spec: { ...each, seed }, violation };
          }
          return undefined;
        }),
    },
  );
  return { small: small.spec, runs };
}

describe('shrinking an any-order run', () => {
  test('gives the same result with any number of workers', async () => {
    const isViolated = ({ seed, timeLimitMs }) => seed % 97 === 0 && timeLimitMs >= 300;
    const [one, three] = await Promise.all([1, 3].map((width) => shrunk({ width, isViolated })));
    expect(one.small.timeLimitMs).toBeLessThan(400);
    expect(one.small).toEqual(three.small);
  });

  test('stops soon after the deadline, even if many seeds are left', async () => {
    const { small, runs } = await shrunk({ width: 2, isViolated: () => false, runsMax: 30 });
    expect(small).toEqual(spec);
    expect(runs).toBeLessThanOrEqual(70);
  });
});

test('does not go through the rest of a long schedule after the deadline', async () => {
  const faults = Array.from({ length: 200 }, (_, i) => `at ${i + 1} s kill n1 n2`);
  const whole = { file: 'schedule.yaml', options: [], faults };
  /** Only the whole schedule has the violation. Returns the number of attempts, and how often the deadline was seen. */
  async function countsWith(attemptsMax: number) {
    let [attempts, seen] = [0, 0];
    await shrink(
      { spec: { ...spec, nemesis: ['kill'] }, violation },
      {
        width: 1,
        isOver: () => attempts >= attemptsMax && ++seen > 0,
        workloadForExplicitOps: (workload) => workload,
        record: async () => ({ whole, faultsOnly: whole }),
        attempt: async (specs) => specs.map((each) => (attempts++ === 0 ? { spec: each, violation } : undefined)),
      },
    );
    return { attempts, seen };
  }
  // The last attempts belong to the fine pass, which goes on to make each entry milder.
  const { attempts } = await countsWith(Number.POSITIVE_INFINITY);
  expect((await countsWith(attempts - 300)).seen).toBeLessThan(30);
});

test('switches to a workload that accepts explicit ops if the violation remains', async () => {
  const op = 'at 0.1 s client 0 add 1';
  const whole = { file: 'schedule.yaml', options: [], faults: [], ops: [op, 'at 0.2 s client 0 add 2'] };
  const small = await shrink(
    { spec: { ...spec, workload: 'set', nemesis: ['kill'] }, violation },
    {
      width: 1,
      isOver: () => false,
      workloadForExplicitOps: () => 'set-full',
      record: async () => ({ whole, faultsOnly: { ...whole, ops: undefined } }),
      attempt: async (specs) =>
        specs.map((each) => {
          const isViolated = each.workload === 'set-full' && each.schedule?.ops?.includes(op);
          return isViolated ? { spec: each, violation } : undefined;
        }),
    },
  );
  expect(small.spec).toMatchObject({ workload: 'set-full', schedule: { ops: [op] } });
});

test('keeps the release under test, even if the violation does not need it', async () => {
  const schedule = { file: 'schedule.yaml', options: [], faults: [] };
  const small = await shrink(
    { spec: { ...spec, nemesis: ['kill'], options: { 'program-dir': '/release', values: 'small' } }, violation },
    {
      width: 1,
      isOver: () => false,
      workloadForExplicitOps: () => undefined,
      record: async () => ({ whole: schedule, faultsOnly: schedule }),
      attempt: async (specs) => specs.map((each) => ({ spec: each, violation })),
    },
  );
  expect(small.spec.options).toEqual({ 'program-dir': '/release' });
});

test.for([
  ['version=fixed,snapshot-every=1', { 'target-option': 'version=fixed' }],
  ['snapshot-every=1', {}],
])('removes only the tuning parameters from %s, although the default version fails too', async ([given, options]) => {
  const schedule = { file: 'schedule.yaml', options: [], faults: [] };
  const small = await shrink(
    { spec: { ...spec, nemesis: ['kill'], options: { 'target-option': given } }, violation },
    {
      width: 1,
      tuningParameters: ['snapshot-every'],
      isOver: () => false,
      workloadForExplicitOps: () => undefined,
      record: async () => ({ whole: schedule, faultsOnly: schedule }),
      attempt: async (specs) => specs.map((each) => ({ spec: each, violation })),
    },
  );
  expect(small.spec.options).toEqual(options);
});

test('does not repeat a run of programs if a burst of its stored ops has the violation', async () => {
  const ops = Array.from({ length: 500 }, (_, i) => `at ${i / 100} s client ${i % 3} write ${i} of 1`);
  const whole = { file: 'schedule.yaml', options: [], faults: [], ops: [...ops, 'at 6 s client 0 read 1'] };
  const lengths = [];
  const small = await shrink(
    { spec: { ...spec, simulator: 'node' }, violation, recorded: { whole, faultsOnly: { ...whole, ops: undefined } } },
    {
      width: 1,
      isOver: () => false,
      workloadForExplicitOps: (workload) => workload,
      record: async ({ schedule }) => ({ whole: schedule, faultsOnly: schedule }),
      attempt: async (specs) =>
        specs.map((each) => {
          lengths.push(each.schedule?.ops?.length ?? Number.POSITIVE_INFINITY);
          return each.schedule?.ops?.length >= 2 ? { spec: each, violation } : undefined;
        }),
    },
  );
  expect(small.spec.schedule.ops).toHaveLength(2);
  expect(Math.max(...lengths)).toBe(13);
});

test('finds the failing key by bisection', async () => {
  const ops = Array.from({ length: 256 }, (_, i) => `at ${i / 1000} s client 0 write ${i} of ${i >> 1}`);
  const needed = ops.filter((text) => text.endsWith(' of 77'));
  let runs = 0;
  const whole = { file: 'schedule.yaml', options: [], faults: [], ops };
  const small = await shrink(
    { spec: { ...spec, nemesis: ['kill'] }, violation },
    {
      width: 1,
      isOver: () => false,
      workloadForExplicitOps: (workload) => workload,
      record: async () => ({ whole, faultsOnly: { ...whole, ops: undefined } }),
      attempt: async (specs) =>
        specs.map((each) => {
          runs++;
          const has = (text: string) => each.schedule?.ops?.includes(text) === true;
          return needed.every(has) ? { spec: each, violation } : undefined;
        }),
    },
  );
  expect(small.spec.schedule?.ops).toEqual(needed);
  expect(runs).toBeLessThan(100);
});

describe('the numbers in a shrunk spec', () => {
  const shrunkFrom = async (from, isViolated) => {
    const faultsOnly = { file: 'schedule.yaml', options: [], faults: [] };
    const small = await shrink(
      { spec: { ...spec, nemesis: ['kill'], ...from }, violation },
      {
        width: 1,
        isOver: () => false,
        workloadForExplicitOps: () => undefined,
        record: async () => ({ whole: faultsOnly, faultsOnly }),
        attempt: async (specs) => specs.map((each) => (isViolated(each) ? { spec: each, violation } : undefined)),
      },
    );
    return small.spec;
  };

  test('have two significant digits', async () => {
    const small = await shrunkFrom({ rate: 100, timeLimitMs: 60_000 }, ({ timeLimitMs }) => timeLimitMs > 290);
    expect(small).toMatchObject({ rate: 3.2, timeLimitMs: 320 });
  });

  test('are rounded unless that loses the violation', async () => {
    const from = { rate: 1000 / 301, timeLimitMs: 301 };
    expect((await shrunkFrom(from, ({ timeLimitMs }) => timeLimitMs === 301)).rate).toBe(3.4);
    expect((await shrunkFrom(from, ({ rate }) => rate === from.rate)).rate).toBe(from.rate);
  });
});

describe('milder entries', () => {
  const shrunkTo = async (given, isViolated, brokenAtNs = (_text) => undefined) => {
    const whole = { file: 'schedule.yaml', options: [], faults: [], ops: [], ...given };
    const small = await shrink(
      { spec: { ...spec, nemesis: ['kill'] }, violation },
      {
        width: 1,
        isOver: () => false,
        workloadForExplicitOps: (workload) => workload,
        record: async ({ schedule = whole }) => ({ whole: schedule, faultsOnly: schedule }),
        attempt: async (specs) =>
          specs.map((each) => {
            const { faults, steps = [] } = each.schedule;
            const text = [...faults, ...steps].join('\n');
            return isViolated(text) ? { spec: each, violation, brokenAtNs: brokenAtNs(text) } : undefined;
          }),
      },
    );
    return small.spec.schedule;
  };

  test('a duplicate becomes a delivery unless the violation needs it', async () => {
    const steps = ['at 0.1 s copy n1>n2 vote', 'at 0.2 s copy n1>n3 vote', 'at 0.3 s crash n1 keeping 2'];
    const small = await shrunkTo({ steps }, (text) => /n1>n2.*copy n1>n3.*crash/s.test(text));
    expect(small.steps).toEqual(['at 0.1 s deliver n1>n2 vote', steps[1], 'at 0.3 s crash n1 keeping 0']);
  });

  test('a duplicate is not needed just because a later step delivers the reply to it', async () => {
    const reply = (since) => `at 0.3 s deliver n2>n1 ack since ${since} s`;
    const steps = ['at 0.1 s copy n1>n2 put', 'at 0.2 s deliver n1>n2 put', reply(0.2)];
    const isViolated = (text) => text === steps.join('\n') || text === `at 0.1 s deliver n1>n2 put\n${reply(0.1)}`;
    expect((await shrunkTo({ steps }, isViolated)).steps).toEqual(['at 0.1 s deliver n1>n2 put', reply(0.1)]);
  });

  test('a delivery is not left to the heal, but a fault is removed even if the heal must then do the rest', async () => {
    const faults = ['at 0 s any-order', 'at 1 s in-order'];
    const steps = ['at 0.1 s sync n1', 'at 0.2 s crash n1 keeping 0', 'at 0.3 s deliver n1>n2 put'];
    const brokenAtNs = (text) => (/crash.*deliver/s.test(text) ? 0.3e9 : 1.1e9);
    const needsCrash = await shrunkTo({ faults, steps }, (text) => text.includes('crash'), brokenAtNs);
    expect(needsCrash.steps).toEqual(steps.slice(1));
    expect((await shrunkTo({ faults, steps }, () => true, brokenAtNs)).steps).toEqual([]);
  });

  test('a fault keeps only the nodes, the trigger, and the severity that are needed', async () => {
    const faults = ['at 1 s lose-unfsynced n1 n2 n3 on commit', 'at 2 s kill n1 on election'];
    const small = await shrunkTo({ faults }, (text) => /n2.*\n.*on election/.test(text));
    expect(small.faults).toEqual(['at 1 s kill n2', faults[1]]);
  });
});
