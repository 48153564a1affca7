/** The reads and writes of a register history, with process order and the writes that each read may have returned. */
import { failCode, type History, okCode } from '../../../history/history.ts';
import { formatValue, isArray, nameOf, type Value } from '../../../history/value.ts';
import { initialValueByKey, isUnknown } from '../../models/initial-values.ts';
import { ABSENT, PairTable } from '../../models/pair-table.ts';
import { ValueNumbers } from '../../models/value-numbers.ts';
import { UncheckableOp, unknownCall } from '../uncheckable-ops.ts';

/** No access. As the source of a read: the read is ignored. */
export const NONE = -1;
/** The source of a read that returned the register's initial value. */
export const INITIAL = -2;
/** The source of a read that returned a value that was never written. */
export const UNWRITTEN = -3;

export interface CausalOptions {
  /** The initial value: one for all keys, a map by key, or `unknownValue`. By default nil and 0 both count as initial. */
  readonly initial?: Value;
  /** Ignore reads that return nil, as Jepsen's causal checker does. By default they return the initial value. */
  readonly nilReadIsUnknown?: boolean;
}

export const causalFs: readonly string[] = ['read-init', 'read', 'write', 'cas'];

/**
 * Accesses in columns, numbered in the order of their invocations. A cas is a read followed by a write. Failed ops and
 * reads that did not return are omitted.
 */
export class Accesses {
  readonly history: History;
  /** The line of the invocation. */
  readonly line: number[] = [];
  readonly isWrite: boolean[] = [];
  readonly value: Value[] = [];
  /** The history's key id plus 1, so that ops without a key have key 0. */
  readonly key: number[] = [];
  /** The previous access of the same process that certainly happened, or NONE. */
  readonly previous: number[] = [];
  /** The access of another process that this one follows according to its `link` field, or NONE. */
  readonly linked: number[] = [];
  /** Completion lines of ops whose `link` is not the `position` of any earlier op on their key. */
  readonly brokenLinks: number[] = [];
  /** The reads of each process, in order. */
  readonly sessions: number[][] = [];
  /** The reads of cas ops of unknown outcome. Each happened only if the write that follows it did. */
  readonly conditional = new Set<number>();
  readonly #values = new ValueNumbers();
  /** The last write of each key and value, and for each write the previous one with the same key and value. */
  readonly #lastWrite = new PairTable();
  readonly #earlierWrite: number[] = [];
  readonly #initial: (readonly number[])[] = [];
  readonly #sources = new Map<number, number[]>();
  /** For each key that has any, the last access of the latest op at each `position`, or NONE if there is no access. */
  readonly #positions = new Map<number, Map<number, number>>();

  /** Takes linear time. Throws UncheckableOp for an op that is not a register op. */
  constructor(history: History, options: CausalOptions) {
    this.history = history;
    const processes = new Map<number, { last: number; reads: number[] }>();
    for (const line of history.clientInvocations()) {
      const completion = history.completionOf(line);
      const isOk = history.types[completion] === okCode;
      const [readValue, written] = effectsOf(history, line, isOk ? completion : NONE);
      if (history.types[completion] === failCode) continue;
      let process = processes.get(history.processes[line]!);
      if (process === undefined) {
        process = { last: NONE, reads: [] };
        processes.set(history.processes[line]!, process);
        this.sessions.push(process.reads);
      }
      // A process that continues after a cas of unknown outcome has no order between that cas and its later ops.
      if (this.conditional.has(process.reads.at(-1) ?? NONE)) this.sessions.push([process.reads.pop()!]);
      const first = this.length;
      let last = process.last;
      if (readValue !== undefined && !(readValue === null && options.nilReadIsUnknown && written === undefined)) {
        last = this.#add(line, false, readValue, last);
        process.reads.push(last);
        if (!isOk) this.conditional.add(last);
      }
      if (written !== undefined) last = this.#add(line, true, written, last);
      if (!isOk) continue;
      process.last = last;
      if (history.hasExtras) this.#link(line, completion, first, last);
    }
    this.#findInitialValues(options.initial);
  }

  get length(): number {
    return this.line.length;
  }

  get keys(): number {
    return this.history.keys.length + 1;
  }

  /** Returns the completion line of the access's op, or its invocation line if it did not return. */
  end(access: number): number {
    const completion = this.history.completionOf(this.line[access]!);
    return this.history.types[completion] === okCode ? completion : this.line[access]!;
  }

