import assert from 'node:assert';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { faultsHappened } from '../checkers/properties/faults.ts';
import { numRuns as usualRuns } from '../dev/testing/cases.ts';
import { errorWith } from '../dev/testing/error-with.ts';
import { SpecError } from '../harness/diagnostics/bad-input.ts';
import {
  any,
  anyInOrder,
  limit,
  nemesis as onNemesis,
  sequence,
  timeLimit,
} from '../harness/generators/combinators.ts';
import type { NodeState } from '../harness/generators/generator.ts';
import type { Setting } from '../harness/parts/test-parts.ts';
import { hasNodesFor } from '../harness/results/run-checkers.ts';
import { type Fault, type FaultName, faultDescriptors, faultsWhere, inverses } from '../harness/spec/fault.ts';
import { defaultSpec, type TestSpec } from '../harness/spec/spec.ts';
import { simulate } from '../harness/testing/simulate.ts';
import { History } from '../history/history.ts';
import type { Op } from '../history/op.ts';
import type { Value } from '../history/value.ts';
import { nemeses } from './index.ts';

/** Fewer cases than usual, because each is a complete run. */
const numRuns = Math.ceil(usualRuns / 3);

interface Settings extends Partial<Omit<TestSpec, 'options'>> {
  readonly options?: TestSpec['options'];
}

function settingOf(settings: Settings = {}): Setting {
  const given = { ...defaultSpec('raft', 'register', 1), nemesisIntervalMs: 1000, ...settings };
  const spec = { ...given, options: { rollback: 'true', ...given.options } };
  const nodeIds = Array.from({ length: spec.nodes }, (_, i) => `n${i + 1}`);
  const processes = new Map(nodeIds.map((node) => [node, ['store', 'watcher']]));
  return { spec, nodeIds, processes, operations: ['compact', 'snapshot'], versions: ['version=1', 'version=2'] };
}

function partsOf(name: string, setting: Setting) {
  const nemesis = nemeses.get(name);
  if (nemesis === undefined) throw new Error(`no nemesis ${name}`);
  return nemesis.create(setting);
}

interface Injected {
  readonly timeMs: number;
  readonly fault: Fault;
}

/** Runs the named nemeses together for `faults` ops each, followed by their heals, and returns what they injected. */
function inject(names: readonly string[], settings: Settings = {}, faults = 100): Injected[] {
  const setting = settingOf(settings);
  const parts = names.map((name) => partsOf(name, setting));
  const generator = sequence(
    limit(faults * names.length, any(...parts.map((part) => onNemesis(part.generator)))),
    ...parts.map((part) => onNemesis(part.heal)),
  );
  const cluster = new Cluster();
  const history = simulate(generator, {
    nodeIds: setting.nodeIds,
    seed: setting.spec.seed,
    latencyMs: 0,
    view: { stateOf: (node) => cluster.stateOf(node) },
    respond: (op) => ({ type: 'ok', value: cluster.carryOut(op.value as unknown as Fault) as unknown as Value }),
  });
  return injectedIn(history);
}

/** Extracts the invocations, which are every second nemesis line. */
const injectedIn = (history: readonly Op[]): Injected[] =>
  history
    .filter((_, i) => i % 2 === 0)
    .map((op) => {
      const fault = op.value as unknown as Fault;
      // `expect` would take longer than the nemesis itself.
      assert(op.process === 'nemesis' && op.f === fault.f);
      return { timeMs: op.time / 1_000_000, fault };
    });

/** A model of a cluster that tracks only the active faults. */
class Cluster {
  readonly cut = new Set<string>();
  readonly shaped = new Set<string>();
  readonly down = new Set<string>();
  readonly paused = new Set<string>();
  readonly removed = new Set<string>();
  readonly skewed = new Set<string>();
  readonly slow = new Set<string>();
  readonly lacking = new Set<string>();
  readonly faultyDisks = new Set<string>();
  /** The nodes that an unfinished upgrade has restarted. */
  readonly upgraded = new Set<string>();

