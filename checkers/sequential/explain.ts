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
  /** A value that an op observed but no op wrote. Set by `unwritten`. */
  let unwrittenValue: Value | undefined;
  const hasKeys = program.objects.some(({ key }) => key !== null);
  const sentences = sentencesFor(reported);
  const linesOf = (ops: readonly number[]): number[] => ops.map((op) => program.line[op]!);
  return {
    minimal: linesOf(minimalSubset(program, conflict)),
    conflict: linesOf(reported),
    ...explainedBy(sentences),
    ...(unwrittenValue === undefined ? {} : { firstValue: unwrittenValue }),
  };

  function sentencesFor(ops: readonly number[]): string[] {
    const reportedSet = new Set(ops);
    const optionalOps = helpfulOps(program, ops).filter((op) => !reportedSet.has(op));
    const part = partOf(program, ops, optionalOps);
    const proof = prove(part.program, explanationBudget);
    switch (proof?.kind) {
      case 'unwritten':
        return unwritten(part.originalIds[proof.op]!, ops);
      case 'cycle':
        return cycle(proof.contradiction.cycle(), part);
      default:
        return describeProcesses(ops);
    }
  }

  /** Explains that `op` observed a value that was never written and, if `op` is indeterminate, why it took effect. */
  function unwritten(op: number, ops: readonly number[]): string[] {
    const { calls, words } = object(op);
    const value = words.expects!(calls, program.call[op]!)!;
    unwrittenValue = value;
    const failedClause = failedWriteClause(history, object(op).key, value);
    const sentence = `${describeOp(op)}, but nothing ever wrote ${formatValue(value)}${failedClause}.`;
    const reasons: string[] = [];
    const remaining = new Set(ops);
    let current: number | undefined = op;
    while (current !== undefined && isCrashed(current)) {
      remaining.delete(current);
      const observer = observerOf(program.writes[current]!, remaining);
      if (observer !== undefined) reasons.unshift(readsFrom(current, observer));
      current = observer;
    }
    return [...reasons, sentence];
  }

  /** Returns one of `ops` that observes `value`, preferring an op that returned. */
  function observerOf(value: number, ops: Iterable<number>): number | undefined {
    const observers = [...ops].filter((op) => program.expects[op] === value);
    return observers.find((op) => !isCrashed(op)) ?? observers[0];
  }

  function cycle(steps: readonly Step[], { originalIds }: Part): string[] {
    const sentences = new Set(steps.map((step) => describeStep(step, originalIds)));
    const last = steps.at(-1)!;
    const [first, second] = [originalIds[last.from]!, originalIds[last.to]!];
    return [...sentences, `So ${possessive(first)} came both before and after ${possessive(second)}.`];
  }

  function describeStep({ from, to, reason, via }: Step, originalIds: readonly number[]): string {
    const [first, second] = [originalIds[from]!, originalIds[to]!];
    const viaOp = via < 0 ? undefined : originalIds[via]!;
    switch (reason) {
      case IN_PROCESS:
      case FROM_INPUT:
        return inProcess(first, second);
      case READS_FROM:
        return readsFrom(first, second);
      case OVERWRITTEN_BEFORE: {
        const before = `${capitalize(possessive(first))} came before ${possessive(viaOp!)}`;
        return `${before}, and therefore before ${possessive(second)}, which that ${f(viaOp!)} observed.`;
      }
      case OVERWRITES_AFTER: {
        if (viaOp === undefined) {
          const observation = `${capitalize(possessive(first))} observed the initial value`;
          return `${observation}, so it came before ${possessive(second)}.`;
        }
        const after = `${capitalize(possessive(second))} came after ${possessive(viaOp)}`;
        return `${after}, and therefore after ${possessive(first)}, which observed the value from that ${f(viaOp)}.`;
      }
      default:
        throw new Error(`step of unknown kind ${reason}`);
    }
  }

  function readsFrom(writer: number, observer: number): string {
    return `${describeOp(observer)}, a value written only by ${possessive(writer)}.`;
  }

  function inProcess(first: number, second: number): string {
    return isCrashed(second)
      ? `${describeOp(first)}, then ${describeStart(second)}.`
      : `${describeOp(first)}, then ${pastTense(second)} ${timeText(second)}.`;
  }

  /** Lists each process's ops in one sentence, followed by the contradiction. */
  function describeProcesses(ops: readonly number[]): string[] {
    const byProcess = new Map<number, string[]>();
    for (const op of ops) {
      const { calls } = object(op);
      const process = calls.process[program.call[op]!]!;
      const action = isCrashed(op) ? describeStart(op) : `${pastTense(op)} ${timeText(op)}`;
      addTo(byProcess, process, action);
    }
    const sentences = [...byProcess].map(([process, actions]) => `Process ${process} ${actions.join(', then ')}.`);
    return [...sentences, 'No interleaving of these processes explains the results.'];
  }

  function object(op: number) {
    return program.objects[program.object[op]!]!;
  }

  function isCrashed(op: number): boolean {
    return object(op).calls.fate[program.call[op]!] === CRASHED;
  }

  /** For example, `Process 3 read 4 (key 1) at 12.4 s`. */
  function describeOp(op: number): string {
    const process = `Process ${processOf(op)}`;
    return isCrashed(op) ? `${process} ${describeStart(op)}` : `${process} ${pastTense(op)} ${timeText(op)}`;
  }

  /** For example, `began a write of 4 (key 1) at 12.4 s (outcome unknown)`. */
  function describeStart(op: number): string {
    return `began a ${noun(op)} ${formatWhen(history, program.line[op]!)} (outcome unknown)`;
  }

  function possessive(op: number): string {
    return `process ${processOf(op)}'s ${noun(op)}`;
  }

  function pastTense(op: number): string {
    const { calls, words } = object(op);
    return `${words.past(calls, program.call[op]!)}${keyText(op)}`;
  }

  function noun(op: number): string {
    const { calls, words } = object(op);
    return `${words.noun(calls, program.call[op]!)}${keyText(op)}`;
  }

  function f(op: number): string {
    return object(op).calls.f[program.call[op]!]!;
  }

  function keyText(op: number): string {
    return hasKeys ? ` (key ${formatValue(object(op).key)})` : '';
  }

  function processOf(op: number): string {
    return String(history.process(program.line[op]!));
  }

  function timeText(op: number): string {
    const { calls } = object(op);
    const call = program.call[op]!;
    return formatWhen(history, calls.fate[call] === RETURNED ? calls.completion[call]! : program.line[op]!);
  }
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
