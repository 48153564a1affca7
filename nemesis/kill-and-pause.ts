/**
 * Crashes and pauses. A kill loses unsynced writes. A paused node does nothing, and its incoming messages wait. Any
 * nodes may be hit, even all of them, because durable data survives. They return soon, often immediately. Nodes that
 * are already down are neither killed nor paused. Nodes that the cluster spares are hit only if they are named.
 */

import type { ClusterView, NodeState } from '../harness/generators/generator.ts';
import type { Random } from '../harness/random.ts';
import type { Nemesis } from '../harness/test-parts.ts';
import { readFaultTargets } from './fault-targets.ts';
import { type Drawn, inject, schedule } from './fault-times.ts';
import { drawSoonMs } from './magnitude.ts';
import { selectors } from './node-selectors.ts';
import { type Restart, readChoices, restarts } from './options.ts';

interface Kind {
  readonly begin: 'kill' | 'lose-unfsynced' | 'torn-write' | 'pause';
  readonly summary: string;
}

/** The option that selects the nodes of each fault. */
const aimOptions = {
  kill: 'kill',
  'lose-unfsynced': 'loseUnfsynced',
  'torn-write': undefined,
  pause: 'pause',
} as const;

interface Down {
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
const allUp: Down = { nodes: [], hits: 0 };

const stormsMax = 8;

export function processNemesis({ begin, summary }: Kind): Nemesis {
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

      const hit = (down: Down, nodes: readonly string[], random: Random): Drawn<Down> => {
        const all = nodeIds.filter((node) => down.nodes.includes(node) || nodes.includes(node));
        const next = { nodes: all, hits: down.hits + 1 };
        if (random.chance(1, 2)) return { fault: { f: begin, nodes }, next };
        return { fault: { f: begin, nodes }, next, soonMs: drawSoonMs(random) };
      };
      const bringBack = ({ nodes }: Down, restart: Restart, random: Random): Drawn<Down> => {
        if (restart === 'together' || (restart === 'one-by-one' && nodes.length === 1)) {
          return { fault: { f: end, nodes }, next: allUp };
        }
        const soonMs = drawSoonMs(random);
        if (restart === 'storm') {
          return { fault: { f: end, nodes }, next: { nodes, hits: 0, storms: random.between(1, stormsMax) }, soonMs };
        }
        const first = random.pick(nodes);
        const next: Down = { nodes: nodes.filter((node) => node !== first), hits: hitsMax, restarting: true };
        return { fault: { f: end, nodes: [first] }, next, soonMs };
      };
      /** Returns the next kill or start of a restart storm. */
      const storm = ({ nodes, hits }: Down, storms: number, random: Random): Drawn<Down> => {
        const soonMs = drawSoonMs(random);
        if (hits === 0) return { fault: { f: begin, nodes }, next: { nodes, hits: 1, storms: storms - 1 }, soonMs };
        const next = storms === 0 ? allUp : { nodes, hits: 0, storms };
        return { fault: { f: end, nodes }, next, soonMs };
      };

      const generator = schedule<Down>({
        spec,
        name: begin,
        initial: allUp,
        aims,
        isOver: (down) => down.hits === 0,
        canBegin(view) {
          const left = targets(view);
          return left.length > 0 && aims.hasMatch(view, left);
        },
        draw(down, random, { view, mustYield, atTrigger }) {
          if (atTrigger !== undefined) return hit(down, [atTrigger], random);
          const { storms, restarting } = down;
          if (storms !== undefined && !mustYield) return storm(down, storms, random);
          const left = targets(view);
          const mayGoOn = !mustYield && !restarting && down.hits < hitsMax && left.length > 0;
          const continues = down.hits === 0 || (mayGoOn && random.chance(1, 4) && aims.hasMatch(view, left));
          if (continues) return hit(down, aims.draw(random, view, left), random);
          const restart = mustYield ? 'together' : restarting ? 'one-by-one' : random.pick(chosenRestarts);
          return bringBack(down, restart, random);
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
