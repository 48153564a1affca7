/**
 * Alternative interpretations of an ambiguous history. The user is asked to choose only if an alternative reverses the
 * default interpretation's verdict.
 */
import type { Validity } from '../checkers/checker.ts';
import { orUndefined } from '../harness/support/or-undefined.ts';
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
  readonly condition: string;
  readonly selector: Selector;
  /** Whether it is as likely as the default, so that even an unknown verdict on it makes the result unknown. */
  readonly isEquallyLikely?: boolean;
}

const lockWorkloads = new Set(['mutex', 'owner-mutex', 'lock-ownership']);

/** The eventually consistent workload that has the same ops as each linearizable one. */
const eventualWorkloadOf: ReadonlyMap<string, string> = new Map([
  ['counter', 'pn-counter'],
  ['set', 'g-set'],
]);

const workloadSelector = (workload: string): Selector => ({
  flags: `--workload ${workload}`,
  fields: `workload: '${workload}'`,
});

/** Returns the interpretations that could reverse `valid` for a history whose workload was inferred. Linear. */
export function otherInterpretations(lines: TimeOrder, workload: string, valid: boolean): readonly Interpretation[] {
  const isLock = lockWorkloads.has(workload);
  if (valid && !lines.history.hasExtras) return [];
  const fields = new KeyFields(isLock).add(lines.history).fields.filter((field) => !valid || namesObject(field));
  const interpretations: Interpretation[] = fields.map((field) => ({
    lines: { history: withKeysFrom(lines.history, field) },
    workload,
    condition: `if "${field}" identifies the ${isLock ? 'lock' : 'object'}`,
    selector: { flags: `--key ${field}`, fields: `key: '${field}'` },
  }));
  if (valid) return interpretations;
  const eventualWorkload = eventualWorkloadOf.get(workload);
  if (eventualWorkload !== undefined && hasInferredFinalReads(lines.history)) {
    const condition = 'if it only has to converge (history.edn marks the final reads, but this format does not)';
    interpretations.push({
      lines: { history: lines.history },
      workload: eventualWorkload,
      condition,
      selector: workloadSelector(eventualWorkload),
      isEquallyLikely: true,
    });
  }
  if (workload !== 'queue') return interpretations;
  return [
    ...interpretations,
    { lines, workload: 'unordered-queue', condition: 'in any order', selector: workloadSelector('unordered-queue') },
  ];
}

/** Explains an unknown verdict: the default interpretation gave `valid`, and an alternative gave `otherValid`. */
export function describeAmbiguity(
  workload: string,
  { condition, selector }: Interpretation,
  [valid, otherValid]: readonly [boolean, Validity],
  spelling: keyof Selector,
): string {
  const defaultOption = workloadSelector(workload)[spelling];
  const [first, second] = [valid, otherValid].map((one) => (one === 'unknown' ? one : one ? 'valid' : 'invalid'));
  return `the history is ${first} as a single ${workload}, but ${second} ${condition}: use ${defaultOption} or ${selector[spelling]}`;
}

/** Returns the history sorted by time if it looks like the concatenated logs of several clients. */
export function byTimeIfConcatenated({ history }: TimeOrder, file: string): TimeOrder | undefined {
  if (!isConcatenated(history)) return undefined;
  return orUndefined(() => inTimeOrder(history, file), HistoryError);
}
