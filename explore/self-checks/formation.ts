/**
 * Finds out how long after its set-up a simulated cluster first survives the loss of its leader. Many serve at once, but admit
 * their followers as voters only later. Faults before that time would test a single server.
 *
 * One run suffices for a cluster that survives at once. Otherwise a run with the longest wait shows whether it ever does, and a
 * binary search finds the shortest wait.
 */

import { withOptions } from '../../harness/options/spec-options.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { displayMs } from '../../history/display.ts';
import type { Job, JobReport } from '../runs/job.ts';
import type { Takeover } from '../runs/takeover.ts';
import { replicaIdsOf } from '../space/cluster-sizes.ts';
import { allowedNemesesOf, type SearchSpace } from '../space/settings.ts';
import { experimentOf, type SelfCheck, type SelfCheckGap } from './self-check.ts';

/** The result of the experiment, if the cluster has survived. */
export interface Formation {
  /** The shortest tested wait between the set-up and the load after which it survived the loss of its leader. */
  readonly survivesAfterMs: number;
  /** The `--formation` of most later runs, which adds a margin. */
  readonly formationMs: number;
  /** `leader`, or the name of the first node if no leader was known. */
  readonly lostNode: string;
  /** The time from that loss until another node acknowledged a write. */
  readonly takeoverMs: number;
}

const waitsMs = [0, 2000, 4000, 8000, 16_000, 32_000] as const;

/** The time that the other nodes get to take over. The longer one outlasts the common timeout of 30 s. */
const outageMs = { usual: 6000, longest: 45_000 };

/** The load shows the leader before the fault is due. */
const faultAtMs = 1000;
const opsPerRun = 140;

/** The default would leave no time for another op in the usual outage. */
const briefOpTimeoutMs = 1000;

/** The time to form differs from run to run. */
const waitFactor = 1.5;

/** The faults that take a node away, by nemesis, in the order of preference. */
const losses = { kill: 'kill', pause: 'pause', partition: 'isolate' } as const;

interface Attempt {
  /** An index of `waitsMs`. */
  readonly wait: number;
  readonly outageMs: number;
}

export class FormationExperiment implements SelfCheck {
  readonly #spaceOf: () => SearchSpace;
  readonly #started: (spec: TestSpec) => TestSpec;
  #next: Attempt | undefined = { wait: 0, outageMs: outageMs.usual };
  /** Cleared if a run has had no known leader. The first node is then lost, because most clusters grow from it. */
  #findsLeader = true;
  /** The longest wait that was too short, even with enough time to take over. */
  #tooShort = -1;
  #survived: (Pick<Formation, 'takeoverMs' | 'lostNode'> & { readonly wait: number }) | undefined;
  #failed: { readonly spec: TestSpec; readonly lostNode: string } | undefined;
  #inconclusive: { readonly spec: TestSpec; readonly why: string } | undefined;

  /**
   * @param spaceOf Returns the search space with what the runs have shown so far.
   * @param started Gives a run the warm-up that the nodes need.
   */
  constructor(spaceOf: () => SearchSpace, started: (spec: TestSpec) => TestSpec) {
    this.#spaceOf = spaceOf;
    this.#started = started;
  }

