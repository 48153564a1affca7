/** Names and groups the nodes of clusters that have several roles, such as databases and their watchers. */

import { specOptions } from '../options/spec-options.ts';
import type { RoleNodes, TestSpec } from '../spec/spec.ts';
import type { Roles } from './server-definition.ts';
import type { TestedSystem } from './target-kind.ts';
import { readTargetOptions } from './target-options.ts';

export type { RoleNodes };

/** Returns the roles in node order, or none if the target has no roles. Throws like `readTargetOptions`. */
export function rolesOf(
  system: TestedSystem,
  { nodes: firstCount, options }: Pick<TestSpec, 'nodes' | 'options'>,
): readonly RoleNodes[] {
  if (system.kind !== 'server' || system.roles === undefined) return [];
  const { roles } = system;
  const roleDefinitions: Roles =
    typeof roles === 'function'
      ? (roles(readTargetOptions(system, specOptions({ options }).targetOption)) ?? {})
      : roles;
  return Object.entries(roleDefinitions).map(([role, { nodes: count, names, clients = true, quorum }], index) => {
    const nodes = names ?? Array.from({ length: index === 0 ? firstCount : count }, (_, i) => `${role}${i + 1}`);
    return { role, nodes, hasClients: clients, hasQuorum: quorum ?? nodes.length >= 3 };
  });
}

/** Sets the spec's `nodeNames` and `roles` if the target has roles. */
export function withNodeNames(spec: TestSpec, system: TestedSystem): TestSpec {
  const roles = rolesOf(system, spec);
  return roles.length === 0 ? spec : { ...spec, nodeNames: roles.flatMap(({ nodes }) => nodes), roles };
}

/** Nodes among which a selector or a partition shape chooses. */
export type PeerGroup = Pick<RoleNodes, 'nodes' | 'hasQuorum'>;

/**
 * Returns a group for each role with several nodes. The roles with a single node form up to two more groups, one with a
 * quorum and one without, because a stack often declares each member of a cluster as a separate service.
 */
export function peerGroupsOf(roles: readonly PeerGroup[]): readonly PeerGroup[] {
  const singles = [true, false].map((hasQuorum) => ({
    nodes: roles.flatMap((role) => (role.nodes.length === 1 && role.hasQuorum === hasQuorum ? role.nodes : [])),
    hasQuorum,
  }));
  return [...roles.filter(({ nodes }) => nodes.length > 1), ...singles.filter(({ nodes }) => nodes.length > 0)];
}

/** Marks a name as that of a role, even if it is also a word such as `all`. */
export const rolePrefix = 'service=';

/** Maps the name of each role and node to its nodes. Empty if the target has no roles. */
export const namedNodesOf = (roles: readonly RoleNodes[] = []): ReadonlyMap<string, readonly string[]> =>
  new Map([
    ...roles.flatMap(({ nodes }) => nodes.map((node) => [node, [node]] as const)),
    ...roles.map(({ role, nodes }) => [role, nodes] as const),
  ]);

/** Removes the prefix `service=`, if there is one. */
export const bareName = (text: string): string => (text.startsWith(rolePrefix) ? text.slice(rolePrefix.length) : text);

interface ClusterLayout {
  readonly nodeIds: readonly string[];
  readonly roles?: readonly RoleNodes[] | undefined;
}

export const clientNodesOf = ({ nodeIds, roles = [] }: ClusterLayout): readonly string[] =>
  roles.length === 0 ? nodeIds : roles.filter(({ hasClients }) => hasClients).flatMap(({ nodes }) => nodes);

/** Returns `{ role }` for a node that has a role, or otherwise an empty object, for spreading. */
export function roleOf(id: string, roles: readonly RoleNodes[] = []): { readonly role?: string } {
  const found = roles.find(({ nodes }) => nodes.includes(id));
  return found === undefined ? {} : { role: found.role };
}
