/** Ends a run whose program leaves the simulation. Whatever followed could not be replayed. */
import { SpecError } from '../../../harness/spec.ts';
import type { Incarnation } from './incarnation.ts';
import { callSiteOf } from './stack-traces.ts';

/** While set, an escape throws but does not end the run. */
export const escapeRule = (): { isTolerated: boolean; hasEscaped: boolean } => ({
  isTolerated: false,
  hasEscaped: false,
});

/** Ends the run, and returns the error. `action` is a phrase such as `called child_process.spawn`. */
export function reportEscape(incarnation: Incarnation, action: string): Error {
  const { world, machine } = incarnation;
  const { own, library } = callSiteOf(incarnation);
  const site = own && library ? `${library} (from ${own})` : (own ?? library);
  const subject = incarnation === world.harness ? "the target's client code" : machine.id;
  const alternative = incarnation === world.harness ? '' : "add simulator: 'native' to the plan, or ";
  const error = SpecError.unsupported(
    `${subject} ${action}${site === undefined ? '' : ` at ${site}`}, which the simulator does not support: ${alternative}use a real runtime, such as --runtime process or docker`,
  );
  const rule = incarnation.stateOf(escapeRule);
  rule.hasEscaped = true;
  if (incarnation.isAlive && !rule.isTolerated) world.fail(error);
  return error;
}

/** Ends the run, even if the program catches the error that this throws. */
export function refuse(incarnation: Incarnation, action: string): never {
  throw reportEscape(incarnation, action);
}
