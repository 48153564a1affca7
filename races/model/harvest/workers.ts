import type { Test } from '../../../harness/parts/test.ts';
import type { ServerDefinition } from '../../../harness/systems/server-definition.ts';

/** Whether the application has a role without clients, which may run the tasks that a suite runs inline. */
export function hasWorkerRole({ roles = [] }: Test, { databases = {}, standIns = {} }: ServerDefinition): boolean {
  const isOfApplication = (role: string): boolean => !Object.hasOwn(databases, role) && !Object.hasOwn(standIns, role);
  return roles.some(({ role, nodes, hasClients }) => !hasClients && nodes.length > 0 && isOfApplication(role));
}
