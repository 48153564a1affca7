/**
 * Columnar storage for histories: typed arrays with one entry per line, plus tables of repeated values. A line with a
 * small integer value takes 29 bytes. Optional columns (file line numbers, errors, nodes, and unknown fields) are
 * allocated only if used.
 */

import type { Gap } from './gaps.ts';
import { HistoryBuilder } from './history-builder.ts';
import type { Op, OpType, Process } from './op.ts';
import { OpenCalls } from './open-calls.ts';
import type { PackedTransactions } from './packed-transactions.ts';
import { exactInteger, Keyword, type Value } from './value.ts';

export { HistoryBuilder };

/** `History.types` holds indexes into this list. */
export const opTypes: readonly OpType[] = ['invoke', 'ok', 'fail', 'info'];
export const invokeCode = 0;
export const okCode = 1;
export const failCode = 2;
export const infoCode = 3;

/** The nemesis's code in `History.processes`. Clients are 0 or higher, and other processes are below -1. */
export const nemesisCode = -1;

/** The unrecognized fields of a line, by name. */
export type Extra = { readonly [field: string]: Value };

/** Codes from this one up are offsets into the value table. A lower code is the integer value itself. */
export const firstTableCode = 0x40000000;

/**
 * The value code of null, which is the first entry of every value table.
 * @alias
 */
export const nullValueCode = firstTableCode;

interface Columns {
  readonly length: number;
  readonly times: Float64Array;
  readonly processes: Int32Array;
  readonly types: Uint8Array;
  readonly fIds: Int32Array;
  readonly keyIds: Int32Array;
  readonly valueCodes: Int32Array;
  readonly errorIds: Int32Array | undefined;
  readonly nodeIds: Int32Array | undefined;
  readonly lines: Int32Array | undefined;
  readonly fNames: readonly string[];
  readonly keys: readonly Value[];
  readonly values: readonly Value[];
  readonly errors: readonly Value[];
  readonly nodes: readonly string[];
  readonly processNames: readonly string[];
  readonly extraIds: Int32Array | undefined;
  readonly extras: readonly Extra[];
  readonly cutAtLine: number | undefined;
  /** Explicit pairing, if it cannot be derived from processes and line order. See `History.reordered`. */
  readonly pairs?: Int32Array | undefined;
  readonly clientNames?: ReadonlyMap<number, string>;
  readonly realTime?: boolean;
  readonly notes?: readonly string[];
  readonly epoch?: bigint;
  readonly gaps?: readonly Gap[];
  readonly lacksExtras?: boolean;
  readonly nilWasZero?: boolean;
  /** Computes an entry of `values` that is missing. */
  readonly valueOfId?: (id: number) => Value;
  readonly packed?: PackedTransactions | undefined;
}

const noNames: ReadonlyMap<number, string> = new Map();

/**
 * An immutable record of a run: a sequence of lines, each an invocation or a completion. Methods take a zero-based line
 * index, which must be in [0, length). Line order defines the order of events, and `index` fields in the input are
 * ignored.
 */
export class History {
  /** The number of lines. */
  readonly length: number;
  /** Each line's time in nanoseconds since the run began, or NaN if it has no timestamp. @internal */
  readonly times: Float64Array;
  /** Each line's process: 0 or higher for clients, -1 for the nemesis, and lower for other processes. @internal */
  readonly processes: Int32Array;
  /** Each line's type: 0 for `invoke`, 1 for `ok`, 2 for `fail`, and 3 for `info`. @internal */
  readonly types: Uint8Array;
  /** Each line's index into `fNames`. @internal */
  readonly fIds: Int32Array;
  /** Each line's index into `keys`, or -1 if it has no key. @internal */
  readonly keyIds: Int32Array;
  /** The distinct operation names. @internal */
  readonly fNames: readonly string[];
  /** The distinct keys, in order of first appearance. */
  readonly keys: readonly Value[];
  /** The file line of an op that was dropped because the file was truncated. See `tolerateTruncatedTail`. */
  readonly cutAtLine: number | undefined;
  /** The names of non-numeric processes. Entry i names process -1 - i, so the first is the nemesis. @internal */
  readonly processNames: readonly string[];
  /** The original names of clients that the file did not number, by assigned process number. */
  readonly clientNames: ReadonlyMap<number, string>;
  /**
   * Whether line order reflects real time across processes. False for files with only completions or sessions, in which
   * only the ops of each process are ordered.
   */
  readonly realTime: boolean;
  /** Human-readable notes on parts of the file that were omitted. */
  readonly notes: readonly string[];
  /** The offset, in nanoseconds, that was subtracted from the file's timestamps. */
  readonly epoch: bigint;
  /** The parts of the input that were not understood and that could change the verdict. */
  readonly gaps: readonly Gap[];
  /**
   * Whether the format omits fields such as `final?` that the ops may have had, as Jepsen's history.txt does.
   * @internal
   */
  readonly lacksExtras: boolean;
  /** Whether the format writes the initial value as 0, and the reader replaced it with nil. @internal */
  readonly nilWasZero: boolean;
  /**
   * The transactions in columns, if the reader stored them that way. They need no normalization or validation.
   * @internal
   */
  readonly packed: PackedTransactions | undefined;
  readonly #columns: Columns;
  #pairs: Int32Array | undefined;
  #hasCompounds: boolean | undefined;
  #isPaired = false;
  #clientInvocations: Int32Array | undefined;
  #nemesisLines: Int32Array | undefined;

