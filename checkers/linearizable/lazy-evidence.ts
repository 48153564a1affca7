/** Lazily computed evidence. Most consumers read only the first failure. */
import type { KeyFailure } from './evidence.ts';

/** The fields in serialization order. */
const fields: Readonly<Record<keyof KeyFailure, true>> = {
  key: true,
  completion: true,
  minimal: true,
  conflict: true,
  window: true,
  basis: true,
  prefix: true,
  configurations: true,
  paths: true,
  explanation: true,
  story: true,
  firstValue: true,
  clash: true,
};

/** Returns a failure that calls `explain` when one of its fields is first read. */
export function lazyFailure(explain: () => KeyFailure): KeyFailure {
  let computed: KeyFailure | undefined;
  const failure = {};
  for (const field of Object.keys(fields) as (keyof KeyFailure)[]) {
    const get = (): unknown => {
      computed ??= explain();
      return computed[field];
    };
    // These must be own properties to survive JSON serialization, spreading, and structured cloning.
    Object.defineProperty(failure, field, { enumerable: true, get });
  }
  return failure as KeyFailure;
}
