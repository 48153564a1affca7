/** Ends a run whose program leaves the simulation. Whatever followed could not be replayed. */

import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { SupervisorNeeded } from '../../../harness/diagnostics/supervisor-needed.ts';
import { standInAdvice } from '../../../harness/systems/stand-ins.ts';
import type { Incarnation } from './incarnation.ts';
import { callSiteOf } from './stack-traces.ts';

/** While set, an escape throws but does not end the run. */
export const escapeRule = (): { isTolerated: boolean; hasEscaped: boolean } => ({
  isTolerated: false,
  hasEscaped: false,
});

/** The field of an escape's error that says what the program did, without the advice for targets. */
export interface Escape {
  readonly need: string;
}

/** Ends the run, and returns the error. `action` is a phrase such as `called child_process.spawn`. */
export function reportEscape(incarnation: Incarnation, action: string, remedy?: string): Error {
  const { world, machine } = incarnation;
  const { own, library } = callSiteOf(incarnation);
  const site = own && library ? `${library} (from ${own})` : (own ?? library);
  const subject = incarnation === world.harness ? "the target's client code" : machine.id;
  const couldBeSupervised =
    incarnation !== world.harness && incarnation.processes === undefined && remedy === undefined;
  const need = `${subject} ${action}${site === undefined ? '' : ` at ${site}`}`;
  const alternative = remedy === undefined ? '' : `${remedy}, or `;
  const message = `${need}, which the simulator does not support: ${alternative}use a real runtime, such as --runtime process or docker`;
  const errorOf = (): Error =>
    couldBeSupervised ? new SupervisorNeeded(message, need) : Object.assign(SpecError.unsupported(message), { need });
  const rule = incarnation.stateOf(escapeRule);
  rule.hasEscaped = true;
  // The program gets an error of its own, because loggers change those that they catch.
  if (incarnation.isAlive && !rule.isTolerated) world.fail(errorOf());
  return errorOf();
}

/** Ends the run, even if the program catches the error that this throws. */
export function refuse(incarnation: Incarnation, action: string): never {
  throw reportEscape(incarnation, action);
}

/** Like `refuse`, for a host that is not a node. */
export function refuseHost(incarnation: Incarnation, verb: string, host: string): never {
  const remedy = `${standInAdvice(host) ?? 'run a stand-in as a role'}, make the host unreachable with a name that ends in .invalid`;
  throw reportEscape(incarnation, `${verb} ${host} (a host outside the cluster)`, remedy);
}
