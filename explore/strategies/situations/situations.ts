/**
 * The situations into which a search puts a replicated system. They follow from what it declares or does, and reach code that
 * runs too rarely for random faults to interrupt it.
 */

import type { Random } from '../../../harness/support/random.ts';

export type CrashKind = 'kill' | 'lose-unfsynced';

/** A schedule that leads to some rare work of the nodes. */
export interface Situation {
  readonly name: string;
  /** Entries of a schedule, each with its time in milliseconds. */
  readonly steps: readonly (readonly [atMs: number, fault: string])[];
  /** The time at which its own work begins, or 0 if it has only a load. */
  readonly fromMs: number;
  readonly lengthMs: number;
  /** The node that does that work, if it is known. */
  readonly subject?: string;
  /** The times of bursts of ops, which leave work in flight. */
  readonly burstsMs?: readonly number[];
  /** Default: a few ops in each phase. */
  readonly rate?: number;
  /** Set if the workload should send few reads. */
  readonly prefersWrites?: boolean;
  /** Set if it may take minutes. */
  readonly isHeavy?: boolean;
  /** Set if no crash is aimed at its file operations. */
  readonly isWithoutCrashes?: boolean;
  /** Set if it must wait until the search has seen a leader. */
  readonly needsLeader?: boolean;
  /** The event that a run must show, besides its faults, to have reached it. */
  readonly evidence?: 'failover' | 'snapshot';
  /** Whether the subject's peers restart while it is away. */
  readonly restartsPeers?: boolean;
}

/** The cluster, and what a series of situations may do to it. */
export interface Stage {
  /** In a random order, so that a situation can take its nodes from the front. */
  readonly nodes: readonly string[];
  readonly crash: CrashKind;
  /** Whether the search may cut the power. */
  readonly losesPower: boolean;
  /** The length of a phase, which should outlast a failover. */
  readonly phaseMs: number;
  /** The nemeses that the target tolerates. */
  readonly nemeses: readonly string[];
  readonly operations: readonly string[];
  readonly hasPrimaries: boolean;
  readonly upgradeTo: string | undefined;
  /** The index of the load in `snapshotLoads`. */
  readonly snapshotLoad: number;
}

/** A restart follows its crash by this much, unless the outage is the point. */
export const restartMs = 300;

/** Maintenance begins during a series of bursts, so that some writes have been applied and others have not. */
const maintenance = { burstsMs: [240, 260, 280, 300], atMs: 310, lengthMs: 1500 };

/**
 * Frequent maintenance meets the clients' own work in any state. Rarer maintenance leaves them the time to react to each round.
 */
const repetition = { periodsMs: [400, 400, 50], lengthMs: 3000, rate: 100 };

/** The disk is slow from before a burst, and the sync fails within that burst, so that writes are waiting behind it. */
const diskError = { slowFactor: 32, slowLeadMs: 100, intoBurstMs: 5 };

const opsOfLongAbsence = 200;
const denseRate = 200;

/**
 * The loads with which the search looks for a snapshot, in turn. About a third of their ops become writes. The longer ones also outlast the
 * timers that many systems use. `rank` postpones a load, because of its cost.
 */
export const snapshotLoads = [
  { ops: 600, lengthMs: 0, rank: 0 },
  { ops: 4500, lengthMs: 35_000, rank: 2 },
  { ops: 40_000, lengthMs: 250_000, rank: 5 },
] as const;

/** A failover is timed by the first write after it, so its run needs more than a few. */
const opsPerPhaseOfElection = 30;

const minorityOf = (nodes: readonly string[]): readonly string[] => nodes.slice(0, (nodes.length - 1) >> 1);

/** A start does not wait for the node, so that a crash can interrupt even its first call. A wait of 0 would take a millisecond. */
export const startOf = (nodes: readonly string[]): string => `start ${nodes.join(' ')} wait 0.1 ms`;

function operationSituations({ nodes: [subject], operations }: Stage): readonly Situation[] {
  const { burstsMs, atMs, lengthMs } = maintenance;
  return operations.map((operation) => ({
    name: `operation ${operation}`,
    steps: [[atMs, `operate ${operation} ${subject}`]],
    fromMs: atMs,
    lengthMs,
    subject: subject!,
    burstsMs,
  }));
}

function restartSituations({ nodes, crash, phaseMs }: Stage): readonly Situation[] {
  const atMs = phaseMs / 2;
  const recovery: Situation = {
    name: 'recovery of all nodes',
    steps: [
      [atMs, `${crash} ${nodes.join(' ')}`],
      [atMs + restartMs, startOf(nodes)],
    ],
    fromMs: atMs + restartMs,
    lengthMs: 3 * phaseMs,
    burstsMs: [atMs - 10],
  };
  if (nodes.length < 3) return [recovery];
  const minority = minorityOf(nodes);
  const subject = nodes[0]!;
  const catchUp: Situation = {
    name: 'catch-up after a crash',
    steps: [
      [atMs, `${crash} ${subject}`],
      [2 * phaseMs, startOf([subject])],
    ],
    fromMs: 2 * phaseMs,
    lengthMs: 4 * phaseMs,
    subject,
  };
  // The subject must catch up before the cluster can serve again, and the nodes that are down have more than it does.
  const lastMajority: Situation = {
    name: 'catch-up that restores the majority',
    steps: [
      [atMs, `${crash} ${minority.join(' ')}`],
      [2 * phaseMs, `${crash} ${nodes[minority.length]}`],
      [3 * phaseMs, startOf([subject])],
    ],
    fromMs: 3 * phaseMs,
    lengthMs: 5 * phaseMs,
    subject,
  };
  return [lastMajority, catchUp, recovery];
}

