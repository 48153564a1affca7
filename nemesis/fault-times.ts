/**
 * When faults happen. Each nemesis has a schedule with a random stream of its own, so that its faults stay what and
 * when they are, whichever others run beside it, as long as they do not compete for nodes.
 *
 * Every nemesis begins a fault, however short the run. The cluster serves for a moment first, so that there is
 * something to lose; then the first fault of each is due within one interval, and before half of the time limit. A
 * nemesis that has to wait, because there is nothing to hit or no majority that could notice, tries again soon. Until
 * every nemesis has begun a fault, the others make room: none begins a second one, and what leaves no majority running
 * ends soon. In the last quarter of the time none waits any more: what has not happened by then may be impossible.
 *
 * A fault that is to begin at a moment is due as all others, and then waits for it. While the moment does not come, the
 * nemesis goes on as if it did not wait, which may bring it about.
 */

import type { Fault, FaultName } from '../harness/fault.ts';
import { once } from '../harness/generators/combinators.ts';
import type { ClusterView, Context, Emission, Generator, OpDraft } from '../harness/generators/generator.ts';
import { injection } from '../harness/generators/undo-all.ts';
import { type Random, randomStream } from '../harness/random.ts';
import type { TestSpec } from '../harness/spec.ts';
import { nsPerMs } from '../history/time-units.ts';
import { hasMajority, majorityOf, running } from './node-selectors.ts';

const nsPerUs = 1_000;

/** Injects one fault, once. */
export const inject = (fault: Fault): Generator => once(injection(fault));

/** A fault, what is known from then on, and when the next one is due: in `soonMs`, else after an interval. */
export interface Drawn<State> {
  readonly fault: Fault;
  readonly next: State;
  readonly soonMs?: number;
}

export interface Situation {
  readonly view: ClusterView;
  /** Another nemesis waits for its first fault: what lasts is to end. */
  readonly makesRoom: boolean;
  /** The node that is at a moment that this nemesis waits for: the fault is to begin, and to hit it. */
  readonly atMoment?: string;
}

export interface Schedule<State> {
  readonly spec: TestSpec;
  /** The name of the nemesis; that of its random stream is `nemesis-<name>`. */
  readonly name: string;
  readonly initial: State;
  /** Whether nothing of it lasts, so that what comes next begins a fault. */
  isOver(state: State): boolean;
  /**
   * The moments at which faults may begin, and how many other aims there are, each as likely. Left out: there are none,
   * and faults begin at any time.
   */
  readonly aims?: { readonly moments: readonly { readonly name: string }[]; readonly others: number };
  /** Whether there is anything to hit. */
  canBegin(view: ClusterView, state: State): boolean;
  /**
   * Decides on the next fault. `random` is fresh for each: how much is drawn from it, which may depend on what the
   * cluster looks like, changes nothing about when and what the later ones are.
   */
  draw(state: State, random: Random, situation: Situation): Drawn<State>;
}

/** Faults without end. Intervals are uniform between 0 and twice spec.nemesisIntervalMs, as with Jepsen's stagger. */
export function schedule<State>(options: Schedule<State>): Generator {
  const { spec, name, initial } = options;
  // Asking a generator must not draw unless the op is taken: so the first time has a stream of its own.
  const random = randomStream(spec.seed, `nemesis-${name}-first`);
  const calmMs = Math.min(1000, spec.timeLimitMs / 5);
  const first = drawTimeNs(random, Math.min(spec.nemesisIntervalMs, spec.timeLimitMs / 2 - calmMs));
  return new Scheduled(options, initial, Math.floor(calmMs * nsPerMs) + first);
}

/** What ends soon ends within this time: all nemeses, one after the other, take a quarter of the time limit. */
const soonMsMax = (spec: TestSpec): number => spec.timeLimitMs / (4 * Math.max(1, spec.nemesis.length));

/** Uniform in [0, boundMs), in whole microseconds; above an hour, of which there are too many, in milliseconds. */
function drawTimeNs(random: Random, boundMs: number): number {
  const unitNs = boundMs > 3_600_000 ? nsPerMs : nsPerUs;
  return random.below(Math.ceil((boundMs * nsPerMs) / unitNs)) * unitNs;
}

const askAgainAt = (time: number): OpDraft => ({ type: 'sleep', f: 'sleep', value: 0, process: 'nemesis', time });

