/** Clusters with nodes of several kinds, such as databases and what watches them: which nodes there are, and their names. */

import type { TestSpec } from '../spec.ts';
import type { Roles } from './container-system.ts';
import type { TestedSystem } from './target-kind.ts';
import { readTargetOptions } from './target-options.ts';

/** The nodes of one role. */
export interface RoleNodes {
  readonly role: string;
  /** `watcher1`, `watcher2`, … */
  readonly nodes: readonly string[];
  readonly hasClients: boolean;
}

/** In the order of the nodes; none where all nodes are alike. Throws as `readTargetOptions` does. */
export function rolesOf(
  system: TestedSystem,
  { nodes: firstCount, options }: Pick<TestSpec, 'nodes' | 'options'>,
): readonly RoleNodes[] {
  if (system.kind !== 'server' || system.roles === undefined) return [];
  const { roles } = system;
  const known: Roles =
    typeof roles === 'function' ? (roles(readTargetOptions(system, options['target-option'])) ?? {}) : roles;
  return Object.entries(known).map(([role, { nodes, clients = true }], index) => ({
    role,
    nodes: Array.from({ length: index === 0 ? firstCount : nodes }, (_, i) => `${role}${i + 1}`),
    hasClients: clients,
  }));
}

/** The same test, with the names of all nodes where they have roles. */
export function withNodeNames(spec: TestSpec, system: TestedSystem): TestSpec {
  const roles = rolesOf(system, spec);
  return roles.length === 0 ? spec : { ...spec, nodeNames: roles.flatMap(({ nodes }) => nodes) };
}

interface Grouped {
  readonly nodeIds: readonly string[];
  readonly roles?: readonly RoleNodes[] | undefined;
}

/** Those that clients are spread over. */
export const clientNodesOf = ({ nodeIds, roles = [] }: Grouped): readonly string[] =>
  roles.length === 0 ? nodeIds : roles.filter(({ hasClients }) => hasClients).flatMap(({ nodes }) => nodes);

/** The role of a node, as a field of what is said of it. */
export function roleOf(id: string, roles: readonly RoleNodes[] = []): { readonly role?: string } {
  const found = roles.find(({ nodes }) => nodes.includes(id));
  return found === undefined ? {} : { role: found.role };
}
