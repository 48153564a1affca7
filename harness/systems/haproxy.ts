/** `--balance haproxy`: which systems a real load balancer can stand in front of, and by which ports. */

import { SpecError, type TestSpec } from '../spec.ts';
import type { BalancedPorts, ContainerSystem } from './container-system.ts';
import type { TestedSystem } from './target-kind.ts';

/** What ops have for a node that went through it: their clients do not know who has answered. */
export const haproxyId = 'haproxy';

export const balancedPortsOf = ({ balancedPorts, clientPorts }: ContainerSystem): BalancedPorts =>
  balancedPorts ?? Object.fromEntries(clientPorts.map((port) => [port, {}]));

/** Throws a SpecError where it could not run, or clients would pass it by. */
export function checkHaproxy(system: TestedSystem, { runtime }: TestSpec): void {
  if (system.kind !== 'server') {
    throw new SpecError(
      `HAProxy is for real systems whose nodes ftest starts, and ${system.name} is none: choose --balance round-robin`,
    );
  }
  if (system.clientsSpeakTo === 'cluster' && system.balancedPorts === undefined) {
    throw new SpecError(
      `clients of ${system.name} find their node themselves, and would pass HAProxy by: leave --balance haproxy out`,
    );
  }
  if (runtime === 'process') {
    throw new SpecError('HAProxy needs an address on the network of the nodes: add --runtime namespace or docker');
  }
}
