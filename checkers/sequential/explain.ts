/** Explains why a history is not sequentially consistent. */

import { capitalize } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import { formatValue, type Value } from '../../history/value.ts';
import { formatWhen } from '../event-times.ts';
import { type Explained, explainedBy } from '../explained.ts';
import { addTo, groupBy } from '../group-by.ts';
import { CRASHED, RETURNED } from '../models/calls.ts';
import { failedWriteClause } from '../models/failed-writes.ts';
import { conflictOf, helpfulOps, minimalSubset } from './minimal-core.ts';
import { NO_VALUE, type Part, type Program, partOf } from './program.ts';
import { prove } from './refute.ts';
import { GIVEN, IN_PROCESS, OVERWRITES_AFTER, OVERWRITTEN_BEFORE, READS_FROM, type Step } from './saturation.ts';

/**
 * The evidence for a violation of sequential consistency. Plain JSON, like the linearizability verdict's `KeyFailure`.
 */
export interface SequentialFailure extends Explained {
  /** The history indexes of the invocations in a minimal sub-history that is also not sequentially consistent. */
  readonly minimal: readonly number[];
  /**
   * The history indexes, in ascending order, of the invocations to show in a report. These ops contradict each other
   * even if every other op may take effect at any time or never. Also includes the sole writer of any value that they
   * observed.
   */
  readonly conflict: readonly number[];
  /** A value that an op observed but no op wrote. It may have been the object's initial value. */
  readonly firstValue?: Value;
}

/** The search budget, in configurations, for the proof behind the explanation. */
const explanationBudget = 20_000;

/** Shrinks `candidates`, a set of ops that has no legal order, and explains the contradiction. */
export function explain(history: History, program: Program, candidates: readonly number[]): SequentialFailure {
  const conflict = conflictOf(program, candidates);
  const told = withSoleWriters(program, conflict);
  const explainer = new Explanation(history, program);
  const sentences = explainer.explain(told);
  const linesOf = (ops: readonly number[]): number[] => ops.map((op) => program.line[op]!);
  return {
    minimal: linesOf(minimalSubset(program, conflict)),
    conflict: linesOf(told),
    ...explainedBy(sentences),
    ...(explainer.unwrittenValue === undefined ? {} : { firstValue: explainer.unwrittenValue }),
  };
}

/** Returns `ops` plus the sole writer of each value that they observe, in ascending order. */
function withSoleWriters(program: Program, ops: readonly number[]): number[] {
  const { expects, leaves } = program;
  const producers = groupBy(leaves.keys(), (op) => leaves[op]!);
  producers.delete(NO_VALUE);
  const told = new Set(ops);
  for (const op of ops) {
    const [origin, ...others] = producers.get(expects[op]!) ?? [];
    if (origin !== undefined && others.length === 0) told.add(origin);
  }
  return [...told].sort((a, b) => a - b);
}

class Explanation {
  private readonly history: History;
  private readonly program: Program;
  private readonly hasKeys: boolean;
  /** A value that an op observed but no op wrote. Set by `explain`. */
  unwrittenValue: Value | undefined;

  constructor(history: History, program: Program) {
    this.history = history;
    this.program = program;
    this.hasKeys = program.objects.some(({ key }) => key !== null);
  }

  explain(ops: readonly number[]): string[] {
    const isTold = new Set(ops);
    const letOff = helpfulOps(this.program, ops).filter((op) => !isTold.has(op));
    const part = partOf(this.program, ops, letOff);
    const proof = prove(part.program, explanationBudget);
    switch (proof?.by) {
      case 'unwritten':
        return this.unwritten(part.whole[proof.op]!, ops);
      case 'cycle':
        return this.cycle(proof.contradiction.cycle(), part);
      default:
        return this.describeProcesses(ops);
    }
  }

  /** Explains that `op` observed a value that was never written and, if `op` is indeterminate, why it took effect. */
  private unwritten(op: number, ops: readonly number[]): string[] {
    const { calls, words } = this.object(op);
    const value = words.expects!(calls, this.program.call[op]!)!;
    this.unwrittenValue = value;
    const failed = failedWriteClause(this.history, this.object(op).key, value);
    const sentence = `${this.did(op)}, but nothing ever wrote ${formatValue(value)}${failed}.`;
    const because: string[] = [];
    const left = new Set(ops);
    let one: number | undefined = op;
    while (one !== undefined && this.isCrashed(one)) {
      left.delete(one);
      const looker = this.observerOf(this.program.leaves[one]!, left);
      if (looker !== undefined) because.unshift(this.readsFrom(one, looker));
      one = looker;
    }
    return [...because, sentence];
  }

