/**
 * Checks registers incrementally as their history grows, without retaining completed ops.
 *
 * Whenever a register has no pending op, its history can be compacted to its possible values and the crashed ops that
 * may still take effect. This is exact if each value is written once, because a write that has been observed cannot
 * take effect again. If a value that still matters is written twice, compaction is postponed.
 */
import { History } from '../../history/history.ts';
import type { Op, Process } from '../../history/op.ts';
import { isArray, type Value, valueKey } from '../../history/value.ts';
import { casRegister } from '../models/register.ts';
import type { LinearizableVerdict } from './evidence.ts';
import { checkLinearizable } from './linearizable.ts';

export interface IncrementalOptions {
  /** The initial value of every register. Default: nil. */
  readonly initial?: Value;
  /** The maximum number of lines retained per register. A register that needs more is undecided. Default: 20,000. */
  readonly linesMax?: number;
  /** The maximum number of registers to check. Further ones are ignored. Default: 1,000,000. */
  readonly keysMax?: number;
}

/** A violation on one register. */
export interface IncrementalFailure {
  readonly key: Value;
  /** The verdict on the lines since the last compaction. Its indexes refer to those lines, not to the full history. */
  readonly verdict: LinearizableVerdict;
  /** The register's value at the last compaction. Undefined if there was none. */
  readonly held?: Value;
}

const linesMaxDefault = 20_000;
const keysMaxDefault = 1_000_000;

/** A register is compacted only if it has at most this many possible values and unobserved crashed ops. */
const possibleValuesMax = 16;
const unobservedMax = 100_000;

/** The reason why a register could not be compacted, or could not be decided. */
export type UndecidedReason = 'overlap' | 'repeated-values' | 'possible-values' | 'crashed-ops' | 'budget';

/** The first process number for retained crashed ops. It is above every client's number. */
const firstRetiredProcess = 2 ** 30;

export class IncrementalRegisterChecker {
  readonly #options: Required<Omit<IncrementalOptions, 'initial'>> & { readonly initial: Value };
  readonly #registers = new Map<string, IncrementalRegister>();
  /** The registers that have unchecked lines. */
  readonly #changed = new Set<IncrementalRegister>();
  /** The number of client invocations, and of those that completed with `ok`. */
  ops = 0;
  succeeded = 0;
  /** The number of registers abandoned because they exceeded `linesMax` or the search budget. */
  undecided = 0;
  /** The reason why the first of them was abandoned. */
  obstacle: UndecidedReason | undefined;
  /** Whether any register was ignored because of `keysMax`. */
  isFull = false;

  constructor({ initial = null, linesMax = linesMaxDefault, keysMax = keysMaxDefault }: IncrementalOptions = {}) {
    this.#options = { initial, linesMax, keysMax };
  }

  get keys(): number {
    return this.#registers.size;
  }