  stateOf(node: string): NodeState {
    if (this.down.has(node)) return 'down';
    return this.paused.has(node) ? 'paused' : 'running';
  }

  /** Applies a fault and returns it with only the nodes that it affected. */
  carryOut(fault: Fault): Fault {
    switch (fault.f) {
      case 'partition':
        this.cut.clear();
        for (const { from, to } of fault.cut) this.cut.add(`${from} ${to}`);
        return fault;
      case 'heal':
        this.cut.clear();
        return fault;
      case 'delay':
      case 'loss':
      case 'duplicate':
      case 'reorder':
      case 'corrupt':
      case 'rate':
      case 'lose-response':
      case 'reset-connection':
      case 'delay-connection':
      case 'hold':
        for (const { from, to } of fault.links) this.shaped.add(`${from} ${to}`);
        return fault;
      case 'restore-packets':
      case 'release':
        this.shaped.clear();
        return fault;
      case 'eio':
      case 'enospc':
      case 'failed-fsync':
      case 'slow-disk':
      case 'misdirect':
      case 'ignored-fsync':
        for (const node of fault.nodes) this.faultyDisks.add(node);
        return fault;
      case 'restore-disks':
        this.faultyDisks.clear();
        return fault;
      case 'kill':
      case 'stop':
      case 'lose-unfsynced':
      case 'torn-write': {
        const nodes = fault.nodes.filter((node) => !this.down.has(node));
        for (const node of nodes) {
          this.down.add(node);
          this.paused.delete(node);
        }
        return { ...fault, nodes };
      }
      case 'start':
        return { ...fault, nodes: fault.nodes.filter((node) => this.down.delete(node)) };
      case 'pause': {
        const nodes = fault.nodes.filter((node) => this.stateOf(node) === 'running');
        for (const node of nodes) this.paused.add(node);
        return { ...fault, nodes };
      }
      case 'resume':
        return { ...fault, nodes: fault.nodes.filter((node) => this.paused.delete(node)) };
      case 'bump':
        for (const node of Object.keys(fault.deltaMs)) this.skewed.add(node);
        return fault;
      case 'drift':
        for (const node of Object.keys(fault.partsPerMillion)) this.skewed.add(node);
        return fault;
      case 'strobe':
        for (const node of fault.nodes) this.skewed.add(node);
        return fault;
      case 'upgrade':
        for (const node of fault.nodes) this.upgraded.add(node);
        return fault;
      case 'finish-upgrade':
        this.upgraded.clear();
        return fault;
      case 'remove':
        this.removed.add(fault.node);
        return fault;
      case 'add':
        if (fault.node === undefined) this.removed.clear();
        else this.removed.delete(fault.node);
        return fault;
      case 'slow':
        for (const node of fault.nodes) this.slow.add(node);
        return fault;
      case 'kill-process':
      case 'pause-process':
        for (const node of fault.nodes) this.lacking.add(`${fault.process} ${node}`);
        return fault;
      case 'operate':
        this.lacking.add(fault.operation);
        return fault;
      case 'stall':
      case 'fail-call':
        this.lacking.add(fault.call);
        return fault;
      case 'restore-calls':
      case 'end-operations':
      case 'start-process':
      case 'resume-process':
        this.lacking.clear();
        return fault;
      case 'restore-speed':
        this.slow.clear();
        return fault;
      case 'reset-clock':
        this.skewed.clear();
        return fault;
      case 'truncate':
      case 'bitflip':
        for (const node of fault.nodes) expect(this.down.has(node)).toBe(true);
        return fault;
      default:
        throw new Error(`unexpected ${fault.f}`);
    }
  }

  isWhole(): boolean {
    const lasting = [this.cut, this.shaped, this.down, this.paused, this.removed, this.skewed, this.slow];
    const all = [...lasting, this.lacking, this.faultyDisks, this.upgraded];
    return all.every(({ size }) => size === 0);
  }
}

