/** The reasons for refusing a fault that several runtimes share. */
import type { FaultName } from '../harness/fault.ts';

/** The reason for each refused fault. */
export type Refusals = Readonly<Partial<Record<FaultName, string>>>;

export const refusing = (faults: readonly FaultName[], reason: string): Refusals =>
  Object.fromEntries(faults.map((fault) => [fault, reason]));
