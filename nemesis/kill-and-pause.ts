/**
 * Crashes and pauses. A kill loses unsynced writes. A paused node does nothing, and its incoming messages wait. Any
 * nodes may be hit, even all of them, because durable data survives. They return soon, often immediately. Nodes that
 * are already down are neither killed nor paused. Nodes that the cluster spares are hit only if they are named.
 */

import type { ClusterView, NodeState } from '../harness/generators/generator.ts';
import type { Nemesis } from '../harness/parts/test-parts.ts';
import type { Fault } from '../harness/spec/fault.ts';
import type { Random } from '../harness/support/random.ts';
import { readFaultTargets } from './fault-targets.ts';
import { type FaultChoice, inject, scheduleFaults } from './fault-times.ts';
import { chooseSoonMs } from './magnitude.ts';
import { selectors } from './node-selectors.ts';
import { type Restart, readChoices, restarts } from './options.ts';

interface ProcessNemesisDefinition {
  readonly begin: 'kill' | 'stop' | 'lose-unfsynced' | 'torn-write' | 'pause';
  readonly summary: string;
}

/** The option that selects the nodes of each fault. */
const aimOptions = {
  kill: 'kill',
  'lose-unfsynced': 'loseUnfsynced',
  'torn-write': undefined,
  stop: undefined,
  pause: 'pause',
} as const;

interface Outage {
  /** The affected nodes. During a restart storm, they stay listed while they are up. */
  readonly nodes: readonly string[];
  /** The number of faults since all nodes were last up. */
  readonly hits: number;
  /** Set while the nodes are restarting one by one. */
  readonly restarting?: true;
  /** The number of kills left in a restart storm. */
  readonly storms?: number;
}

/** The number of faults that may overlap before the nodes are brought back. */
const hitsMax = 3;
const allUp: Outage = { nodes: [], hits: 0 };

const stormsMax = 8;

export function processNemesis({ begin, summary }: ProcessNemesisDefinition): Nemesis {
  const end = begin === 'pause' ? 'resume' : 'start';
  const hits: readonly NodeState[] = begin === 'pause' ? ['running'] : ['running', 'paused'];
  const targets = (view: ClusterView): readonly string[] =>
    view.nodeIds.filter((node) => hits.includes(view.stateOf(node)));
  return {
    name: begin,
    summary: `${summary} Node selectors: ${selectors.join(', ')}.`,
    faults: [begin, end],
    // Power failures must be requested by name.
    ...(begin === 'kill' || begin === 'pause' ? { isStandard: true } : {}),
    create(setting) {
      const { spec, nodeIds } = setting;
      const aims = readFaultTargets(setting, aimOptions[begin], true);
      const chosenRestarts = (begin === 'kill' ? readChoices(spec, 'restart', restarts) : undefined) ?? ['together'];

      const addFault = (outage: Outage, nodes: readonly string[], random: Random): FaultChoice<Outage> => {
        const all = nodeIds.filter((node) => outage.nodes.includes(node) || nodes.includes(node));
        const next = { nodes: all, hits: outage.hits + 1 };
        if (random.chance(1, 2)) return { fault: { f: begin, nodes }, next };
        return { fault: { f: begin, nodes }, next, soonMs: chooseSoonMs(random) };
      };
      /** In half of the restarts of a storm, the next kill does not wait for a server to become ready. */
      const restartInStorm = (nodes: readonly string[], soonMs: number, random: Random): Fault =>
        setting.processes !== undefined && random.chance(1, 2)
          ? { f: 'start', nodes, waitMs: soonMs }
          : { f: 'start', nodes };
      const restoreNodes = ({ nodes }: Outage, restart: Restart, random: Random): FaultChoice<Outage> => {
        if (restart === 'together' || (restart === 'one-by-one' && nodes.length === 1)) {
          return { fault: { f: end, nodes }, next: allUp };
        }
        const soonMs = chooseSoonMs(random);
        if (restart === 'storm') {
          const next = { nodes, hits: 0, storms: random.between(1, stormsMax) };
          return { fault: restartInStorm(nodes, soonMs, random), next, soonMs };
        }
        const first = random.pick(nodes);
        const next: Outage = { nodes: nodes.filter((node) => node !== first), hits: hitsMax, restarting: true };
        return { fault: { f: end, nodes: [first] }, next, soonMs };
      };
      /** Returns the next kill or start of a restart storm. */
      const storm = ({ nodes, hits }: Outage, storms: number, random: Random): FaultChoice<Outage> => {
        const soonMs = chooseSoonMs(random);
        if (hits === 0) return { fault: { f: begin, nodes }, next: { nodes, hits: 1, storms: storms - 1 }, soonMs };
        if (storms === 0) return { fault: { f: end, nodes }, next: allUp, soonMs };
        return { fault: restartInStorm(nodes, soonMs, random), next: { nodes, hits: 0, storms }, soonMs };
      };

      const generator = scheduleFaults<Outage>({
        spec,
        name: begin,
        initial: allUp,
        aims,
        isOver: (outage) => outage.hits === 0,
        canBegin(view, { storms }) {
          // A server that is still starting counts as down, but a storm may kill it.
          if (storms !== undefined && setting.processes !== undefined) return true;
          const eligible = targets(view);
          return eligible.length > 0 && aims.hasMatch(view, eligible);
        },
        choose(outage, random, { view, mustYield, atTrigger }) {
          if (atTrigger !== undefined) return addFault(outage, [atTrigger], random);
          const { storms, restarting } = outage;
          if (storms !== undefined && !mustYield) return storm(outage, storms, random);
          const eligible = targets(view);
          const mayAddFault = !mustYield && !restarting && outage.hits < hitsMax && eligible.length > 0;
          const continues = outage.hits === 0 || (mayAddFault && random.chance(1, 4) && aims.hasMatch(view, eligible));
          if (continues) return addFault(outage, aims.choose(random, view, eligible), random);
          const restart = mustYield ? 'together' : restarting ? 'one-by-one' : random.pick(chosenRestarts);
          return restoreNodes(outage, restart, random);
        },
      });
      return {
        generator,
        heal: inject({ f: end, nodes: nodeIds }),
        triggers: aims.triggers,
        onlyAtTriggers: aims.others === 0,
      };
    },
  };
}

export const killNemesis = processNemesis({
  begin: 'kill',
  summary: 'Kills nodes and restarts them. Unsynced writes may be lost.',
});

export const pauseNemesis = processNemesis({
  begin: 'pause',
  summary: 'Freezes nodes and later resumes them.',
});

export const stopNemesis: Nemesis = {
  ...processNemesis({ begin: 'stop', summary: '' }),
  summary: "Stops servers gracefully, with SIGTERM or their image's stop signal, and restarts them.",
  onRequest: true,
};
