/**
 * Siblings: all writes of a key are kept that no later write has seen (DeCandia and others, Dynamo, 2007; Preguiça and
 * others, Dotted Version Vectors, 2010). Each write says which values its client had seen: it replaces these, and no
 * others. A write is *known* once it was acknowledged, or some read returned it. Then:
 *
 * - Each final read shows exactly the known writes that no known write has seen. What it lacks is `lost` where no final
 *   read has it, and else the nodes have not converged: they `differ`. What was replaced must not be there: `replaced`.
 * - No read at all returns two values of which one write had seen the other, itself or through others (`replaced`), a
 *   value twice (`doubled`), or one that nobody had tried to write, or only in vain (`unexpected`).
 *
 * Other reads may miss whatever they like. That each final read can show one set only, although nobody knows which of the
 * crashed writes happened, has a reason: a crashed write that no read returned has been seen by no other write, so that
 * it would be there if it had happened.
 *
 * Final reads are those of the phase `final-reads`, or with the field `final?`, that began when all writes of their key
 * were over: by then faults are over too, and every node has had its time to learn all. Where clients repeat them, the
 * last round counts.
 */
import type { History } from '../../history/history.ts';
import { fieldOf, formatValue, isArray, type Value, valueKey } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { type Calls, RETURNED } from '../models/calls.ts';
import { momentOf } from '../moments.ts';
import { isFinal } from './final-round.ts';
import { Findings } from './findings.ts';
import {
  conclusion,
  expectCalls,
  type Judged,
  judgeObjects,
  type ObjectCalls,
  type ObjectVerdict,
  objectChecker,
  unexpectedInput,
  unexpectedResult,
} from './object-checker.ts';
import { lineOfPhase } from './phases.ts';

export interface SiblingsVerdict extends ObjectVerdict {
  /** Writes that did not fail. */
  readonly writeCount: number;
  /** The most values that one read returned. */
  readonly siblingsMax: number;
  readonly finalReadCount: number;
  readonly lostCount: number;
}

/**
 * - `write`: a map of `value`, which no other write of the key has, and `seen`, a list of the values that the client had
 *   read, if it had.
 * - `read`: ok with a list of values, or a map that has it as `values`.
 *
 * Linear in the ops and in what was read, but that a read of several values looks at all writes since the oldest of them.
 */
export const checkSiblings = (history: History): Judged<SiblingsVerdict> => judgeObjects(history, judge);

export const siblings: Checker = objectChecker('siblings', judge);

interface Write {
  readonly call: number;
  readonly value: Value;
  /** What it replaces. */
  readonly seen: readonly Write[];
  isKnown: boolean;
  /** A known write that has seen it. */
  replacedBy: Write | undefined;
}

interface Read {
  readonly call: number;
  readonly writes: ReadonlySet<Write>;
}

function judge({ history, calls }: ObjectCalls): SiblingsVerdict {
  expectCalls(calls, 'siblings', ['write', 'read']);
  const findings = new Findings();
  const tell = new Telling(history, calls);
  const written = writesIn(calls);
  const writes = [...written.values()];
  const reads = readsIn(calls, written, findings, tell);
  for (const { writes: found } of reads) for (const write of found) write.isKnown = true;
  for (const write of writes) if (write.isKnown) for (const old of write.seen) old.replacedBy ??= write;

  const finalReads = finalReadsIn(history, calls, reads);
  for (const read of reads) {
    const pair = finalReads.includes(read) ? undefined : replacedAmong(read.writes, calls);
    if (pair !== undefined) findings.add('replaced', () => tell.replaced(read, ...pair));
  }
  for (const read of finalReads) {
    for (const write of read.writes) {
      const { replacedBy } = write;
      if (replacedBy !== undefined) findings.add('replaced', () => tell.replaced(read, write, replacedBy));
    }
  }
  for (const write of writes) {
    if (!write.isKnown || write.replacedBy !== undefined) continue;
    const without = finalReads.find((read) => !read.writes.has(write));
    if (without === undefined) continue;
    const having = finalReads.find((read) => read.writes.has(write));
    if (having === undefined) findings.add('lost', () => tell.lost(write, without));
    else findings.add('differ', () => tell.differ(write, having, without));
  }
  return {
    ...conclusion(findings.reason(['lost', 'differ', 'replaced', 'doubled', 'unexpected']), {
      untested: finalReads.length === 0 ? 'there was no final read' : undefined,
    }),
    writeCount: writes.length,
    siblingsMax: reads.reduce((most, read) => Math.max(most, read.writes.size), 0),
    finalReadCount: finalReads.length,
    lostCount: findings.count('lost'),
    findings: findings.told,
  };
}

