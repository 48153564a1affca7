/** Checks the ranges of the integer options of workloads. */

import { SpecError } from '../harness/diagnostics/bad-input.ts';
import { flagOf, type NumberOption, specOptions } from '../harness/options/spec-options.ts';
import type { TestSpec } from '../harness/spec/spec.ts';

/** Returns the option's value or the default. Throws a `SpecError` unless it is from `min` to `max`. */
export function integerOption(spec: TestSpec, field: NumberOption, fallback: number, min: number, max: number): number {
  const value = specOptions(spec)[field] ?? fallback;
  if (value >= min && value <= max) return value;
  throw SpecError.invalidValue(`${flagOf(field)} must be a whole number from ${min} to ${max}, not ${value}`);
}
