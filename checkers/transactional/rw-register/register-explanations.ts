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

export class RegisterExplainer {
  private readonly transactions: Transactions;
  private readonly versions: RegisterVersions;
  private readonly sources: Sources;
  private microOpsByKey: Groups | undefined;

  constructor(transactions: Transactions, versions: RegisterVersions, sources: Sources) {
    this.transactions = transactions;
    this.versions = versions;
    this.sources = sources;
  }

  readonly explainStep: ExplainStep = ({ from, to, kind, reason }, earlier, later): StepReason => {
    const { transactions, versions } = this;
    const { microOps, keys } = transactions;
    const key = keys[microOps.key[reason]!]!;
    const before = versions.versionOf[reason]!;
    const name = this.keyName(before);
    if ((kind & WR) !== 0) {
      return { because: `${later} read ${this.value(before)}, which ${earlier} wrote to ${name}`, key, witnesses: [] };
    }
    const after = this.lastWritten(to, microOps.key[reason]!);
    const action =
      microOps.kind[reason] === READ ? `read ${this.value(before)} from` : `wrote ${this.value(before)} to`;
    const nameOf: NameOf = (t) => (t === from ? earlier : t === to ? later : this.opName(t));
    // A writer-to-writer edge comes from a process that read the later version. If the process had written it, process
    // order would already provide the edge.
    const mustRead = (kind & BY_PROCESS) !== 0 && microOps.kind[reason] !== READ;
    const { cause, witnesses } = this.order(before, after, kind, nameOf, mustRead);
    const writer = versions.installer[before]!;
    return {
      because: `${earlier} ${action} ${name}, and ${later} wrote ${this.value(after)}, a later version: ${cause}`,
      key,
      witnesses: writer === NO_WRITER ? witnesses : [...witnesses, microOps.transaction[writer]!],
    };
  };

  value(version: number): string {
    return formatValue(this.transactions.values[this.versions.value[version]!]!, 40);
  }

  keyName(version: number): string {
    return `key ${formatValue(this.transactions.keys[this.versions.key[version]!]!, 40)}`;
  }

  opName(transaction: number): string {
    const { history, invocation } = this.transactions;
    return `the op on line ${history.line(invocation[transaction]!)}`;
  }

  /**
   * Explains why one version precedes another, using the assumption in `kind`. For an unconditional edge, uses any
   * order that the user asserts.
   */
  order(before: number, after: number, kind: number, nameOf: NameOf, mustRead = false): OrderReason {
    const key = this.versions.key[before]!;
    const initial = this.versions.initial[key]!;
    if (before === initial) return { cause: `${this.value(before)} is the initial value`, witnesses: [] };
    const { transactions, versions, sources } = this;
    this.microOpsByKey ??= groupsBy(transactions.microOps.key, transactions.keys.length);
    const accesses = keyAccessesOf(transactions, versions, this.microOpsByKey.of(key));
    const isByOrder = (kind & (BY_PROCESS | BY_REALTIME)) !== 0;
    const isByReads = !isByOrder && (kind & RW) !== 0 && (kind & BY_COMMITTED_READS) !== 0;
    const isAsserted = !isByOrder && !isByReads;
    const mayUse = (isAssumed: boolean, source: Source): boolean => isAssumed || (isAsserted && source === 'asserted');
    const found =
      (mayUse(isByReads, sources.writesFollowReads) ? this.byReads(accesses, before, after, nameOf) : undefined) ??
      (mayUse((kind & BY_PROCESS) !== 0, sources.process)
        ? this.byProcess(accesses, before, after, initial, mustRead, nameOf)
        : undefined) ??
      this.byRealTime(accesses, before, after, isAsserted ? initial : undefined, nameOf);
    if (found === undefined) throw new Error(`nothing shows that version ${before} precedes version ${after}`);
    return found;
  }

  private byReads(
    accesses: readonly KeyAccess[],
    before: number,
    after: number,
    nameOf: NameOf,
  ): OrderReason | undefined {
    const readThenWrite = accesses.find(({ read, written }) => read === before && written === after);
    if (readThenWrite === undefined) return undefined;
    const cause = `${nameOf(readThenWrite.transaction)} read ${this.value(before)} before it wrote ${this.value(after)}`;
    return { cause, witnesses: [readThenWrite.transaction] };
  }

  private byProcess(
    accesses: readonly KeyAccess[],
    before: number,
    after: number,
    initial: number,
    mustRead: boolean,
    nameOf: NameOf,
  ): OrderReason | undefined {
    const { process, fate } = this.transactions;
    const last = new Map<number, KeyAccess>();
    for (const access of accesses) {
      if (fate[access.transaction] !== COMMITTED && !this.sources.byReads) continue;
      const processId = process[access.transaction]!;
      const previous = last.get(processId);
      const isFirst = mustRead ? access.read === after : firstOf(access, initial) === after;
      if (previous !== undefined && lastOf(previous) === before && isFirst) {
        const [action, laterAction] = [this.describeAccess(previous, before), this.describeAccess(access, after)];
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
  private byRealTime(
    accesses: readonly KeyAccess[],
    before: number,
    after: number,
    initial: number | undefined,
    nameOf: NameOf,
  ): OrderReason | undefined {
    const { history, completion, invocation, fate } = this.transactions;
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
        `${nameOf(first.transaction)}, which ${this.describeAccess(first, before)}, completed (line ${history.line(returned)}) ` +
        `before ${nameOf(last.transaction)}, which ${this.describeAccess(last, after)}, was invoked (line ${history.line(invoked)})`,
      witnesses: [first.transaction, last.transaction],
    };
  }

  private describeAccess({ written }: KeyAccess, version: number): string {
    return `${written === version ? 'wrote' : 'read'} ${this.value(version)}`;
  }

  private lastWritten(transaction: number, key: number): number {
    const { microOps } = this.transactions;
    for (let m = microOps.start[transaction + 1]! - 1; m >= microOps.start[transaction]!; m--) {
      if (microOps.kind[m] === WRITE && microOps.key[m] === key) return this.versions.versionOf[m]!;
    }
    throw new Error(`transaction ${transaction} wrote nothing to key ${key}`);
  }
}
