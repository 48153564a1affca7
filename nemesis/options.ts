/** The options of a spec that nemeses understand. */
import { unknownName } from '../harness/diagnostics/did-you-mean.ts';
import { partitionShapes } from '../harness/fault.ts';
import { SpecError, type TestSpec } from '../harness/spec.ts';

/** What `--partition` may name, besides moments. */
export const partitionNames = [...partitionShapes, 'swizzle'] as const;
export type PartitionName = (typeof partitionNames)[number];

/**
 * How nodes that were killed come back: in the same instant; one after the other; or as in a storm, in which they are
 * killed again as soon as they are back, some times over.
 */
export const restarts = ['together', 'one-by-one', 'storm'] as const;
export type Restart = (typeof restarts)[number];

/**
 * The names, separated by commas, that an option gives; undefined where it is left out. A misspelt one throws a
 * SpecError.
 */
export function readChoices<Name extends string>(
  spec: TestSpec,
  option: string,
  names: readonly Name[],
): readonly Name[] | undefined {
  return spec.options[option]?.split(',').map((text) => {
    const name = names.find((known) => known === text.trim());
    if (name === undefined) throw new SpecError(unknownName(option, text.trim(), names));
    return name;
  });
}