/** `any-order` is not timed, and is tested in explore/. */
const names = [...nemeses.keys()].filter((name) => name !== 'any-order');
const seeds = Array.from({ length: 20 }, (_, seed) => seed);
/** For the tests that run once per nemesis. */
const fewSeeds = seeds.slice(0, 5);

describe.each(names)('%s', (name) => {
  test.each([1, 2, 3, 5, 9])('leaves no fault active after its heal, with %i nodes', (nodes) => {
    for (const seed of fewSeeds) {
      for (const faults of [0, 1, 2, 7]) {
        const cluster = new Cluster();
        for (const { fault } of inject([name], { seed, nodes }, faults)) cluster.carryOut(fault);
        expect(cluster.isWhole()).toBe(true);
      }
    }
  });

  test('undoes its faults within five ops and then injects more', () => {
    for (const seed of fewSeeds) {
      const cluster = new Cluster();
      let wholeAt = -1;
      const injected = inject([name], { seed }, 60);
      for (const [i, { fault }] of injected.entries()) {
        cluster.carryOut(fault);
        if (cluster.isWhole()) wholeAt = i;
        if (name !== 'partition') expect(i - wholeAt).toBeLessThan(5);
      }
      expect(injected.filter(({ fault }) => fault.f in inverses).length).toBeGreaterThan(10);
      expect(injected.filter(({ fault }) => !(fault.f in inverses)).length).toBeGreaterThan(10);
    }
  });

  test('never undoes a fault that is not active', () => {
    for (const seed of fewSeeds) {
      const cluster = new Cluster();
      for (const { fault } of inject([name], { seed }, 60).slice(0, 60)) {
        if (fault.f in inverses) expect(cluster.isWhole()).toBe(false);
        cluster.carryOut(fault);
      }
    }
  });

  test('injects exactly the faults that it declares', () => {
    const injected = new Set(fewSeeds.flatMap((seed) => inject([name], { seed })).map(({ fault }) => fault.f));
    expect([...injected].sort()).toEqual([...(nemeses.get(name)?.faults ?? [])].sort());
  });

  test('emits faults that are plain JSON', () => {
    const faults = inject([name]).map(({ fault }) => fault);
    expect(JSON.parse(JSON.stringify(faults))).toEqual(faults);
  });

  test('is determined by the seed', () => {
    expect(inject([name], { seed: 5 })).toEqual(inject([name], { seed: 5 }));
    expect(inject([name], { seed: 5 })).not.toEqual(inject([name], { seed: 6 }));
  });

  // These faults last at least as long as the caller's timeout.
  test.skipIf(['latency', 'lost-response', 'stall'].includes(name))(
    'spaces faults one interval apart on average, and at most two',
    () => {
      const times = inject([name], { nemesisIntervalMs: 400 }, 1000).map(({ timeMs }) => timeMs);
      const gaps = times.slice(1).map((time, i) => time - (times[i] as number));
      // These nemeses sometimes follow up quickly, which lowers the mean.
      const quick = [
        'kill',
        'stop',
        'lose-unfsynced',
        'torn-write',
        'pause',
        'truncate',
        'bitflip',
        'misdirect',
        'ignored-fsync',
      ].includes(name);
      const mean = gaps.reduce((sum, gap) => sum + gap, 0) / gaps.length;
      expect(mean).toBeGreaterThan(quick ? 250 : 360);
      expect(mean).toBeLessThan(440);
      expect(Math.max(...gaps)).toBeLessThan(quick ? 1023.001 : 801);
    },
  );

  test('injects a fault in the first half of a short run', () => {
    for (const seed of fewSeeds) {
      const [first] = inject([name], { seed, timeLimitMs: 3000, nemesisIntervalMs: 10_000 }, 1);
      expect(first?.timeMs).toBeLessThan(1501);
    }
  });
});

