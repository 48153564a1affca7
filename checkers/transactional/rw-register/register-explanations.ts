/** Explains the dependencies between rw-register transactions, and the order of a key's versions. */
import { formatValue } from '../../../history/value.ts';
import { type Groups, groupsBy } from '../../columns.ts';
import type { ExplainStep, StepReason } from '../cycle-evidence.ts';
import { BY_COMMITTED_READS, BY_PROCESS, BY_REALTIME, RW, WR } from '../graph.ts';
import { COMMITTED, READ, type Transactions, WRITE } from '../transactions.ts';
import { firstOf, type KeyAccess, keyAccessesOf, lastOf } from './key-accesses.ts';
import type { Source, Sources } from './register-graph.ts';
import { NO_VERSION, NO_WRITER, type RegisterVersions } from './register-versions.ts';

/** Returns a transaction's display name. */
export type NameOf = (transaction: number) => string;

export interface OrderReason {
  readonly cause: string;
  /** The transactions that establish the order. */
  readonly witnesses: readonly number[];
}

/** The question why one version of a key precedes another. */
interface Question {
  readonly accesses: readonly KeyAccess[];
  readonly before: number;
  readonly after: number;
  readonly nameOf: NameOf;
}

export type RegisterExplainer = ReturnType<typeof registerExplainer>;

