/** Explains why a small set of transactions has no legal order. Each sentence builds on the previous ones. */

import { formatValue, toJson } from '../../../history/value.ts';
import { explainedBy } from '../../explained.ts';
import { type Nested, nested, runNested } from '../../nested.ts';
import { linesOf, timeReason } from '../cycle-evidence.ts';
import type { Evidence, StepEvidence, StepKind } from '../evidence.ts';
import { listRead, type ReadShape, type Transactions } from '../transactions.ts';
import type { ModelGuarantee } from './guarantees.ts';
import type { Part } from './observed.ts';
import { FOLLOWS, INNER, type Link, READ_OF, SUCCEEDED } from './precedence.ts';
import type { Conclusion, Contradiction } from './search.ts';
import type { Step, Violation } from './violation.ts';

/** An ordering between two transactions, with its explanation. */
interface Fact {
  readonly from: number;
  readonly to: number;
  readonly kind: StepKind;
  readonly why: string;
  readonly key?: number;
}

/** Writes the explanation for a subset of the history from the conclusions that the search reached on it. */
export class ContradictionExplainer {
  private readonly transactions: Transactions;
  private readonly shape: ReadShape;
  private readonly part: Part;
  private readonly conclusions: readonly Conclusion[];
  private readonly promise: ModelGuarantee;
  private readonly names = new Map<number, string>();
  private readonly explanation: string[] = [];
  private readonly explained = new Set<string>();

  constructor(
    transactions: Transactions,
    shape: ReadShape,
    part: Part,
    conclusions: readonly Conclusion[],
    promise: ModelGuarantee,
  ) {
    this.transactions = transactions;
    this.shape = shape;
    this.part = part;
    this.conclusions = conclusions;
    this.promise = promise;
  }

  evidence(contradiction: Contradiction): Evidence {
    const { transactions, part, names, explanation } = this;
    const { observed } = part;
    for (let t = 0; t < observed.length; t++) names.set(t, `T${t + 1}`);
    const steps = runNested(this.end(contradiction));
    const key = steps?.find(({ key: one }) => one !== undefined)?.key;
    return {
      ops: part.whole.map((t) => transactions.invocation[t]!),
      minimal: linesOf(transactions, part.whole),
      ...explainedBy(explanation),
      ...(key === undefined ? {} : { key: toJson(transactions.keys[key]!) }),
      ...(steps === undefined ? {} : { steps: steps.map((fact) => this.stepOf(fact)), length: steps.length }),
    };
  }

  /** Returns one-sentence evidence, for a contradiction that is too long to spell out. */
  summary(): Evidence {
    const ops = this.part.whole.map((t) => this.transactions.invocation[t]!);
    return {
      ops,
      minimal: linesOf(this.transactions, this.part.whole),
      ...explainedBy([
        `No order of the versions that these ${ops.length} transactions wrote explains their reads. All orders were tried.`,
      ]),
    };
  }

  private stepOf({ from, to, kind, why, key }: Fact): StepEvidence {
    const { invocation, keys } = this.transactions;
    return {
      from: invocation[this.part.whole[from]!]!,
      to: invocation[this.part.whole[to]!]!,
      kind,
      because: this.because({ from, to, kind, why }),
      ...(key === undefined ? {} : { key: toJson(keys[key]!) }),
    };
  }

  /** Explains a contradiction. Returns its final cycle if that consists of orderings between transactions. */
  private *end({ circle, breach, known }: Contradiction): Nested<readonly Fact[] | undefined> {
    for (const links of known) yield* this.explainLinks(links);
    if (circle === undefined && this.promise.by === 'sight') {
      const { saw, missed } = this.missed(breach!);
      this.explanation.push(`${saw}.`, `However, ${missed}: a contradiction.`);
      return undefined;
    }
    const facts = circle === undefined ? breach!.map((step) => this.factOf(step)) : yield* this.factsOf(circle);
    facts.forEach((fact, i) => {
      const because = this.because(fact);
      this.explanation.push(i + 1 < facts.length ? `${because}.` : `However, ${because}: a contradiction.`);
    });
    return facts;
  }

  private because({ from, to, why }: Fact): string {
    return `${this.names.get(from)} < ${this.names.get(to)}, because ${why}`;
  }

  /** Adds a sentence for each link that has not been explained yet. */
  private *explainLinks(links: readonly Link[]): Nested<void> {
    for (const fact of yield* this.factsOf(links)) this.explainFact(fact);
  }

  private explainFact(fact: Fact): void {
    const name = `${fact.from} ${fact.to}`;
    if (this.explained.has(name)) return;
    this.explained.add(name);
    this.explanation.push(`${this.because(fact)}.`);
  }

  private *factsOf(links: readonly Link[]): Nested<Fact[]> {
    const outer = links.filter(({ kind }) => kind !== INNER);
    const { length, reader, readOf, writer, successions } = this.part.observed;
    const facts: Fact[] = [];
    for (const [i, { from, to, kind, reason }] of outer.entries()) {
      if (kind === READ_OF) facts.push(this.readFact(writer[readOf[reason]!]!, reader[reason]!, reason));
      else if (kind === FOLLOWS) facts.push(yield* nested(this.concluded(from, to, this.conclusions[reason]!)));
      else if (kind === SUCCEEDED) {
        const [first, second] = [successions[reason]!, successions[reason + 1]!];
        const why = `reads show ${this.what(first)} before ${this.what(second)}`;
        facts.push({ from, to, kind: 'ww', key: this.keyOf(second), why });
      } else facts.push(this.timeFact(from, to < length ? to : (outer[(i + 1) % outer.length]?.from ?? to)));
    }
    return facts;
  }

