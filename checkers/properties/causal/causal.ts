/**
 * Causal consistency of registers, across keys and processes: causal memory (Ahamad and others, 1995; Bouajjani and
 * others, On Verifying Causal Consistency, POPL 2017). An op causally follows the earlier ops of its process, the write
 * that it read, and everything that those follow. Each process must be able to explain all of its reads by one order of
 * the writes that respects the causal order. Different processes may order concurrent writes differently.
 *
 * - Real time does not matter.
 * - A write of unknown outcome may have happened, and precedes no later op of its process.
 * - A cas is a read followed by a write. Causal consistency does not make it atomic.
 * - As in Jepsen's tests/causal.clj, an op also follows the earlier op on its key whose `position` is its `link`.
 * - If a value is written twice to a key, a read of it has several possible sources, and the problem is NP-complete.
 *   The verdict is unknown if the choices that fit in the budget do not decide it.
 */

import type { History } from '../../../history/history.ts';
import { formatValue, toJson } from '../../../history/value.ts';
import { firstWhere } from '../../binary-search.ts';
import type { Checker } from '../../checker.ts';
import { formatWhen } from '../../event-times.ts';
import { explainedBy, explanationOf } from '../../explained.ts';
import { failedWriteClause } from '../../models/failed-writes.ts';
import { Findings } from '../findings.ts';
import { checkAllKeys, type KeyedVerdict, type ObjectVerdict, type Undecided, verdictFrom } from '../object-checker.ts';
import type { Property } from '../property.ts';
import { Accesses, type CausalOptions, causalFs, INITIAL, NONE, UNWRITTEN } from './accesses.ts';
import { type CausalFailure, Explanation } from './explain.ts';
import { type CausalOrder, sortCausally, Views } from './views.ts';

interface CausalFindings extends ObjectVerdict {
  readonly readCount: number;
  /** Broken links, plus processes with a read that cannot be explained. The check stops after ten such processes. */
  readonly errorCount: number;
}

export interface CausalVerdict extends CausalFindings, KeyedVerdict<CausalFindings> {
  /** The earliest violation found. */
  readonly failure?: CausalFailure;
}

/** Takes O(ops × concurrent processes) time if the values written to each key are distinct. */
export const checkCausal = (history: History, options: CausalOptions = {}): CausalVerdict | Undecided =>
  checkAllKeys(history, () => verdictOn(new Accesses(history, options)));

export const causal = (options: CausalOptions = {}): Checker => ({
  name: 'causal',
  check: (history) => checkCausal(history, options),
});

const headlines = {
  'not-causal': { name: 'Effect seen without its cause' },
  'broken-link': { name: 'Effect seen without its cause' },
} as const;

export const causalProperty: Property = {
  name: 'causal',
  summary: 'Causal consistency of registers, across keys and clients.',
  fs: causalFs,
  checker: causal,
  timeless: true,
  checkedFor: 'causal consistency',
  headlines,
};

const failuresMax = 10;

/** The accesses that may be examined in total while trying choices of sources for reads of repeated values. */
const choiceBudget = 200_000;

function verdictOn(accesses: Accesses): CausalVerdict {
  const { history } = accesses;
  const { failures, unknown } = decide(accesses);
  const findings = new Findings<typeof headlines>();
  for (const failure of failures) {
    const { key, conflict, firstValue } = failure;
    const lines = conflict.flatMap((line) => [line, history.completionOf(line)]);
    const variant =
      firstValue === undefined
        ? {}
        : { variant: failedWriteClause(history, key, firstValue) === '' ? 'unexpected' : 'revived' };
    findings.add('not-causal', () => ({ ...variant, lines, sentence: explanationOf(failure).join(' ') }));
  }
  for (const line of accesses.brokenLinks) {
    const link = formatValue((history.extra(line) ?? history.extra(history.invocationOf(line)))!.link!);
    findings.add('broken-link', () => ({
      lines: [history.invocationOf(line), line],
      sentence: `The ${history.f(line)} of process ${history.process(line)} ${formatWhen(history, line)} is linked to position ${link}, but no earlier op on its key has that position.`,
    }));
  }
  const reads = accesses.sessions.flat().filter((read) => !accesses.conditional.has(read));
  const untested = reads.length === 0 ? 'nothing was read' : undefined;
  const verdict: CausalFindings = {
    ...verdictFrom(findings.reason(['not-causal', 'broken-link']), { unknown, untested }),
    readCount: reads.length,
    errorCount: failures.length + accesses.brokenLinks.length,
    findings: findings.reported,
  };
  const [failure] = failures;
  const keys = Math.max(1, history.keys.length);
  return {
    ...verdict,
    keys,
    untestedKeys: keys - new Set(reads.map((read) => accesses.key[read])).size,
    results: failure === undefined ? [] : [{ key: toJson(failure.key), verdict }],
    ...(failure === undefined ? {} : { failure }),
  };
}

