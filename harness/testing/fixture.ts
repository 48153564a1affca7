/** A fake registry and runtime, for testing the harness without a cluster. */

import type { Checker } from '../../checkers/checker.ts';
import type { Op } from '../../history/op.ts';
import type { Service } from '../../node-contract/service.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import { delay, nemesis, once, repeat, rewrap, sequence } from '../generators/combinators.ts';
import type { Generator } from '../generators/generator.ts';
import type { Nemesis, Workload } from '../parts/test-parts.ts';
import type { Execution } from '../results/execution.ts';
import type { Completion, Runtime, Session } from '../run/interfaces.ts';
import type { Registry } from '../run/resolved-test.ts';
import { defaultSpec, type TestSpec } from '../spec/spec.ts';
import { indexTargets } from '../systems/target-kind.ts';

const system: NodeSystem = {
  name: 'toy',
  summary: 'Does nothing.',
  sources: [],
  services: ['register'],
  defaultWorkload: 'writes',
  configure: (service) => ({ service, careless: false }),
  bugs: [
    { name: 'careless', summary: 'Is careless.', source: 'none', config: { careless: true } },
    { name: 'caring-less', summary: 'Cares less.', source: 'none', config: { careless: true } },
  ],
  invariants: [
    { name: 'sanity', summary: 'Stays sane.', source: 'none', monitor: () => ({ observe: () => undefined }) },
  ],
  guarantees: [{ property: 'agreeable', under: ['partition'] }],
  coveragePoints: {},
  create: () => ({}),
  step: () => [],
  describe: () => ({ role: 'toy', primary: false, term: 0 }),
};

const service: Service = {
  name: 'register',
  summary: 'Takes anything.',
  rpcs: [],
  isRead: (f) => f === 'read',
  request: () => ({ type: 'any' }),
  outcome: (op) => ({ type: 'ok', value: op.value }),
};

/** A checker that returns whatever the test dictates. */
const agreeable = (verdict: Checker['check']): Checker => ({ name: 'agreeable', check: verdict });

const workload = (verdict: Checker['check']): Workload => ({
  name: 'writes',
  summary: 'Writes.',
  service: 'register',
  create: () => ({
    generator: repeat({ f: 'write', value: 1 }),
    probes: [{ f: 'read', generator: repeat({ f: 'read', value: null }) }],
    finalReads: repeat({ f: 'final-read', value: null }, 3),
    checkers: [agreeable(verdict)],
  }),
});

const echo: Workload = { ...workload(() => ({ valid: true })), name: 'echoes', service: 'echo' };

const partition: Nemesis = {
  name: 'partition',
  summary: 'Cuts.',
  faults: ['partition', 'heal'],
  create: ({ spec }) => {
    const cut = sequence(once({ f: 'partition', value: null }), once({ f: 'heal', value: null }));
    return { generator: delay(spec.nemesisIntervalMs, cycle(cut)), heal: nemesis(once({ f: 'heal', value: null })) };
  },
};

const pause: Nemesis = {
  name: 'pause',
  summary: 'Pauses.',
  faults: ['pause', 'resume'],
  create: () => ({
    generator: nemesis(repeat({ f: 'pause', value: null }, 1)),
    heal: once({ f: 'resume', value: null }),
  }),
};

export function toyRegistry(verdict: Checker['check'] = () => ({ valid: true })): Registry {
  return {
    targets: indexTargets([system]),
    services: new Map([['register', service]]),
    workloads: new Map([
      ['writes', workload(verdict)],
      ['echoes', echo],
    ]),
    nemeses: new Map([
      ['partition', partition],
      ['pause', pause],
    ]),
    runtimes: new Map([['sim', () => Promise.resolve(toyRuntime())]]),
  };
}

export const toySpec = (settings: Partial<TestSpec> = {}): TestSpec => ({
  ...defaultSpec('toy', 'writes', 7),
  timeLimitMs: 5000,
  nemesisIntervalMs: 500,
  ...settings,
});

export interface ToyRuntime {
  readonly refuses?: Runtime['refuses'];
  /** Returns an op's outcome, or undefined for no reply. Default: `ok`. Replies take 5 ms. */
  respond?(op: Op): Completion['type'] | undefined;
  readonly brokenInvariants?: Execution['brokenInvariants'];
  /** Called before each decision. */
  onDecision?(now: number): void;
}

const latency = 5_000_000;

/** A runtime with virtual time and no nodes. */
export function toyRuntime(options: ToyRuntime = {}): Runtime {
  const respond = options.respond ?? ((): 'ok' => 'ok');
  return {
    name: 'sim',
    refuses: options.refuses ?? (() => undefined),
    async execute({ journal, begin, test }: Session): Promise<Execution> {
      const decider = begin({
        nodeIds: test.nodeIds,
        stateOf: () => 'running',
        primaries: () => [],
        hasConverged: () => true,
      });
      let due: { readonly time: number; readonly completion: Completion }[] = [];
      let now = 0;
      for (;;) {
        options.onDecision?.(now);
        const ready = due.filter(({ time }) => time <= now).map(({ completion }) => completion);
        due = due.filter(({ time }) => time > now);
        const decision = decider.next(now, ready);
        for (const op of decision.record) journal.record(op);
        if (decision.done) break;
        for (const op of decision.invoke) {
          const type = op.process === 'nemesis' ? 'ok' : respond(op);
          if (type === undefined) continue;
          due.push({
            time: now + latency,
            completion: { process: op.process, type, value: op.value, invocation: op.index },
          });
        }
        now = Math.min(decision.wakeAt, ...due.map(({ time }) => time));
      }
      return {
        duration: now,
        coveragePoints: { asked: 1 },
        nodeChanges: [],
        brokenInvariants: options.brokenInvariants ?? [],
      };
    },
  };
}

/** Restarts a generator whenever it is exhausted. A generator without any ops ends the cycle. */
function cycle(generator: Generator): Generator {
  return cycling(generator, generator);
}

function cycling(original: Generator, current: Generator): Generator {
  return {
    op(context) {
      const emission = current.op(context) ?? original.op(context);
      return rewrap(emission, (rest) => cycling(original, rest));
    },
    update(context, event) {
      const next = current.update(context, event);
      return next === current ? this : cycling(original, next);
    },
  };
}
