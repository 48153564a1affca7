/** Recognizes the clusters whose commands were written for one machine. */
import { mainPortOf, type ServerDefinition } from './server-definition.ts';

/** Whether there are several nodes with ports, and no two of them have the same main port. */
export function hasDistinctPorts(system: ServerDefinition, nodeIds: readonly string[]): boolean {
  const ports = nodeIds.filter((id) => system.clientPortsOf?.(id).length !== 0).map((id) => mainPortOf(system, id));
  return ports.length > 1 && new Set(ports).size === ports.length;
}

/** Returns the target's `sharedLocalhost`, or its default. */
export const sharesLocalhost = (system: ServerDefinition, nodeIds: readonly string[]): boolean =>
  system.sharedLocalhost ?? ((system.stack ?? system.databases) === undefined && hasDistinctPorts(system, nodeIds));
