/**
 * Clock faults.
 *
 * - `bump` moves wall clocks by 4 ms to 262 s in either direction, the range of Jepsen's nemesis.time. Most jumps are
 *   at most a few seconds, the scale of election timeouts and leases. Bumps accumulate, and monotonic clocks never
 *   jump.
 * - `drift` makes both clocks of a node, and therefore its timers, run up to 5% fast or slow. It replaces any earlier
 *   drift.
 * - `strobe`, a separate nemesis, flips wall clocks back and forth with the parameters of Jepsen's strobe.
 */
import type { Fault } from '../harness/spec/fault.ts';
import type { Random } from '../harness/support/random.ts';
import { layered } from './layered.ts';

const bumpMsMin = 4;
/** 4 ms doubled this many times is 262 s. */
const doublingsMax = 16;
/** 4 ms doubled this many times is 4 s. */
const doublingsTypical = 10;

const partsPerMillionMax = 50_000;

const chooseSign = (random: Random): number => (random.chance(1, 2) ? 1 : -1);

/** Chooses a power of two uniformly, and then a value uniformly between it and the next. */
function chooseBumpMs(random: Random): number {
  const doublings = random.below(random.chance(3, 4) ? doublingsTypical : doublingsMax);
  const magnitude = bumpMsMin << doublings;
  return chooseSign(random) * random.between(magnitude, 2 * magnitude - 1);
}

/** Ranges from 5%, as on a bad virtual machine, down to 1,562 ppm, which a lease's safety margin should absorb. */
const chooseDrift = (random: Random): number => chooseSign(random) * (partsPerMillionMax >>> random.below(6));

const perNode = (nodes: readonly string[], choose: () => number): Readonly<Record<string, number>> =>
  Object.fromEntries(nodes.map((node) => [node, choose()]));

function chooseSkew(random: Random, nodes: readonly string[]): Fault {
  if (random.chance(1, 2)) return { f: 'bump', deltaMs: perNode(nodes, () => chooseBumpMs(random)) };
  return { f: 'drift', partsPerMillion: perNode(nodes, () => chooseDrift(random)) };
}

export const clockNemesis = layered({
  name: 'clock',
  summary:
    'Skews clocks with jumps and drift. Wall clocks jump by 4 ms to 262 s, and both clocks of a node run up to 5% fast or slow.',
  isStandard: true,
  faultNames: ['bump', 'drift'],
  undoOneIn: 3,
  faultsMax: 4,
  option: 'clock',
  choose: chooseSkew,
});

/** Chooses uniformly among the powers of two from 1 to 2^log2Max. */
const choosePower = (random: Random, log2Max: number): number => 1 << random.below(log2Max + 1);

export const strobeNemesis = layered({
  name: 'strobe',
  summary: 'Flips wall clocks rapidly back and forth. They jump by 4 ms to 262 s, every 1 ms to 1 s, for up to 32 s.',
  faultNames: ['strobe'],
  undoOneIn: 3,
  faultsMax: 4,
  option: 'clock',
  choose: (random, nodes) => ({
    f: 'strobe',
    nodes,
    deltaMs: chooseBumpMs(random),
    periodMs: Math.min(1000, choosePower(random, 10)),
    durationMs: 1000 * choosePower(random, 5),
  }),
});