function leaderSituations({ nodes, crash, phaseMs, nemeses }: Stage): readonly Situation[] {
  if (nodes.length < 3) return [];
  const atMs = phaseMs / 2;
  const election: Situation = {
    name: 'election',
    steps: [[atMs, `${crash} leader`]],
    fromMs: atMs,
    lengthMs: 3 * phaseMs,
    rate: (1000 * opsPerPhaseOfElection) / phaseMs,
    evidence: 'failover',
  };
  // The next leader must serve reads without the help of a new write.
  const lastElection: Situation = {
    name: 'crash of the leader after the last write',
    steps: [[phaseMs - 1, `${crash} leader`]],
    fromMs: phaseMs,
    lengthMs: phaseMs,
    rate: (1000 * opsPerPhaseOfElection) / phaseMs,
    isWithoutCrashes: true,
  };
  const deposedLeader: Situation = {
    name: 'return of a deposed leader',
    steps: [
      [atMs, 'isolate leader'],
      [4 * phaseMs, 'heal'],
    ],
    fromMs: 4 * phaseMs,
    lengthMs: 6 * phaseMs,
    burstsMs: [atMs],
    evidence: 'failover',
  };
  const all = [election, lastElection, ...(nemeses.includes('partition') ? [deposedLeader] : [])];
  return all.map((situation) => ({ ...situation, needsLeader: true }));
}

function changeSituations({ nodes, phaseMs, nemeses, upgradeTo }: Stage): readonly Situation[] {
  const subject = nodes[0]!;
  const common = { fromMs: phaseMs / 2, subject };
  const membership: Situation = {
    ...common,
    name: 'change of membership',
    steps: [
      [phaseMs / 2, `remove ${subject}`],
      [2 * phaseMs, `add ${subject}`],
    ],
    lengthMs: 6 * phaseMs,
  };
  const upgrade: Situation = {
    ...common,
    name: 'upgrade',
    steps: [[phaseMs / 2, `upgrade ${subject} to ${upgradeTo?.replaceAll(',', ' ')}`]],
    lengthMs: 3 * phaseMs,
  };
  return [
    ...(nemeses.includes('membership') && nodes.length >= 3 ? [membership] : []),
    ...(nemeses.includes('upgrade') && upgradeTo !== undefined ? [upgrade] : []),
  ];
}

/** Returns the situations whose file operations get crashes, the cheapest first. */
export const situationsOf = (stage: Stage): readonly Situation[] => [
  ...operationSituations(stage),
  ...restartSituations(stage),
  ...leaderSituations(stage),
  ...changeSituations(stage),
];

/** A count of writes or of bytes starts most of a server's rare work. The load is dense, so that writes overlap work in the background. */
export const manyWritesOf = (name: string, ops: number): Situation => ({
  name,
  steps: [],
  fromMs: 0,
  lengthMs: (1000 * ops) / denseRate,
  rate: denseRate,
  prefersWrites: true,
  isHeavy: ops > 1000,
});

/** Timers start the rest of it. This outlasts two periods of a minute, with some writes in each second. */
export const longUptime: Situation = {
  name: 'long uptime',
  steps: [],
  fromMs: 0,
  lengthMs: 130_000,
  rate: 2,
  prefersWrites: true,
};

/** With low tuning parameters, the other nodes have compacted their logs by the time that the subject returns. */
export function longAbsenceOf({ nodes, crash, phaseMs }: Stage): readonly Situation[] {
  if (nodes.length < 3) return [];
  const subject = nodes[0]!;
  const lengthMs = 5 * phaseMs;
  const steps = [
    [phaseMs / 4, `${crash} ${subject}`],
    [3 * phaseMs, startOf([subject])],
  ] as const;
  const rate = Math.ceil((1000 * opsOfLongAbsence) / lengthMs);
  return [{ name: 'catch-up after many writes', steps, fromMs: 3 * phaseMs, lengthMs, subject, rate }];
}

