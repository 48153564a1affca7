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
export class ContradictionExplainer {
  private readonly transactions: Transactions;
  private readonly shape: ReadShape;
  private readonly part: Subhistory;
  private readonly conclusions: readonly Justification[];
  private readonly guarantee: ModelGuarantee;
  private readonly names = new Map<number, string>();
  private readonly explanation: string[] = [];
  private readonly explained = new Set<string>();

  constructor(
    transactions: Transactions,
    shape: ReadShape,
    part: Subhistory,
    conclusions: readonly Justification[],
    guarantee: ModelGuarantee,
  ) {
    this.transactions = transactions;
    this.shape = shape;
    this.part = part;
    this.conclusions = conclusions;
    this.guarantee = guarantee;
  }

  evidence(contradiction: Contradiction): Evidence {
    const { transactions, part, names, explanation } = this;
    const { observed } = part;
    for (let t = 0; t < observed.length; t++) names.set(t, `T${t + 1}`);
    const steps = runNested(this.explainContradiction(contradiction));
    const key = steps?.find(({ key: one }) => one !== undefined)?.key;
    return {
      ops: part.originalIds.map((t) => transactions.invocation[t]!),
      minimal: linesOf(transactions, part.originalIds),
      ...explainedBy(explanation),
      ...(key === undefined ? {} : { key: toJson(transactions.keys[key]!) }),
      ...(steps === undefined ? {} : { steps: steps.map((fact) => this.stepOf(fact)), length: steps.length }),
    };
  }

  /** Returns one-sentence evidence, for a contradiction that is too long to spell out. */
  summary(): Evidence {
    const ops = this.part.originalIds.map((t) => this.transactions.invocation[t]!);
    return {
      ops,
      minimal: linesOf(this.transactions, this.part.originalIds),
      ...explainedBy([
        `No order of the versions that these ${ops.length} transactions wrote explains their reads. All orders were tried.`,
      ]),
    };
  }

  private stepOf({ from, to, kind, cause, key }: Fact): StepEvidence {
    const { invocation, keys } = this.transactions;
    return {
      from: invocation[this.part.originalIds[from]!]!,
      to: invocation[this.part.originalIds[to]!]!,
      kind,
      because: this.formatFact({ from, to, kind, cause }),
      ...(key === undefined ? {} : { key: toJson(keys[key]!) }),
    };
  }

  /** Explains a contradiction. Returns its final cycle if that consists of orderings between transactions. */
  private *explainContradiction({ cycleLinks, violation, known }: Contradiction): Nested<readonly Fact[] | undefined> {
    for (const links of known) yield* this.explainLinks(links);
    if (cycleLinks === undefined && this.guarantee.kind === 'visibility') {
      const { saw: sawClause, missed } = this.missed(violation!);
      this.explanation.push(`${sawClause}.`, `However, ${missed}: a contradiction.`);
      return undefined;
    }
    const facts =
      cycleLinks === undefined ? violation!.map((step) => this.factOf(step)) : yield* this.factsOf(cycleLinks);
    facts.forEach((fact, i) => {
      const because = this.formatFact(fact);
      this.explanation.push(i + 1 < facts.length ? `${because}.` : `However, ${because}: a contradiction.`);
    });
    return facts;
  }

  private formatFact({ from, to, cause }: Fact): string {
    return `${this.names.get(from)} < ${this.names.get(to)}, because ${cause}`;
  }

  /** Adds a sentence for each link that has not been explained yet. */
  private *explainLinks(links: readonly Link[]): Nested<void> {
    for (const fact of yield* this.factsOf(links)) this.explainFact(fact);
  }

  private explainFact(fact: Fact): void {
    const name = `${fact.from} ${fact.to}`;
    if (this.explained.has(name)) return;
    this.explained.add(name);
    this.explanation.push(`${this.formatFact(fact)}.`);
  }