test.each([
  [['partition', 'packet', 'kill', 'clock']],
  [['partition', 'packet', 'pause', 'clock']],
  [['partition', 'clock', 'truncate']],
  [['partition', 'clock', 'bitflip']],
])('each of %j injects the same faults alone as with the others', (packages) => {
  const together = inject(packages, {}, 60);
  for (const name of packages) {
    const own = new Set<FaultName>(nemeses.get(name)?.faults);
    const share = together.filter(({ fault }) => own.has(fault.f)).slice(0, -1);
    expect(share.length).toBeGreaterThan(20);
    const alone = inject([name], {}, share.length).slice(0, -1);
    // Lines of one instant are a nanosecond apart.
    const rounded = (faults: Injected[]) => faults.map(({ timeMs, fault }) => [Math.floor(timeMs * 1000 + 0.5), fault]);
    expect(rounded(share)).toEqual(rounded(alone));
  }
});

const setups = fc.record({
  nemeses: fc.subarray(names, { minLength: 1 }),
  nodes: fc.integer({ min: 1, max: 7 }),
  timeLimitMs: fc.constantFrom(100, 1000, 5000, 20_000, 60_000),
  /** As a fraction of the time limit. */
  interval: fc.constantFrom(0.02, 0.25, 1, 60),
  /** The time to inject a fault, as a fraction of the time limit. */
  slowness: fc.constantFrom(0, 0.001, 0.01),
  seed: fc.nat(0xffffffff),
  options: fc.record(
    {
      kill: fc.constantFrom('one', 'majority', 'all', 'one,random'),
      pause: fc.constantFrom('one', 'all'),
      restart: fc.constantFrom('together', 'one-by-one', 'storm', 'one-by-one,storm'),
      partition: fc.constantFrom('swizzle', 'one,swizzle'),
    },
    { requiredKeys: [] },
  ),
});

test('every requested nemesis injects a fault, in any combination and however short the run', () => {
  fc.assert(
    fc.property(setups, ({ nemeses: asked, slowness, interval, nodes, timeLimitMs, seed, options }) => {
      const setting = settingOf({
        nemesis: asked,
        nodes,
        timeLimitMs,
        nemesisIntervalMs: interval * timeLimitMs,
        seed,
        options: options as TestSpec['options'],
      });
      const possible = asked.map((name) => nemeses.get(name)!).filter((nemesis) => hasNodesFor(nemesis, setting.spec));
      const cluster = new Cluster();
      const history = simulate(
        timeLimit(timeLimitMs, anyInOrder(...possible.map((nemesis) => onNemesis(nemesis.create(setting).generator)))),
        {
          nodeIds: setting.nodeIds,
          seed,
          nemeses: possible,
          latencyMs: slowness * timeLimitMs,
          view: { stateOf: (node) => cluster.stateOf(node) },
          respond: (op) => ({ type: 'ok', value: cluster.carryOut(op.value as unknown as Fault) as unknown as Value }),
        },
      );
      expect(faultsHappened(History.from(history), possible)).toMatchObject({ valid: true });
    }),
    { numRuns },
  );
});

describe('upgrade', () => {
  const upgrades = (options: TestSpec['options'], seed: number) =>
    inject(['upgrade'], { seed, options })
      .map(({ fault }) => fault)
      .filter((fault) => fault.f === 'upgrade' || fault.f === 'finish-upgrade');

  test('restarts each node once and then stops', () => {
    for (const seed of seeds) {
      const faults = upgrades({ rollback: 'false' }, seed);
      const restarted = faults.flatMap((fault) => (fault.f === 'upgrade' ? fault.nodes : []));
      expect(new Set(restarted).size).toBe(4);
      const to = 'version=2';
      const finish = { f: 'finish-upgrade', to };
      // The last op is the heal.
      expect(faults).toEqual([
        ...restarted.map((node) => ({ f: 'upgrade', nodes: [node], to })),
        finish,
        { f: 'finish-upgrade' },
      ]);
    }
  });

  test('with rollback, reverts both partial and complete upgrades, and upgrades again', () => {
    const orders = seeds.map((seed) =>
      upgrades({}, seed)
        .map(({ f, to }) => `${f === 'upgrade' ? '' : 'all '}${to?.at(-1)}`)
        .join(' '),
    );
    expect(orders.some((order) => order.startsWith('2 2 2 2 all 2 1 1'))).toBe(true);
    expect(orders.some((order) => /^2 (2 1 )?all 1 2/.test(order))).toBe(true);
  });

  test('requires a target version', () => {
    const { versions: _, ...setting } = settingOf();
    expect(() => partsOf('upgrade', setting)).toThrow(errorWith('missing-value', '--upgrade-to'));
  });
});

