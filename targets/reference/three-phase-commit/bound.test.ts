/**
 * Measures how long a crash delays a transaction in the simulator, whose delays stay within the protocol's timeouts.
 */
import { expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import { createRegistry } from '../../../engine/registry.ts';
import type { NodeChange } from '../../../harness/results/execution.ts';
import { Interpreter } from '../../../harness/run/interpreter.ts';
import { resolveTest } from '../../../harness/run/resolved-test.ts';
import { defaultSpec, type TestSpec } from '../../../harness/spec/spec.ts';
import { indexTargets } from '../../../harness/systems/target-kind.ts';
import type { Description } from '../../../node-contract/node.ts';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { simRuntime } from '../../../runtime/sim/timed/runtime.ts';
import { threePhaseCommit } from './system.ts';
import type { ThreePhaseDescription } from './three-phase-commit.ts';

const boundNs = 1_800_000_000;
const perFailureNs = 2_100_000_000;

/** The same protocol, except that a node's role lists the undecided transactions that this incarnation voted yes on. */
const observed: NodeSystem = {
  ...(threePhaseCommit as NodeSystem),
  describe: (node) => openOf(node as ThreePhaseDescription),
  invariants: [],
};

const voted = new WeakMap<ThreePhaseDescription, { seen: number; open: readonly string[] }>();

function openOf(node: ThreePhaseDescription): Description {
  const known = voted.get(node) ?? { seen: 0, open: [] };
  voted.set(node, known);
  const open = [...known.open];
  for (; known.seen < node.trace.count; known.seen++) {
    const deed = node.trace.at(known.seen)!;
    if (deed.kind === 'voted-yes') open.push(deed.tx);
  }
  known.open = open.filter((tx) => ['wait', 'precommit'].includes(node.stateOf(tx)));
  return { role: known.open.join(' '), primary: false, term: node.term };
}

interface Seen {
  readonly changes: readonly NodeChange[];
  readonly takenOver: readonly { readonly node: string; readonly time: number; readonly tx: string }[];
  readonly durationNs: number;
}

async function run(seed: number): Promise<Seen> {
  const nodes = 3 + (seed % 3);
  const spec: TestSpec = {
    ...defaultSpec(observed.name, 'atomic-commit', seed, nodes),
    nemesis: ['kill'],
    nemesisIntervalMs: 300 * (1 + (seed % 4)),
    timeLimitMs: 10_000,
    rate: 60,
  };
  const registry = createRegistry();
  const test = resolveTest(spec, { ...registry, targets: indexTargets([observed]) });
  const takenOver: { node: string; time: number; tx: string }[] = [];
  const { nodeChanges, duration } = await simRuntime().execute({
    test,
    journal: {
      record() {},
      flush() {},
      log(node, time, text) {
        const [, tx] = /^takes over (\S+)/.exec(text) ?? [];
        if (tx !== undefined) takenOver.push({ node, time, tx });
      },
    },
    begin: (view) =>
      new Interpreter({
        generator: test.generator,
        concurrency: spec.concurrency,
        nodeIds: test.nodeIds,
        opTimeoutMs: spec.opTimeoutMs,
        isRead: (f) => test.service.isRead(f),
        seed,
        view,
      }),
  });
  return { changes: nodeChanges, takenOver, durationNs: duration };
}

/** Returns a node's crashes, in order. */
const deathsOf = (changes: readonly NodeChange[], node: string): readonly NodeChange[] =>
  changes.filter((change) => change.node === node && change.role === 'down');

interface Wait {
  readonly tx: string;
  readonly node: string;
  /** The time to a decision, measured from the coordinator's crash or this site's vote, whichever is later. */
  readonly ns: number;
  /** The number of sites that took over and then crashed during the wait. */
  readonly failures: number;
}

/**
 * Returns how long each surviving site waited after a coordinator crashed. Skips sites that crashed between their vote
 * and the decision.
 */
function waitsOf({ changes, takenOver, durationNs }: Seen): readonly Wait[] {
  const waits: Wait[] = [];
  const end = (tx: string, node: string, since: number, until: number): void => {
    const [coordinator, life] = tx.split('.') as [string, string];
    const death = deathsOf(changes, coordinator).find(({ term, time }) => term === Number(life) && time <= until);
    if (death === undefined) return;
    const failed = takenOver.filter(
      (taken) =>
        taken.tx === tx && deathsOf(changes, taken.node).some(({ time }) => time >= taken.time && time <= until),
    );
    const failures = new Set(failed.map((taken) => taken.node)).size;
    waits.push({ tx, node, ns: until - Math.max(death.time, since), failures });
  };
  for (const node of new Set(changes.map((change) => change.node))) {
    /** The start time of each open transaction. */
    let open = new Map<string, number>();
    for (const { role, time } of changes.filter((change) => change.node === node)) {
      const isDown = role === 'down';
      const now = new Set(isDown || role === '' ? [] : role.split(' '));
      for (const [tx, since] of open) if (!now.has(tx) && !isDown) end(tx, node, since, time);
      open = new Map([...now].map((tx) => [tx, open.get(tx) ?? time]));
    }
    for (const [tx, since] of open) end(tx, node, since, durationNs);
  }
  return waits;
}

test('surviving sites decide within 1.8 s of a coordinator crash', async () => {
  const waits: (Wait & { readonly seed: number })[] = [];
  for (const seed of seeds(12)) {
    for (const wait of waitsOf(await run(seed))) waits.push({ seed, ...wait });
  }
  expect(waits.filter(({ ns, failures }) => ns > boundNs + failures * perFailureNs)).toEqual([]);
  expect(waits.length).toBeGreaterThan(40);
  expect(waits.some(({ failures }) => failures > 0)).toBe(true);
});
