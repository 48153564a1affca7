/**
 * Damages the files of a node while it is down, like the file-corruption-package of Jepsen's nemesis.combined. The
 * nemesis kills a node, truncates a file or flips some of its bits, and restarts the node. As with Jepsen's nodes-gen,
 * both faults hit the same minority for the whole run, so a majority keeps all of its data. Few systems guarantee
 * anything under these faults.
 */

import type { Nemesis } from '../harness/parts/test-parts.ts';
import type { FileDamage } from '../harness/spec/fault.ts';
import type { Random } from '../harness/support/random.ts';
import { inject, scheduleFaults } from './fault-times.ts';
import { chooseMagnitude, chooseSoonMs } from './magnitude.ts';
import { damageableNodes, randomNonEmptySubset } from './node-selectors.ts';

/** The next step in the cycle of kill, damage, and start. */
type State =
  | { readonly next: 'kill' }
  | { readonly next: 'damage'; readonly nodes: readonly string[] }
  | { readonly next: 'start'; readonly nodes: readonly string[] };

/** The fraction of bits to flip: from just under Jepsen's default of 1% down to one in a million. */
const chooseProbability = (random: Random): number => 1 / (1 << random.between(7, 20));

function fileNemesis(
  f: FileDamage['f'],
  summary: string,
  choose: (random: Random, nodes: readonly string[]) => FileDamage,
): Nemesis {
  return {
    name: f,
    summary,
    faults: ['kill', f, 'start'],
    create(setting) {
      const { spec, nodeIds } = setting;
      const minority = damageableNodes(setting);
      const generator = scheduleFaults<State>({
        spec,
        name: f,
        initial: { next: 'kill' },
        isOver: (state) => state.next === 'kill',
        canBegin: () => true,
        choose(state, random, { view }) {
          const soonMs = chooseSoonMs(random);
          if (state.next === 'start') return { fault: { f: 'start', nodes: state.nodes }, next: { next: 'kill' } };
          const chosen = state.next === 'kill' ? randomNonEmptySubset(random, minority) : state.nodes;
          const nodes = nodeIds.filter((node) => chosen.includes(node));
          // Another nemesis may have killed or restarted these nodes in the meantime.
          const down = nodes.filter((node) => view.stateOf(node) === 'down');
          if (down.length < nodes.length && (state.next === 'kill' || down.length === 0)) {
            return { fault: { f: 'kill', nodes }, next: { next: 'damage', nodes }, soonMs };
          }
          const next: State = { next: 'start', nodes: down };
          const fault = choose(random, down);
          return random.chance(1, 2) ? { fault, next } : { fault, next, soonMs };
        },
      });
      return { generator, heal: inject({ f: 'start', nodes: nodeIds }) };
    },
  };
}

export const fileDamageNemeses: readonly Nemesis[] = [
  fileNemesis(
    'truncate',
    'Truncates a file on a minority of nodes by up to 8 KiB. The nodes are killed first and restarted afterwards.',
    (random, nodes) => ({ f: 'truncate', nodes, dropBytes: chooseMagnitude(random, 13), seed: random.uint32() }),
  ),
  fileNemesis(
    'bitflip',
    'Flips up to 1% of the bits in a file on a minority of nodes. The nodes are killed first and restarted afterwards.',
    (random, nodes) => ({ f: 'bitflip', nodes, probability: chooseProbability(random), seed: random.uint32() }),
  ),
];
