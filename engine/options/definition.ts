/** The shape of one row in the table of options. */

import type { ValueType } from '../../harness/options/value-types.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { TestedSystem } from '../../harness/systems/target-kind.ts';
import type { CommandName } from '../command-names.ts';

/** The headings in help, in order. */
export const optionGroups = [
  'Search',
  'Scorecard',
  'Target',
  'Workload',
  'History',
  'Model',
  'Limits',
  'Clients',
  'Network',
  'Faults',
  'Verdict',
  'Seeds and repetition',
  'Debugging',
  'Output',
] as const;

/** The parts of an option that may differ between commands. */
export interface OptionVariant {
  /** In Commander's notation: `-w, --workload <name>`. */
  readonly flags: string;
  readonly type: ValueType<unknown>;
  readonly group: (typeof optionGroups)[number];
  /** Undefined hides the option from help. */
  readonly help: string | undefined;
  readonly default?: unknown;
}

export interface OptionDefinition extends OptionVariant {
  readonly commands: readonly CommandName[];
  readonly variants?: { readonly [Command in CommandName]?: Partial<OptionVariant> };
  /**
   * The destination of the value. Default: the command's function.
   *
   * - `spec`: into a field of the TestSpec. Schedule files may set it.
   * - `spec.options`: into `TestSpec.options`, as text under the name of the flag. Schedule files may set it.
   * - `terminal`: only to the command line. The library does not take it.
   */
  readonly goesTo?: 'spec' | 'spec.options' | 'terminal';
  /** Whether `explore` varies the value unless it is given. */
  readonly isExplored?: true;
  /** Returns the rest of an error message if the option has no effect on this test. A program has no `system`. */
  readonly misuse?: (spec: TestSpec, system: TestedSystem | undefined) => string | undefined;
}

export type OptionTable = Readonly<Record<string, OptionDefinition>>;
