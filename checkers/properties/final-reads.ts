/**
 * Checks that all nodes converge on the same elements. Each final read must contain every element that was acknowledged
 * before it began and every element in another final read. The verdict is unknown if all final reads of one node
 * failed, and invalid if those of every node failed.
 */
import { elementsIn, formatValue, type Json, type Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { groupBy } from '../group-by.ts';
import { RETURNED } from '../models/calls.ts';
import { ValueNumbers } from '../models/value-numbers.ts';
import { listedElements } from './elements.ts';
import { checkFinalRound, describeFailedReaders, isOk, readerOf } from './final-round.ts';
import { Findings } from './findings.ts';
import { checkObjects, type ObjectCalls, type ObjectVerdict, verdictFrom } from './object-checker.ts';

export interface FinalReadsVerdict extends ObjectVerdict {
  readonly finalReadCount: number;
  /** The number of elements missing from some final read. `missing` lists the first 100. */
  readonly missingCount: number;
  readonly missing: readonly Json[];
}

export const finalReadHeadlines = { missing: { name: 'Element did not reach every node', at: 'none' } } as const;

/** Checks `read` ops, which return all elements. Any other op inserts its value. */
export const finalReads: Checker = {
  name: 'final-reads',
  check: (history) =>
    checkFinalRound(history, (round) => {
      const rounds = groupBy(round, (line) => history.keyIds[line]!);
      return checkObjects(history, (object) =>
        checkRound(object, rounds.get(history.keyIds[object.calls.invocation[0]!]!) ?? []),
      );
    }),
};

function checkRound({ history, calls }: ObjectCalls, round: readonly number[]): FinalReadsVerdict {
  const numbers = new ValueNumbers();
  const values: Value[] = [];
  /** For each element, the line after which it must be visible on every node. */
  const knownFrom: number[] = [];
  const recordKnown = (value: Value, line: number): void => {
    const number = numbers.of(value);
    if (number === values.length) {
      values.push(value);
      knownFrom.push(line);
    } else knownFrom[number] = Math.min(knownFrom[number]!, line);
  };
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] !== 'read' && calls.fate[call] === RETURNED)
      recordKnown(calls.input[call]!, calls.completion[call]!);
  }
  const reads = round
    .filter((startLine) => isOk(history, startLine))
    .map((startLine) => {
      const endLine = history.completionOf(startLine);
      return { began: startLine, ended: endLine, elements: elementsIn(history.value(endLine)) ?? [] };
    });
  // Nodes must also agree on unacknowledged elements, regardless of which node is read first.
  const acknowledgedCount = values.length;
  for (const { ended: endLine, elements } of reads) {
    for (const element of elements) recordKnown(element, numbers.of(element) < acknowledgedCount ? endLine : -1);
  }
  const addOf = (number: number): readonly number[] =>
    number < acknowledgedCount ? [history.invocationOf(knownFrom[number]!), knownFrom[number]!] : [];
  const findings = new Findings<typeof finalReadHeadlines>();
  const missing = new Set<number>();
  for (const { began: startLine, ended: endLine, elements } of reads) {
    const returned = new Set(elements.map((element) => numbers.of(element)));
    const absent = [...values.keys()].filter((number) => !returned.has(number) && knownFrom[number]! < startLine);
    if (absent.length === 0) continue;
    for (const number of absent) missing.add(number);
    const examples = absent.slice(0, elementsInSentence).map((number) => formatValue(values[number]!));
    const more = absent.length > examples.length ? ', …' : '';
    const origin =
      absent[0]! < acknowledgedCount
        ? ''
        : ' Another final read contains them, although their adds were not acknowledged.';
    findings.add('missing', () => ({
      lines: [...addOf(absent[0]!), startLine, endLine],
      sentence: `The final read of ${readerOf(history, startLine)} ${formatWhen(history, endLine)} is missing ${absent.length} of ${values.length} elements: ${examples.join(', ')}${more}.${origin}`,
    }));
  }
  const missingValues = [...missing].sort((a, b) => a - b).map((number) => values[number]!);
  const isAcknowledgedMissing = [...missing].some((number) => number < acknowledgedCount);
  return {
    ...verdictFrom(findings.reason(['missing']) ?? noReadReason(round.length, reads.length), {
      unknown: describeFailedReaders(history, round),
      untested: reads.length === 0 ? 'there was no final read' : undefined,
    }),
    finalReadCount: reads.length,
    missingCount: missingValues.length,
    missing: listedElements(missingValues),
    findings: isAcknowledgedMissing ? findings.reported : findings.withVariant('missing', 'differ'),
  };
}

const elementsInSentence = 5;

/** All faults have healed by the time of the final reads, so a system that answers none of them is broken. */
const noReadReason = (invokedCount: number, readCount: number): string | undefined =>
  invokedCount > 0 && readCount === 0 ? `no final read succeeded (${invokedCount} invoked)` : undefined;
