/** Copies what the simulator has recorded about a step into its masked form. */

import { nsPerMs } from '../../history/time-units.ts';
import type { Access } from '../races/access.ts';
import { noteOf, type ProgramStep } from '../recording/program-steps.ts';
import { maskCredentials } from '../secrets/secrets.ts';
import type { ApplicationStep } from './application-trace.ts';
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
    ...(response && { response: maskCredentials(response.text), respondedMs: response.sentNs / nsPerMs }),
    ...(rows && { rows: { ...rows, values: rows.values.map((row) => row.map(maskCredentials)) } }),
    ...(lockWaitNs !== undefined && { waitedForLock: true }),
    ...(result && { result }),
    ...(isLost && { isLost }),
    ...(note && { note }),
  };
}
