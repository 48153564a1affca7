/**
 * Alternative interpretations of an ambiguous history. The user is asked to choose only if an alternative reverses the
 * default interpretation's verdict.
 */
import type { Validity } from '../checkers/checker.ts';
import { inTimeOrder, type TimeOrder } from '../history/by-time.ts';
import { isConcatenated } from '../history/concatenated.ts';
import { KeyFields, namesObject, withKeysFrom } from '../history/keys.ts';
import { HistoryError } from '../history/malformed.ts';
import { hasInferredFinalReads } from './final-reads.ts';

/** How to select an interpretation, on the command line and in the library. */
export interface Selector {
  readonly flags: string;
  readonly fields: string;
}

/** An alternative interpretation of a history. */
export interface Interpretation {
  readonly lines: TimeOrder;
  readonly workload: string;
  /** The phrase that follows "valid" in messages, such as `in any order`. */
  readonly as: string;
  readonly asking: Selector;
  /** Whether it is as likely as the default, so that even an unknown verdict on it makes the result unknown. */
  readonly isEquallyLikely?: boolean;
}

const locks = new Set(['mutex', 'owner-mutex', 'lock-ownership']);

/** The eventually consistent workload that has the same ops as each linearizable one. */
const eventualOf: ReadonlyMap<string, string> = new Map([
  ['counter', 'pn-counter'],
  ['set', 'g-set'],
]);

const named = (workload: string): Selector => ({ flags: `--workload ${workload}`, fields: `workload: '${workload}'` });

/** Returns the interpretations that could reverse `valid` for a history whose workload was inferred. Linear. */
export function otherInterpretations(lines: TimeOrder, workload: string, valid: boolean): readonly Interpretation[] {
  const isLock = locks.has(workload);
  if (valid && !lines.history.hasExtras) return [];
  const fields = new KeyFields(isLock).add(lines.history).fields.filter((field) => !valid || namesObject(field));
  const readings: Interpretation[] = fields.map((field) => ({
    lines: { history: withKeysFrom(lines.history, field) },
    workload,
    as: `if "${field}" identifies the ${isLock ? 'lock' : 'object'}`,
    asking: { flags: `--key ${field}`, fields: `key: '${field}'` },
  }));
  if (valid) return readings;
  const eventual = eventualOf.get(workload);
  if (eventual !== undefined && hasInferredFinalReads(lines.history)) {
    const as = 'if it only has to converge (history.edn marks the final reads, but this format does not)';
    readings.push({
      lines: { history: lines.history },
      workload: eventual,
      as,
      asking: named(eventual),
      isEquallyLikely: true,
    });
  }
  if (workload !== 'queue') return readings;
  return [...readings, { lines, workload: 'unordered-queue', as: 'in any order', asking: named('unordered-queue') }];
}

/** Explains an unknown verdict: the default interpretation gave `valid`, and an alternative gave `other`. */
export function describeAmbiguity(
  workload: string,
  { as, asking }: Interpretation,
  [valid, other]: readonly [boolean, Validity],
  spelling: keyof Selector,
): string {
  const usual = named(workload)[spelling];
  const [first, second] = [valid, other].map((one) => (one === 'unknown' ? one : one ? 'valid' : 'invalid'));
  return `the history is ${first} as a single ${workload}, but ${second} ${as}: use ${usual} or ${asking[spelling]}`;
}

/** Returns the history sorted by time if it looks like the concatenated logs of several clients. */
export function byTimeIfConcatenated({ history }: TimeOrder, file: string): TimeOrder | undefined {
  if (!isConcatenated(history)) return undefined;
  try {
    return inTimeOrder(history, file);
  } catch (error) {
    if (error instanceof HistoryError) return undefined;
    throw error;
  }
}
