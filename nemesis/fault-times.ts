/**
 * Decides when faults happen. Each nemesis has a separate random stream, so adding or removing another nemesis does not
 * change its faults, unless the two compete for nodes.
 *
 * Every nemesis injects at least one fault, however short the run. The cluster first serves briefly, so that it has
 * data to lose. Each first fault is then due within one interval, and before half of the time limit. A nemesis retries
 * soon if there is no node to hit, or no running majority that could notice the fault. Until all nemeses have injected
 * a fault, the others yield: none starts a second fault, and a fault that stops the majority ends early. In the last
 * quarter of the run no nemesis waits, because a fault that has not happened by then may be impossible.
 *
 * A fault with a trigger becomes due like any other and then waits for the trigger. Meanwhile the nemesis continues to
 * inject ordinary faults, which may provoke it.
 *
 * In a paced run, pace.ts decides when faults begin and how long they last.
 */

import { once } from '../harness/generators/combinators.ts';
import type { ClusterView, Context, Emission, Generator, OpDraft } from '../harness/generators/generator.ts';
import { askAgainAt, faultDraft } from '../harness/generators/undo-all.ts';
import { type Fault, faultDescriptors } from '../harness/spec/fault.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import { type Random, randomStream } from '../harness/support/random.ts';
import type { Op } from '../history/op.ts';
import { nsPerMs } from '../history/time-units.ts';
import { hasMajority } from './node-selectors.ts';
import { Pace } from './pace.ts';

const nsPerUs = 1_000;

/** How often a paced nemesis asks for its turn if no op completes. */
const pollNs = 50 * nsPerMs;
const retriesMax = 4;

/** Injects one fault. */
export const inject = (fault: Fault): Generator => once(faultDraft(fault));

/** A fault and the nemesis's next state. The following fault is due after `soonMs`, or otherwise after an interval. */
export interface FaultChoice<State> {
  readonly fault: Fault;
  readonly next: State;
  readonly soonMs?: number;
  /** The time that the fault needs to take effect. It extends the interval, up to half of the time limit. */
  readonly lastsMsMin?: number;
}

export interface FaultContext {
  readonly view: ClusterView;
  /** Whether to end the active faults, because another nemesis is waiting to inject its first. */
  readonly mustYield: boolean;
  /** The node that has reached the awaited trigger. If set, the fault must hit this node. */
  readonly atTrigger?: string;
}

export interface FaultPolicy<State> {
  readonly spec: TestSpec;
  /** The name of the nemesis. Its random stream is `nemesis-<name>`. */
  readonly name: string;
  readonly initial: State;
  /** Whether no fault is active, so that the next op starts a new one. */
  isOver(state: State): boolean;
  /**
   * The triggers at which faults may start, and the number of ordinary selectors. All are equally likely. By default,
   * faults start at any time.
   */
  readonly aims?: { readonly triggers: readonly { readonly name: string }[]; readonly others: number };
  /** Whether there is a node to hit. */
  canBegin(view: ClusterView, state: State): boolean;
  /**
   * Chooses the next fault. Each call gets a fresh `random`, so the amount consumed, which may depend on the cluster's
   * state, does not affect later faults.
   */
  choose(state: State, random: Random, situation: FaultContext): FaultChoice<State>;
}

/**
 * Returns an infinite generator of faults. Intervals are uniform from 0 to twice `nemesisIntervalMs`, like Jepsen's
 * stagger.
 */
export function scheduleFaults<State>(options: FaultPolicy<State>): Generator {
  const { spec, name, initial } = options;
  if (spec.paced) return new FaultGenerator(options, initial, 0);
  // A generator must not consume randomness for an op that is discarded, so the first time has a separate stream.
  const random = randomStream(spec.seed, `nemesis-${name}-first`);
  // A scenario may take milliseconds or seconds, so each of several time scales is equally likely.
  if (spec.isScenario)
    return new FaultGenerator(options, initial, chooseTimeNs(random, spec.timeLimitMs / (4 << random.below(7))));
  const warmUpMs = Math.min(1000, spec.timeLimitMs / 5);
  const first = chooseTimeNs(random, Math.min(spec.nemesisIntervalMs, spec.timeLimitMs / 2 - warmUpMs));
  return new FaultGenerator(options, initial, Math.floor(warmUpMs * nsPerMs) + first);
}

/** A scenario's faults keep their pace for this many time limits. */
const denseLimits = 4;

/** The faults of a scenario that waits for minutes become rarer, because each restart of an application is expensive. */
function intervalMsAt({ isScenario, nemesisIntervalMs, timeLimitMs }: TestSpec, timeNs: number): number {
  return isScenario
    ? nemesisIntervalMs * (1 + Math.floor(timeNs / (denseLimits * timeLimitMs * nsPerMs)))
    : nemesisIntervalMs;
}

/** The limit for a short wait, chosen so that all nemeses in sequence take a quarter of the run. */
const soonMsMax = (spec: TestSpec): number => spec.timeLimitMs / (4 * Math.max(1, spec.nemesis.length));

/**
 * Returns a uniform time in [0, boundMs). It uses whole microseconds, or milliseconds above an hour to fit in 32 bits.
 */
function chooseTimeNs(random: Random, boundMs: number): number {
  const unitNs = boundMs > 3_600_000 ? nsPerMs : nsPerUs;
  return random.below(Math.ceil((boundMs * nsPerMs) / unitNs)) * unitNs;
}