describe('partition', () => {
  const partitions = (settings: Settings) =>
    seeds
      .flatMap((seed) => inject(['partition'], { ...settings, seed }))
      .map(({ fault }) => fault)
      .filter((fault): fault is Fault & { f: 'partition' } => fault.f === 'partition');

  test('uses every shape that fits the cluster, in both directions', () => {
    const drawn = partitions({});
    // The fake cluster has no primaries.
    expect([...new Set(drawn.map(({ shape }) => shape))].sort()).toEqual(
      ['bridge', 'halves', 'majorities-ring', 'majority', 'minority-third', 'one'].sort(),
    );
    expect(new Set(drawn.map(({ direction }) => direction))).toEqual(new Set(['both']));
  });

  test('uses only the requested shapes and directions', () => {
    const drawn = partitions({ options: { partition: 'halves,bridge', direction: 'to' } });
    expect(new Set(drawn.map(({ shape }) => shape))).toEqual(new Set(['halves', 'bridge']));
    expect(new Set(drawn.map(({ direction }) => direction))).toEqual(new Set(['to']));
    const random = partitions({ options: { direction: 'random' } });
    expect(new Set(random.map(({ direction }) => direction))).toEqual(new Set(['to', 'from', 'both']));
  });

  test('swizzle isolates nodes one by one and reconnects them in a different order', () => {
    for (const nodes of [2, 3, 5]) {
      const isolatedIn = (fault: Fault): string[] => {
        if (fault.f !== 'partition') return [];
        const ids = settingOf({ nodes }).nodeIds;
        return ids.filter((id) => fault.cut.filter(({ from }) => from === id).length === nodes - 1);
      };
      let swizzles = 0;
      for (const seed of seeds) {
        const injected = inject(['partition'], { seed, nodes, options: { partition: 'swizzle' } });
        // Skip the final heal.
        const run = injected.slice(0, -1).map(({ fault }) => fault);
        let before: string[] = [];
        const cut: string[] = [];
        const mended: string[] = [];
        for (const fault of run) {
          const now = isolatedIn(fault);
          // If all other nodes are isolated, the last one is too.
          if (now.length === nodes || before.length === nodes) {
            before = now;
            cut.length = 0;
            continue;
          }
          cut.push(...now.filter((node) => !before.includes(node)));
          mended.push(...before.filter((node) => !now.includes(node)));
          before = now;
          if (now.length > 0) continue;
          if (cut.length > 1) {
            swizzles++;
            expect([...mended].sort()).toEqual([...cut].sort());
            expect(mended).not.toEqual(cut);
          }
          cut.length = 0;
          mended.length = 0;
        }
      }
      if (nodes === 5) expect(swizzles).toBeGreaterThan(50);
    }
  });

  test('sometimes replaces one partition with another without a heal', () => {
    const fs = inject(['partition']).map(({ fault }) => fault.f);
    expect(fs.filter((f, i) => f === 'partition' && fs[i - 1] === 'partition').length).toBeGreaterThan(3);
  });

  test('rejects a misspelled shape or direction', () => {
    const create = (options: TestSpec['options']) => () => partsOf('partition', settingOf({ options }));
    expect(create({ partition: 'halfs' })).toThrow(errorWith('unknown-name', 'halfs', 'halves'));
    expect(create({ direction: 'sideways' })).toThrow(SpecError);
  });

  test('does nothing in a single-node cluster', () => {
    expect(inject(['partition'], { nodes: 1 }).map(({ fault }) => fault)).toEqual([{ f: 'heal' }]);
  });
});

