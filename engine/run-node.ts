import type { Body } from '../node-contract/message.ts';
import type { Description } from '../node-contract/node.ts';
import type { ServiceName } from '../node-contract/service.ts';
import { services } from '../node-contract/services/index.ts';
import { configured, type NodeSystem } from '../node-contract/system.ts';
import { hostNode, serviceVariable } from '../runtime/host/stdio.ts';

/** The options of `runNode`. */
export interface RunNodeOptions {
  /** The service to offer. Default: the service of the workload that ftest runs, or otherwise the target's first. */
  readonly service?: ServiceName;
  /** The name of a bug to enable. */
  readonly bug?: string;
  /** The folder for durable state. Default: the current folder, which ftest makes private to each node. */
  readonly directory?: string;
}

/**
 * Runs a state machine as a Maelstrom program, so that the same node works under `ftest --bin` and under Maelstrom.
 * Messages use stdin and stdout, and logs go to stderr. The process exits when stdin closes.
 *
 * Throws a RangeError if the target has no such bug.
 */
export function runNode<State, Config, B extends Body, D extends Description>(
  system: NodeSystem<State, Config, B, D>,
  { service, bug, directory = process.cwd() }: RunNodeOptions = {},
): void {
  if (bug !== undefined && !system.bugs.some(({ name }) => name === bug)) {
    throw new RangeError(
      `${system.name} has no bug ${bug}: expected one of ${system.bugs.map(({ name }) => name).join(', ')}`,
    );
  }
  const requestedService = [...services.keys()].find((name) => name === process.env[serviceVariable]);
  const chosen = service ?? requestedService ?? system.services[0];
  if (chosen === undefined) throw new RangeError(`${system.name} offers no service`);
  // The host treats state, config, and messages as opaque.
  const opaqueSystem = system as unknown as NodeSystem;
  hostNode({
    system: opaqueSystem,
    config: configured(opaqueSystem, { service: chosen, bug: bug ?? null, options: {} }),
    directory,
  });
}
