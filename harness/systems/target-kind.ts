/** The kinds of target. Authors do not write `kind`: it is derived from a definition when the target is registered. */
import type { NodeSystem } from '../../node-contract/system.ts';
import type { AnySystem, ContainerSystem } from './container-system.ts';
import type { ExternalCluster } from './external-cluster.ts';
import type { ProgramSystem } from './program-system.ts';

/** A target in a registry. */
export type RegisteredSystem =
  /** Nodes that follow the contract of node-contract/node.ts. */
  | (NodeSystem & { readonly kind: 'state-machine' })
  /** A third-party system whose nodes ftest starts, in containers or as processes. */
  | (ContainerSystem & { readonly kind: 'server' })
  /** A third-party cluster that is already running. */
  | (ExternalCluster & { readonly kind: 'existing-cluster' });

/** The target of a test: a registered one, or a Maelstrom program. */
export type TestedSystem = RegisteredSystem | ProgramSystem;

export type TargetKind = TestedSystem['kind'];

export type OfKind<Kind extends TargetKind> = Extract<TestedSystem, { readonly kind: Kind }>;

/** Returns a copy of the definition with its kind. */
export function withKind(system: AnySystem): RegisteredSystem {
  if (!('clients' in system)) return { ...membersOf(system), kind: 'state-machine' };
  if ('nodes' in system) return { ...membersOf(system), kind: 'existing-cluster' };
  return { ...membersOf(system), kind: 'server' };
}

/** A definition may be a class instance. Its inherited members are copied too, and its methods stay bound to it. */
function membersOf<System extends object>(system: System): System {
  if (Object.getPrototypeOf(system) === Object.prototype) return system;
  const members: Record<string, unknown> = {};
  for (let owner = system; owner !== null && owner !== Object.prototype; owner = Object.getPrototypeOf(owner)) {
    for (const name of Object.getOwnPropertyNames(owner).filter((each) => each !== 'constructor')) {
      const member: unknown = Reflect.get(system, name);
      members[name] = typeof member === 'function' ? member.bind(system) : member;
    }
  }
  return members as System;
}

/** Indexes targets by name, each with its kind. A later target replaces an earlier one of the same name. */
export const registered = (systems: Iterable<AnySystem>): ReadonlyMap<string, RegisteredSystem> =>
  new Map([...systems].map((system) => [system.name, withKind(system)]));