  /** Returns one of `ops` that observes `value`, preferring an op that returned. */
  private observerOf(value: number, ops: Iterable<number>): number | undefined {
    const lookers = [...ops].filter((op) => this.program.expects[op] === value);
    return lookers.find((op) => !this.isCrashed(op)) ?? lookers[0];
  }

  private cycle(steps: readonly Step[], { whole }: Part): string[] {
    const sentences = new Set(steps.map((step) => this.step(step, whole)));
    const last = steps.at(-1)!;
    const [first, second] = [whole[last.from]!, whole[last.to]!];
    return [...sentences, `So ${this.possessive(first)} came both before and after ${this.possessive(second)}.`];
  }

  private step({ from, to, why, via }: Step, whole: readonly number[]): string {
    const [first, second] = [whole[from]!, whole[to]!];
    const between = via < 0 ? undefined : whole[via]!;
    switch (why) {
      case IN_PROCESS:
      case GIVEN:
        return this.inProcess(first, second);
      case READS_FROM:
        return this.readsFrom(first, second);
      case OVERWRITTEN_BEFORE: {
        const before = `${capitalize(this.possessive(first))} came before ${this.possessive(between!)}`;
        return `${before}, and therefore before ${this.possessive(second)}, which that ${this.f(between!)} observed.`;
      }
      case OVERWRITES_AFTER: {
        if (between === undefined) {
          const found = `${capitalize(this.possessive(first))} observed the initial value`;
          return `${found}, so it came before ${this.possessive(second)}.`;
        }
        const after = `${capitalize(this.possessive(second))} came after ${this.possessive(between)}`;
        return `${after}, and therefore after ${this.possessive(first)}, which observed the value from that ${this.f(between)}.`;
      }
      default:
        throw new Error(`step of unknown kind ${why}`);
    }
  }

  private readsFrom(writer: number, looker: number): string {
    return `${this.did(looker)}, a value written only by ${this.possessive(writer)}.`;
  }

  private inProcess(first: number, second: number): string {
    return this.isCrashed(second)
      ? `${this.did(first)}, then ${this.began(second)}.`
      : `${this.did(first)}, then ${this.past(second)} ${this.when(second)}.`;
  }

  /** Lists each process's ops in one sentence, followed by the contradiction. */
  private describeProcesses(ops: readonly number[]): string[] {
    const byProcess = new Map<number, string[]>();
    for (const op of ops) {
      const { calls } = this.object(op);
      const process = calls.process[this.program.call[op]!]!;
      const what = this.isCrashed(op) ? this.began(op) : `${this.past(op)} ${this.when(op)}`;
      addTo(byProcess, process, what);
    }
    const sentences = [...byProcess].map(([process, whats]) => `Process ${process} ${whats.join(', then ')}.`);
    return [...sentences, 'No interleaving of these processes explains the results.'];
  }

  private object(op: number) {
    return this.program.objects[this.program.object[op]!]!;
  }

  private isCrashed(op: number): boolean {
    return this.object(op).calls.fate[this.program.call[op]!] === CRASHED;
  }

  /** For example, `Process 3 read 4 (key 1) at 12.4 s`. */
  private did(op: number): string {
    const process = `Process ${this.process(op)}`;
    return this.isCrashed(op) ? `${process} ${this.began(op)}` : `${process} ${this.past(op)} ${this.when(op)}`;
  }

  /** For example, `began a write of 4 (key 1) at 12.4 s (outcome unknown)`. */
  private began(op: number): string {
    return `began a ${this.noun(op)} ${formatWhen(this.history, this.program.line[op]!)} (outcome unknown)`;
  }

  private possessive(op: number): string {
    return `process ${this.process(op)}'s ${this.noun(op)}`;
  }

  private past(op: number): string {
    const { calls, words } = this.object(op);
    return `${words.past(calls, this.program.call[op]!)}${this.ofKey(op)}`;
  }

  private noun(op: number): string {
    const { calls, words } = this.object(op);
    return `${words.noun(calls, this.program.call[op]!)}${this.ofKey(op)}`;
  }

  private f(op: number): string {
    return this.object(op).calls.f[this.program.call[op]!]!;
  }

  private ofKey(op: number): string {
    return this.hasKeys ? ` (key ${formatValue(this.object(op).key)})` : '';
  }

  private process(op: number): string {
    return String(this.history.process(this.program.line[op]!));
  }

  private when(op: number): string {
    const { calls } = this.object(op);
    const call = this.program.call[op]!;
    return formatWhen(this.history, calls.fate[call] === RETURNED ? calls.completion[call]! : this.program.line[op]!);
  }
}