  get job(): Job | undefined {
    const space = this.#spaceOf();
    const { base, fixed } = space;
    const loss = lossOf(space);
    if (this.#next === undefined || loss === undefined) return undefined;
    const node = this.#nodeToLose;
    const { workload, seed } = base;
    const timeLimitMs = faultAtMs + this.#next.outageMs;
    const isBrief = this.#next.outageMs === outageMs.usual && !fixed.has('opTimeoutMs');
    const opTimeoutMs = isBrief ? briefOpTimeoutMs : base.opTimeoutMs;
    const load = { workload, seed, rate: Math.ceil((1000 * opsPerRun) / timeLimitMs), timeLimitMs, opTimeoutMs };
    const spec = this.#started(experimentOf(base, load, [`at ${faultAtMs / 1000} s ${loss} ${node}`]));
    const formationMs = waitsMs[this.#next.wait] || undefined;
    return { spec: withOptions(spec, { formationMs }), runs: 1, before: 0, timesTakeover: true };
  }

  get #nodeToLose(): string {
    const space = this.#spaceOf();
    return space.hasPrimaries && this.#findsLeader ? 'leader' : replicaIdsOf(space, space.base.nodes)[0]!;
  }

  record({ spec }: Job, { takeover, abort }: JobReport): void {
    if (takeover !== undefined) this.#next = this.#after(this.#next!, takeover, spec);
    else if (this.#findsLeader && abort === undefined) this.#findsLeader = false;
    else {
      this.#next = undefined;
      this.#inconclusive = { spec, why: abort?.reason ?? 'Its fault was not injected.' };
    }
  }

  #after(attempt: Attempt, { lostNode, afterMs }: Takeover, spec: TestSpec): Attempt | undefined {
    const { wait } = attempt;
    if (afterMs !== undefined) {
      this.#survived = { wait, takeoverMs: afterMs, lostNode: this.#nodeToLose };
    } else if (this.#survived !== undefined) {
      this.#tooShort = wait;
    } else if (wait === 0) {
      return { wait: waitsMs.length - 1, outageMs: outageMs.longest };
    } else {
      this.#failed = { spec, lostNode };
      return undefined;
    }
    const neededMs = Math.min(outageMs.longest, Math.max(outageMs.usual, 2 * this.#survived.takeoverMs));
    // The first attempt may have failed only because it was too brief.
    if (neededMs === outageMs.usual && this.#survived.wait > 0) this.#tooShort = Math.max(0, this.#tooShort);
    const middle = Math.floor((this.#tooShort + this.#survived.wait) / 2);
    return middle > this.#tooShort ? { wait: middle, outageMs: neededMs } : undefined;
  }

  /** Undefined until the experiment is complete. */
  get result(): Formation | undefined {
    if (this.#next !== undefined || this.#survived === undefined) return undefined;
    const { wait, ...takeover } = this.#survived;
    return { survivesAfterMs: waitsMs[wait]!, formationMs: waitFactor * waitsMs[wait]!, ...takeover };
  }

  get gaps(): readonly SelfCheckGap[] {
    if (this.#inconclusive !== undefined && this.#survived === undefined) {
      const { spec, why } = this.#inconclusive;
      const reason = 'the experiment that takes a node away had no result, so the cluster may not have formed in time';
      return [{ code: 'formation-inconclusive', subjects: [], reason, example: why, remedy: 'Repeat its run.', spec }];
    }
    if (this.#failed === undefined) return [];
    const { spec, lostNode } = this.#failed;
    return [
      {
        code: 'no-failover',
        subjects: [lostNode],
        reason: 'the cluster did not survive the loss of one node, so the search has not tested a failover',
        example: `${lostNode} was lost ${displayMs(waitsMs.at(-1)! + faultAtMs)} after the set-up, and no write was acknowledged in the next ${displayMs(outageMs.longest)}.`,
        remedy: 'If it should fail over, check that the other nodes have joined and may take over.',
        caveat: 'the cluster never failed over',
        spec,
      },
    ];
  }
}

/** Returns the fault with which to take the leader away, or undefined if the experiment does not apply. */
function lossOf(space: SearchSpace): string | undefined {
  const { base, isReplicated, hasOwnLoad } = space;
  const hasFixedRun = base.isScenario || base.schedule !== undefined || hasOwnLoad;
  if (!isReplicated || hasFixedRun || replicaIdsOf(space, base.nodes).length < 2) return undefined;
  const allowed = allowedNemesesOf(space).map((name) => (name === 'lose-unfsynced' ? 'kill' : name));
  return Object.entries(losses).find(([nemesis]) => allowed.includes(nemesis))?.[1];
}
