import { formatValue, isArray, type Value, valueKey } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { RETURNED } from '../models/calls.ts';
import { originOf } from './elements.ts';
import { Findings } from './findings.ts';
import { type ObjectCalls, type ObjectVerdict, objectChecker, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { expectCalls, unexpectedInput, unexpectedResult } from './uncheckable-ops.ts';

export interface PrefixVerdict extends ObjectVerdict {
  /** Appends that did not fail. */
  readonly appendCount: number;
  readonly readCount: number;
  /** The number of records in the longest read. */
  readonly length: number;
  readonly lostCount: number;
}

/** Checks `append` of a record and `read` of a list of records, in time linear in the size of the history. */
export const prefix: Checker = objectChecker('prefix', check);

const headlines = {
  doubled: { name: 'Duplicate record', at: 'all' },
  diverging: { name: 'Conflicting reads of a file', at: 'all' },
} as const;

export const fileProperty: Property = {
  name: 'file',
  summary: 'Every read returns a prefix of the file that includes all acknowledged records.',
  fs: ['append', 'read'],
  checker: () => prefix,
  checkedFor: 'prefixes of one file',
  headlines,
};

interface Append {
  readonly call: number;
  readonly value: Value;
  /** The position in the longest read, or Infinity if absent from it. */
  position: number;
}

interface Read {
  readonly call: number;
  readonly values: readonly Value[];
}

function check(object: ObjectCalls): PrefixVerdict {
  const { calls } = object;
  const { fate, f, output } = calls;
  expectCalls(calls, 'prefix', ['append', 'read']);
  const appends = appendsIn(object);
  const reads: Read[] = [];
  for (let call = 0; call < calls.length; call++) {
    if (f[call] !== 'read' || fate[call] !== RETURNED) continue;
    const values = output[call] ?? [];
    if (!isArray(values)) unexpectedResult(calls, call, 'a list of records');
    reads.push({ call, values });
  }
  const longest = reads.reduce((best, read) => (read.values.length > best.values.length ? read : best), {
    call: -1,
    values: [],
  } as Read);

  const prefixCheck = new PrefixCheck(object, appends, longest);
  for (const read of reads) prefixCheck.checkRead(read);
  // If reads contradict each other, the file's order is undefined.
  if (prefixCheck.findings.count('diverging') === 0) prefixCheck.checkOrder(reads);
  const { findings } = prefixCheck;
  return {
    ...verdictFrom(findings.reason(['lost', 'stale', 'reordered', 'diverging', 'doubled', 'unexpected']), {
      untested: reads.length === 0 ? 'nothing was read' : undefined,
    }),
    appendCount: appends.size,
    readCount: reads.length,
    length: longest.values.length,
    lostCount: findings.count('lost'),
    findings: findings.reported,
  };
}

/** Indexes the appends by record, in invocation order. */
function appendsIn({ calls }: ObjectCalls): ReadonlyMap<string, Append> {
  const appends = new Map<string, Append>();
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] !== 'append') continue;
    const value = calls.input[call]!;
    const id = valueKey(value);
    if (appends.has(id)) unexpectedInput(calls, call, 'a record that is unique within the file');
    appends.set(id, { call, value, position: Number.POSITIVE_INFINITY });
  }
  return appends;
}

class PrefixCheck {
  readonly findings = new Findings<typeof headlines>();
  readonly #object: ObjectCalls;
  readonly #appends: ReadonlyMap<string, Append>;
  readonly #longest: Read;
  /** The value keys of the longest read. */
  readonly #ids: readonly string[];

  constructor(object: ObjectCalls, appends: ReadonlyMap<string, Append>, longest: Read) {
    this.#object = object;
    this.#appends = appends;
    this.#longest = longest;
    this.#ids = longest.values.map(valueKey);
    for (const [position, id] of this.#ids.entries()) {
      const append = appends.get(id);
      if (append !== undefined) append.position = Math.min(append.position, position);
    }
  }

