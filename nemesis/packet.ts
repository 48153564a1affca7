/**
 * Packet faults between nodes, like the packet-package of Jepsen's nemesis.combined. A fault affects the links of some
 * nodes in one or both directions, and replaces any earlier fault of the same kind on those links. `packet` injects
 * delay and loss. The other faults have separate nemeses, because TCP hides most of them.
 */

import type { Nemesis } from '../harness/parts/test-parts.ts';
import type { Direction, Fault, Link } from '../harness/spec/fault.ts';
import type { Random } from '../harness/support/random.ts';
import { type Layered, layered } from './layered.ts';
import { chooseMagnitude } from './magnitude.ts';

const directions: readonly Direction[] = ['to', 'from', 'both'];

/** Returns the links to the nodes, from them, or both. */
function linksOf(nodes: readonly string[], nodeIds: readonly string[], direction: Direction): readonly Link[] {
  const isAffected = ({ from, to }: Link): boolean =>
    (direction !== 'from' && nodes.includes(to)) || (direction !== 'to' && nodes.includes(from));
  const all = nodeIds.flatMap((from) => nodeIds.filter((to) => to !== from).map((to): Link => ({ from, to })));
  return all.filter(isAffected);
}

interface LinkFaults extends Pick<Layered, 'name' | 'summary' | 'isStandard' | 'faultNames'> {
  choose(random: Random, links: readonly Link[]): Fault;
}

const linkNemesis = ({ choose, ...metadata }: LinkFaults): Nemesis =>
  layered({
    ...metadata,
    nodesMin: 2,
    undoOneIn: 2,
    faultsMax: 3,
    choose: (random, nodes, nodeIds) => choose(random, linksOf(nodes, nodeIds, random.pick(directions))),
  });

export const packetNemesis = linkNemesis({
  name: 'packet',
  isStandard: true,
  summary: 'Delays packets between nodes by 1 ms to 1 s, or drops 1% to 63% of them.',
  faultNames: ['delay', 'loss'],
  choose(random, links) {
    if (random.chance(1, 3)) return { f: 'loss', links, percent: chooseMagnitude(random, 6) };
    const timeMs = chooseMagnitude(random, 10);
    return { f: 'delay', links, timeMs, jitterMs: random.chance(1, 2) ? 0 : random.between(1, timeMs) };
  },
});

/** Creates a nemesis that affects 1% to 100% of the packets, favouring low percentages. */
const percentNemesis = (name: 'duplicate' | 'reorder' | 'corrupt', summary: string): Nemesis =>
  linkNemesis({
    name,
    summary,
    faultNames: [name],
    choose: (random, links) => ({ f: name, links, percent: Math.min(100, chooseMagnitude(random, 7)) }),
  });

export const duplicateNemesis = percentNemesis('duplicate', 'Delivers 1% to 100% of the messages between nodes twice.');

export const reorderNemesis = percentNemesis(
  'reorder',
  'Reorders 1% to 100% of the messages between nodes. Each is held back for up to 50 ms, so that later ones overtake it.',
);

export const corruptNemesis = percentNemesis(
  'corrupt',
  'Corrupts 1% to 100% of the messages between nodes. Their checksums fail, so the receiver drops them.',
);

const bitsPerSecondMin = 8000;

export const rateNemesis = linkNemesis({
  name: 'rate',
  summary:
    'Limits the bandwidth between nodes to between 8 kbit/s and 2 Mbit/s. Messages that queue for over a second are dropped.',
  faultNames: ['rate'],
  choose: (random, links) => ({ f: 'rate', links, bitsPerSecond: bitsPerSecondMin * chooseMagnitude(random, 8) }),
});

export const holdNemesis = linkNemesis({
  name: 'hold',
  summary: 'Holds all messages on some links, and then delivers them in a burst.',
  faultNames: ['hold'],
  choose: (_random, links) => ({ f: 'hold', links }),
});