/** Takes no time, and leaves no line in the history. */
const pass: OpDraft = { type: 'sleep', f: 'sleep', value: 0, process: 'nemesis' };

class Scheduled<State> implements Generator {
  readonly quietUntil: number | undefined;
  readonly #schedule: Schedule<State>;
  readonly #state: State;
  readonly #dueTime: number;
  /** The moment that it waits for. */
  readonly #awaited: string | undefined;

  constructor(schedule: Schedule<State>, state: State, dueTime: number, awaited?: string) {
    this.#schedule = schedule;
    this.#state = state;
    this.#dueTime = dueTime;
    this.#awaited = awaited;
    if (awaited === undefined) this.quietUntil = dueTime;
  }

  op(context: Context): Emission {
    const { time, view, idleNemeses } = context;
    const { atMoment } = view;
    const hasCome = atMoment !== undefined && this.#awaited !== undefined && atMoment.moments.includes(this.#awaited);
    if (time < this.#dueTime && !hasCome) return [askAgainAt(this.#dueTime), this];
    if (!context.free.includes('nemesis')) return ['pending', this];
    const { spec, name, aims, isOver, canBegin, draw } = this.#schedule;
    const stream = `nemesis-${name}`;
    const random = randomStream(context.stream(stream).uint32(), stream);
    const intervalNs = drawTimeNs(random, 2 * spec.nemesisIntervalMs);
    const soonNs = drawTimeNs(random, soonMsMax(spec));

    const isIdle = idleNemeses.has(name);
    const othersAreIdle = idleNemeses.size > (isIdle ? 1 : 0);
    const isLate = time >= 0.75 * spec.timeLimitMs * nsPerMs;
    const makesRoom = othersAreIdle && !isIdle && !isLate;
    if (hasCome) {
      const { fault, next, soonMs } = draw(this.#state, random, { view, makesRoom: false, atMoment: atMoment.node });
      const waitNs = soonMs === undefined ? intervalNs : Math.floor(Math.min(soonMs, soonMsMax(spec)) * nsPerMs);
      return [injection(fault), new Scheduled(this.#schedule, next, time + waitNs)];
    }
    const waits = isIdle && !isLate && !hasMajority(view);
    if (aims !== undefined && aims.moments.length > 0 && this.#awaited === undefined && isOver(this.#state)) {
      const moment = aims.moments[random.below(aims.moments.length + aims.others)];
      if (moment !== undefined) return [pass, new Scheduled(this.#schedule, this.#state, time + soonNs, moment.name)];
    }
    if (isOver(this.#state) && (makesRoom || waits || !canBegin(view, this.#state))) {
      return [pass, this.#after(this.#state, time + (isIdle ? soonNs : intervalNs))];
    }
    const { fault, next, soonMs } = draw(this.#state, random, { view, makesRoom });
    let waitNs = soonMs === undefined ? intervalNs : Math.floor(Math.min(soonMs, soonMsMax(spec)) * nsPerMs);
    if (othersAreIdle && !leavesMajority(fault, view)) waitNs = Math.min(waitNs, soonNs);
    return [injection(fault), this.#after(next, time + waitNs)];
  }

  update(): Generator {
    return this;
  }

  #after(state: State, dueTime: number): Generator {
    return new Scheduled(this.#schedule, state, dueTime, this.#nextAwaited());
  }

  /** What has not come may never come: another moment has its turn. */
  #nextAwaited(): string | undefined {
    if (this.#awaited === undefined) return undefined;
    const names = (this.#schedule.aims?.moments ?? []).map(({ name }) => name);
    return names[(names.indexOf(this.#awaited) + 1) % names.length];
  }
}

/** Of nodes that a fault of these has hit, none can be counted on. */
const stopping: ReadonlySet<FaultName> = new Set<FaultName>([
  'kill',
  'pause',
  'lose-unfsynced',
  'torn-write',
  'eio',
  'enospc',
  'failed-fsync',
]);

/** Whether a majority runs once the fault has begun. */
function leavesMajority(fault: Fault, view: ClusterView): boolean {
  const hit = 'nodes' in fault && stopping.has(fault.f) ? fault.nodes : [];
  return running(view).filter((node) => !hit.includes(node)).length >= majorityOf(view.nodeIds.length);
}