  private timeFact(from: number, to: number): Fact {
    const { whole } = this.part;
    const { process } = this.transactions;
    const isOwn = process[whole[from]!] === process[whole[to]!];
    const [earlier, later] = [this.names.get(from)!, this.names.get(to)!];
    return {
      from,
      to,
      kind: isOwn ? 'process' : 'realtime',
      why: timeReason(this.transactions, whole[from]!, whole[to]!, isOwn, earlier, later),
    };
  }

  private readFact(from: number, to: number, read: number): Fact {
    return { from, to, kind: 'wr', key: this.keyOfRead(read), why: this.readWhy(from, to, read) };
  }

  private readWhy(from: number, to: number, read: number): string {
    const what = this.shape === 'lists' ? 'whose last element' : 'which';
    return `${this.names.get(to)} ${this.found(read)}, ${what} ${this.names.get(from)} ${this.verb}`;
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
        why: `${earlier} ${this.found(reason)}, and ${next} ${this.wrote(later)} later`,
      };
    }
    return {
      from,
      to,
      kind,
      key: this.keyOf(later),
      why: `${earlier} ${this.wrote(version)}, and ${next} ${this.wrote(later)} later`,
    };
  }

  /** Explains an ordering that the search inferred by ruling out the opposite order. */
  private *concluded(from: number, to: number, { breach, known, refuted, overtaken }: Conclusion): Nested<Fact> {
    const { names } = this;
    for (const links of known) yield* this.explainLinks(links);
    if (overtaken !== undefined) return this.factOf(overtaken);
    if (breach === undefined) {
      if (refuted === undefined) return { from, to, kind: 'ww', why: 'we assumed so' };
      const told = new Set(this.explained);
      this.explanation.push(`Suppose that ${names.get(to)} < ${names.get(from)}.`);
      yield* this.end(refuted);
      this.explained.clear();
      for (const one of told) this.explained.add(one);
      return { from, to, kind: 'ww', why: 'the opposite order leads to the contradiction above' };
    }
    const open = breach.find(
      ({ version, later }) => version >= 0 && this.writerOf(later) === from && this.writerOf(version) === to,
    )!;
    const key = this.keyOf(open.later);
    if (open.kind !== 'rw') {
      const others = breach.filter((step) => step !== open).map((step) => this.factOf(step));
      for (const fact of others) this.explainFact(fact);
      const circle = [names.get(from), ...others.map((fact) => names.get(fact.to))].join(' < ');
      return { from, to, kind: 'ww', key, why: `otherwise ${names.get(to)} < ${circle}` };
    }
    const [inBetween] = breach.filter((step) => step !== open);
    if (this.promise.by === 'sight' || (breach.length === 2 && inBetween?.kind !== 'rw')) {
      const first = breach.indexOf(open);
      const { saw } = this.missed([...breach.slice(first), ...breach.slice(0, first)]);
      const found = `${this.found(open.reason)}, which ${names.get(to)} ${this.verb}, not ${this.value(open.later)}`;
      return { from, to, kind: 'ww', key, why: `${saw}, and ${found}` };
    }
    const others = breach.filter((step) => step !== open).map((step) => this.factOf(step));
    for (const fact of others) this.explainFact(fact);
    const found = `${names.get(open.from)} ${this.found(open.reason)}, which ${names.get(to)} ${this.verb}`;
    return { from, to, kind: 'ww', key, why: `${found}, rather than the value that ${names.get(from)} ${this.verb}` };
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
      if (step.kind === 'wr') return this.readWhy(step.from, step.to, step.reason);
      if (step.kind === 'time') return this.timeFact(step.from, step.to).why;
      return `${names.get(step.to)} ${this.wrote(step.later)} after ${names.get(step.from)} did`;
    });
    const isFirst = version >= this.part.observed.writes;
    const when = this.promise.by === 'sight' && this.promise.inTurn ? 'after that ' : '';
    return {
      saw: `${names.get(from)} saw ${names.get(to)} (${links.join(', and ')})`,
      missed: `${when}${names.get(from)} ${this.found(reason)}, although ${names.get(to)} had ${this.done(later)} to it${isFirst ? '' : ' later'}`,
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
  private found(read: number): string {
    const m = this.part.observed.readOp[read]!;
    const { microOps, values } = this.transactions;
    const value = this.shape === 'lists' ? listRead(this.transactions, m) : values[microOps.value[m]!]!;
    return `read ${formatValue(value, 60)} from ${this.keyName(microOps.key[m]!)}`;
  }

  /** For example, `written 5`. */
  private done(write: number): string {
    return `${this.shape === 'lists' ? 'appended' : 'written'} ${this.value(write)}`;
  }

  private value(write: number): string {
    const { microOps, values } = this.transactions;
    return formatValue(values[microOps.value[this.part.observed.writeOp[write]!]!]!, 40);
  }

  /** For example, `wrote 5 to key "x"`. */
  private wrote(write: number): string {
    const m = this.part.observed.writeOp[write]!;
    return `${this.verb} ${this.value(write)} to ${this.keyName(this.transactions.microOps.key[m]!)}`;
  }

  private what(write: number): string {
    return `${this.value(write)} of ${this.keyName(this.keyOf(write))}`;
  }
}
