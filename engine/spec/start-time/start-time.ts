/** Chooses the start time of a simulated test, and stores it in the spec. */

import { withOptions } from '../../../harness/options/spec-options.ts';
import { startMsOf } from '../../../harness/options/start-time.ts';
import { formatInstant, isSupportedInstant } from '../../../harness/options/value-types.ts';
import type { Test } from '../../../harness/parts/test.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import { displayText } from '../../../history/display.ts';

/** An input that does not work before some time. */
export interface DatedInput {
  readonly timeMs: number;
  /** A noun phrase, such as `the recording shop.har`. */
  readonly subject: string;
}

export interface StartChoice {
  readonly spec: TestSpec;
  readonly notice?: string;
}

/** Moves the start to the time of a later input. If the user has fixed the start, the input is only named. */
export function startAfter(spec: TestSpec, input: DatedInput | undefined, isFixed: boolean): StartChoice {
  const isLater = input !== undefined && isSupportedInstant(input.timeMs) && input.timeMs > startMsOf(spec);
  if (spec.simulator === undefined || !isLater) return { spec };
  const [former, startTime] = [formatInstant(startMsOf(spec)), formatInstant(input.timeMs)];
  const subject = displayText(input.subject);
  if (isFixed) return { spec, notice: `simulated time starts at ${former}, but ${subject} dates from ${startTime}` };
  return {
    spec: withOptions(spec, { startTime }),
    notice: `simulated time starts at ${startTime} instead of ${former}, because ${subject} dates from then (--start-time overrides this)`,
  };
}

interface StartSources {
  /** The value of `--start-time`. */
  readonly given: string | undefined;
  /** The time in a schedule or a finding's file. It is not fixed, because the project's certificates may be renewed. */
  readonly stored: string | undefined;
  /** Whether the nodes may read the working folder, unlike those of a built-in target. */
  readonly usesProject: boolean;
}

export async function chooseStart(
  { spec, system }: Test,
  { given, stored, usesProject }: StartSources,
): Promise<StartChoice> {
  if (spec.simulator === undefined) return { spec };
  if (system.kind !== 'server') return { spec: withOptions(spec, { startTime: given ?? stored }) };
  const declared = withOptions(spec, { startTime: given ?? stored ?? system.startTime });
  if (!usesProject && (system.stack ?? system.images) === undefined) return { spec: declared };
  const { newestCertificateOf } = await import('./target-certificates.ts');
  return startAfter(declared, newestCertificateOf(system, spec, usesProject), given !== undefined);
}
