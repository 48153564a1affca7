/** The descriptor of a property. `ftest check`, `ftest list`, the headlines, and the reference derive from it. */
import type { History } from '../../history/history.ts';
import type { Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import type { BankOptions } from './bank.ts';
import type { Headlines } from './headlines.ts';
import type { LockOwnershipOptions } from './lock-ownership.ts';

/** Options for the workloads that define their own properties. */
export interface PropertyOptions extends BankOptions, LockOwnershipOptions {
  /** The initial value. */
  readonly initial?: Value;
}

export interface Property {
  /** The name that `ftest check --workload` selects. It may differ from the checker's, to avoid a clash with a model. */
  readonly name: string;
  readonly summary: string;
  /** The supported op names, or none if any op is accepted. A history that fits only one workload is checked as that. */
  readonly fs: readonly string[];
  /** Whether a history with the op names `fs` is of this workload. It takes precedence over all other detection. */
  readonly recognizes?: (fs: readonly string[], history: History) => boolean;
  readonly checker: (options: PropertyOptions) => Checker;
  /** Set if the checker ignores real-time order. */
  readonly timeless?: true;
  /** Set if each kind of finding violates a guarantee of its own. A search then reports each kind, and not only the first. */
  readonly hasSeparateKinds?: true;
  /** The phrase that follows "checked for" in reports. */
  readonly checkedFor: string;
  /** The headlines of the findings that `commonHeadlines` lacks or would misname. */
  readonly headlines?: Headlines;
  /**
   * The headline of a valid run, and the verdict's count that must be zero for it. A valid verdict may have losses that
   * a target documents or that a crashed op may explain.
   */
  readonly ifValid?: readonly [phrase: string, count?: string];
}