function decide(accesses: Accesses): { readonly failures: readonly CausalFailure[]; readonly unknown?: string } {
  const sources = Int32Array.from(accesses.isWrite, (isWrite, read) => (isWrite ? NONE : accesses.sourceOf(read)));
  const ambiguous = accesses.sessions.flat().filter((read) => sources[read] === NONE);
  // Ignoring a read only removes constraints, so a violation among the other reads is certain.
  const failures = explainAll(violationsOf(accesses, sources));
  if (failures.length > 0 || ambiguous.length === 0) return { failures };

  const likeliest = ambiguous.map((read) => likeliestSource(accesses, read));
  const applyChoice = (choice: number): boolean => {
    ambiguous.forEach((read, i) => {
      const candidates = accesses.sourcesOf(read);
      sources[read] = candidates[(likeliest[i]! + choice) % candidates.length]!;
      choice = Math.floor(choice / candidates.length);
    });
    return choice === 0;
  };
  const repeatText = describeRepeat(accesses, ambiguous[0]!);
  for (let choice = 0; applyChoice(choice); choice++) {
    if (choice * accesses.length > choiceBudget) {
      return {
        failures: [],
        unknown: `${repeatText}, so a read of it does not identify its source; write distinct values`,
      };
    }
    if (violationsOf(accesses, sources).length === 0) return { failures: [] };
  }
  applyChoice(0);
  const preface = `${repeatText}, and every choice of sources for the reads of repeated values is contradictory. This is one of them.`;
  const [example] = explainAll(violationsOf(accesses, sources));
  return { failures: [{ ...example!, ...explainedBy([preface, ...explanationOf(example!)]) }] };
}

/** Returns the index, among a read's sources, of the last one that began before the read ended. */
function likeliestSource(accesses: Accesses, read: number): number {
  const candidates = accesses.sourcesOf(read);
  return firstWhere(1, candidates.length, (i) => accesses.line[candidates[i]!]! >= accesses.end(read)) - 1;
}

function describeRepeat(accesses: Accesses, read: number): string {
  const { history } = accesses;
  const [first, second] = accesses.sourcesOf(read) as [number, number];
  const when = (write: number): string => formatWhen(history, accesses.end(write));
  const key = history.key(accesses.line[read]!);
  const value = `The value ${formatValue(accesses.value[read]!)}${key === undefined ? '' : ` of key ${formatValue(key)}`}`;
  return first === INITIAL
    ? `${value} is the initial value and was also written ${when(second)}`
    : `${value} was written ${when(first)} and again ${when(second)}`;
}

/** A violation whose explanation is computed on demand. */
type Violation = () => CausalFailure;

const explainAll = (violations: readonly Violation[]): CausalFailure[] =>
  violations.map((explain) => explain()).sort((a, b) => a.conflict.at(-1)! - b.conflict.at(-1)!);

function violationsOf(accesses: Accesses, sources: Int32Array): readonly Violation[] {
  const order: CausalOrder = { accesses, source: withoutUnobservedCas(accesses, sources) };
  const unwritten = order.source.indexOf(UNWRITTEN);
  if (unwritten >= 0) return [() => new Explanation(order).unwritten(unwritten)];
  const sorted = sortCausally(order);
  if ('onCycle' in sorted) return [() => new Explanation(order).cycle(sorted.onCycle)];
  const views = new Views(order, sorted);
  const violations: Violation[] = [];
  for (const reads of accesses.sessions) {
    if (views.hasView(reads)) continue;
    if (violations.push(() => new Explanation(order).withoutView(views, reads)) === failuresMax) break;
  }
  return violations;
}

/** Ignores the read of each cas of unknown outcome, unless a read that did happen returned its write. */
function withoutUnobservedCas({ conditional }: Accesses, sources: Int32Array): Int32Array {
  const kept = sources.map((source, read) => (conditional.has(read) ? NONE : source));
  if (conditional.size === 0) return kept;
  const isUnobserved = new Set(conditional);
  for (let write of kept.slice()) {
    for (; write > 0 && isUnobserved.delete(write - 1); write = sources[write - 1]!)
      kept[write - 1] = sources[write - 1]!;
  }
  return kept;
}