export function registerExplainer(transactions: Transactions, versions: RegisterVersions, sources: Sources) {
  const { microOps, keys, history, invocation, process, fate, completion } = transactions;
  let microOpsByKey: Groups | undefined;
  const explainStep: ExplainStep = ({ from, to, kind, reason }, earlier, later): StepReason => {
    const key = keys[microOps.key[reason]!]!;
    const before = versions.versionOf[reason]!;
    const name = keyName(before);
    if ((kind & WR) !== 0) {
      return { because: `${later} read ${value(before)}, which ${earlier} wrote to ${name}`, key, witnesses: [] };
    }
    const after = lastWritten(to, microOps.key[reason]!);
    const action = microOps.kind[reason] === READ ? `read ${value(before)} from` : `wrote ${value(before)} to`;
    const nameOf: NameOf = (t) => (t === from ? earlier : t === to ? later : opName(t));
    // A writer-to-writer edge comes from a process that read the later version. If the process had written it, process
    // order would already provide the edge.
    const mustRead = (kind & BY_PROCESS) !== 0 && microOps.kind[reason] !== READ;
    const { cause, witnesses } = order(before, after, kind, nameOf, mustRead);
    const writer = versions.installer[before]!;
    return {
      because: `${earlier} ${action} ${name}, and ${later} wrote ${value(after)}, a later version: ${cause}`,
      key,
      witnesses: writer === NO_WRITER ? witnesses : [...witnesses, microOps.transaction[writer]!],
    };
  };
  return { explainStep, value, keyName, opName, order };

  function value(version: number): string {
    return formatValue(transactions.values[versions.value[version]!]!, 40);
  }

  function keyName(version: number): string {
    return `key ${formatValue(transactions.keys[versions.key[version]!]!, 40)}`;
  }

  function opName(transaction: number): string {
    return `the op on line ${history.line(invocation[transaction]!)}`;
  }

  /**
   * Explains why one version precedes another, using the assumption in `kind`. For an unconditional edge, uses any
   * order that the user asserts.
   */
  function order(before: number, after: number, kind: number, nameOf: NameOf, mustRead = false): OrderReason {
    const key = versions.key[before]!;
    const initial = versions.initial[key]!;
    if (before === initial) return { cause: `${value(before)} is the initial value`, witnesses: [] };
    microOpsByKey ??= groupsBy(transactions.microOps.key, transactions.keys.length);
    const accesses = keyAccessesOf(transactions, versions, microOpsByKey.of(key));
    const question: Question = { accesses, before, after, nameOf };
    const isByOrder = (kind & (BY_PROCESS | BY_REALTIME)) !== 0;
    const isByReads = !isByOrder && (kind & RW) !== 0 && (kind & BY_COMMITTED_READS) !== 0;
    const isAsserted = !isByOrder && !isByReads;
    const mayUse = (isAssumed: boolean, source: Source): boolean => isAssumed || (isAsserted && source === 'asserted');
    const found =
      (mayUse(isByReads, sources.writesFollowReads) ? byReads(question) : undefined) ??
      (mayUse((kind & BY_PROCESS) !== 0, sources.process) ? byProcess(question, initial, mustRead) : undefined) ??
      byRealTime(question, isAsserted ? initial : undefined);
    if (found === undefined) throw new Error(`nothing shows that version ${before} precedes version ${after}`);
    return found;
  }

  function byReads({ accesses, before, after, nameOf }: Question): OrderReason | undefined {
    const readThenWrite = accesses.find(({ read, written }) => read === before && written === after);
    if (readThenWrite === undefined) return undefined;
    const cause = `${nameOf(readThenWrite.transaction)} read ${value(before)} before it wrote ${value(after)}`;
    return { cause, witnesses: [readThenWrite.transaction] };
  }

  function byProcess(question: Question, initial: number, mustRead: boolean): OrderReason | undefined {
    const { accesses, before, after, nameOf } = question;
    const last = new Map<number, KeyAccess>();
    for (const access of accesses) {
      if (fate[access.transaction] !== COMMITTED && !sources.byReads) continue;
      const processId = process[access.transaction]!;
      const previous = last.get(processId);
      const isFirst = mustRead ? access.read === after : firstOf(access, initial) === after;
      if (previous !== undefined && lastOf(previous) === before && isFirst) {
        const [action, laterAction] = [describeAccess(previous, before), describeAccess(access, after)];
        return {
          cause: `process ${processId} ${action} in ${nameOf(previous.transaction)} and then ${laterAction} in ${nameOf(access.transaction)}`,
          witnesses: [previous.transaction, access.transaction],
        };
      }
      if (fate[access.transaction] === COMMITTED && lastOf(access) !== NO_VERSION) last.set(processId, access);
    }
    return undefined;
  }

  /** If `initial` is given, considers only each transaction's first and last version of the key. */
  function byRealTime({ accesses, before, after, nameOf }: Question, initial?: number): OrderReason | undefined {
    let first: KeyAccess | undefined;
    let last: KeyAccess | undefined;
    for (const access of accesses) {
      const { transaction: t, read, written } = access;
      const touchedBefore = initial === undefined ? read === before || written === before : lastOf(access) === before;
      if (
        touchedBefore &&
        fate[t] === COMMITTED &&
        (first === undefined || completion[t]! < completion[first.transaction]!)
      ) {
        first = access;
      }
      const touchedAfter =
        initial === undefined ? read === after || written === after : firstOf(access, initial) === after;
      if (touchedAfter) last = access;
    }
    if (first === undefined || last === undefined) return undefined;
    const returned = completion[first.transaction]!;
    const invoked = invocation[last.transaction]!;
    if (returned > invoked) return undefined;
    return {
      cause:
        `${nameOf(first.transaction)}, which ${describeAccess(first, before)}, completed (line ${history.line(returned)}) ` +
        `before ${nameOf(last.transaction)}, which ${describeAccess(last, after)}, was invoked (line ${history.line(invoked)})`,
      witnesses: [first.transaction, last.transaction],
    };
  }

  function describeAccess({ written }: KeyAccess, version: number): string {
    return `${written === version ? 'wrote' : 'read'} ${value(version)}`;
  }

  function lastWritten(transaction: number, key: number): number {
    for (let m = microOps.start[transaction + 1]! - 1; m >= microOps.start[transaction]!; m--) {
      if (microOps.kind[m] === WRITE && microOps.key[m] === key) return versions.versionOf[m]!;
    }
    throw new Error(`transaction ${transaction} wrote nothing to key ${key}`);
  }
}
