/**
 * Detects services that were killed before they had started. ftest cannot wait for a service that has neither a health
 * check nor clients, so the first fault may hit it while it is still loading.
 */

import type { PodNode } from '../../pods/node.ts';
import { connectionCountIn } from '../../pods/sockets.ts';
import type { Containers } from '../docker/containers.ts';

export class EarlyKills {
  readonly #containers: Containers;
  /** The nodes that had not used the network at their first kill, and whether they had written to their log. */
  readonly #suspects = new Map<PodNode, { readonly hadOutput: boolean }>();

  constructor(containers: Containers) {
    this.#containers = containers;
  }

  /** Called just before a node's first incarnation is killed. */
  async beforeKill(node: PodNode): Promise<void> {
    if (!(await this.#hasUsedNetwork(node))) this.#suspects.set(node, { hadOutput: node.lastLines.length > 0 });
  }

  /** Returns the warnings. Output counts as a sign of work only for a service that never uses the network. */
  async remarks(): Promise<readonly string[]> {
    const remarks: string[] = [];
    for (const [node, { hadOutput }] of this.#suspects) {
      if (hadOutput && !(await this.#hasUsedNetwork(node))) continue;
      remarks.push(
        `${node.id} was killed before it had opened a port or a connection, so it may not have started yet. Give it a health check, so that the run waits for it.`,
      );
    }
    return remarks;
  }

  async #hasUsedNetwork({ id, pod }: PodNode): Promise<boolean> {
    return (await connectionCountIn(pod)) > 0 || (await this.#containers.openPortsOf(id)).length > 0;
  }
}
