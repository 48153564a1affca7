/** Detects which version of a third-party system each node runs. */

import type { Server } from '../../harness/results/execution.ts';
import type { Endpoint, ThirdPartySystem } from '../../harness/systems/server-definition.ts';
import { withTimeout } from '../with-timeout.ts';

const answerTimeoutMs = 5000;
const versionLengthMax = 200;

/** The software of one node, from its first start or an upgrade until the next upgrade. */
export class ServerVersion {
  readonly node: string;
  readonly source: string | null;
  /** Undefined until the node has answered. Null if it cannot report a version. */
  version: string | null | undefined;

  constructor(node: string, source: string | undefined) {
    this.node = node;
    this.source = source ?? null;
  }

  /** Calls the target's `version` once. Resolves with false if it should be called again. Never rejects. */
  async query(system: Pick<ThirdPartySystem, 'version'>, endpoint: Endpoint): Promise<boolean> {
    const query = system.version?.bind(system);
    if (query === undefined || this.version !== undefined) return true;
    try {
      this.#set(await withTimeout(answerTimeoutMs, (signal) => query(endpoint, signal)));
      return true;
    } catch {
      return false;
    }
  }

  /** Takes the version from a line of the node's log, if the pattern matches. */
  read(line: string, pattern: RegExp | undefined): void {
    const found = this.version === undefined ? pattern?.exec(line) : undefined;
    if (found) this.#set(found[1] ?? found[0]);
  }

  #set(answer: unknown): void {
    const isText = typeof answer === 'string' || typeof answer === 'number';
    this.version = (isText && String(answer).trim().slice(0, versionLengthMax)) || null;
  }
}

/** Groups the nodes that ran the same software. Returns no entry if nothing is known about any node. */
export function serversOf(all: readonly ServerVersion[]): readonly Server[] {
  const groups = new Map<string, Server>();
  for (const { node, source, version = null } of all) {
    const key = JSON.stringify([version, source]);
    groups.set(key, { version, source, nodes: [...new Set([...(groups.get(key)?.nodes ?? []), node])] });
  }
  const servers = [...groups.values()];
  return servers.some(({ version, source }) => (version ?? source) !== null) ? servers : [];
}
