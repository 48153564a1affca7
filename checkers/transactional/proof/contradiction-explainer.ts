/** Explains why a small set of transactions has no legal order. Each sentence builds on the previous ones. */

import { formatValue, toJson } from '../../../history/value.ts';
import { explainedBy } from '../../explained.ts';
import { type Nested, nested, runNested } from '../../nested.ts';
import { linesOf, timeReason } from '../cycle-evidence.ts';
import type { Evidence, StepEvidence, StepKind } from '../evidence.ts';
import { listRead, type ReadShape, type Transactions } from '../transactions.ts';
import type { ModelGuarantee } from './guarantees.ts';
import type { Subhistory } from './observed.ts';
import { INFERRED, INNER, type Link, OBSERVED_ORDER, READ_OF } from './precedence.ts';
import type { Contradiction, Justification } from './search.ts';
import type { Step, Violation } from './violation.ts';

/** An ordering between two transactions, with its explanation. */
interface Fact {
  readonly from: number;
  readonly to: number;
  readonly kind: StepKind;
  readonly cause: string;
  readonly key?: number;
}

/** Writes the explanation for a subset of the history from the conclusions that the search reached on it. */
export function contradictionExplainer(
  transactions: Transactions,
  shape: ReadShape,
  part: Subhistory,
  conclusions: readonly Justification[],
  guarantee: ModelGuarantee,
) {
  const { invocation, keys, process, microOps, values } = transactions;
  const { observed, originalIds } = part;
  const names = new Map<number, string>();
  const explanation: string[] = [];
  const explained = new Set<string>();
  const verb: string = shape === 'lists' ? 'appended' : 'wrote';
  return { evidence, summary };

  function evidence(contradiction: Contradiction): Evidence {
    for (let t = 0; t < observed.length; t++) names.set(t, `T${t + 1}`);
    const steps = runNested(explainContradiction(contradiction));
    const key = steps?.find(({ key: one }) => one !== undefined)?.key;
    return {
      ops: part.originalIds.map((t) => transactions.invocation[t]!),
      minimal: linesOf(transactions, part.originalIds),
      ...explainedBy(explanation),
      ...(key === undefined ? {} : { key: toJson(transactions.keys[key]!) }),
      ...(steps === undefined ? {} : { steps: steps.map((fact) => stepOf(fact)), length: steps.length }),
    };
  }

  /** Returns one-sentence evidence, for a contradiction that is too long to spell out. */
  function summary(): Evidence {
    const ops = part.originalIds.map((t) => transactions.invocation[t]!);
    return {
      ops,
      minimal: linesOf(transactions, part.originalIds),
      ...explainedBy([
        `No order of the versions that these ${ops.length} transactions wrote explains their reads. All orders were tried.`,
      ]),
    };
  }

  function stepOf({ from, to, kind, cause, key }: Fact): StepEvidence {
    return {
      from: invocation[part.originalIds[from]!]!,
      to: invocation[part.originalIds[to]!]!,
      kind,
      because: formatFact({ from, to, kind, cause }),
      ...(key === undefined ? {} : { key: toJson(keys[key]!) }),
    };
  }

  /** Explains a contradiction. Returns its final cycle if that consists of orderings between transactions. */
  function* explainContradiction({ cycleLinks, violation, known }: Contradiction): Nested<readonly Fact[] | undefined> {
    for (const links of known) yield* explainLinks(links);
    if (cycleLinks === undefined && guarantee.kind === 'visibility') {
      const { saw: sawClause, missed } = describeMiss(violation!);
      explanation.push(`${sawClause}.`, `However, ${missed}: a contradiction.`);
      return undefined;
    }
    const facts = cycleLinks === undefined ? violation!.map((step) => factOf(step)) : yield* factsOf(cycleLinks);
    facts.forEach((fact, i) => {
      const because = formatFact(fact);
      explanation.push(i + 1 < facts.length ? `${because}.` : `However, ${because}: a contradiction.`);
    });
    return facts;
  }

  function formatFact({ from, to, cause }: Fact): string {
    return `${names.get(from)} < ${names.get(to)}, because ${cause}`;
  }

  /** Adds a sentence for each link that has not been explained yet. */
  function* explainLinks(links: readonly Link[]): Nested<void> {
    for (const fact of yield* factsOf(links)) explainFact(fact);
  }

  function explainFact(fact: Fact): void {
    const name = `${fact.from} ${fact.to}`;
    if (explained.has(name)) return;
    explained.add(name);
    explanation.push(`${formatFact(fact)}.`);
  }

  function* factsOf(links: readonly Link[]): Nested<Fact[]> {
    const outer = links.filter(({ kind }) => kind !== INNER);
    const { length, reader, readOf, writer, successions } = part.observed;
    const facts: Fact[] = [];
    for (const [i, { from, to, kind, reason }] of outer.entries()) {
      if (kind === READ_OF) facts.push(readFact(writer[readOf[reason]!]!, reader[reason]!, reason));
      else if (kind === INFERRED) facts.push(yield* nested(explainConclusion(from, to, conclusions[reason]!)));
      else if (kind === OBSERVED_ORDER) {
        const [first, second] = [successions[reason]!, successions[reason + 1]!];
        const cause = `reads show ${describeVersion(first)} before ${describeVersion(second)}`;
        facts.push({ from, to, kind: 'ww', key: keyOf(second), cause });
      } else facts.push(timeFact(from, to < length ? to : (outer[(i + 1) % outer.length]?.from ?? to)));
    }
    return facts;
  }

  function timeFact(from: number, to: number): Fact {
    const isSameProcess = process[originalIds[from]!] === process[originalIds[to]!];
    const [earlier, later] = [names.get(from)!, names.get(to)!];
    return {
      from,
      to,
      kind: isSameProcess ? 'process' : 'realtime',
      cause: timeReason(transactions, originalIds[from]!, originalIds[to]!, isSameProcess, earlier, later),
    };
  }

  function readFact(from: number, to: number, read: number): Fact {
    return { from, to, kind: 'wr', key: keyOfRead(read), cause: readCause(from, to, read) };
  }

  function readCause(from: number, to: number, read: number): string {
    const relativeClause = shape === 'lists' ? 'whose last element' : 'which';
    return `${names.get(to)} ${describeRead(read)}, ${relativeClause} ${names.get(from)} ${verb}`;
  }

  function factOf(step: Step): Fact {
    const { from, to, kind, reason, version, later } = step;
    if (kind === 'wr') return readFact(from, to, reason);
    if (kind === 'time') return timeFact(from, to);
    const key = kind === 'rw' ? keyOfRead(reason) : keyOf(later);
    const earlierAccess = kind === 'rw' ? describeRead(reason) : describeWrite(version);
    const cause = `${names.get(from)} ${earlierAccess}, and ${names.get(to)} ${describeWrite(later)} later`;
    return { from, to, kind, key, cause };
  }

  /** Explains an ordering that the search inferred by ruling out the opposite order. */
  function* explainConclusion(
    from: number,
    to: number,
    { violation, known, refuted, antiDependency }: Justification,
  ): Nested<Fact> {
    for (const links of known) yield* explainLinks(links);
    if (antiDependency !== undefined) return factOf(antiDependency);
    if (violation === undefined) {
      if (refuted === undefined) return { from, to, kind: 'ww', cause: 'we assumed so' };
      const explainedBefore = new Set(explained);
      explanation.push(`Suppose that ${names.get(to)} < ${names.get(from)}.`);
      yield* explainContradiction(refuted);
      explained.clear();
      for (const one of explainedBefore) explained.add(one);
      return { from, to, kind: 'ww', cause: 'the opposite order leads to the contradiction above' };
    }
    const reversedStep = violation.find(
      ({ version, later }) => version >= 0 && writerOf(later) === from && writerOf(version) === to,
    )!;
    const key = keyOf(reversedStep.later);
    if (reversedStep.kind !== 'rw') {
      const otherFacts = violation.filter((step) => step !== reversedStep).map((step) => factOf(step));
      for (const fact of otherFacts) explainFact(fact);
      const cycleLinks = [names.get(from), ...otherFacts.map((fact) => names.get(fact.to))].join(' < ');
      return { from, to, kind: 'ww', key, cause: `otherwise ${names.get(to)} < ${cycleLinks}` };
    }
    const [otherStep] = violation.filter((step) => step !== reversedStep);
    if (guarantee.kind === 'visibility' || (violation.length === 2 && otherStep?.kind !== 'rw')) {
      const first = violation.indexOf(reversedStep);
      const { saw: sawClause } = describeMiss([...violation.slice(first), ...violation.slice(0, first)]);
      const readText = `${describeRead(reversedStep.reason)}, which ${names.get(to)} ${verb}, not ${value(reversedStep.later)}`;
      return { from, to, kind: 'ww', key, cause: `${sawClause}, and ${readText}` };
    }
    const remainingFacts = violation.filter((step) => step !== reversedStep).map((step) => factOf(step));
    for (const fact of remainingFacts) explainFact(fact);
    const readClause = `${names.get(reversedStep.from)} ${describeRead(reversedStep.reason)}, which ${names.get(to)} ${verb}`;
    return {
      from,
      to,
      kind: 'ww',
      key,
      cause: `${readClause}, rather than the value that ${names.get(from)} ${verb}`,
    };
  }

  /**
   * Describes a missed write in two clauses, such as `T3 saw T1 (T3 read 2 from key "y", which T1 wrote)` and `T3 read
   * 1 from key "x", although T1 had written 2 to it later`.
   */
  function describeMiss([first, ...path]: Violation): { readonly saw: string; readonly missed: string } {
    const { from, to, reason, later, version } = first!;
    const links = [...path].reverse().map((step): string => {
      if (step.kind === 'wr') return readCause(step.from, step.to, step.reason);
      if (step.kind === 'time') return timeFact(step.from, step.to).cause;
      return `${names.get(step.to)} ${describeWrite(step.later)} after ${names.get(step.from)} did`;
    });
    const isInitial = version >= part.observed.writes;
    const timeClause = guarantee.kind === 'visibility' && guarantee.isIncremental ? 'after that ' : '';
    return {
      saw: `${names.get(from)} saw ${names.get(to)} (${links.join(', and ')})`,
      missed: `${timeClause}${names.get(from)} ${describeRead(reason)}, although ${names.get(to)} had ${describeWritten(later)} to it${isInitial ? '' : ' later'}`,
    };
  }

  function writerOf(version: number): number {
    return part.observed.writer[version] ?? -1;
  }

  function keyOf(write: number): number {
    return transactions.microOps.key[part.observed.writeOp[write]!]!;
  }

  function keyOfRead(read: number): number {
    return transactions.microOps.key[part.observed.readOp[read]!]!;
  }

  function keyName(key: number): string {
    return `key ${formatValue(transactions.keys[key]!, 40)}`;
  }

  /** For example, `read 5 from key "x"`. */
  function describeRead(read: number): string {
    const m = part.observed.readOp[read]!;
    const value = shape === 'lists' ? listRead(transactions, m) : values[microOps.value[m]!]!;
    return `read ${formatValue(value, 60)} from ${keyName(microOps.key[m]!)}`;
  }

  /** For example, `written 5`. */
  function describeWritten(write: number): string {
    return `${shape === 'lists' ? 'appended' : 'written'} ${value(write)}`;
  }

  function value(write: number): string {
    return formatValue(values[microOps.value[part.observed.writeOp[write]!]!]!, 40);
  }

  /** For example, `wrote 5 to key "x"`. */
  function describeWrite(write: number): string {
    const m = part.observed.writeOp[write]!;
    return `${verb} ${value(write)} to ${keyName(transactions.microOps.key[m]!)}`;
  }

  function describeVersion(write: number): string {
    return `${value(write)} of ${keyName(keyOf(write))}`;
  }
}