  /** Checks that a read is a prefix of the longest read and has no duplicate or unexpected records. */
  checkRead(read: Read): void {
    const { calls } = this.#object;
    const readIds = new Set<string>();
    let firstDifference: number | undefined;
    for (const [position, value] of read.values.entries()) {
      const id = valueKey(value);
      const append = this.#appends.get(id);
      if (id !== this.#ids[position]) firstDifference ??= position;
      if (append === undefined || calls.invocation[append.call]! > calls.completion[read.call]!) {
        this.findings.add('unexpected', () => this.#unexpected(read, value, append));
      } else if (readIds.has(id)) {
        this.findings.add('doubled', () => ({
          lines: this.#lines(append.call, read.call),
          sentence: `${this.#readBy(read)} has ${formatValue(value)} twice, although it was appended once.`,
        }));
      }
      readIds.add(id);
    }
    if (firstDifference !== undefined) this.findings.add('diverging', () => this.#diverging(read, firstDifference));
  }

  /** Checks the position of every acknowledged record against later ops. */
  checkOrder(reads: readonly Read[]): void {
    const { calls } = this.#object;
    const lengths = new Map(reads.map(({ call, values }) => [call, values.length]));
    /** The acknowledged append with the highest position so far. */
    let last: Append | undefined;
    const lost = new Set<Append>();
    for (const event of calls.events) {
      const call = event >>> 1;
      const isReturn = (event & 1) === 1;
      const append = calls.f[call] === 'append' ? this.#appends.get(valueKey(calls.input[call]!)) : undefined;
      if (isReturn) {
        if (append === undefined || calls.fate[call] !== RETURNED) continue;
        if (append.position === Number.POSITIVE_INFINITY) lost.add(append);
        else if (last === undefined || append.position > last.position) last = append;
        continue;
      }
      const length = append === undefined ? lengths.get(call) : append.position;
      // An incomplete read or an unobserved append proves nothing.
      if (length === undefined || length === Number.POSITIVE_INFINITY) continue;
      for (const each of lost) this.findings.add('lost', () => this.#missing(each, call));
      lost.clear();
      const before = last;
      if (before === undefined || before.position < length) continue;
      this.findings.add(append === undefined ? 'stale' : 'reordered', () => this.#missing(before, call));
    }
  }

  /** Describes an acknowledged record that is missing from a later read or does not precede a later append. */
  #missing({ call, value }: Append, later: number) {
    const { history, calls } = this.#object;
    const startLine = formatWhen(history, calls.invocation[later]!);
    const clause =
      calls.f[later] === 'read'
        ? `the read by process ${calls.process[later]} that began ${startLine} does not have it`
        : `it does not precede ${formatValue(calls.input[later]!)}, whose append began ${startLine}`;
    return {
      lines: this.#lines(call, later),
      sentence: `${formatValue(value)} was acknowledged ${formatWhen(history, calls.completion[call]!)}, but ${clause}.`,
    };
  }

  #unexpected(read: Read, value: Value, append: Append | undefined) {
    const { history, calls } = this.#object;
    const origin = originOf(this.#object, 'append', value);
    const appendLine = append === undefined ? -1 : calls.invocation[append.call]!;
    const cause = append === undefined ? origin.clause : `its append began later, ${formatWhen(history, appendLine)}`;
    return {
      lines: [...this.#lines(read.call), appendLine, ...origin.lines],
      sentence: `${this.#readBy(read)} has ${formatValue(value)}, but ${cause}.`,
    };
  }

  #diverging(read: Read, position: number) {
    const longest = this.#longest;
    const recordOf = ({ values }: Read): string => formatValue(values[position]!);
    return {
      lines: this.#lines(longest.call, read.call),
      sentence: `${this.#readBy(read)} has ${recordOf(read)} as record ${position}, and the read by process ${this.#object.calls.process[longest.call]} has ${recordOf(longest)} there.`,
    };
  }

  #readBy({ call }: Read): string {
    const { history, calls } = this.#object;
    return `The read by process ${calls.process[call]} that ended ${formatWhen(history, calls.completion[call]!)}`;
  }

  #lines(...calls: readonly number[]): readonly number[] {
    return calls.flatMap((call) => [this.#object.calls.invocation[call]!, this.#object.calls.completion[call]!]);
  }
}
