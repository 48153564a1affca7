/** Explains violations of causal consistency by the shortest chains of ops that show them. */

import { formatValue, type Value } from '../../../history/value.ts';
import { firstWhere } from '../../binary-search.ts';
import { formatWhen } from '../../event-times.ts';
import { type Explained, explainedBy } from '../../explained.ts';
import { failedWriteClause } from '../../models/failed-writes.ts';
import { INITIAL, NONE } from './accesses.ts';
import type { CausalOrder, Views } from './views.ts';

/** A violation, as JSON. */
export interface CausalFailure extends Explained {
  /** The key of the read that cannot be explained; null if the history has no keys. */
  readonly key: Value;
  /** The invocation lines of the ops involved, ascending. */
  readonly conflict: readonly number[];
  /** A value that was read but never written. The register may have held it initially. */
  readonly firstValue?: Value;
}

/** `from` precedes `to`. In a step of kind `view`, both are writes, and `read` returned `to` after observing `from`. */
interface Step {
  readonly from: number;
  readonly to: number;
  readonly kind: 'process' | 'link' | 'read' | 'view';
  readonly read?: number;
}

/** The accesses that precede some goal, nearest first, each with its first step towards the goal. */
type Past = ReadonlyMap<number, Step>;

/** Minimization of the explanation stops once this many reads are known to be necessary. */
const minimizedMax = 16;

export class Explanation {
  readonly #order: CausalOrder;
  /** The incoming `view` steps of each write. */
  readonly #viewSteps = new Map<number, Step[]>();

  constructor(order: CausalOrder) {
    this.#order = order;
  }

