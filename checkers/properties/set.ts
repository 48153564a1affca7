/**
 * Checks a set that is read at the end of the run (Jepsen, checker.clj, `set`). Each final read must contain every
 * element that was acknowledged before it began, and no element that was never added or whose add failed.
 */
import { plural } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import { elementsIn, formatValue, type Json, type Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { RETURNED } from '../models/calls.ts';
import { ValueNumbers } from '../models/value-numbers.ts';
import { listedElements, originOf } from './elements.ts';
import { checkFinalRound, readerOf, unknownIfUnread, withFailedReadersNote } from './final-round.ts';
import { Findings } from './findings.ts';
import {
  checkObjects,
  type ObjectCalls,
  type ObjectsVerdict,
  type ObjectVerdict,
  verdictFrom,
} from './object-checker.ts';
import type { Property } from './property.ts';
import { isStillGrowing, pendingElementsReason, stillGrowingReason } from './still-growing.ts';
import { expectCalls, Untested, unexpectedResult } from './uncheckable-ops.ts';

/** Lists of elements are truncated to 100 entries. */
export interface SetVerdict extends ObjectVerdict {
  /** Distinct elements whose add did not fail. */
  readonly attemptCount: number;
  /** Distinct elements whose add was ok. */
  readonly acknowledgedCount: number;
  /** Distinct elements of the final read that a client tried to add. */
  readonly okCount: number;
  /** Elements that were acknowledged before the final read began but are missing from it. */
  readonly lostCount: number;
  readonly lost: readonly Json[];
  /** Elements in the final read that were never added or whose adds failed. */
  readonly unexpectedCount: number;
  readonly unexpected: readonly Json[];
  /** Elements in the final read whose adds crashed. */
  readonly recoveredCount: number;
  readonly recovered: readonly Json[];
  /** Elements that the final read has more often than they were added. By default they cause a warning. */
  readonly duplicatedCount: number;
  readonly duplicated: readonly Json[];
}

/** How the checker treats elements that a final read lacks or repeats. */
export interface SetRules {
  readonly loss: 'forbidden' | 'allowed';
  readonly duplicates: 'forbidden' | 'allowed' | 'warning';
  /** The reason why missing elements may still arrive. They then make the verdict unknown. */
  readonly pending: string | undefined;
}

/**
 * Every final read must pass; see finalRound. If the history ends in adds, the last read to complete is checked. Without
 * a read the verdict is unknown. Takes time linear in the ops and in what was read.
 */
export function checkSet(
  history: History,
  rulesFor = (_round: readonly number[]): SetRules => ({
    loss: 'forbidden',
    duplicates: 'warning',
    pending: isStillGrowing(history) ? stillGrowingReason : undefined,
  }),
): ObjectsVerdict<SetVerdict> {
  return checkFinalRound(history, (round) => {
    const finalReadLines = new Set(round);
    const rules = rulesFor(round);
    const verdict =
      unknownIfUnread(history, round) ??
      checkObjects(history, (object) => checkFinalReads(object, finalReadLines, rules));
    return withFailedReadersNote(history, round, verdict);
  });
}

export const set: Checker = { name: 'set', check: (history) => checkSet(history) };

export const finalSetProperty: Property = {
  name: 'final-set',
  summary: 'A set with a final read, which must contain every added element and nothing unexpected.',
  fs: ['add', 'read'],
  checker: () => set,
  checkedFor: 'lost elements',
  ifValid: ['no acknowledged element lost', 'lostCount'],
};

const NONE = -1;

function checkFinalReads(object: ObjectCalls, finalReadLines: ReadonlySet<number>, rules: SetRules): SetVerdict {
  const { calls } = object;
  expectCalls(calls, 'set', ['add', 'read']);
  const reads = [...calls.f.keys()]
    .filter((call) => calls.f[call] === 'read' && calls.fate[call] === RETURNED)
    .sort((a, b) => calls.completion[b]! - calls.completion[a]!);
  if (reads.length === 0) throw new Untested('the set was never read');
  let worst = checkRead(object, reads[0]!, rules);
  for (const read of reads.slice(1).filter((call) => finalReadLines.has(calls.invocation[call]!))) {
    if (worst.valid === false) break;
    const other = checkRead(object, read, rules);
    const isWorse = worst.valid === true && (other.valid !== true || other.duplicatedCount > worst.duplicatedCount);
    if (isWorse || other.valid === false) worst = other;
  }
  return worst;
}

function checkRead(object: ObjectCalls, finalRead: number, rules: SetRules): SetVerdict {
  const { history, calls } = object;
  const elements = new ValueNumbers();
  const values: Value[] = [];
  /** For each element, the first add that did not fail, and the first one to return. */
  const addOf: number[] = [];
  const returnedAddOf: number[] = [];
  const addCountOf: number[] = [];
  for (let call = 0; call < calls.length; call++) {
    const isReturned = calls.fate[call] === RETURNED;
    if (calls.f[call] === 'read') continue;
    const element = elements.of(calls.input[call]!);
    if (element === values.length) {
      values.push(calls.input[call]!);
      addOf.push(call);
      returnedAddOf.push(NONE);
    }
    addCountOf[element] = (addCountOf[element] ?? 0) + 1;
    const earliestAdd = returnedAddOf[element]!;
    if (isReturned && (earliestAdd === NONE || calls.completion[call]! < calls.completion[earliestAdd]!)) {
      returnedAddOf[element] = call;
    }
  }
  const read = elementsIn(calls.output[finalRead]!);
  if (read === undefined) unexpectedResult(calls, finalRead, 'a list or a set of all elements');

  const attemptCount = values.length;
  const readBegan = calls.invocation[finalRead]!;
  const readEnded = calls.completion[finalRead]!;
  const findings = new Findings();
  const unexpected: Value[] = [];
  const recovered: Value[] = [];
  const duplicated: Value[] = [];
  const timesRead = new Uint32Array(attemptCount + read.length);
  let okCount = 0;
  for (const value of read) {
    const element = elements.of(value);
    const times = ++timesRead[element]!;
    if (times === (addCountOf[element] ?? 1) + 1) duplicated.push(value);
    if (times > 1) continue;
    const wasAdded = element < attemptCount && calls.invocation[addOf[element]!]! < readEnded;
    if (wasAdded) {
      okCount++;
      if (returnedAddOf[element] === NONE) recovered.push(value);
      continue;
    }
    unexpected.push(value);
    findings.add('unexpected', () => {
      const add = element < attemptCount ? calls.invocation[addOf[element]!]! : NONE;
      const origin = originOf(object, 'add', value);
      const cause = add === NONE ? origin.clause : `its add began later, ${formatWhen(history, add)}`;
      return {
        ...(add === NONE && origin.variant !== undefined && { variant: origin.variant }),
        lines: [readBegan, readEnded, add, ...origin.lines],
        sentence: `The final read ${formatWhen(history, readEnded)} returned ${formatValue(value)}, but ${cause}.`,
      };
    });
  }

  for (const value of rules.duplicates === 'forbidden' ? duplicated : []) {
    const element = elements.of(value);
    if (element >= attemptCount) continue;
    const add = addOf[element]!;
    const addEnded = calls.fate[add] === RETURNED ? calls.completion[add]! : NONE;
    findings.add('duplicated', () => ({
      lines: [calls.invocation[add]!, addEnded, readBegan, readEnded],
      sentence: `Process ${calls.process[add]} added ${formatValue(value)} ${formatWhen(history, calls.invocation[add]!)}, and the final read of ${readerOf(history, readBegan)} ${formatWhen(history, readEnded)} has it ${timesRead[element]} times.`,
    }));
  }

  const pending = rules.loss === 'forbidden' ? rules.pending : undefined;
  const lost: Value[] = [];
  let acknowledgedCount = 0;
  for (let element = 0; element < attemptCount; element++) {
    const add = returnedAddOf[element]!;
    if (add === NONE) continue;
    acknowledgedCount++;
    const [startLine, endLine] = [calls.invocation[add]!, calls.completion[add]!];
    if (timesRead[element]! > 0 || endLine > readBegan) continue;
    const value = values[element]!;
    lost.push(value);
    if (pending !== undefined || rules.loss === 'allowed') continue;
    findings.add('lost', () => ({
      lines: [startLine, endLine, readBegan, readEnded],
      sentence: `Process ${calls.process[add]} added ${formatValue(value)} ${formatWhen(history, endLine)}, but the final read of ${readerOf(history, readBegan)}, which began ${formatWhen(history, readBegan)}, does not have it.`,
    }));
  }

  return {
    ...verdictFrom(findings.reason(['lost', 'duplicated', 'unexpected']), {
      unknown: pendingElementsReason(pending === undefined ? 0 : lost.length, pending),
    }),
    ...(duplicated.length > 0 &&
      rules.duplicates === 'warning' && {
        warning: `${plural(duplicated.length, 'element')} appeared in the final read more often than ${duplicated.length === 1 ? 'it was' : 'they were'} added, such as ${formatValue(duplicated[0]!)}, so adds may have been applied twice`,
      }),
    attemptCount,
    acknowledgedCount,
    okCount,
    lostCount: pending === undefined ? lost.length : 0,
    lost: pending === undefined ? listedElements(lost) : [],
    unexpectedCount: unexpected.length,
    unexpected: listedElements(unexpected),
    recoveredCount: recovered.length,
    recovered: listedElements(recovered),
    duplicatedCount: duplicated.length,
    duplicated: listedElements(duplicated),
    findings: findings.reported,
  };
}
