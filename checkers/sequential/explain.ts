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
import { FROM_INPUT, IN_PROCESS, OVERWRITES_AFTER, OVERWRITTEN_BEFORE, READS_FROM, type Step } from './saturation.ts';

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
  const reported = withSoleWriters(program, conflict);
  const explainer = new Explanation(history, program);
  const sentences = explainer.explain(reported);
  const linesOf = (ops: readonly number[]): number[] => ops.map((op) => program.line[op]!);
  return {
    minimal: linesOf(minimalSubset(program, conflict)),
    conflict: linesOf(reported),
    ...explainedBy(sentences),
    ...(explainer.unwrittenValue === undefined ? {} : { firstValue: explainer.unwrittenValue }),
  };
}

/** Returns `ops` plus the sole writer of each value that they observe, in ascending order. */
function withSoleWriters(program: Program, ops: readonly number[]): number[] {
  const { expects, writes } = program;
  const producers = groupBy(writes.keys(), (op) => writes[op]!);
  producers.delete(NO_VALUE);
  const reported = new Set(ops);
  for (const op of ops) {
    const [origin, ...otherWriters] = producers.get(expects[op]!) ?? [];
    if (origin !== undefined && otherWriters.length === 0) reported.add(origin);
  }
  return [...reported].sort((a, b) => a - b);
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
    const reportedSet = new Set(ops);
    const optionalOps = helpfulOps(this.program, ops).filter((op) => !reportedSet.has(op));
    const part = partOf(this.program, ops, optionalOps);
    const proof = prove(part.program, explanationBudget);
    switch (proof?.kind) {
      case 'unwritten':
        return this.unwritten(part.originalIds[proof.op]!, ops);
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
    const failedClause = failedWriteClause(this.history, this.object(op).key, value);
    const sentence = `${this.describeOp(op)}, but nothing ever wrote ${formatValue(value)}${failedClause}.`;
    const reasons: string[] = [];
    const remaining = new Set(ops);
    let current: number | undefined = op;
    while (current !== undefined && this.isCrashed(current)) {
      remaining.delete(current);
      const observer = this.observerOf(this.program.writes[current]!, remaining);
      if (observer !== undefined) reasons.unshift(this.readsFrom(current, observer));
      current = observer;
    }
    return [...reasons, sentence];
  }

  /** Returns one of `ops` that observes `value`, preferring an op that returned. */
  private observerOf(value: number, ops: Iterable<number>): number | undefined {
    const observers = [...ops].filter((op) => this.program.expects[op] === value);
    return observers.find((op) => !this.isCrashed(op)) ?? observers[0];
  }

  private cycle(steps: readonly Step[], { originalIds }: Part): string[] {
    const sentences = new Set(steps.map((step) => this.step(step, originalIds)));
    const last = steps.at(-1)!;
    const [first, second] = [originalIds[last.from]!, originalIds[last.to]!];
    return [...sentences, `So ${this.possessive(first)} came both before and after ${this.possessive(second)}.`];
  }

  private step({ from, to, reason, via }: Step, originalIds: readonly number[]): string {
    const [first, second] = [originalIds[from]!, originalIds[to]!];
    const viaOp = via < 0 ? undefined : originalIds[via]!;
    switch (reason) {
      case IN_PROCESS:
      case FROM_INPUT:
        return this.inProcess(first, second);
      case READS_FROM:
        return this.readsFrom(first, second);
      case OVERWRITTEN_BEFORE: {
        const before = `${capitalize(this.possessive(first))} came before ${this.possessive(viaOp!)}`;
        return `${before}, and therefore before ${this.possessive(second)}, which that ${this.f(viaOp!)} observed.`;
      }
      case OVERWRITES_AFTER: {
        if (viaOp === undefined) {
          const observation = `${capitalize(this.possessive(first))} observed the initial value`;
          return `${observation}, so it came before ${this.possessive(second)}.`;
        }
        const after = `${capitalize(this.possessive(second))} came after ${this.possessive(viaOp)}`;
        return `${after}, and therefore after ${this.possessive(first)}, which observed the value from that ${this.f(viaOp)}.`;
      }
      default:
        throw new Error(`step of unknown kind ${reason}`);
    }
  }

  private readsFrom(writer: number, observer: number): string {
    return `${this.describeOp(observer)}, a value written only by ${this.possessive(writer)}.`;
  }

  private inProcess(first: number, second: number): string {
    return this.isCrashed(second)
      ? `${this.describeOp(first)}, then ${this.describeStart(second)}.`
      : `${this.describeOp(first)}, then ${this.pastTense(second)} ${this.timeText(second)}.`;
  }

  /** Lists each process's ops in one sentence, followed by the contradiction. */
  private describeProcesses(ops: readonly number[]): string[] {
    const byProcess = new Map<number, string[]>();
    for (const op of ops) {
      const { calls } = this.object(op);
      const process = calls.process[this.program.call[op]!]!;
      const action = this.isCrashed(op) ? this.describeStart(op) : `${this.pastTense(op)} ${this.timeText(op)}`;
      addTo(byProcess, process, action);
    }
    const sentences = [...byProcess].map(([process, actions]) => `Process ${process} ${actions.join(', then ')}.`);
    return [...sentences, 'No interleaving of these processes explains the results.'];
  }

  private object(op: number) {
    return this.program.objects[this.program.object[op]!]!;
  }

  private isCrashed(op: number): boolean {
    return this.object(op).calls.fate[this.program.call[op]!] === CRASHED;
  }

  /** For example, `Process 3 read 4 (key 1) at 12.4 s`. */
  private describeOp(op: number): string {
    const process = `Process ${this.process(op)}`;
    return this.isCrashed(op)
      ? `${process} ${this.describeStart(op)}`
      : `${process} ${this.pastTense(op)} ${this.timeText(op)}`;
  }

  /** For example, `began a write of 4 (key 1) at 12.4 s (outcome unknown)`. */
  private describeStart(op: number): string {
    return `began a ${this.noun(op)} ${formatWhen(this.history, this.program.line[op]!)} (outcome unknown)`;
  }

  private possessive(op: number): string {
    return `process ${this.process(op)}'s ${this.noun(op)}`;
  }

  private pastTense(op: number): string {
    const { calls, words } = this.object(op);
    return `${words.past(calls, this.program.call[op]!)}${this.keyText(op)}`;
  }

  private noun(op: number): string {
    const { calls, words } = this.object(op);
    return `${words.noun(calls, this.program.call[op]!)}${this.keyText(op)}`;
  }

  private f(op: number): string {
    return this.object(op).calls.f[this.program.call[op]!]!;
  }

  private keyText(op: number): string {
    return this.hasKeys ? ` (key ${formatValue(this.object(op).key)})` : '';
  }

  private process(op: number): string {
    return String(this.history.process(this.program.line[op]!));
  }

  private timeText(op: number): string {
    const { calls } = this.object(op);
    const call = this.program.call[op]!;
    return formatWhen(this.history, calls.fate[call] === RETURNED ? calls.completion[call]! : this.program.line[op]!);
  }
}