/** A no-op that takes no time and is not recorded. */
const noOp: OpDraft = { type: 'sleep', f: 'sleep', value: 0, process: 'nemesis' };

class FaultGenerator<State> implements Generator {
  readonly quietUntil: number | undefined;
  readonly #schedule: FaultPolicy<State>;
  readonly #state: State;
  readonly #dueTime: number;
  /** The trigger that the nemesis is waiting for. */
  readonly #awaited: string | undefined;

  constructor(schedule: FaultPolicy<State>, state: State, dueTime: number, awaited?: string) {
    this.#schedule = schedule;
    this.#state = state;
    this.#dueTime = dueTime;
    this.#awaited = awaited;
    if (awaited === undefined) this.quietUntil = dueTime;
  }

  op(context: Context): Emission {
    const { time, view, idleNemeses } = context;
    const { atTrigger } = view;
    const isTriggered =
      atTrigger !== undefined && this.#awaited !== undefined && atTrigger.triggers.includes(this.#awaited);
    if (this.#awaited !== undefined && !isTriggered) view.awaitTrigger?.(this.#awaited);
    if (time < this.#dueTime && !isTriggered) return [askAgainAt(this.#dueTime), this];
    if (!context.free.includes('nemesis')) return ['pending', this];
    const { spec, name, aims, isOver, canBegin, choose } = this.#schedule;
    const pace = Pace.of(spec, context);
    if (!isTriggered && isOver(this.#state) && pace?.mayInject(name, canBegin(view, this.#state), context) === false) {
      return [askAgainAt(time + pollNs), this];
    }
    const stream = `nemesis-${name}`;
    const random = randomStream(context.stream(stream).uint32(), stream);
    const intervalNs = chooseTimeNs(random, 2 * intervalMsAt(spec, time));
    const soonNs = chooseTimeNs(random, soonMsMax(spec));

    const hasNotInjected = idleNemeses.has(name);
    const othersHaveNotInjected = idleNemeses.size > (hasNotInjected ? 1 : 0);
    const isLate = time >= 0.75 * spec.timeLimitMs * nsPerMs;
    const mustYield = othersHaveNotInjected && !hasNotInjected && !isLate;
    const waitAfter = ({ next, soonMs, lastsMsMin = 0 }: FaultChoice<State>): number => {
      const shortNs = soonMs === undefined ? undefined : Math.floor(Math.min(soonMs, soonMsMax(spec)) * nsPerMs);
      const waitNs = pace?.recordInjection(name, isOver(next), time, random, shortNs) ?? shortNs ?? intervalNs;
      return Math.max(waitNs, Math.floor(Math.min(lastsMsMin, spec.timeLimitMs / 2) * nsPerMs));
    };
    if (isTriggered) {
      const choice = choose(this.#state, random, { view, mustYield: false, atTrigger: atTrigger.node });
      return [faultDraft(choice.fault), new FaultGenerator(this.#schedule, choice.next, time + waitAfter(choice))];
    }
    const waitsForMajority = hasNotInjected && !isLate && !hasMajority(view);
    if (aims !== undefined && aims.triggers.length > 0 && this.#awaited === undefined && isOver(this.#state)) {
      const trigger = aims.triggers[random.below(aims.triggers.length + aims.others)];
      if (trigger !== undefined)
        return [noOp, new FaultGenerator(this.#schedule, this.#state, time + soonNs, trigger.name)];
    }
    if (pace === undefined && isOver(this.#state) && (mustYield || waitsForMajority || !canBegin(view, this.#state))) {
      return [noOp, this.#after(this.#state, time + (hasNotInjected ? soonNs : intervalNs))];
    }
    const mustEnd = !isOver(this.#state) && (mustYield || pace?.isOverdue(name, time) === true);
    let choice = choose(this.#state, random, { view, mustYield: mustEnd });
    // A real cluster without a majority serves nothing, so most paced faults get further chances to spare one.
    let retries = pace !== undefined && aims !== undefined && random.chance(3, 4) ? retriesMax : 0;
    while (retries-- > 0 && !leavesMajority(choice.fault, view))
      choice = choose(this.#state, random, { view, mustYield: mustEnd });
    let waitNs = waitAfter(choice);
    if (pace === undefined && othersHaveNotInjected && !leavesMajority(choice.fault, view))
      waitNs = Math.min(waitNs, soonNs);
    return [faultDraft(choice.fault), this.#after(choice.next, time + waitNs)];
  }

  update(context: Context, event: Op): Generator {
    Pace.of(this.#schedule.spec, context)?.recordChange(event.time);
    return this;
  }

  #after(state: State, dueTime: number): Generator {
    return new FaultGenerator(this.#schedule, state, dueTime, this.#nextAwaited());
  }

  /** Rotates to the next trigger, because the current one may never fire. */
  #nextAwaited(): string | undefined {
    if (this.#awaited === undefined) return undefined;
    const names = (this.#schedule.aims?.triggers ?? []).map(({ name }) => name);
    return names[(names.indexOf(this.#awaited) + 1) % names.length];
  }
}

/** Whether a majority is still running after the fault. */
function leavesMajority(fault: Fault, view: ClusterView): boolean {
  return hasMajority(view, 'nodes' in fault && faultDescriptors.get(fault.f)?.stops ? fault.nodes : []);
}
