import type { Body } from '../protocol/message.ts';
import type { Description } from '../protocol/node.ts';
import type { ServiceName } from '../protocol/service.ts';
import { services } from '../protocol/services/index.ts';
import { configured, type NodeSystem } from '../protocol/system.ts';
import { hostNode, serviceVariable } from '../runtime/host/stdio.ts';

export interface RunNodeOptions {
  /** What clients will ask. Default: what ftest says, which knows the workload; else the first service of the system. */
  readonly service?: ServiceName;
  /** One of the system's mistakes. */
  readonly bug?: string;
  /** Where what it writes is kept. Default: the current folder, which ftest gives each node. */
  readonly directory?: string;
}

/**
 * Makes this process a node of a state machine, as a program in Maelstrom's protocol: messages come on stdin and go to
 * stdout, what the node logs goes to stderr. So the same node that runs in the simulator runs under `ftest --bin`, and under
 * Maelstrom. The process ends with its stdin.
 *
 * Throws a RangeError for a bug that the system does not have.
 */
export function runNode<State, Config, B extends Body, D extends Description>(
  system: NodeSystem<State, Config, B, D>,
  { service, bug, directory = process.cwd() }: RunNodeOptions = {},
): void {
  if (bug !== undefined && !system.bugs.some(({ name }) => name === bug)) {
    throw new RangeError(`${system.name} has no bug ${bug}; it has ${system.bugs.map(({ name }) => name).join(', ')}`);
  }
  const asked = [...services.keys()].find((name) => name === process.env[serviceVariable]);
  const chosen = service ?? asked ?? system.services[0];
  if (chosen === undefined) throw new RangeError(`${system.name} offers no service`);
  // A system's own types for state, configuration, and messages are nobody else's business.
  const plain = system as unknown as NodeSystem;
  hostNode({
    system: plain,
    config: configured(plain, { service: chosen, bug: bug ?? null, options: {} }),
    directory,
  });
}
