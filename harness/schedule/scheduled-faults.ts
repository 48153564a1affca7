/** The faults of a schedule as a nemesis: each at its time, and in the end what undoes them. */
import type { AskedNemesis } from '../../checkers/properties/faults.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { beginsFault, durabilityFaults, type FaultName } from '../fault.ts';
import { nothing } from '../generators/combinators.ts';
import type { Context, Emission, Generator, OpDraft } from '../generators/generator.ts';
import { injection, undoAll, undoing } from '../generators/undo-all.ts';
import { nodeIdsOf, SpecError, type TestSpec } from '../spec.ts';
import { aimed, readTimedFault, type TimedFault, WrongWords } from './fault-words.ts';

/** Where a fault aims at nodes of which there are none, it is tried again after this time. */
const againNs = 10_000_000;

/** What a run does of a schedule; parts are those of a nemesis. */
export interface ScheduledFaults {
  readonly generator: Generator;
  readonly heal: Generator;
  /** Inverses included. */
  readonly faults: readonly FaultName[];
  /** Each kind that the schedule begins must happen. */
  readonly asked: readonly AskedNemesis[];
  /** What nodes are upgraded to. */
  readonly versions: readonly string[];
  /** Of so many nodes at most it loses or changes what was synced. */
  readonly damagedMax: number;
}

/**
 * One fault of a schedule as the spec has it. Throws WrongWords, also where the load is over before it is due; a schedule
 * that has all ops has no other limit.
 */
export function readScheduled(text: string, spec: TestSpec, hasOps = spec.schedule?.ops !== undefined): TimedFault {
  const timed = readTimedFault(text, nodeIdsOf(spec));
  if (hasOps || timed.at < spec.timeLimitMs * nsPerMs) return timed;
  throw new WrongWords(
    0,
    `expected a time before the time limit, ${spec.timeLimitMs / 1000} s, got ${timed.at / 1e9} s`,
  );
}

/** Throws a SpecError that names the fault with wrong words. */
export function scheduledFaults(spec: TestSpec): ScheduledFaults | undefined {
  if (spec.schedule === undefined) return undefined;
  const timed = spec.schedule.faults
    .map((text) => {
      try {
        return readScheduled(text, spec);
      } catch (error) {
        if (!(error instanceof WrongWords)) throw error;
        throw new SpecError(`the schedule says "${text}": ${error.message}`);
      }
    })
    // What is due at the same time keeps its order.
    .sort((a, b) => a.at - b.at);
  const begun = [...new Set(timed.map(({ fault }) => fault.f))].filter(beginsFault);
  const undone = undoing(begun);
  return {
    generator: timed.length === 0 ? nothing : new Timetable(timed, 0),
    heal: undoAll(undone, nodeIdsOf(spec)),
    faults: [...new Set([...timed.map(({ fault }) => fault.f), ...undone])],
    asked: begun.map((f) => ({ name: f, faults: [f] })),
    damagedMax: countDamaged(timed, nodeIdsOf(spec)),
    versions: timed.flatMap(({ fault }) => ('to' in fault && fault.to !== undefined ? [fault.to] : [])),
  };
}

/** The leader may be another node each time, and all may be primaries. */
function countDamaged(timed: readonly TimedFault[], nodeIds: readonly string[]): number {
  const hit = timed.flatMap(({ fault }) => (durabilityFaults.has(fault.f) && 'nodes' in fault ? fault.nodes : []));
  const aims = hit.filter((name) => !nodeIds.includes(name));
  const named = nodeIds.filter((id) => hit.includes(id));
  return aims.every((aim) => aim === 'leader') ? named.length + aims.length : nodeIds.length;
}

const askAgainAt = (time: number): OpDraft => ({ type: 'sleep', f: 'sleep', value: 0, process: 'nemesis', time });

/**
 * Each fault at its time. One that aims at a leader while there is none waits for it, until the next fault is due.
 */
class Timetable implements Generator {
  readonly #timed: readonly TimedFault[];
  readonly #next: number;
  readonly quietUntil: number;

  constructor(timed: readonly TimedFault[], next: number) {
    this.#timed = timed;
    this.#next = next;
    this.quietUntil = timed[next]?.at ?? 0;
  }

  op(context: Context): Emission {
    for (let i = this.#next; i < this.#timed.length; i++) {
      const { at, fault } = this.#timed[i] as TimedFault;
      if (at > context.time) return [askAgainAt(at), this];
      if (!context.free.includes('nemesis')) return ['pending', this];
      const now = aimed(fault, context.view);
      if (now !== undefined) return [injection(now), new Timetable(this.#timed, i + 1)];
      const nextAt = this.#timed[i + 1]?.at ?? Number.POSITIVE_INFINITY;
      if (nextAt > context.time) return [askAgainAt(Math.min(context.time + againNs, nextAt)), this];
    }
    return null;
  }

  update(): Generator {
    return this;
  }
}