describe('packet', () => {
  const faults = seeds.flatMap((seed) => inject(['packet'], { seed })).map(({ fault }) => fault);
  const delays = faults.filter((fault) => fault.f === 'delay');
  const losses = faults.filter((fault) => fault.f === 'loss');

  test('delays by 1 ms to 1 s with at most that much jitter, and drops some but not all packets', () => {
    const times = delays.map(({ timeMs }) => timeMs);
    expect(Math.min(...times)).toBe(1);
    expect(Math.max(...times)).toBeGreaterThan(900);
    expect(Math.max(...times)).toBeLessThan(1024);
    for (const { timeMs, jitterMs } of delays) expect(jitterMs).toBeLessThanOrEqual(timeMs);
    expect(delays.some(({ jitterMs }) => jitterMs === 0)).toBe(true);
    expect(delays.some(({ jitterMs }) => jitterMs > 0)).toBe(true);
    const percents = losses.map(({ percent }) => percent);
    expect(Math.min(...percents)).toBe(1);
    expect(Math.max(...percents)).toBeGreaterThan(50);
    expect(Math.max(...percents)).toBeLessThan(64);
  });

  test('affects distinct links between different nodes, in one or both directions', () => {
    const counts = new Set<number>();
    for (const { links } of [...delays, ...losses]) {
      const keys = new Set(links.map(({ from, to }) => `${from} ${to}`));
      expect(keys.size).toBe(links.length);
      expect(links.length).toBeGreaterThan(0);
      expect(links.filter(({ from, to }) => from === to)).toEqual([]);
      counts.add(links.length);
    }
    // One node in one direction, one node in both directions, and all links.
    for (const count of [4, 8, 20]) expect(counts).toContain(count);
  });

  test('does nothing in a single-node cluster', () => {
    expect(inject(['packet'], { nodes: 1 }).map(({ fault }) => fault)).toEqual([{ f: 'restore-packets' }]);
  });
});

describe('the other packet faults', () => {
  const faultsOf = (name: string) =>
    seeds.flatMap((seed) => inject([name], { seed })).flatMap(({ fault }) => ('links' in fault ? [fault] : []));

  test.each(['duplicate', 'reorder', 'corrupt'])('%s affects 1 to 100 percent of the messages', (name) => {
    const percents = faultsOf(name).map((fault) => (fault as unknown as { percent: number }).percent);
    expect(Math.min(...percents)).toBe(1);
    expect(Math.max(...percents)).toBe(100);
  });

  test('rates are 8 kbit/s to 2 Mbit/s', () => {
    const rates = faultsOf('rate').map((fault) => (fault as unknown as { bitsPerSecond: number }).bitsPerSecond);
    expect(Math.min(...rates)).toBe(8000);
    expect(Math.max(...rates)).toBeGreaterThan(1_500_000);
    expect(Math.max(...rates)).toBeLessThan(2_048_000);
  });
});

describe('kill', () => {
  const runs = seeds.map((seed) => inject(['kill'], { seed }));

  test('hits any number of nodes, from one to all', () => {
    const most = runs.flatMap((run) => run.map(({ fault }) => (fault.f === 'kill' ? fault.nodes.length : 0)));
    expect(new Set(most)).toEqual(new Set([0, 1, 2, 3, 4, 5]));
  });

  test('sometimes restarts nodes immediately', () => {
    const quick = runs.flatMap((run) =>
      run.filter(({ timeMs }, i) => i > 0 && timeMs - (run[i - 1] as Injected).timeMs < 0.001),
    );
    expect(quick.some(({ fault }) => fault.f === 'start')).toBe(true);
  });

  test('sometimes kills more nodes while others are down, but never a node that is down', () => {
    let again = 0;
    for (const run of runs) {
      const down = new Set<string>();
      for (const { fault } of run) {
        if (fault.f === 'start') down.clear();
        if (fault.f !== 'kill') continue;
        if (down.size > 0) again++;
        for (const node of fault.nodes) {
          expect(down.has(node)).toBe(false);
          down.add(node);
        }
      }
    }
    expect(again).toBeGreaterThan(10);
  });
});