/** By the keys of their values, in the order in which they began. */
function writesIn(calls: Calls): ReadonlyMap<string, Write> {
  const writes = new Map<string, Write>();
  const seenByAny = new Set<Write>();
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] !== 'write') continue;
    const value = fieldOf(calls.input[call]!, 'value');
    const values = fieldOf(calls.input[call]!, 'seen') ?? [];
    if (value === undefined || !isArray(values)) {
      unexpectedInput(calls, call, 'a map of the value, and of what was seen before');
    }
    const id = valueKey(value);
    if (writes.has(id)) unexpectedInput(calls, call, 'a value that no other write of the key has');
    // What is written later cannot have been seen: the read that returned it is wrong already.
    const seen = values.flatMap((each) => writes.get(valueKey(each)) ?? []);
    for (const write of seen) seenByAny.add(write);
    writes.set(id, { call, value, seen, isKnown: calls.fate[call] === RETURNED, replacedBy: undefined });
  }
  for (const write of seenByAny) write.isKnown = true;
  return writes;
}

function readsIn(
  calls: Calls,
  written: ReadonlyMap<string, Write>,
  findings: Findings,
  tell: Telling,
): readonly Read[] {
  const reads: Read[] = [];
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] !== 'read' || calls.fate[call] !== RETURNED) continue;
    const output = calls.output[call]!;
    const given = fieldOf(output, 'values');
    const values = (given === undefined ? output : given) ?? [];
    if (!isArray(values)) unexpectedResult(calls, call, 'a list of values');
    const writes = new Set<Write>();
    for (const value of values) {
      const write = written.get(valueKey(value));
      if (write === undefined || calls.invocation[write.call]! > calls.completion[call]!) {
        findings.add('unexpected', () => tell.unexpected(call, value));
      } else if (writes.has(write)) findings.add('doubled', () => tell.doubled(call, write));
      else writes.add(write);
    }
    reads.push({ call, writes });
  }
  return reads;
}

/**
 * Those that began in the end, when all writes were over. Where clients read again and again until they agree, the last
 * round counts.
 */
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
    const began = invocation[call]!;
    return began > lastWrite && (began > phase || isFinal(history, began) || isFinal(history, completion[call]!));
  };
  const found = reads.filter(isFinalRead);
  const readers = found.map(({ call }) => process[call]!);
  // One that was not answered in the last round has no part in it.
  const lastOfEarlierRound = readers.findLastIndex((reader, i) => readers.includes(reader, i + 1));
  return found.slice(lastOfEarlierRound + 1);
}

/** A write of these that another has seen, itself or through others, with one that replaced it. */
function replacedAmong(writes: ReadonlySet<Write>, { invocation }: Calls): readonly [Write, Write] | undefined {
  if (writes.size < 2) return undefined;
  const oldest = [...writes].reduce((first, { call }) => Math.min(first, invocation[call]!), Number.POSITIVE_INFINITY);
  const visited = new Set(writes);
  // Grows while it is walked through.
  for (const write of visited) {
    for (const old of write.seen) {
      if (writes.has(old)) return [old, write];
      if (invocation[old.call]! > oldest) visited.add(old);
    }
  }
  return undefined;
}

/** The findings, in words. */
class Telling {
  readonly #history: History;
  readonly #calls: Calls;

  constructor(history: History, calls: Calls) {
    this.#history = history;
    this.#calls = calls;
  }

  lost(write: Write, without: Read) {
    const { fate } = this.#calls;
    const known = fate[write.call] === RETURNED ? `was acknowledged ${this.#ended(write.call)}` : 'had been read';
    return {
      lines: this.#lines(write.call, without.call),
      sentence: `In the end ${this.#readOf(without.call)}, but ${this.#writeOf(write)} ${known}, and no other had seen it.`,
    };
  }

  differ({ call, value }: Write, having: Read, without: Read) {
    return {
      lines: this.#lines(call, having.call, without.call),
      sentence: `In the end ${this.#readOf(without.call)}, without ${formatValue(value)}, but ${this.#readOf(having.call)}.`,
    };
  }

  replaced({ call }: Read, old: Write, by: Write) {
    return {
      lines: this.#lines(call, old.call, by.call),
      sentence: `${this.#found(call, old.value)} was replaced: ${this.#writeOf(by)} had seen it.`,
    };
  }

  doubled(call: number, write: Write) {
    return {
      lines: this.#lines(call, write.call),
      sentence: `${this.#found(call, write.value)} is there twice, and was written once.`,
    };
  }

  unexpected(call: number, value: Value) {
    return {
      lines: this.#lines(call),
      sentence: `${this.#found(call, value)} was not written before, or only in vain.`,
    };
  }

  #lines(...some: readonly number[]): readonly number[] {
    return some.flatMap((call) => [this.#calls.invocation[call]!, this.#calls.completion[call]!]);
  }

  #ended(call: number): string {
    return momentOf(this.#history, this.#calls.completion[call]!);
  }

  #writeOf({ call, value }: Write): string {
    return `the write of ${formatValue(value)} by process ${this.#calls.process[call]}`;
  }

  #found(call: number, value: Value): string {
    return `Of what process ${this.#calls.process[call]} read ${this.#ended(call)}, ${this.#shown(call)}, ${formatValue(value)}`;
  }

  #readOf(call: number): string {
    return `process ${this.#calls.process[call]} read ${this.#shown(call)} ${this.#ended(call)}`;
  }

  #shown(call: number): string {
    const output = this.#calls.output[call]!;
    return formatValue(fieldOf(output, 'values') ?? output);
  }
}
