/** Keeps a failed write, as on a full disk, from replacing a verdict that is already known. */

import { StoreFailed, StoreNotWritable } from '../../reports/store/store.ts';
import { warn } from '../options/read-options.ts';
import type { Session } from '../progress.ts';

/** Without an observer, the warning becomes one of the process. */
export type StoreObserver = Partial<Pick<Session, 'emit' | 'isObserved'>>;

/** Once the disk is full, every later write of a command fails too. */
const warned = new WeakSet<object>();

/** Warns once for each command. */
export function warnOfFailedWrite(error: unknown, observer: StoreObserver): void {
  const { emit, isObserved = true } = observer;
  if (warned.has(emit ?? observer)) return;
  warned.add(emit ?? observer);
  const { code } = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
  const isFull = code === 'ENOSPC' || code === 'EDQUOT';
  const reason = isFull ? `the disk is full (${code})` : ((error as Error).cause ?? error);
  const remedy = `${isFull ? 'free some space or ' : ''}choose another --store, and repeat the command with the same seed`;
  const message = `the results could not be stored completely, so files that are named here may be missing: ${reason}. The verdict still holds; ${remedy}`;
  if (emit !== undefined && isObserved) emit({ type: 'warning', message });
  else warn(message);
}

const isFailedWrite = (error: unknown): boolean =>
  error instanceof StoreFailed || error instanceof StoreNotWritable || (error instanceof Error && 'syscall' in error);

/** Returns undefined, with a warning, if the write fails. It throws instead if `isOptional` is false. */
export function tryWriting<Result>(
  observer: StoreObserver,
  write: () => Result,
  isOptional = true,
): Result | undefined {
  try {
    return write();
  } catch (error) {
    if (!isOptional || !isFailedWrite(error)) throw error;
    warnOfFailedWrite(error, observer);
    return undefined;
  }
}
