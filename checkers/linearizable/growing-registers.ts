/**
 * Registers judged while their history grows, with memory for what is open and for what each may hold now, and none for
 * what is over.
 *
 * Whenever no op on a register is open, what was done to it so far can be forgotten: what may come of it is what it may
 * hold, and the ops of unknown fate that may still take effect. That is exact where each value is written once, as an
 * op that left it and was seen to have done so cannot do it again. Where a value comes again while it matters, nothing is
 * forgotten until it no longer does.
 */
import { History } from '../../history/history.ts';
import type { Op, Process } from '../../history/op.ts';
import { isArray, type Value, valueKey } from '../../history/value.ts';
import { casRegister } from '../models/register.ts';
import type { LinearizableVerdict } from './evidence.ts';
import { checkLinearizable } from './linearizable.ts';

export interface GrowingOptions {
  /** What registers hold at first. Default nil. */
  readonly initial?: Value;
  /** A register of which more lines must be kept is undecided. Default 20,000. */
  readonly linesMax?: number;
  /** Of more registers than this, the others are not judged. Default 1,000,000. */
  readonly keysMax?: number;
}

/** What was found of one register. */
export interface GrowingFailure {
  readonly key: Value;
  /** On the lines since the register was last forgotten, with indexes of their own. */
  readonly verdict: LinearizableVerdict;
  /** What it held then; undefined where nothing had been forgotten. */
  readonly held?: Value;
}

const linesMaxDefault = 20_000;
const keysMaxDefault = 1_000_000;

/** Values that a register may hold when it is forgotten, at most, and ops that may still take effect. */
const choicesMax = 16;
const crashedMax = 32;

/** No client has a greater number. */
const deadProcess = 2 ** 30;

export class GrowingRegisters {
  readonly #options: Required<Omit<GrowingOptions, 'initial'>> & { readonly initial: Value };
  readonly #registers = new Map<string, Growing>();
  /** Those with lines that were not judged. */
  readonly #changed = new Set<Growing>();
  /** Clients' invocations, and how many of them were ok. */
  ops = 0;
  succeeded = 0;
  /** Registers of which too much would have to be kept. */
  undecided = 0;
  /** Whether there are more registers than are judged. */
  isFull = false;

  constructor({ initial = null, linesMax = linesMaxDefault, keysMax = keysMaxDefault }: GrowingOptions = {}) {
    this.#options = { initial, linesMax, keysMax };
  }

  get keys(): number {
    return this.#registers.size;
  }

  /** Takes the next line of the history; the nemesis's say nothing here. */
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
      register = new Growing(op.key ?? null, this.#options.initial, this.#options.linesMax);
      this.#registers.set(key, register);
    }
    if (!register.isGivenUp && register.push(op)) this.#changed.add(register);
  }

  /** Judges what has come since the last time. The first register that is not linearizable, if there is one. */
  judge(): GrowingFailure | undefined {
    const changed = [...this.#changed];
    this.#changed.clear();
    for (const register of changed) {
      const failure = register.judge();
      if (register.isGivenUp) this.undecided++;
      if (failure !== undefined) return failure;
    }
    return undefined;
  }
}

class Growing {
  readonly #key: Value;
  readonly #linesMax: number;
  /** What it may have held when it was last forgotten. */
  #held: readonly Value[];
  #isForgotten = false;
  /** Invocations from before that may still take effect. */
  #crashed: readonly Op[] = [];
  #lines: Op[] = [];
  readonly #open = new Set<Process>();
  isGivenUp = false;

  constructor(key: Value, initial: Value, linesMax: number) {
    this.#key = key;
    this.#held = [initial];
    this.#linesMax = linesMax;
  }

