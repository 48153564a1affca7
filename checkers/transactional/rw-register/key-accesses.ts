import { ABORTED, READ, type Transactions } from '../transactions.ts';
import { NO_VERSION, type RegisterVersions } from './register-versions.ts';

/** A committed or indeterminate transaction's external read and final write of one key. */
export interface KeyAccess {
  readonly transaction: number;
  /** The version read, or NO_VERSION if the transaction wrote first or the result is unknown. */
  read: number;
  /** The version written, or NO_VERSION if there is none. */
  written: number;
}

/** Returns the accesses in invocation order, given the key's micro-ops. Ambiguous versions are treated as unknown. */
export function keyAccessesOf(
  { fate, microOps }: Transactions,
  { ambiguous, isLast, versionOf, previous }: RegisterVersions,
  keyMicroOps: Int32Array,
): KeyAccess[] {
  const { kind, transaction } = microOps;
  const accesses: KeyAccess[] = [];
  let access: KeyAccess | undefined;
  for (const m of keyMicroOps) {
    const t = transaction[m]!;
    if (fate[t] === ABORTED) continue;
    if (access?.transaction !== t) {
      access = { transaction: t, read: NO_VERSION, written: NO_VERSION };
      accesses.push(access);
    }
    const version = versionOf[m]!;
    if (version === NO_VERSION || ambiguous.has(version)) continue;
    if (kind[m] === READ) {
      if (previous[m]! < 0) access.read = version;
    } else if (isLast[m] === 1) access.written = version;
  }
  return accesses;
}

/**
 * Returns the version that orders a transaction after others: the one it read, or else the one it wrote. A write takes
 * priority over a read of the initial version, because that version follows nothing.
 */
export const firstOf = ({ read, written }: KeyAccess, initial: number): number =>
  read === NO_VERSION || (written !== NO_VERSION && read === initial) ? written : read;

/** Returns the version that the transaction wrote, or else the one it read. */
export const lastOf = ({ read, written }: KeyAccess): number => (written === NO_VERSION ? read : written);
