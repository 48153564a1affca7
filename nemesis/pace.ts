/**
 * Paces the faults of a real cluster, which needs seconds to recover and tests nothing while it is unavailable.
 *
 * The nemeses take turns. A fault lasts long enough for a failover. The next one waits until all faults have ended, an op
 * has succeeded, and the cluster has served for a while. One fault in four starts a burst instead: the next fault strikes
 * while it lasts, or right after it. No wait is unbounded, so a cluster that never recovers still gets every kind of fault.
 */
import type { Context } from '../harness/generators/generator.ts';
import { specOptions } from '../harness/options/spec-options.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import type { Random } from '../harness/support/random.ts';
import { nsPerMs } from '../history/time-units.ts';
import { hasMajority } from './node-selectors.ts';

/** A known failover time replaces the nemesis interval with this multiple of itself, so that a fault outlasts it by a third. */
const failoversPerInterval = 3;

/** Durations, as percentages of the interval. */
const faultPercentRange = [45, 60] as const;
const calmPercentRange = [20, 40] as const;
const recoveryWaitPercentMax = 100;
const turnPercentMax = 150;

/** Every nemesis gets its first turn within this share of the time limit. */
const firstTurnsShare = 0.7;

/** Generators are immutable, so the state that the nemeses of a run share is keyed by the run's cluster. */
const paces = new WeakMap<object, Pace>();

export class Pace {
  readonly #spec: TestSpec;
  readonly #intervalMs: number;
  /** The nemeses that want to inject a fault and have a node to hit. */
  readonly #queue = new Set<string>();
  /** The time of each nemesis's latest turn. */
  readonly #turns = new Map<string, number>();
  /** The time at which each nemesis with an active fault began its turn. */
  readonly #active = new Map<string, number>();
  #lastTurn = 0;
  #lastChange = 0;
  /** The first successful op since the last change. */
  #servedAt = Number.POSITIVE_INFINITY;
  #burstAt = Number.POSITIVE_INFINITY;
  #calmNs: number;

  private constructor(spec: TestSpec) {
    this.#spec = spec;
    const { failoverMs } = specOptions(spec);
    this.#intervalMs =
      failoverMs === undefined
        ? spec.nemesisIntervalMs
        : Math.min(failoversPerInterval * failoverMs, spec.timeLimitMs / 2);
    this.#calmNs = this.#percentToNs(calmPercentRange[0]);
  }

  /** Returns undefined unless the run is paced. */
  static of(spec: TestSpec, { view }: Context): Pace | undefined {
    if (spec.paced !== true) return undefined;
    if (!paces.has(view)) paces.set(view, new Pace(spec));
    return paces.get(view);
  }

  /** Records a line of any nemesis. */
  recordChange(time: number): void {
    this.#lastChange = time;
    this.#servedAt = Number.POSITIVE_INFINITY;
  }

  /** Whether a nemesis without an active fault may inject one now. The one that has waited longest goes first. */
  mayInject(name: string, hasNodeToHit: boolean, { time, view, lastOkTime = 0 }: Context): boolean {
    if (lastOkTime > this.#lastChange) this.#servedAt = Math.min(this.#servedAt, lastOkTime);
    if (hasNodeToHit) this.#queue.add(name);
    else this.#queue.delete(name);
    const [first] = [...this.#queue].sort((a, b) => (this.#turns.get(a) ?? -1) - (this.#turns.get(b) ?? -1));
    if (first !== name) return false;
    const isCalm = this.#active.size === 0 && time >= this.#servedAt + this.#calmNs && hasMajority(view);
    return isCalm || time >= Math.min(this.#burstAt, this.#deadline());
  }

  /** Whether the nemesis must end its faults, because its turn has lasted long enough. */
  isOverdue(name: string, time: number): boolean {
    return time - (this.#active.get(name) ?? time) >= this.#percentToNs(faultPercentRange[1]);
  }

  /**
   * Records a fault or an inverse, and returns the nanoseconds until the nemesis's next step.
   *
   * @param soonNs the short wait that the nemesis asks for, as before a quick restart
   */
  recordInjection(name: string, isOver: boolean, time: number, random: Random, soonNs: number | undefined): number {
    const durationNs = this.#percentToNs(random.between(...faultPercentRange));
    let waitNs = soonNs ?? Math.floor(durationNs / 2);
    if (!this.#active.has(name)) {
      const isBurst = random.chance(1, 4);
      // The first fault of each kind always lasts.
      if (!isBurst || !this.#turns.has(name)) waitNs = durationNs;
      this.#burstAt = isBurst ? time + (waitNs * random.below(100)) / 100 : Number.POSITIVE_INFINITY;
      this.#calmNs = this.#percentToNs(random.between(...calmPercentRange));
      this.#lastTurn = time;
      this.#queue.delete(name);
      this.#turns.set(name, time);
      this.#active.set(name, time);
    }
    if (isOver) this.#active.delete(name);
    return isOver ? 0 : waitNs;
  }

  /** The time at which the next fault strikes even if the cluster has not recovered. */
  #deadline(): number {
    // A restart may take much longer than a failover.
    const patienceMs = Math.max(this.#intervalMs, this.#spec.nemesisIntervalMs);
    const deadline =
      this.#active.size === 0
        ? this.#lastChange + this.#percentToNs(recoveryWaitPercentMax, patienceMs)
        : this.#lastTurn + this.#percentToNs(turnPercentMax, patienceMs);
    const withoutTurn = [...this.#queue].filter((name) => !this.#turns.has(name)).length;
    if (withoutTurn === 0) return deadline;
    const leftNs = firstTurnsShare * this.#spec.timeLimitMs * nsPerMs - this.#lastTurn;
    return Math.min(deadline, this.#lastTurn + leftNs / withoutTurn);
  }

  #percentToNs(percent: number, ofMs = this.#intervalMs): number {
    return Math.floor((ofMs * nsPerMs * percent) / 100);
  }
}