  /** @internal */
  constructor(columns: Columns) {
    this.#columns = columns;
    this.length = columns.length;
    this.times = columns.times;
    this.processes = columns.processes;
    this.types = columns.types;
    this.fIds = columns.fIds;
    this.keyIds = columns.keyIds;
    this.fNames = columns.fNames;
    this.keys = columns.keys;
    this.cutAtLine = columns.cutAtLine;
    this.processNames = columns.processNames;
    this.clientNames = columns.clientNames ?? noNames;
    this.realTime = columns.realTime ?? true;
    this.notes = columns.notes ?? [];
    this.epoch = columns.epoch ?? 0n;
    this.gaps = columns.gaps ?? [];
    this.lacksExtras = columns.lacksExtras ?? false;
    this.nilWasZero = columns.nilWasZero ?? false;
    this.packed = columns.packed;
    this.#pairs = columns.pairs;
    this.#isPaired = columns.packed !== undefined;
  }

  /** Quickly tests whether two lines have the same value. May return false for equal compound values. @internal */
  hasSameValue(i: number, j: number): boolean {
    const { valueCodes } = this.#columns;
    return valueCodes[i] === valueCodes[j];
  }

  /** Whether the line's value is null. @internal */
  isNil(i: number): boolean {
    return this.#columns.valueCodes[i] === nullValueCode;
  }

  /** Whether any value is an object other than a keyword, such as a list or map. @internal */
  get hasCompounds(): boolean {
    if (this.#columns.valueOfId !== undefined) return this.length > 0;
    this.#hasCompounds ??= this.#columns.values.some(
      (value) => typeof value === 'object' && value !== null && !(value instanceof Keyword),
    );
    return this.#hasCompounds;
  }

  /** Whether any line has unrecognized fields. @internal */
  get hasExtras(): boolean {
    return this.#columns.extras.length > 0;
  }

  /** Returns a copy with the values and errors of the given lines replaced. @internal */
  withValues(changed: ReadonlyMap<number, Value>, errors: ReadonlyMap<number, Value> = new Map()): History {
    const columns = this.#columns;
    const [valueCodes, values] = [columns.valueCodes.slice(), [...columns.values]];
    // The ids of packed values come before the new ones.
    if (columns.valueOfId !== undefined) values.length = Math.max(values.length, 1 + this.length);
    for (const [line, value] of changed) valueCodes[line] = firstTableCode + values.push(exactInteger(value)) - 1;
    if (errors.size === 0) return this.revised({ valueCodes, values });
    const [errorIds, errorTable] = [columns.errorIds?.slice() ?? new Int32Array(this.length), [...columns.errors]];
    for (const [line, error] of errors) errorIds[line] = errorTable.push(error);
    return this.revised({ valueCodes, values, errorIds, errors: errorTable });
  }