  private *factsOf(links: readonly Link[]): Nested<Fact[]> {
    const outer = links.filter(({ kind }) => kind !== INNER);
    const { length, reader, readOf, writer, successions } = this.part.observed;
    const facts: Fact[] = [];
    for (const [i, { from, to, kind, reason }] of outer.entries()) {
      if (kind === READ_OF) facts.push(this.readFact(writer[readOf[reason]!]!, reader[reason]!, reason));
      else if (kind === INFERRED)
        facts.push(yield* nested(this.explainConclusion(from, to, this.conclusions[reason]!)));
      else if (kind === OBSERVED_ORDER) {
        const [first, second] = [successions[reason]!, successions[reason + 1]!];
        const cause = `reads show ${this.describeVersion(first)} before ${this.describeVersion(second)}`;
        facts.push({ from, to, kind: 'ww', key: this.keyOf(second), cause });
      } else facts.push(this.timeFact(from, to < length ? to : (outer[(i + 1) % outer.length]?.from ?? to)));
    }
    return facts;
  }

  private timeFact(from: number, to: number): Fact {
    const { originalIds } = this.part;
    const { process } = this.transactions;
    const isSameProcess = process[originalIds[from]!] === process[originalIds[to]!];
    const [earlier, later] = [this.names.get(from)!, this.names.get(to)!];
    return {
      from,
      to,
      kind: isSameProcess ? 'process' : 'realtime',
      cause: timeReason(this.transactions, originalIds[from]!, originalIds[to]!, isSameProcess, earlier, later),
    };
  }

  private readFact(from: number, to: number, read: number): Fact {
    return { from, to, kind: 'wr', key: this.keyOfRead(read), cause: this.readCause(from, to, read) };
  }

  private readCause(from: number, to: number, read: number): string {
    const relativeClause = this.shape === 'lists' ? 'whose last element' : 'which';
    return `${this.names.get(to)} ${this.describeRead(read)}, ${relativeClause} ${this.names.get(from)} ${this.verb}`;
  }

  private factOf(step: Step): Fact {
    const { from, to, kind, reason, version, later } = step;
    if (kind === 'wr') return this.readFact(from, to, reason);
    if (kind === 'time') return this.timeFact(from, to);
    const [earlier, next] = [this.names.get(from), this.names.get(to)];
    if (kind === 'rw') {
      return {
        from,
        to,
        kind,
        key: this.keyOfRead(reason),
        cause: `${earlier} ${this.describeRead(reason)}, and ${next} ${this.describeWrite(later)} later`,
      };
    }
    return {
      from,
      to,
      kind,
      key: this.keyOf(later),
      cause: `${earlier} ${this.describeWrite(version)}, and ${next} ${this.describeWrite(later)} later`,
    };
  }

  /** Explains an ordering that the search inferred by ruling out the opposite order. */
  private *explainConclusion(
    from: number,
    to: number,
    { violation, known, refuted, antiDependency }: Justification,
  ): Nested<Fact> {
    const { names } = this;
    for (const links of known) yield* this.explainLinks(links);
    if (antiDependency !== undefined) return this.factOf(antiDependency);
    if (violation === undefined) {
      if (refuted === undefined) return { from, to, kind: 'ww', cause: 'we assumed so' };
      const explainedBefore = new Set(this.explained);
      this.explanation.push(`Suppose that ${names.get(to)} < ${names.get(from)}.`);
      yield* this.explainContradiction(refuted);
      this.explained.clear();
      for (const one of explainedBefore) this.explained.add(one);
      return { from, to, kind: 'ww', cause: 'the opposite order leads to the contradiction above' };
    }
    const reversedStep = violation.find(
      ({ version, later }) => version >= 0 && this.writerOf(later) === from && this.writerOf(version) === to,
    )!;
    const key = this.keyOf(reversedStep.later);
    if (reversedStep.kind !== 'rw') {
      const otherFacts = violation.filter((step) => step !== reversedStep).map((step) => this.factOf(step));
      for (const fact of otherFacts) this.explainFact(fact);
      const cycleLinks = [names.get(from), ...otherFacts.map((fact) => names.get(fact.to))].join(' < ');
      return { from, to, kind: 'ww', key, cause: `otherwise ${names.get(to)} < ${cycleLinks}` };
    }
    const [otherStep] = violation.filter((step) => step !== reversedStep);
    if (this.guarantee.kind === 'visibility' || (violation.length === 2 && otherStep?.kind !== 'rw')) {
      const first = violation.indexOf(reversedStep);
      const { saw: sawClause } = this.missed([...violation.slice(first), ...violation.slice(0, first)]);
      const readText = `${this.describeRead(reversedStep.reason)}, which ${names.get(to)} ${this.verb}, not ${this.value(reversedStep.later)}`;
      return { from, to, kind: 'ww', key, cause: `${sawClause}, and ${readText}` };
    }
    const remainingFacts = violation.filter((step) => step !== reversedStep).map((step) => this.factOf(step));
    for (const fact of remainingFacts) this.explainFact(fact);
    const readClause = `${names.get(reversedStep.from)} ${this.describeRead(reversedStep.reason)}, which ${names.get(to)} ${this.verb}`;
    return {
      from,
      to,
      kind: 'ww',
      key,
      cause: `${readClause}, rather than the value that ${names.get(from)} ${this.verb}`,
    };
  }