describe('kill with --restart', () => {
  const runs = (restart: string, nemesis = ['kill']) =>
    seeds.map((seed) => inject(nemesis, { seed, options: { restart } }).slice(0, -1));

  test('one-by-one restarts one node at a time', () => {
    let several = 0;
    for (const run of runs('one-by-one')) {
      const down = new Set<string>();
      for (const { fault } of run) {
        if (fault.f === 'kill') for (const node of fault.nodes) down.add(node);
        if (fault.f !== 'start') continue;
        expect(fault.nodes).toHaveLength(1);
        if (down.size > 1) several++;
        expect(down.delete(fault.nodes[0]!)).toBe(true);
      }
    }
    expect(several).toBeGreaterThan(100);
  });

  test('storm kills the same nodes again as soon as they are back', () => {
    const lengths = new Set<number>();
    for (const run of runs('storm')) {
      let length = 0;
      for (const [i, { timeMs, fault }] of run.entries()) {
        const before = run[i - 2];
        const isAgain =
          fault.f === 'kill' &&
          run[i - 1]?.fault.f === 'start' &&
          timeMs - run[i - 1]!.timeMs < 1024 &&
          JSON.stringify(before?.fault) === JSON.stringify(fault);
        if (isAgain) length++;
        else if (fault.f === 'kill') {
          lengths.add(length);
          length = 0;
        }
      }
    }
    expect(Math.max(...lengths)).toBeGreaterThan(5);
  });

  test('rejects an unknown mode', () => {
    expect(() => partsOf('kill', settingOf({ options: { restart: 'slowly' } }))).toThrow(SpecError);
  });
});

describe('selectors', () => {
  test.each([
    ['one', 1],
    ['minority', 2],
    ['minority-third', 1],
    ['majority', 3],
    ['all', 5],
  ])('--kill %s first hits %i of 5 nodes', (kill, count) => {
    for (const seed of seeds) {
      const [first] = inject(['kill'], { seed, options: { kill } }, 1);
      expect(first?.fault).toMatchObject({ f: 'kill', nodes: { length: count } });
    }
  });

  test.each(['pause', 'clock', 'strobe'])('also apply to %s', (name) => {
    const options = { [name === 'pause' ? 'pause' : 'clock']: 'all' };
    for (const seed of seeds) {
      const fault = inject([name], { seed, options }, 1)[0]?.fault as unknown as Record<string, object>;
      expect(Object.keys(fault.nodes ?? fault.deltaMs ?? fault.partsPerMillion ?? {})).toHaveLength(5);
    }
  });

  test('make the nemesis wait while they match no node', () => {
    // The fake cluster has no primaries.
    for (const name of ['kill', 'pause', 'clock']) {
      const generator = partsOf(name, settingOf({ options: { [name]: 'primaries' } })).generator;
      const history = simulate(timeLimit(20_000, onNemesis(generator)), { nodeIds: ['n1', 'n2'], seed: 1 });
      expect(history).toEqual([]);
    }
  });

  test('are rejected if they are unknown or can never match', () => {
    const create = (nodes: number, kill: string) => () => partsOf('kill', settingOf({ nodes, options: { kill } }));
    expect(create(3, 'minority-third')).toThrow(errorWith('conflict', '--kill minority-third', 3));
    expect(create(1, 'minority')).toThrow(SpecError);
    expect(create(5, 'majoriti')).toThrow(errorWith('unknown-name', 'majoriti', 'majority'));
  });
});

