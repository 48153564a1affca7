/**
 * The probabilities with which one any-order schedule chooses its steps. Each schedule has its own mix, because a bug
 * often needs one fault several times and another not at all (swarm testing; Groce et al., ISSTA 2012).
 */
import type { Random } from '../../../harness/support/random.ts';

/**
 * The faults of a burst, each aimed at one node.
 *
 * - `isolate`: the other nodes run without it. Sometimes the previous primary's timers fire first, so that it leads again.
 * - `minority`, `majority`: it runs with the largest minority, or the smallest majority.
 * - `partial-send`: its messages in flight reach only one node, and the others then run without that node.
 * - `crash`, `restart`, `restart-all`: it crashes and stays down, or returns at once, or all nodes do.
 * - `bump`: its wall clock jumps, or those of all nodes.
 * - `change`: the operator changes the membership.
 */
const burstFaults = [
  'isolate',
  'minority',
  'majority',
  'partial-send',
  'crash',
  'restart',
  'restart-all',
  'bump',
  'change',
] as const;
export type BurstFault = (typeof burstFaults)[number];

export interface StepMix {
  /** The probability of each kind of step, in thousandths. */
  readonly per1000: Readonly<Record<'crash' | 'regroup' | 'late' | 'timer' | 'sync' | 'change', number>>;
  /** The share of messages that may be lost, duplicated, or withheld. */
  readonly unreliablePercent: number;
  /** How easily messages from outside the running group reach it. */
  readonly leakPercent: number;
  /** The number of messages in flight above which a change of group drops some, because a backlog wastes steps. */
  readonly backlogMax: number;
  /** How much a timer's duration delays it. At 0, timers fire in the order in which they were set. */
  readonly durationPercent: number;
  /** The probability of a burst at the triggers to which the schedule is most sensitive. */
  readonly triggerPercent: number;
  /** The probability of a burst when a primary's group has nothing to do. */
  readonly idlePercent: number;
  /** Multiplies the time that an idle group keeps running. Nodes that count ticks need many timers to time out. */
  readonly patience: number;
  readonly faults: readonly BurstFault[];
  /** The most steps between a trigger and its consequence. */
  readonly delayMax: number;
  /** The most steps without faults after a burst. */
  readonly calmMax: number;
  /** Whether nodes receive messages from earlier terms and incarnations again. */
  readonly redelivers: boolean;
  /** The cluster starts in order until clients have had this many replies. Many runs would otherwise serve no op. */
  readonly warmUpReplies: number;
}

interface SystemCapabilities {
  /** Whether the system trusts its clocks. */
  readonly isTimed: boolean;
  /** Whether it supports membership changes. */
  readonly isChangeable: boolean;
}

export function chooseStepMix(random: Random, { isTimed, isChangeable }: SystemCapabilities): StepMix {
  const isPossible = (fault: BurstFault): boolean => (fault === 'bump' ? !isTimed : fault !== 'change' || isChangeable);
  // Some bugs need a long stretch of progress, such as several moves of a shard or the life of a lease.
  const isGentle = random.chance(isTimed ? 3 : 1, 5);
  const isPatient = random.chance(1, 3);
  return {
    per1000: {
      crash: random.pick([0, 0, 2, isGentle ? 0 : 10]),
      regroup: random.pick([0, 0, 5, 15]),
      late: random.pick([5, 20, 50]),
      timer: random.pick(isPatient ? [20, 100, 100] : [0, 5, 20, 60]),
      sync: random.pick([20, 60, 160, 300]),
      change: isChangeable ? random.pick([0, 0, 5, 20]) : 0,
    },
    unreliablePercent: random.pick([0, 20, 100]),
    leakPercent: random.pick([0, 20, 100]),
    backlogMax: random.pick([5, 15, 15, 40]),
    durationPercent: random.pick([0, 0, 10, 100]),
    triggerPercent: isGentle ? 10 : random.pick([50, 100, 100]),
    idlePercent: isGentle ? 2 : random.pick([10, 30, 70]),
    patience: isPatient ? 6 : 1,
    // Most bugs need a change of leader, so every mix can isolate a node.
    faults: ['isolate', ...burstFaults.filter((fault) => isPossible(fault) && random.chance(1, 2))],
    delayMax: random.pick([4, 4, 12, 30]),
    calmMax: random.pick(isTimed ? [0, 60, 200, 600] : [0, 0, 20, 60]),
    redelivers: random.chance(2, 3),
    warmUpReplies: random.pick(isTimed ? [1, 20, 20] : [0, 1, 1, 4]),
  };
}
