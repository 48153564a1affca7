/** The options that configure nemeses. */

import { SpecError } from '../harness/diagnostics/bad-input.ts';
import { unknownName } from '../harness/diagnostics/did-you-mean.ts';
import { flagOf, type ListOption, specOptions } from '../harness/options/spec-options.ts';
import { partitionShapes } from '../harness/spec/fault.ts';
import type { TestSpec } from '../harness/spec/spec.ts';

/** The values of `--partition`, apart from triggers. */
export const partitionNames = [...partitionShapes, 'swizzle'] as const;
export type PartitionName = (typeof partitionNames)[number];

/**
 * The ways to restart killed nodes: all at once, one at a time, or in a storm that kills them again several times as
 * soon as they are back.
 */
export const restarts = ['together', 'one-by-one', 'storm'] as const;
export type Restart = (typeof restarts)[number];

/**
 * Returns the names that an option lists. Returns undefined if it is not set, and throws a `SpecError` for an unknown name.
 */
export function readChoices<Name extends string>(
  spec: TestSpec,
  option: ListOption,
  names: readonly Name[],
): readonly Name[] | undefined {
  return specOptions(spec)[option]?.map((text) => {
    const name = names.find((known) => known === text);
    if (name === undefined) throw SpecError.unknownName(unknownName(`--${flagOf(option)} value`, text, names));
    return name;
  });
}