  /** Whether there is something to be judged. */
  push(op: Op): boolean {
    if (op.type === 'invoke') this.#open.add(op.process);
    else if (!this.#open.delete(op.process)) return false;
    this.#lines.push(op);
    return op.type !== 'invoke';
  }

  judge(): GrowingFailure | undefined {
    const verdicts = this.#held.map((held) => this.#verdict(held, this.#lines));
    const possible = this.#held.filter((_, i) => verdicts[i]!.valid !== false);
    if (possible.length === 0) {
      const told = this.#isForgotten ? { held: this.#held[0]! } : {};
      return { key: this.#key, verdict: verdicts[0]!, ...told };
    }
    this.#held = possible;
    if (this.#open.size === 0) this.#forget();
    if (this.#lines.length > this.#linesMax || verdicts.some(({ valid }) => valid === 'unknown')) this.#giveUp();
    return undefined;
  }

  #giveUp(): void {
    this.isGivenUp = true;
    this.#lines = [];
    this.#crashed = [];
  }

  #verdict(held: Value, lines: readonly Op[]): LinearizableVerdict {
    const all = [...this.#crashed, ...lines].map(({ key: _, ...op }, index): Op => ({ ...op, index }));
    return checkLinearizable(History.from(all), { model: casRegister({ initial: held }) });
  }

  /** Keeps only what may still matter. */
  #forget(): void {
    const { done, crashed } = this.#fates();
    const left = [...done, ...crashed].map(({ f, value }) => valueKey(leftBy(f, value)));
    const isTold = new Set([...left, ...this.#held.map(valueKey)]).size === left.length + this.#held.length;
    if (!isTold) return;
    const seen = seenIn(this.#lines);
    // What was seen to have happened has needed what it found: that has happened too.
    for (let before = -1; before !== seen.size; ) {
      before = seen.size;
      for (const { f, value } of crashed) {
        if (f === 'cas' && seen.has(valueKey(leftBy(f, value)))) seen.add(valueKey((value as readonly Value[])[0]!));
      }
    }
    const isSeen = ({ f, value }: Op): boolean => seen.has(valueKey(leftBy(f, value)));
    const open = crashed.filter((op) => !isSeen(op));
    const candidates = this.#lastOf(done, crashed.filter(isSeen));
    if (open.length > crashedMax || candidates.length > choicesMax) return;
    const possible = candidates.map((value) => this.#mayHold(value));
    // What was not decided would stay possible for good, and excuse later reads.
    if (possible.includes('unknown')) return;
    const held = candidates.filter((_, i) => possible[i]);
    if (held.length === 0) return;
    this.#held = held;
    // Whoever asked may go on under the same number.
    this.#crashed = open.map((op, i) => ({ ...op, process: deadProcess + i }));
    this.#lines = [];
    this.#isForgotten = true;
  }

  /** Of ops that change it: those that succeeded, by their completions, and the invocations of unknown fate. */
  #fates(): { readonly done: readonly Op[]; readonly crashed: readonly Op[] } {
    const asked = new Map<Process, Op>();
    const done: Op[] = [];
    const crashed = [...this.#crashed];
    for (const op of this.#lines) {
      if (op.f === 'read') continue;
      if (op.type === 'invoke') asked.set(op.process, op);
      else if (op.type === 'ok') done.push({ ...op, value: asked.get(op.process)!.value });
      else if (op.type === 'info') crashed.push(asked.get(op.process)!);
    }
    return { done, crashed };
  }

  /** What it may hold now: what the last ones left, for nobody came after all of them. */
  #lastOf(done: readonly Op[], crashed: readonly Op[]): readonly Value[] {
    const begun = new Map<Process, number>();
    const spans: { readonly from: number; readonly to: number }[] = [];
    this.#lines.forEach(({ f, type, process }, line) => {
      if (f === 'read') return;
      if (type === 'invoke') begun.set(process, line);
      else if (type === 'ok') spans.push({ from: begun.get(process)!, to: line });
    });
    const lastBegun = spans.reduce((last, { from }) => Math.max(last, from), -1);
    const last = done.filter((_, i) => spans[i]!.to > lastBegun);
    const left = [...last, ...crashed].map(({ f, value }) => leftBy(f, value));
    return done.length === 0 ? [...this.#held, ...left] : left;
  }

  /** Whether somebody who reads it now may find this. */
  #mayHold(value: Value): LinearizableVerdict['valid'] {
    const process = 1 + [...this.#crashed, ...this.#lines].reduce((last, op) => Math.max(last, Number(op.process)), 0);
    const read = { index: 0, time: 0, process, f: 'read', value: null } as const;
    const lines: Op[] = [...this.#lines, { ...read, type: 'invoke' }, { ...read, type: 'ok', value }];
    const verdicts = this.#held.map((held) => this.#verdict(held, lines).valid);
    return verdicts.includes(true) || (verdicts.includes('unknown') ? 'unknown' : false);
  }
}

/** What an op leaves, if it happens. */
const leftBy = (f: string, value: Value): Value => (f === 'cas' && isArray(value) ? value[1]! : value);

/** The values that somebody found. */
function seenIn(lines: readonly Op[]): Set<string> {
  const seen = new Set<string>();
  const asked = new Map<Process, Value>();
  for (const { type, process, f, value } of lines) {
    if (type === 'invoke') asked.set(process, value);
    else if (type === 'ok' && f === 'read') seen.add(valueKey(value));
    else if (type === 'ok' && f === 'cas') seen.add(valueKey((asked.get(process) as readonly Value[])[0]!));
  }
  return seen;
}
