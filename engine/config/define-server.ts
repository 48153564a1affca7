import type { Defined } from '../../harness/spec/former-names.ts';
import type { PlanInput, ServerDefinition } from '../../harness/systems/server-definition.ts';
import { completeTarget, type TargetDefinition } from '../../harness/systems/validate-target.ts';
import { withDatabases } from '../../targets/real/databases/with-databases.ts';
import { checkDefaultWorkload, checkGuarantees } from './define-target.ts';

/**
 * Defines a target whose nodes are servers that ftest starts, in containers or as processes. Fills in defaults, and
 * calls `plan` once to validate it. Throws a SpecError if the definition is invalid.
 */
export function defineTarget(definition: TargetDefinition<PlanInput>): Defined<ServerDefinition> {
  const system = completeTarget(definition, withDatabases);
  checkDefaultWorkload(system);
  checkGuarantees(system);
  return system;
}