  /** Appends the next line of the history. Nemesis ops are ignored. */
  push(op: Op): void {
    if (op.process === 'nemesis') return;
    if (op.type === 'invoke') this.ops++;
    else if (op.type === 'ok') this.succeeded++;
    const key = valueKey(op.key ?? null);
    let register = this.#registers.get(key);
    if (register === undefined) {
      if (this.#registers.size === this.#options.keysMax) {
        this.isFull = true;
        return;
      }
      register = new IncrementalRegister(op.key ?? null, this.#options.initial, this.#options.linesMax);
      this.#registers.set(key, register);
    }
    if (!register.isAbandoned && register.push(op)) this.#changed.add(register);
  }

  /** Checks the lines added since the last call. Returns the first violation, if any. */
  check(): IncrementalFailure | undefined {
    const changed = [...this.#changed];
    this.#changed.clear();
    for (const register of changed) {
      const failure = register.check();
      if (register.isAbandoned) {
        this.undecided++;
        this.obstacle ??= register.obstacle;
      }
      if (failure !== undefined) return failure;
    }
    return undefined;
  }
}

class IncrementalRegister {
  readonly #key: Value;
  readonly #linesMax: number;
  /** The possible values at the last compaction. */
  #possibleValues: readonly Value[];
  #isCompacted = false;
  /**
   * The invocations of crashed ops from before the last compaction that may still take effect, by the value that they
   * write. Such an op cannot matter until a line mentions that value, and then moves to `#crashed`.
   */
  readonly #unobserved = new Map<string, Op>();
  #crashed: Op[] = [];
  #lines: Op[] = [];
  readonly #pendingProcesses = new Set<Process>();
  isAbandoned = false;
  /** The reason why the lines have not been compacted. */
  obstacle: UndecidedReason = 'overlap';

  constructor(key: Value, initial: Value, linesMax: number) {
    this.#key = key;
    this.#possibleValues = [initial];
    this.#linesMax = linesMax;
  }

  /** Appends a line. Returns whether it completes an op, in which case the register needs checking. */
  push(op: Op): boolean {
    if (op.type === 'invoke') this.#pendingProcesses.add(op.process);
    else if (!this.#pendingProcesses.delete(op.process)) return false;
    this.#lines.push(op);
    if (this.#unobserved.size > 0) this.#reviveCrashed(op);
    return op.type !== 'invoke';
  }

  /** Moves the crashed ops that write a value which the line mentions, and those on which a cas among them depends. */
  #reviveCrashed(line: Op): void {
    const worklist = [line];
    for (const { f, value } of worklist) {
      for (const written of (f === 'cas' && isArray(value) ? value : [value]).map((each) => valueKey(each))) {
        const op = this.#unobserved.get(written);
        if (op === undefined) continue;
        this.#unobserved.delete(written);
        // Renumber the op, because its client may reuse the process number.
        this.#crashed.push({ ...op, process: firstRetiredProcess + this.#crashed.length });
        worklist.push(op);
      }
    }
  }

  check(): IncrementalFailure | undefined {
    const verdicts = this.#possibleValues.map((initial) => this.#verdict(initial, this.#lines));
    const possible = this.#possibleValues.filter((_, i) => verdicts[i]!.valid !== false);
    if (possible.length === 0) {
      const compacted = this.#isCompacted ? { held: this.#possibleValues[0]! } : {};
      return { key: this.#key, verdict: verdicts[0]!, ...compacted };
    }
    this.#possibleValues = possible;
    if (this.#pendingProcesses.size === 0) this.obstacle = this.#compact() ?? 'overlap';
    const isUndecided = verdicts.some(({ valid }) => valid === 'unknown');
    if (isUndecided) this.obstacle = 'budget';
    if (isUndecided || this.#lines.length > this.#linesMax) this.#abandon();
    return undefined;
  }

  #abandon(): void {
    this.isAbandoned = true;
    this.#lines = [];
    this.#crashed = [];
    this.#unobserved.clear();
  }

  #verdict(initial: Value, lines: readonly Op[]): LinearizableVerdict {
    const ops = [...this.#crashed, ...lines].map(({ key: _, ...op }, index): Op => ({ ...op, index }));
    return checkLinearizable(History.from(ops), { model: casRegister({ initial }) });
  }

  /** Compacts the history to the possible values and the outstanding crashed ops, or returns why that would lose something. */
  #compact(): UndecidedReason | undefined {
    const { completed, crashed } = this.#outcomes();
    const written = [...completed, ...crashed].map(({ f, value }) => valueKey(writtenBy(f, value)));
    const areValuesDistinct =
      new Set([...written, ...this.#possibleValues.map(valueKey)]).size ===
      written.length + this.#possibleValues.length;
    if (!areValuesDistinct) return 'repeated-values';
    const observed = observedValues(this.#lines);
    // If a crashed cas was observed, the write of its expected value must have taken effect too.
    for (let previousSize = -1; previousSize !== observed.size; ) {
      previousSize = observed.size;
      for (const { f, value } of crashed) {
        if (f === 'cas' && observed.has(valueKey(writtenBy(f, value))))
          observed.add(valueKey((value as readonly Value[])[0]!));
      }
    }
    const isObserved = ({ f, value }: Op): boolean => observed.has(valueKey(writtenBy(f, value)));
    const unobserved = crashed.filter((op) => !isObserved(op));
    const candidates = this.#candidateValues(completed, crashed.filter(isObserved));
    if (unobserved.length + this.#unobserved.size > unobservedMax) return 'crashed-ops';
    if (candidates.length > possibleValuesMax) return 'possible-values';
    const possible = candidates.map((value) => this.#mayHold(value));
    // An undecided value would remain possible forever and could hide later violations.
    if (possible.includes('unknown')) return 'budget';
    const possibleValues = candidates.filter((_, i) => possible[i]);
    if (possibleValues.length === 0) return 'possible-values';
    this.#possibleValues = possibleValues;
    for (const op of unobserved) this.#unobserved.set(valueKey(writtenBy(op.f, op.value)), op);
    this.#crashed = [];
    this.#lines = [];
    this.#isCompacted = true;
    return undefined;
  }

  /** Returns the completions of the successful mutations and the invocations of the crashed ones. */
  #outcomes(): { readonly completed: readonly Op[]; readonly crashed: readonly Op[] } {
    const invocations = new Map<Process, Op>();
    const completed: Op[] = [];
    const crashed = [...this.#crashed];
    for (const op of this.#lines) {
      if (op.f === 'read') continue;
      if (op.type === 'invoke') invocations.set(op.process, op);
      else if (op.type === 'ok') completed.push({ ...op, value: invocations.get(op.process)!.value });
      else if (op.type === 'info') crashed.push(invocations.get(op.process)!);
    }
    return { completed, crashed };
  }

  /**
   * Returns the candidates for the current value: those written by ops that no successful mutation strictly follows.
   */
  #candidateValues(completed: readonly Op[], crashed: readonly Op[]): readonly Value[] {
    const invokedAt = new Map<Process, number>();
    const spans: { readonly from: number; readonly to: number }[] = [];
    this.#lines.forEach(({ f, type, process }, line) => {
      if (f === 'read') return;
      if (type === 'invoke') invokedAt.set(process, line);
      else if (type === 'ok') spans.push({ from: invokedAt.get(process)!, to: line });
    });
    const lastInvoked = spans.reduce((last, { from }) => Math.max(last, from), -1);
    const last = completed.filter((_, i) => spans[i]!.to > lastInvoked);
    const written = [...last, ...crashed].map(({ f, value }) => writtenBy(f, value));
    return completed.length === 0 ? [...this.#possibleValues, ...written] : written;
  }

  /** Whether a read invoked now could return this value. */
  #mayHold(value: Value): LinearizableVerdict['valid'] {
    const process = 1 + [...this.#crashed, ...this.#lines].reduce((last, op) => Math.max(last, Number(op.process)), 0);
    const read = { index: 0, time: 0, process, f: 'read', value: null } as const;
    const lines: Op[] = [...this.#lines, { ...read, type: 'invoke' }, { ...read, type: 'ok', value }];
    const verdicts = this.#possibleValues.map((initial) => this.#verdict(initial, lines).valid);
    return verdicts.includes(true) || (verdicts.includes('unknown') ? 'unknown' : false);
  }
}

/** Returns the value that an op writes if it takes effect. */
const writtenBy = (f: string, value: Value): Value => (f === 'cas' && isArray(value) ? value[1]! : value);

/** Returns the values that successful reads and cas ops observed. */
function observedValues(lines: readonly Op[]): Set<string> {
  const observed = new Set<string>();
  const invocations = new Map<Process, Value>();
  for (const { type, process, f, value } of lines) {
    if (type === 'invoke') invocations.set(process, value);
    else if (type === 'ok' && f === 'read') observed.add(valueKey(value));
    else if (type === 'ok' && f === 'cas') observed.add(valueKey((invocations.get(process) as readonly Value[])[0]!));
  }
  return observed;
}
