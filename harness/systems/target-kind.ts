/** The kinds of target. Authors do not write `kind`: it is derived from a definition when the target is registered. */

import type { NodeSystem } from '../../node-contract/system.ts';
import type { TargetKind } from '../spec/capabilities.ts';
import { type Defined, targetWithBothNames } from '../spec/former-names.ts';
import { isDriven, type TestSpec } from '../spec/spec.ts';
import type { ExternalCluster } from './external-cluster.ts';
import type { ProgramSystem } from './program-system.ts';
import type { AnySystem, ServerDefinition } from './server-definition.ts';

/** A target in a registry. */
export type RegisteredSystem =
  /** Nodes that follow the contract of node-contract/node.ts. */
  | (Defined<NodeSystem> & { readonly kind: 'state-machine' })
  /** A third-party system whose nodes ftest starts, in containers or as processes. */
  | (Defined<ServerDefinition> & { readonly kind: 'server' })
  /** A third-party cluster that is already running. */
  | (Defined<ExternalCluster> & { readonly kind: 'existing-cluster' });

/** The target of a test: a registered one, or a Maelstrom program. */
export type TestedSystem = RegisteredSystem | ProgramSystem;

export type OfKind<Kind extends TargetKind> = Extract<TestedSystem, { readonly kind: Kind }>;

/** Returns a copy of the definition with its kind. */
export function withKind(system: AnySystem): RegisteredSystem {
  if (!('clients' in system)) return { ...targetWithBothNames(system), kind: 'state-machine' };
  if ('nodes' in system) return { ...targetWithBothNames(system), kind: 'existing-cluster' };
  return { ...targetWithBothNames(system), kind: 'server' };
}

/** Indexes targets by name, each with its kind. A later target replaces an earlier one of the same name. */
export const indexTargets = (systems: Iterable<AnySystem>): ReadonlyMap<string, RegisteredSystem> =>
  new Map([...systems].map((system) => [system.name, withKind(system)]));

/** Whether a test runs a workload on servers, as opposed to an application with a scenario or databases. */
export const testsServers = (system: TestedSystem | undefined, spec: TestSpec): boolean =>
  system?.kind === 'server' && system.databases === undefined && !spec.isScenario && !isDriven(spec);

/** Like `testsServers`, but there must be several. */
export const testsCluster = (system: TestedSystem | undefined, spec: TestSpec): boolean =>
  testsServers(system, spec) && spec.nodes > 1;