describe('clock', () => {
  const faults = seeds.flatMap((seed) => inject(['clock'], { seed })).map(({ fault }) => fault);
  const bumps = faults.flatMap((fault) => (fault.f === 'bump' ? Object.values(fault.deltaMs) : []));
  const drifts = faults.flatMap((fault) => (fault.f === 'drift' ? Object.values(fault.partsPerMillion) : []));

  test('jumps by 4 ms to 262 s in either direction, usually by less than 5 s', () => {
    const magnitudes = bumps.map(Math.abs);
    expect(bumps.every(Number.isInteger)).toBe(true);
    expect(Math.min(...magnitudes)).toBeGreaterThanOrEqual(4);
    expect(Math.max(...magnitudes)).toBeGreaterThan(131_072);
    expect(Math.max(...magnitudes)).toBeLessThan(262_144);
    expect(magnitudes.filter((ms) => ms < 5000).length).toBeGreaterThan(0.7 * magnitudes.length);
    expect(bumps.filter((ms) => ms > 0).length / bumps.length).toBeCloseTo(0.5, 1);
  });

  test('drifts by at most 5 percent in either direction', () => {
    expect(Math.max(...drifts)).toBe(50_000);
    expect(Math.min(...drifts)).toBe(-50_000);
    expect(Math.min(...drifts.map(Math.abs))).toBe(1562);
  });
});

describe.each(['truncate', 'bitflip'] as const)('%s', (f) => {
  const runs = seeds.map((seed) => inject([f], { seed }).map(({ fault }) => fault));

  test('kills, damages, and restarts the same nodes', () => {
    for (const run of runs) {
      for (const [i, fault] of run.slice(0, -1).entries()) {
        expect(fault.f).toBe((['kill', f, 'start'] as const)[i % 3]);
        if (i % 3 > 0) expect('nodes' in fault && fault.nodes).toEqual((run[i - 1] as { nodes: unknown }).nodes);
      }
    }
  });

  test('hits only one minority per run, and sometimes only part of it', () => {
    const minorities = new Set<string>();
    for (const run of runs) {
      const damages = run.flatMap((fault) => (fault.f === f ? [fault.nodes] : []));
      const hit = new Set(damages.flat());
      expect(hit.size).toBe(2);
      minorities.add([...hit].sort().join(' '));
      expect(new Set(damages.map((nodes) => nodes.length))).toEqual(new Set([1, 2]));
    }
    expect(minorities.size).toBeGreaterThan(5);
  });

  test('hits one node even if the cluster has no minority', () => {
    for (const nodes of [1, 2]) {
      const damages = inject([f], { nodes }).flatMap(({ fault }) => (fault.f === f ? [fault.nodes] : []));
      for (const hit of damages) expect(hit).toHaveLength(1);
    }
  });
});

test('all disk damage hits the same minority unless the budget is none', () => {
  const hitBy = (f: 'truncate' | 'bitflip' | 'misdirect', seed: number, options = {}) =>
    new Set(inject([f], { seed, options }).flatMap(({ fault }) => (fault.f === f ? fault.nodes : [])));
  for (const seed of fewSeeds) {
    expect(hitBy('truncate', seed)).toEqual(hitBy('bitflip', seed));
    expect(hitBy('truncate', seed)).toEqual(hitBy('misdirect', seed));
    expect(hitBy('misdirect', seed, { 'nemesis-budget': 'none' }).size).toBe(5);
  }
});

test('every nemesis is registered under its name and has a summary', () => {
  for (const [name, nemesis] of nemeses) {
    expect(nemesis.name).toBe(name);
    expect(nemesis.summary).toMatch(/\.$/);
  }
  const isStandard = [...nemeses.values()].filter((nemesis) => nemesis.isStandard).map(({ name }) => name);
  expect(isStandard).toEqual(['partition', 'packet', 'kill', 'pause', 'clock']);
});

test.each(faultsWhere(({ coveredBy }) => coveredBy.length > 0))('the narrow fault %s names its nemesis', (f) => {
  const { nemesis = f } = faultDescriptors.get(f);
  expect(nemeses.get(nemesis)).toMatchObject({ faults: expect.arrayContaining([f]), onRequest: true });
});
