/**
 * Columnar storage for histories: typed arrays with one entry per line, plus tables of repeated values. A line with a
 * small integer value takes 29 bytes. Optional columns (file line numbers, errors, nodes, and unknown fields) are
 * allocated only if used.
 */

import { type Gap, Gaps } from './gaps.ts';
import { HistoryError } from './malformed.ts';
import { Numbering } from './numbering.ts';
import type { Op, OpType, Process } from './op.ts';
import { OpenCalls } from './open-calls.ts';
import { type PackedTransactions, unpackLine } from './packed-transactions.ts';
import { moved } from './typed-arrays.ts';
import { exactInteger, Keyword, type Value } from './value.ts';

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
const firstTableCode = 0x40000000;

/** The value code of null. */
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

/** The process, the one-based file line, and the type code of the completion of each transaction. */
type TransactionColumns = Readonly<Record<'process' | 'line' | 'type', ArrayLike<number>>>;

/** Builds a history of `txn` ops without times. The value of a line is unpacked when it is first read. */
export function packedHistory(packed: PackedTransactions, { process, line, type }: TransactionColumns): History {
  const length = 2 * (packed.start.length - 1);
  const column = (): Int32Array => new Int32Array(length);
  const [processes, lines, valueCodes, pairs] = [column(), column(), column(), column()];
  const types = new Uint8Array(length);
  for (let i = 0; i < length; i++) {
    processes[i] = process[i >>> 1]!;
    lines[i] = line[i >>> 1]!;
    types[i] = (i & 1) === 0 ? invokeCode : type[i >>> 1]!;
    valueCodes[i] = nullValueCode + 1 + i;
    pairs[i] = i ^ 1;
  }
  let unpacked: Value[] | undefined;
  return new HistoryBuilder().build().revised({
    length,
    times: new Float64Array(length).fill(Number.NaN),
    processes,
    types,
    fIds: column(),
    keyIds: column().fill(-1),
    valueCodes,
    lines,
    pairs,
    fNames: length > 0 ? ['txn'] : [],
    values: [null],
    valueOfId(id) {
      unpacked ??= new Array<Value>(length);
      unpacked[id - 1] ??= unpackLine(packed, id - 1);
      return unpacked[id - 1]!;
    },
    packed,
  });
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

/**
 * Throws a HistoryError if a client completes an op that it did not invoke, or invokes one while another is open. An
 * invocation need not complete. `file` is the name used in messages.
 */
export function validatePairing(history: History, file = 'history'): void {
  if (history.isPaired) return;
  const open = new OpenCalls(history.processes);
  for (let i = 0; i < history.length; i++) {
    if (!history.isClient(i)) continue;
    const process = history.processes[i]!;
    const invocation = open.get(process);
    const completes = history.types[i] !== invokeCode;
    if (completes && invocation < 0) {
      const message = `process ${process} completes "${history.f(i)}" with ${history.type(i)} but has no open invocation`;
      throw new HistoryError(message, i, file, history.line(i));
    }
    if (!completes && invocation >= 0) {
      const earlier = `its "${history.f(invocation)}" on line ${history.line(invocation)} is still open`;
      throw new HistoryError(`process ${process} invokes "${history.f(i)}" while ${earlier}`, i, file, history.line(i));
    }
    if (completes) open.close(process);
    else open.open(process, i);
  }
}

/** Keys and errors that are integers below this are looked up in an array instead of a map. */
const denseMax = 1 << 20;

/** The maximum number of scalar values to intern. Further ones are stored without deduplication. */
const internedMax = 1 << 20;

/** The builder's input: an Op, or a draft that a reader reuses for each line. */
export interface OpFields extends Omit<Op, 'index' | 'key' | 'error' | 'node'> {
  readonly key?: Value | undefined;
  readonly error?: Value | undefined;
  readonly node?: string | undefined;
}

/** Builds a history line by line, in amortized constant time and without allocating for typical ops. */
export class HistoryBuilder {
  #length = 0;
  /** Starts small, because most histories in `explore` have about fifty lines. */
  #capacity = 128;
  /** The columns initially share one buffer, because allocating small buffers costs more than filling them. */
  readonly #buffer = new ArrayBuffer(25 * this.#capacity);
  #times = new Float64Array(this.#buffer, 0, this.#capacity);
  #processes = new Int32Array(this.#buffer, 8 * this.#capacity, this.#capacity);
  #fIds = new Int32Array(this.#buffer, 12 * this.#capacity, this.#capacity);
  #keyIds = new Int32Array(this.#buffer, 16 * this.#capacity, this.#capacity);
  #valueCodes = new Int32Array(this.#buffer, 20 * this.#capacity, this.#capacity);
  #types = new Uint8Array(this.#buffer, 24 * this.#capacity, this.#capacity);
  #errorIds: Int32Array | undefined;
  #nodeIds: Int32Array | undefined;
  #lines: Int32Array | undefined;
  readonly #fNames: string[] = [];
  readonly #fIdsByName = new Map<string, number>();
  readonly #keys = new Numbering(denseMax);
  readonly #values: Value[] = [null, true, false];
  readonly #valueIds = new Map<Value, number>([
    [null, 0],
    [true, 1],
    [false, 2],
  ]);
  readonly #errors = new Numbering(denseMax);
  readonly #nodes: string[] = [];
  readonly #nodeIdsByName = new Map<string, number>();
  readonly #processNames: string[] = ['nemesis'];
  readonly #processCodes = new Map<string, number>([['nemesis', nemesisCode]]);
  #extraIds: Int32Array | undefined;
  readonly #extras: Extra[] = [];
  /** See History.realTime. */
  realTime = true;
  /** See History.notes. */
  readonly notes: string[] = [];
  /** See History.epoch. */
  epoch = 0n;
  #gaps: Gaps | undefined;

  /** See History.gaps. */
  get gaps(): Gaps {
    this.#gaps ??= new Gaps();
    return this.#gaps;
  }

  get length(): number {
    return this.#length;
  }

  /**
   * Appends a line. Copies the op's fields but retains its value. Throws a RangeError for a process number that is not
   * an integer in [0, 2^31).
   */
  push(op: OpFields): void {
    const i = this.#length;
    if (i === this.#capacity) this.#grow();
    this.#times[i] = op.time;
    this.#processes[i] = typeof op.process === 'number' ? clientCode(op.process) : this.#processCode(op.process);
    this.#types[i] = typeCode(op.type);
    this.#fIds[i] = this.#fIdsByName.get(op.f) ?? this.#addF(op.f);
    this.#keyIds[i] = op.key === undefined ? -1 : this.#keys.of(exactInteger(op.key));
    this.#valueCodes[i] = this.#valueCode(op.value);
    this.#length = i + 1;
    if (op.error !== undefined) this.setError(op.error);
    if (op.node !== undefined) this.setNode(op.node);
  }

  /** Appends line `i` of a history with its file line number and extra fields. `op` overrides its other fields. */
  copy(history: History, i: number, op: OpFields = history.op(i)): void {
    this.push(op);
    this.setLine(history.line(i));
    const extra = history.extra(i);
    if (extra !== undefined) this.setExtra(extra);
  }

  /**
   * Appends an already encoded client line. `fId` indexes `fNames`, `keyId` comes from `keyIdOf` or is -1, and
   * `valueCode` comes from `valueCodeOf`.
   */
  pushCodes(time: number, process: number, type: number, fId: number, keyId: number, valueCode: number): void {
    const i = this.#length;
    if (i === this.#capacity) this.#grow();
    this.#times[i] = time;
    this.#processes[i] = process;
    this.#types[i] = type;
    this.#fIds[i] = fId;
    this.#keyIds[i] = keyId;
    this.#valueCodes[i] = valueCode;
    this.#length = i + 1;
  }

  /** The operation names so far, indexed by id. */
  get fNames(): readonly string[] {
    return this.#fNames;
  }

  keyIdOf(key: number | string): number {
    return this.#keys.of(key);
  }

  valueCodeOf(value: number | string): number {
    return typeof value === 'number' && value < firstTableCode ? value : this.#tableCode(value);
  }

  /** Sets the one-based file line number of the last line pushed. */
  setLine(line: number): void {
    if (line === this.#length) return;
    this.#lines ??= new Int32Array(this.#capacity);
    this.#lines[this.#length - 1] = line;
  }

  /** Gives the last `count` lines consecutive file line numbers, starting at `first`. */
  setLines(count: number, first: number): void {
    const begin = this.#length - count;
    if (first === begin + 1 && this.#lines === undefined) return;
    this.#lines ??= new Int32Array(this.#capacity);
    for (let i = 0; i < count; i++) this.#lines[begin + i] = first + i;
  }

  /** Sets the error of the line pushed last. */
  setError(error: Value): void {
    this.#errorIds ??= new Int32Array(this.#capacity);
    this.#errorIds[this.#length - 1] = this.#errors.of(exactInteger(error)) + 1;
  }

  /** Sets the node of the line pushed last. */
  setNode(node: string): void {
    this.#nodeIds ??= new Int32Array(this.#capacity);
    this.#nodeIds[this.#length - 1] = this.#nodeId(node) + 1;
  }

  /** Adds unknown fields to the line pushed last. */
  setExtra(extra: Extra): void {
    this.#extraIds ??= new Int32Array(this.#capacity);
    this.#extraIds[this.#length - 1] = this.#extras.push(extra);
  }

  /**
   * Returns the history so far without copying it. Later pushes do not change its lines. `cutAtLine` is the file line
   * of a truncated final op.
   */
  build(cutAtLine?: number): History {
    const length = this.#length;
    return new History({
      length,
      times: this.#times.subarray(0, length),
      processes: this.#processes.subarray(0, length),
      types: this.#types.subarray(0, length),
      fIds: this.#fIds.subarray(0, length),
      keyIds: this.#keyIds.subarray(0, length),
      valueCodes: this.#valueCodes.subarray(0, length),
      errorIds: this.#errorIds?.subarray(0, length),
      nodeIds: this.#nodeIds?.subarray(0, length),
      lines: this.#lines?.subarray(0, length),
      fNames: this.#fNames,
      keys: this.#keys.values,
      values: this.#values,
      errors: this.#errors.values,
      nodes: this.#nodes,
      processNames: this.#processNames,
      extraIds: this.#extraIds?.subarray(0, length),
      extras: this.#extras,
      cutAtLine,
      realTime: this.realTime,
      notes: this.notes,
      epoch: this.epoch,
      gaps: this.#gaps?.list ?? [],
    });
  }

  #addF(f: string): number {
    const id = this.#fNames.push(f) - 1;
    this.#fIdsByName.set(f, id);
    return id;
  }

  #nodeId(node: string): number {
    const known = this.#nodeIdsByName.get(node);
    if (known !== undefined) return known;
    const id = this.#nodes.push(node) - 1;
    this.#nodeIdsByName.set(node, id);
    return id;
  }

  #processCode(name: string): number {
    const known = this.#processCodes.get(name);
    if (known !== undefined) return known;
    const code = -this.#processNames.push(name);
    this.#processCodes.set(name, code);
    return code;
  }

  #valueCode(rawValue: Value): number {
    const value = typeof rawValue === 'number' ? rawValue : exactInteger(rawValue);
    return typeof value === 'number' && (value | 0) === value && value < firstTableCode
      ? value
      : this.#tableCode(value);
  }

  #tableCode(value: Value): number {
    const comparable = typeof value !== 'object' || value === null;
    const known = comparable ? this.#valueIds.get(value) : undefined;
    if (known !== undefined) return firstTableCode + known;
    const id = this.#values.push(value) - 1;
    if (comparable && this.#valueIds.size < internedMax) this.#valueIds.set(value, id);
    return firstTableCode + id;
  }

  #grow(): void {
    const capacity = this.#capacity * 2;
    this.#times = moved(this.#times, new Float64Array(capacity));
    this.#processes = moved(this.#processes, new Int32Array(capacity));
    this.#types = moved(this.#types, new Uint8Array(capacity));
    this.#fIds = moved(this.#fIds, new Int32Array(capacity));
    this.#keyIds = moved(this.#keyIds, new Int32Array(capacity));
    this.#valueCodes = moved(this.#valueCodes, new Int32Array(capacity));
    this.#errorIds &&= moved(this.#errorIds, new Int32Array(capacity));
    this.#nodeIds &&= moved(this.#nodeIds, new Int32Array(capacity));
    this.#extraIds &&= moved(this.#extraIds, new Int32Array(capacity));
    this.#lines &&= moved(this.#lines, new Int32Array(capacity));
    this.#capacity = capacity;
  }
}

function clientCode(process: number): number {
  if ((process | 0) !== process || process < 0) {
    throw new RangeError(`expected a client's process to be an integer from 0 to 2147483647, found ${process}`);
  }
  return process;
}

function typeCode(type: OpType): number {
  switch (type) {
    case 'invoke':
      return invokeCode;
    case 'ok':
      return okCode;
    case 'fail':
      return failCode;
    case 'info':
      return infoCode;
  }
}