  unwritten(read: number): CausalFailure {
    const value = this.#order.accesses.value[read]!;
    const failed = failedWriteClause(this.#order.accesses.history, this.#keyOf(read), value);
    const sentence = `${this.#describeAccess(read)}, but nothing ever wrote ${formatValue(value)}${failed}.`;
    return { ...this.#failure(read, [], sentence), firstValue: value };
  }

  cycle(access: number): CausalFailure {
    const steps = pathIn(this.#pastOf([access], NONE), access, (to) => to === access);
    const { from, to } = steps.find(({ kind }) => kind === 'read')!;
    return this.#failure(
      to,
      steps,
      `${this.#describeAccess(to)}, but ${this.#describeWrite(from)} causally follows that read.`,
    );
  }

  /** Explains why no view explains `reads`, by the bad patterns of Bouajjani and others, POPL 2017, section 7. */
  withoutView(views: Views, reads: readonly number[]): CausalFailure {
    const { accesses, source } = this.#order;
    // A later read can order writes that an earlier one observed, but never the reverse, so one pass suffices.
    for (const read of necessaryReads(views, reads).toReversed()) {
      const returned = source[read]!;
      if (returned === NONE) continue;
      const past = this.#pastOf([read], read);
      const otherWrites = [...past.keys()].filter(
        (other) => accesses.isWrite[other] && accesses.key[other] === accesses.key[read] && other !== returned,
      );
      if (otherWrites.length === 0) continue;
      const pastOfOtherWrites = returned === INITIAL ? undefined : this.#pastOf(otherWrites, read);
      if (pastOfOtherWrites !== undefined && !pastOfOtherWrites.has(returned)) {
        const steps = otherWrites.map((from): Step => ({ from, to: returned, kind: 'view', read }));
        this.#viewSteps.set(returned, [...(this.#viewSteps.get(returned) ?? []), ...steps]);
        continue;
      }
      const otherWriteSet = new Set(otherWrites);
      const overwriting =
        pastOfOtherWrites === undefined ? [] : pathIn(pastOfOtherWrites, returned, (to) => otherWriteSet.has(to));
      const overwriter = overwriting.at(-1)?.to ?? otherWrites[0]!;
      const overwritten = returned === INITIAL ? 'the initial value' : formatValue(accesses.value[read]!);
      const sentence = `${this.#describeAccess(read)}, but ${this.#describeWrite(overwriter)} precedes that read and overwrote ${overwritten}.`;
      return this.#failure(read, [...overwriting, ...pathIn(past, overwriter, (to) => to === read)], sentence);
    }
    throw new Error('a process has no view, but none of its reads is contradicted');
  }

  /**
   * Searches backwards from `goals`, breadth first. Steps within a process are free, because a run of them becomes one
   * sentence. A step of kind `view` counts only if its read is later than `after`.
   */
  #pastOf(goals: readonly number[], after: number): Past {
    const { accesses, source } = this.#order;
    const past = new Map<number, Step>();
    const queue = [...goals];
    const visit = (step: Step): void => {
      if (step.from < 0 || past.has(step.from)) return;
      past.set(step.from, step);
      queue.push(step.from);
    };
    const expanded = new Set<number>();
    for (const to of queue) {
      for (let access = to; access !== NONE && !expanded.has(access); access = accesses.previous[access]!) {
        expanded.add(access);
        const from = accesses.previous[access]!;
        if (from !== NONE && !past.has(from)) past.set(from, { from, to: access, kind: 'process' });
        visit({ from: accesses.linked[access]!, to: access, kind: 'link' });
        visit({ from: source[access]!, to: access, kind: 'read' });
        for (const step of this.#viewSteps.get(access) ?? []) if (step.read! > after) visit(step);
      }
    }
    return past;
  }

  #failure(read: number, path: readonly Step[], contradiction: string): CausalFailure {
    const justifications = new Map<Step, readonly Step[]>();
    const steps = [...path];
    for (const step of steps) {
      if (step.read === undefined || justifications.has(step)) continue;
      const reasons = pathIn(this.#pastOf([step.read], step.read), step.from, (to) => to === step.read);
      justifications.set(step, reasons);
      for (const reason of reasons) steps.push(reason);
    }
    const premises = [...justifications]
      .sort(([a], [b]) => b.read! - a.read!)
      .flatMap(([step, reasons]) => [...reasons, step]);
    const involved = new Set([read, ...steps.flatMap(({ from, to, read = from }) => [from, to, read])]);
    // A cas of unknown outcome counts only because another op read its write.
    const witnesses: Step[] = [];
    for (const access of involved) {
      for (const to of this.#observersOfCas(access)) {
        witnesses.push({ from: access + 1, to, kind: 'read' });
        involved.add(to);
      }
    }
    const sentences = new Set([...witnesses, ...premises, ...path].map((step) => this.#sentence(step)));
    const lines = new Set([...involved].map((access) => this.#order.accesses.line[access]!));
    return {
      key: this.#keyOf(read),
      conflict: [...lines].sort((a, b) => a - b),
      ...explainedBy([...sentences, contradiction]),
    };
  }

  /** If `read` belongs to a cas of unknown outcome, reads of its write that show that it happened; otherwise none. */
  #observersOfCas(read: number): readonly number[] {
    const { accesses, source } = this.#order;
    if (!accesses.conditional.has(read)) return [];
    const observers = [...source.keys()].filter((other) => source[other] === read + 1);
    const certain = observers.find((other) => !accesses.conditional.has(other));
    return certain === undefined ? observers : [certain];
  }

  #sentence({ from, to, kind, read }: Step): string {
    switch (kind) {
      case 'process':
        return `${this.#describeAccess(from)}, and then ${this.#action(to)}.`;
      case 'link':
        return `${this.#describeAccess(to)}, linked to the op in which process ${this.#processOf(from)} ${this.#action(from)}.`;
      case 'read':
        return `${this.#describeAccess(to)}, which is ${this.#describeWrite(from)}.`;
      case 'view':
        return `${this.#describeAccess(read!)}, so in its view ${this.#describeWrite(from)} precedes ${this.#describeWrite(to)}.`;
    }
  }

  #describeAccess(access: number): string {
    return `Process ${this.#processOf(access)} ${this.#action(access)}`;
  }

  /** `read 4 from key "x" at 12.4 s` */
  #action(access: number): string {
    const { isWrite, value } = this.#order.accesses;
    const key = this.#keyOf(access);
    const keyClause = key === null ? '' : ` ${isWrite[access] ? 'to' : 'from'} key ${formatValue(key)}`;
    return `${isWrite[access] ? 'wrote' : 'read'} ${formatValue(value[access]!)}${keyClause} ${this.#formatTime(access)}`;
  }

  /** `the write of 4 by process 2 at 12.4 s` */
  #describeWrite(write: number): string {
    const value = formatValue(this.#order.accesses.value[write]!);
    return `the write of ${value} by process ${this.#processOf(write)} ${this.#formatTime(write)}`;
  }

  #formatTime(access: number): string {
    return formatWhen(this.#order.accesses.history, this.#order.accesses.end(access));
  }

  #processOf(access: number): string | number {
    return this.#order.accesses.history.process(this.#order.accesses.line[access]!);
  }

  #keyOf(access: number): Value {
    return this.#order.accesses.history.key(this.#order.accesses.line[access]!) ?? null;
  }
}

/** The steps from `start` to a goal, with each run of steps within one process joined. */
function pathIn(past: Past, start: number, isGoal: (access: number) => boolean): Step[] {
  const path: Step[] = [];
  for (let access = start; path.length === 0 || !isGoal(access); access = path.at(-1)!.to) {
    const step = past.get(access)!;
    if (step.kind === 'process' && path.at(-1)?.kind === 'process') path.push({ ...path.pop()!, to: step.to });
    else path.push(step);
  }
  return path;
}

/** A subset of `reads` that still has no view, as early as possible. Finds one necessary read at a time by bisection. */
function necessaryReads(views: Views, reads: readonly number[]): readonly number[] {
  let necessary: readonly number[] = [];
  let candidates = reads;
  while (necessary.length < minimizedMax) {
    if (!views.hasView(necessary)) return necessary;
    const prefixLength = firstWhere(
      1,
      candidates.length,
      (count) => !views.hasView([...candidates.slice(0, count), ...necessary]),
    );
    necessary = [candidates[prefixLength - 1]!, ...necessary];
    candidates = candidates.slice(0, prefixLength - 1);
  }
  return [...candidates, ...necessary];
}
