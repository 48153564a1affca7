/**
 * Power failures and disk faults. Faults that preserve synced data may hit any nodes, even all of them. A node whose
 * sync fails stops, and later restarts from what is on disk.
 *
 * `misdirect` and `ignored-fsync` damage synced data. Each is followed by a kill and a restart, so that the node has to
 * read the damaged disk. `--nemesis-budget` limits the damage, as TigerBeetle's VOPR does, so that every failure is a
 * bug in the target. With `recoverable`, damage is confined to one minority for the whole run and is always detectable.
 * With `none`, any disk may be damaged in any way.
 */

import { sequence } from '../harness/generators/combinators.ts';
import type { ClusterView } from '../harness/generators/generator.ts';
import { budgetOf } from '../harness/options/spec-options.ts';
import type { Nemesis } from '../harness/parts/test-parts.ts';
import type { DisruptionName, Fault } from '../harness/spec/fault.ts';
import type { Random } from '../harness/support/random.ts';
import { alternating } from './alternating.ts';
import { inject, scheduleFaults } from './fault-times.ts';
import { processNemesis } from './kill-and-pause.ts';
import { chooseMagnitude, chooseSoonMs } from './magnitude.ts';
import { damageableNodes, randomNonEmptySubset, runningNodes, selectAtRandom, withinGroup } from './node-selectors.ts';

/** Creates a nemesis for a disk fault that lasts until `restore-disks`. */
const lastingNemesis = (
  f: DisruptionName,
  summary: string,
  chooseFault: (nodes: readonly string[], random: Random) => Fault,
): Nemesis =>
  alternating(f, { name: f, summary }, ({ roles }) => ({
    choose: (random, view) => ({
      fault: chooseFault(selectAtRandom(random, withinGroup(random, view, roles)), random),
    }),
  }));

/** The next step in the cycle of damage, kill, start, and restore. */
interface DamageCycle {
  readonly next: 'damage' | 'kill' | 'start' | 'restore-disks';
  readonly nodes: readonly string[];
}

const damageNemesis = (
  f: 'misdirect' | 'ignored-fsync',
  damage: NonNullable<Nemesis['damage']>,
  summary: string,
): Nemesis => ({
  name: f,
  summary,
  damage,
  faults: [f, 'kill', 'start', 'restore-disks'],
  nodesMin: 3,
  create(setting) {
    const { spec, nodeIds } = setting;
    const minority = damageableNodes(setting);
    const chooseNodes = (random: Random, view: ClusterView): readonly string[] =>
      budgetOf(spec) === 'none'
        ? selectAtRandom(random, withinGroup(random, view, setting.roles))
        : randomNonEmptySubset(random, minority);
    const generator = scheduleFaults<DamageCycle>({
      spec,
      name: f,
      initial: { next: 'damage', nodes: [] },
      isOver: ({ next }) => next === 'damage',
      canBegin: (view) => runningNodes(view).length > 0,
      choose({ next, nodes }, random, { view }) {
        // The node may or may not write before the next step.
        const soonMs = chooseSoonMs(random);
        if (next === 'restore-disks') return { fault: { f: next }, next: { next: 'damage', nodes: [] } };
        if (next === 'start') return { fault: { f: next, nodes }, next: { next: 'restore-disks', nodes } };
        if (next === 'kill') return { fault: { f: 'kill', nodes }, next: { next: 'start', nodes }, soonMs };
        const damaged = chooseNodes(random, view);
        return { fault: { f, nodes: damaged }, next: { next: 'kill', nodes: damaged }, soonMs };
      },
    });
    return { generator, heal: sequence(inject({ f: 'restore-disks' }), inject({ f: 'start', nodes: nodeIds })) };
  },
});

export const diskNemeses: readonly Nemesis[] = [
  processNemesis({
    begin: 'lose-unfsynced',
    summary: 'Cuts the power to nodes and restarts them. Unsynced writes are lost.',
  }),
  processNemesis({
    begin: 'torn-write',
    summary: 'Cuts the power to nodes in the middle of a write and restarts them.',
  }),
  lastingNemesis('eio', "Fails 1% to 100% of a node's syncs with an I/O error.", (nodes, random) => ({
    f: 'eio',
    nodes,
    percent: Math.min(100, chooseMagnitude(random, 7)),
  })),
  lastingNemesis('enospc', 'Fills the disks of nodes, so that every sync fails.', (nodes) => ({ f: 'enospc', nodes })),
  lastingNemesis(
    'failed-fsync',
    'Fails one sync of a node. Later syncs succeed, but the writes of the failed one are never made durable.',
    (nodes) => ({ f: 'failed-fsync', nodes }),
  ),
  lastingNemesis('slow-disk', "Makes a node's syncs 2 to 64 times slower.", (nodes, random) => ({
    f: 'slow-disk',
    nodes,
    factor: 2 << random.below(6),
  })),
  damageNemesis('misdirect', 'noticed', 'Sends a write to the wrong place on disk, then kills and restarts the node.'),
  damageNemesis(
    'ignored-fsync',
    'unnoticed',
    'Makes a disk silently ignore syncs, then kills and restarts the node. Nodes cannot detect this damage.',
  ),
];