/** Without tuning parameters, only the load can cause a snapshot. The peers restart for the same reason as in `isolationOf`. */
export function absenceUntilSnapshotOf(stage: Stage): readonly Situation[] {
  const {
    nodes: [subject, ...others],
    crash,
    phaseMs,
    snapshotLoad,
  } = stage;
  if (others.length < 2) return [];
  const load = snapshotLoads[snapshotLoad]!;
  const loadMs = Math.max(load.lengthMs, 4 * phaseMs);
  const fromMs = loadMs + phaseMs;
  const steps = [
    [phaseMs / 4, `${crash} ${subject}`],
    [loadMs, `kill ${others.join(' ')}`],
    [loadMs + restartMs, startOf(others)],
    [fromMs, startOf([subject!])],
  ] as const;
  const common = { name: 'catch-up after many writes', steps, fromMs, lengthMs: fromMs + 1.5 * phaseMs };
  const rate = (1000 * load.ops) / loadMs;
  return [{ ...common, subject: subject!, rate, isHeavy: snapshotLoad > 0, evidence: 'snapshot', restartsPeers: true }];
}

/**
 * A node catches up while it keeps its clients and their sessions. The other nodes restart meanwhile, and so lose the recent writes
 * that they have kept in memory for slow peers. They then send a snapshot, however many of those writes they usually keep.
 */
export function isolationOf({ nodes: [subject, ...others], phaseMs, nemeses }: Stage): readonly Situation[] {
  if (others.length < 2 || !nemeses.includes('partition')) return [];
  const steps = [
    [phaseMs / 2, `isolate ${subject}`],
    [3 * phaseMs, `kill ${others.join(' ')}`],
    [3 * phaseMs + restartMs, startOf(others)],
    [5 * phaseMs, 'heal'],
  ] as const;
  const lengthMs = 7 * phaseMs;
  const rate = (1000 * opsOfLongAbsence) / (5 * phaseMs);
  return [
    {
      name: 'catch-up after an isolation',
      steps,
      fromMs: 5 * phaseMs,
      lengthMs,
      subject: subject!,
      rate,
      restartsPeers: true,
    },
  ];
}

/**
 * A node's disk falls behind its peers, fails one sync, and recovers. A node that survives the error may then have writes in memory
 * that its disk lacks, which only a later restart reveals.
 */
export function diskErrorOf({ crash, phaseMs, nemeses }: Stage, subject: string): readonly Situation[] {
  if (!nemeses.includes('failed-fsync')) return [];
  const { slowFactor, slowLeadMs, intoBurstMs } = diskError;
  const atMs = phaseMs / 4;
  const slowdown = [atMs - slowLeadMs, `slow-disk ${subject} ${slowFactor} times`] as const;
  const steps = [
    ...(nemeses.includes('slow-disk') ? [slowdown] : []),
    [atMs + intoBurstMs, `failed-fsync ${subject}`],
    [atMs + restartMs, 'restore-disks'],
    [atMs + phaseMs, `${crash} ${subject}`],
    [atMs + phaseMs + restartMs, startOf([subject])],
  ] as const;
  const name = 'restart after a disk error';
  return [{ name, steps, fromMs: atMs, lengthMs: 2 * phaseMs, burstsMs: [atMs], isWithoutCrashes: true }];
}

/**
 * Operations run again and again, each on a node of its own if there are enough. They need no crash, because they can break a
 * client's guarantees by themselves.
 *
 * @param round Counts from 0, and decides the period.
 */
export function repeatedOperationsOf({ nodes, operations }: Stage, round: number): readonly Situation[] {
  if (operations.length === 0) return [];
  const { periodsMs, lengthMs, rate } = repetition;
  const periodMs = periodsMs[round % periodsMs.length]!;
  const steps = operations.map(
    (operation, index) =>
      [periodMs + index, `operate ${operation} ${nodes[index % nodes.length]} every ${periodMs} ms`] as const,
  );
  return [{ name: 'repeated operations', steps, fromMs: periodMs, lengthMs, rate, isWithoutCrashes: true }];
}

/** A target option selects other code in the client or the server, which should work without any fault. */
export const loadWithOption = (choice: string): Situation => ({
  name: `option ${choice}`,
  steps: [],
  fromMs: 0,
  lengthMs: 1500,
  rate: repetition.rate,
  isWithoutCrashes: true,
});

/**
 * A short outage falls into a long one, and then the leader fails. The node that has been away longest therefore catches up from
 * one that may have had to catch up itself. The cluster keeps its majority only with five nodes.
 *
 * @param short The node of the short outage. Default: any, and the other node may then return before the leader fails.
 */
export function overlappingOutagesOf(stage: Stage, random: Random, short?: string): Situation {
  const { nodes, crash, phaseMs, hasPrimaries } = stage;
  const brief = short ?? nodes[0]!;
  const [long, other] = nodes.filter((node) => node !== brief) as [string, string];
  const failover = `${crash} ${hasPrimaries ? 'leader' : other}`;
  const later = short !== undefined || random.chance(1, 2) ? [failover, startOf([long])] : [startOf([long]), failover];
  const faults = [`${crash} ${long}`, `${crash} ${brief}`, startOf([brief]), ...later];
  const steps = faults.map((fault, index) => [(0.5 + 1.5 * index) * phaseMs, fault] as const);
  const fromMs = steps.at(-1)![0];
  return { name: 'overlapping outages', steps, fromMs, lengthMs: fromMs + 2 * phaseMs, subject: long };
}
