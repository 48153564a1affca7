/** Builds the columns of a history line by line. */
import { Gaps } from './gaps.ts';
import { type Extra, failCode, firstTableCode, History, infoCode, invokeCode, nemesisCode, okCode } from './history.ts';
import { Numbering } from './numbering.ts';
import type { Op, OpType } from './op.ts';
import { copiedInto } from './typed-arrays.ts';
import { exactInteger, type Value } from './value.ts';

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
    if (op.error !== undefined) {
      this.#errorIds ??= new Int32Array(this.#capacity);
      this.#errorIds[i] = this.#errors.of(exactInteger(op.error)) + 1;
    }
    if (op.node !== undefined) {
      this.#nodeIds ??= new Int32Array(this.#capacity);
      this.#nodeIds[i] = this.#nodeId(op.node) + 1;
    }
  }

  /** Appends line `i` of a history with its file line number and extra fields. `op` overrides its other fields. */
  copy(history: History, i: number, op: OpFields = history.op(i)): void {
    this.push(op);
    this.setLine(history.line(i));
    const extra = history.extra(i);
    if (extra !== undefined) this.setExtra(extra);
  }

  /** The operation names so far, indexed by id. */
  get fNames(): readonly string[] {
    return this.#fNames;
  }

  /** Sets the one-based file line number of the last line pushed. */
  setLine(line: number): void {
    if (line === this.#length) return;
    this.#lines ??= new Int32Array(this.#capacity);
    this.#lines[this.#length - 1] = line;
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
    this.#times = copiedInto(this.#times, new Float64Array(capacity));
    this.#processes = copiedInto(this.#processes, new Int32Array(capacity));
    this.#types = copiedInto(this.#types, new Uint8Array(capacity));
    this.#fIds = copiedInto(this.#fIds, new Int32Array(capacity));
    this.#keyIds = copiedInto(this.#keyIds, new Int32Array(capacity));
    this.#valueCodes = copiedInto(this.#valueCodes, new Int32Array(capacity));
    this.#errorIds &&= copiedInto(this.#errorIds, new Int32Array(capacity));
    this.#nodeIds &&= copiedInto(this.#nodeIds, new Int32Array(capacity));
    this.#extraIds &&= copiedInto(this.#extraIds, new Int32Array(capacity));
    this.#lines &&= copiedInto(this.#lines, new Int32Array(capacity));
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
