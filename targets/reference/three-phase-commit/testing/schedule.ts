/**
 * Random schedules that respect the timing assumptions of three-phase commit: every message and sync takes at most one
 * tick. Messages may still be reordered, duplicated, or delivered after a restart. Any number of nodes may crash at any
 * time, keeping any prefix of their unsynced writes.
 */
import { randomStream } from '../../../../harness/support/random.ts';
import type { Body } from '../../../../node-contract/message.ts';
import type { Cluster } from './cluster.ts';

/** Runs `ticks` random ticks, lets the cluster recover, and returns the violations. */
export function runSchedule(cluster: Cluster, seed: number, ticks: number): readonly string[] {
  const random = randomStream(seed, 'schedule');
  const { nodeIds, network } = cluster;
  /** Probabilities per node and tick, in thousandths. */
  const crashes = random.pick([0, 10, 30, 60]);
  const restarts = random.pick([30, 100, 300]);
  let transactions = 0;

  const transact = (id: string): void => {
    const against = random.chance(1, 8) ? [random.pick(nodeIds)] : [];
    const txn = transactions++;
    cluster.request(`ct${txn}`, id, { type: 'transact', key: txn, value: against } as unknown as Body);
  };

  function disturb(id: string): void {
    const { state, unsynced } = cluster.node(id);
    if (state === undefined) {
      if (random.chance(restarts, 1000)) cluster.start(id);
    } else if (random.chance(crashes, 1000)) cluster.crash(id, random.below(unsynced.length + 1));
    else if (random.chance(1, 20)) transact(id);
  }

  for (let tick = 0; tick < ticks; tick++) {
    const syncs = cluster.nodes.flatMap(({ id, syncs: asked }) => asked.map(() => () => cluster.sync(id)));
    const messages = network.map((message) => () => {
      const position = network.indexOf(message);
      if (position >= 0) cluster.deliver(position, message.src !== message.dest && random.chance(1, 20));
    });
    const disturbances = nodeIds.map((id) => () => disturb(id));
    for (const happen of random.shuffle([...syncs, ...messages, ...disturbances])) happen();
    for (const id of random.shuffle(nodeIds)) if (cluster.node(id).state !== undefined) cluster.wait(id, 1);
  }
  for (const { id, state } of cluster.nodes) if (state === undefined) cluster.start(id);
  cluster.elapse(100);
  const wrong = Array.from({ length: transactions }, (_, txn) => checkOutcome(cluster, txn)).flat();
  return [...cluster.broken.values(), ...wrong];
}

/** Checks that every node that voted knows the decision, and that it matches the client's reply. */
function checkOutcome(cluster: Cluster, txn: number): readonly string[] {
  const told = cluster.replies.find(({ dest }) => dest === `ct${txn}`)?.body.type;
  const expected = told === undefined ? undefined : told === 'transact_ok' ? 'commit' : 'abort';
  const decisions = new Set<string>(expected === undefined ? [] : [expected]);
  for (const id of cluster.nodeIds) {
    const { vote, decision } = cluster.inspect(id, txn) as unknown as { vote: string | null; decision: string | null };
    if (decision !== null) decisions.add(decision);
    else if (vote !== null) decisions.add(`nothing on ${id}`);
  }
  return decisions.size < 2 ? [] : [`transaction ${txn} has conflicting outcomes: ${[...decisions].join(', ')}`];
}
