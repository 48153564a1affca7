/** Copies what the simulator has recorded about a step into an application's step, and masks that for output. */

import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import { noteOf, type ProgramStep } from '../../harness/recording/program-steps.ts';
import { isCredentialName } from '../../harness/secrets/credential-names.ts';
import { maskCredentials, secretMask, withOutputMasked } from '../../harness/secrets/secrets.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Access } from '../statements/access.ts';
import { sourceOf } from './calling-frames.ts';

export function callerOf({ frames = [] }: ProgramStep): Pick<ApplicationStep, 'source' | 'frames'> {
  const source = sourceOf(frames);
  return frames.length === 0 ? {} : { frames, ...(source && { source }) };
}

export function accessOf({ site, verb, reads, writes, transaction, ends }: Access): Partial<ApplicationStep> {
  return { site, verb, reads, writes, ...(transaction !== undefined && { transaction }), ...(ends && { ends }) };
}

type Outcome = Pick<
  ApplicationStep,
  'response' | 'result' | 'isLost' | 'respondedMs' | 'rows' | 'waitedForLock' | 'note'
>;

export function outcomeOf(step: ProgramStep): Outcome {
  const { response, result, isLost, rows, lockWaitNs } = step;
  const note = noteOf(step);
  return {
    ...(response && { response: response.text, respondedMs: response.sentNs / nsPerMs }),
    ...(rows && { rows }),
    ...(lockWaitNs !== undefined && { waitedForLock: true }),
    ...(result && { result }),
    ...(isLost && { isLost }),
    ...(note && { note }),
  };
}

export const shownCell = (column: string, value: string): string =>
  value !== 'NULL' && isCredentialName(column) ? secretMask : maskCredentials(value);

/** Returns the step as it may be printed or stored. */
export function shownStep({ decoded: _, text, response, rows, ...rest }: ApplicationStep): ApplicationStep {
  const shownRow = (row: readonly string[]): readonly string[] =>
    row.map((value, i) => shownCell(rows!.columns[i] ?? '', value));
  return {
    ...withOutputMasked(rest),
    text: maskCredentials(text),
    ...(response !== undefined && { response: maskCredentials(response) }),
    ...(rows && { rows: { ...rows, values: rows.values.map(shownRow) } }),
  };
}
