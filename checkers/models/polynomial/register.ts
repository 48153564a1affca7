/**
 * Decides registers in which each value identifies its writer, in linear time regardless of concurrency and crashes.
 */
import type { Calls } from '../calls.ts';
import type { Decision } from '../model.ts';
import type { RegisterOptions } from '../register.ts';
import { earliestContradiction } from './earliest.ts';
import { registerCallsOf } from './register-calls.ts';
import { RegisterChains } from './register-chains.ts';
import { NEVER } from './spans.ts';

const allFs: readonly string[] = ['read', 'write', 'cas'];

/**
 * Decides a register with read, write, and cas using `RegisterChains`. Returns undefined if a needed call's source is
 * ambiguous, or if a call is refused or not in `fs`. The core is the earliest contradiction. Takes O(n) time if the
 * calls are linearizable, and O(n log n) otherwise.
 */
export function decideRegister(
  calls: Calls,
  options: RegisterOptions = {},
  fs: readonly string[] = allFs,
): Decision | undefined {
  const register = registerCallsOf(calls, options, fs);
  if (register === undefined) return undefined;
  const chains = new RegisterChains(register);
  return earliestContradiction(register.returned, (limit) => chains.contradictionBefore(limit));
}

/**
 * Returns a linearization of the constraining calls that returned and the crashed calls that they depend on. Returns
 * undefined unless `decideRegister` finds the calls linearizable. Linear time.
 */
export function linearizationOfRegister(
  calls: Calls,
  options: RegisterOptions = {},
  fs: readonly string[] = allFs,
): Int32Array | undefined {
  const register = registerCallsOf(calls, options, fs);
  if (register === undefined) return undefined;
  const chains = new RegisterChains(register);
  return chains.contradictionBefore(NEVER) === undefined ? chains.linearization() : undefined;
}
