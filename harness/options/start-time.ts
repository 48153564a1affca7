/** The time at which the wall clocks of simulated programs start. */

import { specOptions } from '../options/spec-options.ts';
import type { TestSpec } from '../spec/spec.ts';

/** Stored runs without the option depend on this value. */
export const defaultStartMs = Date.UTC(2026, 0, 1);

export function startMsOf(spec: Pick<TestSpec, 'options'>): number {
  const { startTime } = specOptions(spec);
  return startTime === undefined ? defaultStartMs : Date.parse(startTime);
}
