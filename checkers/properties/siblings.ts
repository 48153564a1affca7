/**
 * Checks that a store keeps concurrent writes as siblings (DeCandia et al., Dynamo, 2007; Preguiça et al., Dotted
 * Version Vectors, 2010). A write supersedes exactly the values that its client had seen. A write is *known* once it is
 * acknowledged or read.
 *
 * - Each final read must return exactly the known writes that no known write supersedes. A missing write is `lost` if
 *   no final read has it, and otherwise the nodes `differ`. A superseded write must be absent (`replaced`).
 * - No read may return a value together with one that transitively supersedes it (`replaced`), a value twice
 *   (`doubled`), or a value that was never written or whose write failed (`unexpected`).
 *
 * Other reads may be arbitrarily stale. Crashed writes do not make the expected set ambiguous: nothing supersedes a
 * crashed write that was never read, so it would be visible if it had taken effect.
 *
 * Final reads are in the `final-reads` phase or have `final?`, and begin after all writes to their key have ended. If
 * they are repeated, the last round counts.
 */

import type { History } from '../../history/history.ts';
import { fieldOf, formatValue, isArray, type Value, valueKey } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { type Calls, RETURNED } from '../models/calls.ts';
import { isFinal } from './final-round.ts';
import { Findings } from './findings.ts';
import { linesOfCalls, type ObjectCalls, type ObjectVerdict, objectChecker, verdictFrom } from './object-checker.ts';
import { lineOfPhase } from './phases.ts';
import type { Property } from './property.ts';
import { expectCalls, unexpectedInput, unexpectedResult } from './uncheckable-ops.ts';

export interface SiblingsVerdict extends ObjectVerdict {
  /** Writes that did not fail. */
  readonly writeCount: number;
  /** The most values that one read returned. */
  readonly siblingsMax: number;
  readonly finalReadCount: number;
  readonly lostCount: number;
}

/**
 * Checks a history of these ops:
 *
 * - `write` takes a map with `value`, unique per key, and optionally `seen`, the values that the client had read.
 * - `read` returns a list of values, either directly or in the field `values`.
 *
 * Takes linear time, except that a read of several values may visit every write since the oldest of them.
 */
export const siblings: Checker = objectChecker('siblings', check);

const headlines = { replaced: { name: 'Overwritten value reappeared' } } as const;

export const siblingsProperty: Property = {
  name: 'siblings',
  summary: 'Concurrent writes are kept as siblings. Final reads return every write that no other write had seen.',
  fs: ['write', 'read'],
  checker: () => siblings,
  checkedFor: 'lost siblings',
  headlines,
};

interface Write {
  readonly call: number;
  readonly value: Value;
  /** The writes that it supersedes. */
  readonly superseded: readonly Write[];
  isKnown: boolean;
  /** A known write that has seen it. */
  replacedBy: Write | undefined;
}

interface Read {
  readonly call: number;
  readonly writes: ReadonlySet<Write>;
}

function check({ history, calls }: ObjectCalls): SiblingsVerdict {
  expectCalls(calls, 'siblings', ['write', 'read']);
  const findings = new Findings<typeof headlines>();
  const explainer = explainerFor(history, calls);
  const written = writesIn(calls);
  const writes = [...written.values()];
  const reads = readsIn(calls, written, findings, explainer);
  for (const { writes: returned } of reads) for (const write of returned) write.isKnown = true;
  for (const write of writes) if (write.isKnown) for (const old of write.superseded) old.replacedBy ??= write;

  const finalReads = finalReadsIn(history, calls, reads);
  for (const read of reads) {
    const pair = finalReads.includes(read) ? undefined : replacedAmong(read.writes, calls);
    if (pair !== undefined) findings.add('replaced', () => explainer.replaced(read, ...pair));
  }
  for (const read of finalReads) {
    for (const write of read.writes) {
      const { replacedBy } = write;
      if (replacedBy !== undefined) findings.add('replaced', () => explainer.replaced(read, write, replacedBy));
    }
  }
  for (const write of writes) {
    if (!write.isKnown || write.replacedBy !== undefined) continue;
    const readWithout = finalReads.find((read) => !read.writes.has(write));
    if (readWithout === undefined) continue;
    const readWith = finalReads.find((read) => read.writes.has(write));
    if (readWith === undefined) findings.add('lost', () => explainer.lost(write, readWithout));
    else findings.add('differ', () => explainer.differ(write, readWith, readWithout));
  }
  return {
    ...verdictFrom(findings.reason(['lost', 'differ', 'replaced', 'doubled', 'unexpected']), {
      untested: finalReads.length === 0 ? 'there was no final read' : undefined,
    }),
    writeCount: writes.length,
    siblingsMax: reads.reduce((most, read) => Math.max(most, read.writes.size), 0),
    finalReadCount: finalReads.length,
    lostCount: findings.count('lost'),
    findings: findings.reported,
  };
}

/** Indexes the writes by value, in invocation order. */
function writesIn(calls: Calls): ReadonlyMap<string, Write> {
  const writes = new Map<string, Write>();
  const seenByAny = new Set<Write>();
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] !== 'write') continue;
    const value = fieldOf(calls.input[call]!, 'value');
    const values = fieldOf(calls.input[call]!, 'seen') ?? [];
    if (value === undefined || !isArray(values)) {
      unexpectedInput(calls, call, 'a map with a value and a list of the values seen before');
    }
    const id = valueKey(value);
    if (writes.has(id)) unexpectedInput(calls, call, 'a value that is unique for the key');
    // Ignore references to later writes. The read that returned one is already a violation.
    const superseded = values.flatMap((each) => writes.get(valueKey(each)) ?? []);
    for (const write of superseded) seenByAny.add(write);
    writes.set(id, { call, value, superseded, isKnown: calls.fate[call] === RETURNED, replacedBy: undefined });
  }
  for (const write of seenByAny) write.isKnown = true;
  return writes;
}