  /** The only possible source of a read, UNWRITTEN if it has none, or NONE if it has several. */
  sourceOf(read: number): number {
    const write = this.#latestWrite(read);
    if (write === NONE) return this.#isInitial(read) ? INITIAL : UNWRITTEN;
    return this.#earlierWrite[write] === NONE && !this.#isInitial(read) ? write : NONE;
  }

  /** All possible sources of a read, in the order of the history. Reads of one key and value share the result. */
  sourcesOf(read: number): readonly number[] {
    const latest = this.#latestWrite(read);
    let sources = this.#sources.get(latest);
    if (sources === undefined) {
      sources = [];
      for (let write = latest; write !== NONE; write = this.#earlierWrite[write]!) sources.push(write);
      if (this.#isInitial(read)) sources.push(INITIAL);
      if (latest !== NONE) this.#sources.set(latest, sources);
      sources.reverse();
    }
    return sources;
  }

  #latestWrite(access: number): number {
    const write = this.#lastWrite.get(this.key[access]!, this.#values.of(this.value[access]!));
    return write === ABSENT ? NONE : write;
  }

  #isInitial(read: number): boolean {
    return this.#initial[this.key[read]!]?.includes(this.#values.of(this.value[read]!)) ?? false;
  }

  #add(line: number, isWrite: boolean, value: Value, previous: number): number {
    const access = this.line.push(line) - 1;
    this.isWrite.push(isWrite);
    this.value.push(value);
    this.key.push(this.history.keyIds[line]! + 1);
    this.previous.push(previous);
    this.linked.push(NONE);
    this.#earlierWrite.push(isWrite ? this.#latestWrite(access) : NONE);
    if (isWrite) this.#lastWrite.set(this.key[access]!, this.#values.of(value), access);
    return access;
  }

  /** Applies Jepsen's `link` and `position` fields of an op whose accesses are `first` to `last`. */
  #link(line: number, completion: number, first: number, last: number): void {
    const { history } = this;
    const { link = null, position = null } = history.extra(completion) ?? history.extra(line) ?? {};
    const key = history.keyIds[line]! + 1;
    const positions = this.#positions.get(key);
    if (link !== null && nameOf(link) !== 'init' && positions !== undefined) {
      const target = positions.get(this.#values.of(link));
      if (target === undefined) this.brokenLinks.push(completion);
      else if (first < this.length && !this.#hasPosition(this.previous[first]!, link)) this.linked[first] = target;
    }
    if (position !== null) this.#positions.set(key, (positions ?? new Map()).set(this.#values.of(position), last));
  }

  /** Several ops can share a position. If the process's previous op is one of them, the link refers to it. */
  #hasPosition(access: number, position: Value): boolean {
    const ownPosition = access === NONE ? undefined : this.history.extra(this.end(access))?.position;
    return ownPosition !== undefined && this.#values.of(ownPosition) === this.#values.of(position);
  }

  /** An unknown initial value is taken to be the first value that was read before any write of it began. */
  #findInitialValues(initial: Value | undefined): void {
    const { history } = this;
    const initialValueOf = initialValueByKey(initial, history.keys);
    const nilOrZero = [this.#values.of(null), this.#values.of(0)];
    for (let read = 0; read < this.length; read++) {
      const key = this.key[read]!;
      if (this.isWrite[read] || this.#initial[key] !== undefined) continue;
      const value = initialValueOf(history.key(this.line[read]!) ?? null) ?? null;
      if (initial === undefined) this.#initial[key] = nilOrZero;
      else if (!isUnknown(value)) this.#initial[key] = [this.#values.of(value)];
      else if (!this.conditional.has(read)) {
        const [write] = this.sourcesOf(read);
        if (write !== undefined && !(history.realTime && this.line[write]! > this.end(read))) continue;
        this.#initial[key] = [this.#values.of(this.value[read]!)];
      }
    }
    this.#sources.clear();
  }
}

/** The value that an op found, and the value that it wrote. `okLine` is its ok line, or NONE. */
function effectsOf(
  history: History,
  line: number,
  okLine: number,
): readonly [found?: Value | undefined, written?: Value] {
  const f = history.f(line);
  const input = history.value(line);
  if (!causalFs.includes(f)) throw unknownCall(f, line, 'causal', causalFs);
  if (f === 'write') return [undefined, input];
  if (f !== 'cas') return okLine === NONE ? [] : [history.value(okLine)];
  if (isArray(input) && input.length === 2) return [input[0]!, input[1]!];
  throw new UncheckableOp(`the op is a cas of ${formatValue(input)}; expected a pair [expected, new]`, line);
}
