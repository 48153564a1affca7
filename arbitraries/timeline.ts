/**
 * Schedules client requests and responses in integer ticks. Events on the same tick are ordered by plan and then by
 * part, so plans without delays run sequentially. Shrinking converges on that case.
 */
import fc from 'fast-check';
import { History } from '../history/history.ts';
import type { Op } from '../history/op.ts';
import type { Value } from '../history/value.ts';
import { withReadableText } from './readable.ts';

/** How an op ends for its client: with a response, with a timeout (`info`), or with no completion at all. */
export type Ending = 'answer' | 'timeout' | 'nothing';

/** The timing of one op from its client's point of view, in ticks. */
export interface OpTiming {
  /** The zero-based client index. */
  readonly client: number;
  /** How long the client is idle before it invokes the op. */
  readonly wait: number;
  readonly ending: Ending;
  /** The time from the invocation until the response, timeout, or crash. */
  readonly duration: number;
}

export interface OpInterval {
  /** The client's process number, which increases by the number of clients after each op without a response. */
  readonly process: number;
  readonly invoked: number;
  readonly ended: number;
}

/** Computes when each op starts and ends. A client's ops run sequentially in the given order. */
export function intervalsOf(timings: readonly OpTiming[], clients: number): OpInterval[] {
  const idleSince = new Map<number, number>();
  const processes = new Map<number, number>();
  return timings.map(({ client, wait, duration, ending }) => {
    const process = processes.get(client) ?? client;
    const invoked = (idleSince.get(client) ?? 0) + wait;
    const ended = invoked + duration;
    idleSince.set(client, ended);
    processes.set(client, ending === 'answer' ? process : process + clients);
    return { process, invoked, ended };
  });
}

/** One step of a plan and its tick. The parts of a plan are numbered chronologically. */
export interface PlanStep {
  readonly tick: number;
  readonly plan: number;
  readonly part: number;
}

/** Sorts chronologically, breaking ties by plan and then by part. */
export const chronologically = <Each extends PlanStep>(steps: readonly Each[]): Each[] =>
  [...steps].sort((a, b) => a.tick - b.tick || a.plan - b.plan || a.part - b.part);

/** The contents of an op's history entries. */
export interface OpContents {
  readonly f: string;
  readonly key?: Value;
  readonly input: Value;
  /** The completion to record if the client gets a response. */
  readonly completion: { readonly type: 'ok' | 'fail'; readonly value: Value; readonly error?: Value };
}

const nsPerLine = 1_000_000;

/** Builds a history with one entry per millisecond, which fast-check prints readably. */
export function historyOf(
  timings: readonly OpTiming[],
  intervals: readonly OpInterval[],
  contents: readonly OpContents[],
): History {
  const steps: PlanStep[] = timings.flatMap(({ ending }, plan) => {
    const { invoked, ended } = intervals[plan]!;
    const invocation = { tick: invoked, plan, part: 0 };
    return ending === 'nothing' ? [invocation] : [invocation, { tick: ended, plan, part: 1 }];
  });
  return withReadableText(
    History.from(
      chronologically(steps).map(({ plan, part }, index): Op => {
        const { f, key, input, completion } = contents[plan]!;
        const line = { index, time: index * nsPerLine, process: intervals[plan]!.process, f };
        const keyField = key === undefined ? {} : { key };
        if (part === 0) return { ...line, ...keyField, type: 'invoke', value: input };
        if (timings[plan]!.ending === 'timeout')
          return { ...line, ...keyField, type: 'info', value: input, error: 'timeout' };
        return { ...line, ...keyField, ...completion };
      }),
    ),
  );
}

/** A delay of 0 to `max` ticks: 0 about half of the time, otherwise uniform. Shrinks to 0. */
export const delay = (max: number): fc.Arbitrary<number> =>
  fc.nat({ max: 2 * max }).map((sample) => Math.max(0, sample - max));

/** True with the given probability, in percent. Shrinks to false. */
export const chance = (percent: number): fc.Arbitrary<boolean> =>
  fc.nat({ max: 99 }).map((sample) => sample >= 100 - percent);

/** Loses the response in `crashPercent` percent of cases; a quarter of those get no completion. Shrinks to `completion`. */
export const endings = (crashPercent: number): fc.Arbitrary<Ending> =>
  fc.nat({ max: 399 }).map((sample) => {
    const crashSample = sample - (400 - 4 * crashPercent);
    return crashSample < 0 ? 'answer' : crashSample < 3 * crashPercent ? 'timeout' : 'nothing';
  });