  /** Returns a copy with `fields` added to the extra fields of the given lines. @internal */
  withExtra(lines: Iterable<number>, fields: Extra): History {
    const extraIds = this.#columns.extraIds?.slice() ?? new Int32Array(this.length);
    const extras = [...this.#columns.extras];
    for (const line of lines) extraIds[line] = extras.push({ ...this.extra(line), ...fields });
    return this.revised({ extraIds, extras });
  }

  /** Returns a history with `gaps` added. @internal */
  withGaps(gaps: readonly Gap[]): History {
    return gaps.length === 0 ? this : this.revised({ gaps: [...this.gaps, ...gaps] });
  }

  /** Builds a history from the lines of `builder` and this history's metadata. @internal */
  rebuilt(builder: HistoryBuilder): History {
    const { clientNames, realTime, notes, epoch, gaps, lacksExtras, nilWasZero } = this;
    return builder
      .build(this.cutAtLine)
      .revised({ clientNames, realTime, notes, epoch, gaps, lacksExtras, nilWasZero });
  }

  /** Returns a copy with each `f` renamed according to `names`. @internal */
  renamed(names: ReadonlyMap<string, string>): History {
    const { fNames, fIds } = this.#columns;
    const renamed = fNames.map((name) => names.get(name) ?? name);
    const distinct = [...new Set(renamed)];
    const ids = renamed.map((name) => distinct.indexOf(name));
    return this.revised({ fNames: distinct, fIds: fIds.map((id) => ids[id]!) });
  }

  /** Returns a copy with some columns replaced. @internal */
  revised(changes: Partial<Columns>): History {
    const changesOps = Object.values(changes).some((column) => ArrayBuffer.isView(column));
    const unpacked = changesOps && this.packed !== undefined ? { packed: undefined, pairs: undefined } : {};
    return new History({ ...this.#columns, ...unpacked, ...changes });
  }

  /** Builds a history from ops. Throws a RangeError for a process number that is not an integer in [0, 2^31). */

  static from(ops: Iterable<Op>): History {
    const builder = new HistoryBuilder();
    for (const op of ops) builder.push(op);
    return builder.build();
  }

  /** Returns the line's index, which is `i`. */
  index(i: number): number {
    return i;
  }

  /** Returns the line's time in nanoseconds, or NaN if it has no timestamp. */
  time(i: number): number {
    return this.times[i]!;
  }

  /** Returns a client's number, `nemesis`, or another process name from a third-party history. */
  process(i: number): Process {
    const code = this.processes[i]!;
    // Other names occur only in third-party histories, and callers only need to know that they are not clients.
    return code >= 0 ? code : (this.#columns.processNames[-1 - code] as Process);
  }

  /** Returns whether the line is an invocation, or its outcome if it is a completion. */
  type(i: number): OpType {
    return opTypes[this.types[i]!]!;
  }

  /** Returns the operation's name. */
  f(i: number): string {
    return this.fNames[this.fIds[i]!]!;
  }

  /** Returns the line's key, if any. */
  key(i: number): Value | undefined {
    const id = this.keyIds[i]!;
    return id < 0 ? undefined : this.keys[id]!;
  }

  /** Returns the line's value, or null if it has none. */
  value(i: number): Value {
    const code = this.#columns.valueCodes[i]!;
    if (code < firstTableCode) return code;
    const { values, valueOfId } = this.#columns;
    const value = values[code - firstTableCode];
    return value === undefined && valueOfId !== undefined ? valueOfId(code - firstTableCode) : value!;
  }

  /** Returns the line's error, if any. */
  error(i: number): Value | undefined {
    const { errorIds, errors } = this.#columns;
    return errorIds === undefined ? undefined : errors[errorIds[i]! - 1];
  }

  /** Returns the node that received the request, if recorded. */
  node(i: number): string | undefined {
    const { nodeIds, nodes } = this.#columns;
    return nodeIds === undefined ? undefined : nodes[nodeIds[i]! - 1];
  }

  /** Returns the line's unrecognized fields, if any. */
  extra(i: number): Extra | undefined {
    const { extraIds, extras } = this.#columns;
    return extraIds === undefined ? undefined : extras[extraIds[i]! - 1];
  }

  /** Returns the one-based line number in the source file, or `i + 1` if there is no file. */
  line(i: number): number {
    return this.#columns.lines?.[i] || i + 1;
  }

  /** Returns the line as a new object. */
  op(i: number): Op {
    const key = this.key(i);
    const error = this.error(i);
    const node = this.node(i);
    const op: { -readonly [Field in keyof Op]: Op[Field] } = {
      index: i,
      time: this.time(i),
      process: this.process(i),
      type: this.type(i),
      f: this.f(i),
      value: this.value(i),
    };
    if (key !== undefined) op.key = key;
    if (error !== undefined) op.error = error;
    if (node !== undefined) op.node = node;
    return op;
  }

  /** Iterates over all lines in order. */
  *ops(): IterableIterator<Op> {
    for (let i = 0; i < this.length; i++) yield this.op(i);
  }

  /** Whether the line belongs to a client, as opposed to the nemesis or another named process. */
  isClient(i: number): boolean {
    return this.processes[i]! >= 0;
  }

  /**
   * Maps each client invocation to its completion and vice versa. Unpaired and non-client lines are -1. A completion
   * pairs with its process's latest open invocation. Computed on first use, in linear time.
   * @internal
   */
  get pairs(): Int32Array {
    if (this.#pairs === undefined) ({ pairs: this.#pairs, isPaired: this.#isPaired } = pairLines(this));
    return this.#pairs;
  }

  /** Whether every completion has an invocation and no client has two ops open at once. @internal */
  get isPaired(): boolean {
    return this.pairs.length === this.length && this.#isPaired;
  }

  /**
   * Returns the completion of invocation `i`. Returns -1 if it never completed, which is equivalent to `info`, or if
   * `i` is not a client invocation.
   */
  completionOf(i: number): number {
    return this.types[i] === invokeCode ? this.pairs[i]! : -1;
  }

  /** Returns the invocation that line `i` completes, or -1 if there is none. */
  invocationOf(i: number): number {
    return this.types[i] === invokeCode ? -1 : this.pairs[i]!;
  }

  /** Returns the indexes of all client invocations, in ascending order. */
  clientInvocations(): Int32Array {
    this.#clientInvocations ??= this.#linesWhere((i) => this.types[i] === invokeCode && this.processes[i]! >= 0);
    return this.#clientInvocations;
  }

  /** Returns the indexes of the nemesis's lines, in ascending order. */
  nemesisLines(): Int32Array {
    this.#nemesisLines ??= this.#linesWhere((i) => this.processes[i] === nemesisCode);
    return this.#nemesisLines;
  }

  /**
   * Returns a copy whose line i is this history's line `order[i]`, preserving all pairs. Takes linear time.
   * @internal
   */
  reordered(order: Uint32Array): History {
    const columns = this.#columns;
    const { length } = this;
    const positions = new Int32Array(length);
    for (let i = 0; i < length; i++) positions[order[i]!] = i;
    const pairs = new Int32Array(length);
    const lines = new Int32Array(length);
    for (let i = 0; i < length; i++) {
      const pair = this.pairs[order[i]!]!;
      pairs[i] = pair < 0 ? -1 : positions[pair]!;
      lines[i] = this.line(order[i]!);
    }
    return new History({
      ...columns,
      times: permuted(columns.times, order, new Float64Array(length)),
      processes: permuted(columns.processes, order, new Int32Array(length)),
      types: permuted(columns.types, order, new Uint8Array(length)),
      fIds: permuted(columns.fIds, order, new Int32Array(length)),
      keyIds: permuted(columns.keyIds, order, new Int32Array(length)),
      valueCodes: permuted(columns.valueCodes, order, new Int32Array(length)),
      errorIds: columns.errorIds && permuted(columns.errorIds, order, new Int32Array(length)),
      nodeIds: columns.nodeIds && permuted(columns.nodeIds, order, new Int32Array(length)),
      extraIds: columns.extraIds && permuted(columns.extraIds, order, new Int32Array(length)),
      lines,
      pairs,
      packed: undefined,
    });
  }

  #linesWhere(matches: (i: number) => boolean): Int32Array {
    let count = 0;
    for (let i = 0; i < this.length; i++) if (matches(i)) count++;
    const lines = new Int32Array(count);
    for (let i = 0, next = 0; i < this.length; i++) if (matches(i)) lines[next++] = i;
    return lines;
  }
}

function permuted<Column extends Float64Array | Int32Array | Uint8Array>(
  from: Column,
  order: Uint32Array,
  to: Column,
): Column {
  for (let i = 0; i < order.length; i++) to[i] = from[order[i]!]!;
  return to;
}

function pairLines(history: History): { readonly pairs: Int32Array; readonly isPaired: boolean } {
  const { length, processes, types } = history;
  const pairs = new Int32Array(length).fill(-1);
  const open = new OpenCalls(processes);
  let isPaired = true;
  for (let i = 0; i < length; i++) {
    const process = processes[i]!;
    if (process < 0) continue;
    const invocation = open.get(process);
    if (types[i] === invokeCode) {
      if (invocation >= 0) isPaired = false;
      open.open(process, i);
      continue;
    }
    if (invocation < 0) {
      isPaired = false;
      continue;
    }
    pairs[i] = invocation;
    pairs[invocation] = i;
    open.close(process);
  }
  return { pairs, isPaired };
}