function readsIn(
  calls: Calls,
  written: ReadonlyMap<string, Write>,
  findings: Findings<typeof headlines>,
  explainer: Explainer,
): readonly Read[] {
  const reads: Read[] = [];
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] !== 'read' || calls.fate[call] !== RETURNED) continue;
    const output = calls.output[call]!;
    const valuesField = fieldOf(output, 'values');
    const values = (valuesField === undefined ? output : valuesField) ?? [];
    if (!isArray(values)) unexpectedResult(calls, call, 'a list of values');
    const writes = new Set<Write>();
    for (const value of values) {
      const write = written.get(valueKey(value));
      if (write === undefined || calls.invocation[write.call]! > calls.completion[call]!) {
        findings.add('unexpected', () => explainer.unexpected(call, value));
      } else if (writes.has(write)) findings.add('doubled', () => explainer.doubled(call, write));
      else writes.add(write);
    }
    reads.push({ call, writes });
  }
  return reads;
}

/** Returns the last round of final reads that began after all writes had ended. */
function finalReadsIn(
  history: History,
  { f, invocation, completion, process }: Calls,
  reads: readonly Read[],
): readonly Read[] {
  const phase = lineOfPhase(history, 'final-reads') ?? Number.POSITIVE_INFINITY;
  const lastWrite = f.reduce((last, each, call) => {
    return each === 'write' ? Math.max(last, invocation[call]!, completion[call]!) : last;
  }, -1);
  const isFinalRead = ({ call }: Read): boolean => {
    const startLine = invocation[call]!;
    return (
      startLine > lastWrite && (startLine > phase || isFinal(history, startLine) || isFinal(history, completion[call]!))
    );
  };
  const returned = reads.filter(isFinalRead);
  const readers = returned.map(({ call }) => process[call]!);
  // A client whose read failed in the last round is not part of that round.
  const lastOfEarlierRound = readers.findLastIndex((reader, i) => readers.includes(reader, i + 1));
  return returned.slice(lastOfEarlierRound + 1);
}

/** Finds a write in the set that another one transitively supersedes. Returns it with its direct successor. */
function replacedAmong(writes: ReadonlySet<Write>, { invocation }: Calls): readonly [Write, Write] | undefined {
  if (writes.size < 2) return undefined;
  const oldest = [...writes].reduce((first, { call }) => Math.min(first, invocation[call]!), Number.POSITIVE_INFINITY);
  const visited = new Set(writes);
  // The set grows during iteration.
  for (const write of visited) {
    for (const old of write.superseded) {
      if (writes.has(old)) return [old, write];
      if (invocation[old.call]! > oldest) visited.add(old);
    }
  }
  return undefined;
}

type Explainer = ReturnType<typeof explainerFor>;

/** Builds the sentence and lines of each kind of finding. */
function explainerFor(history: History, calls: Calls) {
  return { lost, differ, replaced, doubled, unexpected };

  function lost(write: Write, readWithout: Read) {
    const { fate } = calls;
    const knownClause = fate[write.call] === RETURNED ? `was acknowledged ${endTime(write.call)}` : 'had been read';
    return {
      lines: linesOfCalls(calls, [write.call, readWithout.call]),
      sentence: `In the end ${readOf(readWithout.call)}, but ${writeOf(write)} ${knownClause}, and no later write superseded it.`,
    };
  }

  function differ({ call, value }: Write, readWith: Read, readWithout: Read) {
    return {
      lines: linesOfCalls(calls, [call, readWith.call, readWithout.call]),
      sentence: `In the end ${readOf(readWithout.call)}, without ${formatValue(value)}, but ${readOf(readWith.call)}.`,
    };
  }

  function replaced({ call }: Read, old: Write, replacement: Write) {
    return {
      lines: linesOfCalls(calls, [call, old.call, replacement.call]),
      sentence: `${describeFound(call, old.value)} was replaced: ${writeOf(replacement)} had seen it.`,
    };
  }

  function doubled(call: number, write: Write) {
    return {
      lines: linesOfCalls(calls, [call, write.call]),
      sentence: `${describeFound(call, write.value)} appears twice although it was written once.`,
    };
  }

  function unexpected(call: number, value: Value) {
    return {
      lines: linesOfCalls(calls, [call]),
      sentence: `${describeFound(call, value)} had not been written, or its write had failed.`,
    };
  }

  function endTime(call: number): string {
    return formatWhen(history, calls.completion[call]!);
  }

  function writeOf({ call, value }: Write): string {
    return `the write of ${formatValue(value)} by process ${calls.process[call]}`;
  }

  function describeFound(call: number, value: Value): string {
    return `Process ${calls.process[call]} read ${formatOutput(call)} ${endTime(call)}, in which ${formatValue(value)}`;
  }

  function readOf(call: number): string {
    return `process ${calls.process[call]} read ${formatOutput(call)} ${endTime(call)}`;
  }

  function formatOutput(call: number): string {
    const output = calls.output[call]!;
    return formatValue(fieldOf(output, 'values') ?? output);
  }
}
