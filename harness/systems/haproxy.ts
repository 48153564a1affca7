/** Decides which targets support `--balance haproxy`, and on which ports. */

import { SpecError } from '../diagnostics/bad-input.ts';
import type { TestSpec } from '../spec/spec.ts';
import { type BalancedPorts, clientsFindNodes, type ServerDefinition } from './server-definition.ts';
import type { TestedSystem } from './target-kind.ts';

/** The node name recorded for ops that go through HAProxy, because clients cannot see which node replied. */
export const haproxyId = 'haproxy';

export const balancedPortsOf = ({ balancedPorts, clientPorts }: ServerDefinition): BalancedPorts =>
  balancedPorts ?? Object.fromEntries(clientPorts.map((port) => [port, {}]));

/** Throws a `SpecError` if HAProxy cannot run, or if the target's clients would bypass it. */
export function checkHaproxy(system: TestedSystem, { runtime }: TestSpec): void {
  if (system.kind !== 'server') {
    throw SpecError.unsupported(
      `HAProxy works only with third-party servers that ftest starts, not with ${system.name}: use --balance round-robin`,
    );
  }
  if (clientsFindNodes(system) && system.balancedPorts === undefined) {
    throw SpecError.unsupported(
      `clients of ${system.name} discover nodes themselves and would bypass HAProxy: remove --balance haproxy`,
    );
  }
  if (runtime === 'process') {
    throw SpecError.unsupported(
      'HAProxy needs its own address on the cluster network: add --runtime namespace or --runtime docker',
    );
  }
}
