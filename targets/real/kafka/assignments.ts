/**
 * Assigns logs to clients in place of consumer group rebalancing. It models the worst case: a client that loses a log
 * is not notified, and continues until the brokers fence it.
 */
import { getOrInsert } from '../../../checkers/group-by.ts';
import type { ClientSetting } from '../../../harness/systems/server-definition.ts';

/** The time after which another client may take over a log. */
const tenureMs = 10_000;

export class Assignments {
  /** The current owner of each log, by key. */
  readonly #logs = new Map<string, { readonly process: number; readonly sinceMs: number } | undefined>();

  /** Registers a log. Subscriptions do not name logs, so they are discovered from sends. */
  register(key: string): void {
    if (!this.#logs.has(key)) this.#logs.set(key, undefined);
  }

  /**
   * Assigns a log that is free or whose tenure has expired, and returns its key. Prefers the least recently assigned
   * one.
   */
  claim(process: number, nowMs: number): string | undefined {
    const [key] = [...this.#logs].find(([, owner]) => owner === undefined || nowMs - owner.sinceMs >= tenureMs) ?? [];
    if (key === undefined) return undefined;
    this.#logs.delete(key);
    this.#logs.set(key, { process, sinceMs: nowMs });
    return key;
  }

  release(process: number): void {
    for (const [key, owner] of this.#logs) if (owner?.process === process) this.#logs.set(key, undefined);
  }
}

const assignmentsByCluster = new WeakMap<ClientSetting['endpoints'], Assignments>();

/** Returns the assignments that all clients of one cluster share. */
export function assignmentsOf({ endpoints }: ClientSetting): Assignments {
  return getOrInsert(assignmentsByCluster, endpoints, () => new Assignments());
}
