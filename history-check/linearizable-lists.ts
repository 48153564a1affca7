/** Checks per-key linearizability of lists, for databases whose multi-key transactions are weaker. */
import { addTo, getOrInsert } from '../checkers/group-by.ts';
import type { TransactionalVerdict } from '../checkers/transactional/evidence.ts';
import { checkListAppend } from '../checkers/transactional/list-append.ts';
import type { History } from '../history/history.ts';
import { HistoryBuilder } from '../history/history-builder.ts';
import { formatValue, isArray, type Value, valueKey } from '../history/value.ts';

interface List {
  readonly key: Value;
  readonly builder: HistoryBuilder;
  /** The index in the whole history of each of the list's ops. */
  readonly lines: number[];
}

/**
 * Returns the verdict for the first list that is not linearizable on its own, or undefined if there is none. The
 * evidence refers to the whole history. Linear, apart from the search for evidence.
 */
export function findNonLinearizableList(
  history: History,
  budget: number | undefined,
): TransactionalVerdict | undefined {
  for (const { key, builder, lines } of listsOf(history)) {
    const verdict = checkListAppend(builder.build(), {
      consistencyModels: ['strict-serializable'],
      ...(budget === undefined ? {} : { budget }),
    });
    if (verdict.valid !== false) continue;
    const lineOf = (line: number): number => lines[line]!;
    const evidence = Object.entries(verdict.evidence).map(([anomaly, cases]) => [
      anomaly,
      cases.map(({ ops, minimal, steps, reads, ...rest }) => ({
        ...rest,
        ops: ops.map(lineOf),
        minimal: minimal.map(lineOf),
        ...(reads === undefined ? {} : { reads: reads.map((read) => ({ ...read, op: lineOf(read.op) })) }),
        ...(steps === undefined
          ? {}
          : { steps: steps.map((step) => ({ ...step, from: lineOf(step.from), to: lineOf(step.to) })) }),
      })),
    ]);
    const reason = `the list ${formatValue(key)} is not linearizable: ${verdict.reason}`;
    return { ...verdict, reason, evidence: Object.fromEntries(evidence) };
  }
  return undefined;
}

function listsOf(history: History): Iterable<List> {
  const lists = new Map<string, List>();
  for (let line = 0; line < history.length; line++) {
    if (!history.isClient(line)) continue;
    const value = history.value(line);
    // A completion without a value falls back to the invocation's micro-ops.
    const invocation = history.invocationOf(line);
    const micro = isArray(value) ? value : invocation < 0 ? null : history.value(invocation);
    const byKey = new Map<string, Value[]>();
    for (const each of isArray(micro) ? micro : []) {
      if (!isArray(each)) continue;
      addTo(byKey, valueKey(each[1] ?? null), each);
    }
    for (const [name, microOps] of byKey) {
      const list = getOrInsert(lists, name, () => ({
        key: (microOps[0] as readonly Value[])[1] ?? null,
        builder: new HistoryBuilder(),
        lines: [],
      }));
      const { index: _, key: __, ...op } = history.op(line);
      list.builder.push({ ...op, value: microOps });
      list.builder.setLine(history.line(line));
      list.lines.push(line);
    }
  }
  return lists.values();
}
