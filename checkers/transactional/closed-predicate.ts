/**
 * Checks transactions with predicate reads, in the form of Elle's closed-predicate workload. An optional `init` op creates
 * the initial rows before all transactions, and each key is inserted, updated, or deleted at most once after that.
 *
 * A cycle is a phantom if it needs an anti-dependency from a predicate read. Its name then lacks `-item`, and
 * repeatable-read allows it (Adya 1999, section 3.2).
 */

import type { History } from '../../history/history.ts';
import { formatValue, toJson } from '../../history/value.ts';
import { explainedBy } from '../explained.ts';
import { type RowOps, rowOpsOf } from './closed-predicate/row-ops.ts';
import { describeRead, describeWrite, inferencesOf, type Row, rowsOf } from './closed-predicate/row-reads.ts';
import { cycleEvidence, type ExplainStep, linesOf } from './cycle-evidence.ts';
import { findCycles } from './cycles.ts';
import type { Evidence, TransactionalVerdict } from './evidence.ts';
import { GraphBuilder, RW, WW } from './graph.ts';
import { hasSteps, orderOf } from './order.ts';
import { ABORTED, COMMITTED, type Timeline, timelineOf } from './transactions.ts';
import { buildVerdict, defaultModels, requiredOrder, type TransactionalOptions } from './verdict.ts';

const examplesMax = 8;

/** An edge's reason is twice its key's id, plus this if it comes from a predicate read. */
const BY_PREDICATE = 1;

/**
 * Checks a history for the anomalies of Adya's levels and of snapshot isolation. If there are no cycles, it takes time
 * linear in the number of predicate reads times the number of keys.
 *
 * @throws ModelMismatch if an op does not belong to the workload
 * @throws RangeError if a consistency model is unknown
 */
export function checkClosedPredicate(history: History, options: TransactionalOptions = {}): TransactionalVerdict {
  const models = options.consistencyModels ?? defaultModels;
  const timeline = timelineOf(history);
  const ops = rowOpsOf(timeline);
  const rows = rowsOf(timeline, ops);
  const evidence = new Map<string, Evidence[]>();
  const verdictOf = (inconclusiveReasons: readonly string[], undecided: readonly string[], isEmpty: boolean) =>
    buildVerdict(
      {
        models,
        transactions: timeline.length,
        evidence,
        inconclusiveReasons,
        undecided,
        isEmpty,
        linesOf: (ids) => linesOf(timeline, ids),
      },
      () => ({ openPairs: 0 }),
    );
  if (!hasKnownStart(timeline)) {
    return verdictOf(
      ['The initial rows are unknown: one init op must succeed before any transaction begins.'],
      [],
      false,
    );
  }

  const [items, all] = [new GraphBuilder(timeline.length), new GraphBuilder(timeline.length)];
  rows.forEach(({ initial, changes }, key) => {
    for (const { writer } of initial === undefined ? [] : changes) {
      for (const graph of [items, all]) graph.add(initial!.writer, writer, WW, 2 * key);
    }
  });
  for (let reader = 0; reader < timeline.length; reader++) {
    const addedEdges = new Set<number>();
    for (const inference of inferencesOf(reader, ops, rows)) {
      const { read, write } = inference;
      if ('anomaly' in inference) {
        const examples = evidence.get(inference.anomaly) ?? [];
        if (examples.length === examplesMax) continue;
        const lines = [reader, ...(write ? [write.writer] : [])].map((t) => timeline.invocation[t]!);
        const explanation = [`T1 ${describeRead(read, nameOfKey(ops, read.key))}, but ${inference.problem}.`];
        const example = {
          ops: lines,
          minimal: lines.toSorted((a, b) => a - b),
          ...explainedBy(explanation),
          key: toJson(ops.keys[read.key]!),
        };
        evidence.set(inference.anomaly, [...examples, example]);
        if (inference.anomaly === 'internal') evidence.set('missed-own-write', evidence.get('internal')!);
        continue;
      }
      const {
        kind,
        write: { writer },
      } = inference;
      const flag = read.predicateRead === undefined ? 0 : BY_PREDICATE;
      const edge = 8 * writer + kind + flag;
      if (addedEdges.has(edge)) continue;
      addedEdges.add(edge);
      const [from, to] = kind === RW ? [reader, writer] : [writer, reader];
      all.add(from, to, kind, 2 * read.key + flag);
      if (kind !== RW || flag === 0) items.add(from, to, kind, 2 * read.key + flag);
    }
  }

  const order = orderOf(timeline, requiredOrder(models));
  const explain = explainer(ops, rows);
  const [itemCycles, graph] = [findCycles(items.build(order), options.budget), all.build(order)];
  const allCycles = findCycles(graph, options.budget);
  for (const [anomaly, cycles] of new Map([...allCycles.cycles, ...itemCycles.cycles])) {
    const name = itemCycles.cycles.has(anomaly) ? anomaly : withoutItem(anomaly);
    evidence.set(
      name,
      cycles.map((cycle) => cycleEvidence(timeline, cycle, explain)),
    );
  }
  const ambiguities = rows
    .flatMap(({ changes }, key) => (changes.length > 1 ? [key] : []))
    .slice(0, 1)
    .map(
      (key) => `The order of the versions of ${nameOfKey(ops, key)} is unknown, because it was changed more than once.`,
    );
  return verdictOf(ambiguities, [...itemCycles.undecided, ...allCycles.undecided.map(withoutItem)], !hasSteps(graph));
}

const withoutItem = (anomaly: string): string => anomaly.replace('-item', '');

const nameOfKey = ({ keys }: RowOps, key: number): string => `key ${formatValue(keys[key]!, 40)}`;

/** Whether there is no `init` op, or one that completed before everything else. Failed ops do not count. */
function hasKnownStart({ history, invocation, completion, fate }: Timeline): boolean {
  const [first, ...others] = [...invocation.keys()].filter((t) => fate[t] !== ABORTED);
  const isInit = (t: number): boolean => history.f(invocation[t]!) === 'init';
  if (others.some(isInit)) return false;
  if (first === undefined || !isInit(first)) return true;
  return fate[first] === COMMITTED && others.every((t) => invocation[t]! > completion[first]!);
}

/** Explains a step by repeating its reader's inferences, so that the graph need not store them. */
const explainer =
  (ops: RowOps, rows: readonly Row[]): ExplainStep =>
  ({ from, to, kind, reason }, earlier, later) => {
    const id = reason >> 1;
    const [key, name, isPredicateRead] = [ops.keys[id]!, nameOfKey(ops, id), (reason & BY_PREDICATE) !== 0];
    if (kind === WW) return { because: `${later} changed ${name}, which ${earlier} created`, key, witnesses: [] };
    const [reader, writer] = kind === RW ? [from, to] : [to, from];
    const { read, write } = inferencesOf(reader, ops, rows).find(
      (each) =>
        'kind' in each &&
        each.kind === kind &&
        each.write.writer === writer &&
        each.read.key === id &&
        (each.read.predicateRead !== undefined) === isPredicateRead,
    )!;
    const [result, change] = [describeRead(read, name), describeWrite(write!.value, 'it')];
    const because =
      kind === RW
        ? `${earlier} ${result}, so it missed that ${later} ${change}`
        : `${later} ${result}, so it saw that ${earlier} ${change}`;
    const creator = rows[id]!.initial?.writer;
    return { because, key, witnesses: creator === undefined ? [] : [creator], isPredicateRead };
  };