  private get verb(): string {
    return this.shape === 'lists' ? 'appended' : 'wrote';
  }

  /**
   * Describes a missed write in two clauses, such as `T3 saw T1 (T3 read 2 from key "y", which T1 wrote)` and `T3 read
   * 1 from key "x", although T1 had written 2 to it later`.
   */
  private missed([first, ...path]: Violation): { readonly saw: string; readonly missed: string } {
    const { names } = this;
    const { from, to, reason, later, version } = first!;
    const links = [...path].reverse().map((step): string => {
      if (step.kind === 'wr') return this.readCause(step.from, step.to, step.reason);
      if (step.kind === 'time') return this.timeFact(step.from, step.to).cause;
      return `${names.get(step.to)} ${this.describeWrite(step.later)} after ${names.get(step.from)} did`;
    });
    const isInitial = version >= this.part.observed.writes;
    const timeClause = this.guarantee.kind === 'visibility' && this.guarantee.isIncremental ? 'after that ' : '';
    return {
      saw: `${names.get(from)} saw ${names.get(to)} (${links.join(', and ')})`,
      missed: `${timeClause}${names.get(from)} ${this.describeRead(reason)}, although ${names.get(to)} had ${this.describeWritten(later)} to it${isInitial ? '' : ' later'}`,
    };
  }

  private writerOf(version: number): number {
    return this.part.observed.writer[version] ?? -1;
  }

  private keyOf(write: number): number {
    return this.transactions.microOps.key[this.part.observed.writeOp[write]!]!;
  }

  private keyOfRead(read: number): number {
    return this.transactions.microOps.key[this.part.observed.readOp[read]!]!;
  }

  private keyName(key: number): string {
    return `key ${formatValue(this.transactions.keys[key]!, 40)}`;
  }

  /** For example, `read 5 from key "x"`. */
  private describeRead(read: number): string {
    const m = this.part.observed.readOp[read]!;
    const { microOps, values } = this.transactions;
    const value = this.shape === 'lists' ? listRead(this.transactions, m) : values[microOps.value[m]!]!;
    return `read ${formatValue(value, 60)} from ${this.keyName(microOps.key[m]!)}`;
  }

  /** For example, `written 5`. */
  private describeWritten(write: number): string {
    return `${this.shape === 'lists' ? 'appended' : 'written'} ${this.value(write)}`;
  }

  private value(write: number): string {
    const { microOps, values } = this.transactions;
    return formatValue(values[microOps.value[this.part.observed.writeOp[write]!]!]!, 40);
  }

  /** For example, `wrote 5 to key "x"`. */
  private describeWrite(write: number): string {
    const m = this.part.observed.writeOp[write]!;
    return `${this.verb} ${this.value(write)} to ${this.keyName(this.transactions.microOps.key[m]!)}`;
  }

  private describeVersion(write: number): string {
    return `${this.value(write)} of ${this.keyName(this.keyOf(write))}`;
  }
}
