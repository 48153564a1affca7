/**
 * Which client of a run processes which log. This stands in the place of a group's rebalances, and is as bad as they can be:
 * who loses a log is not told, and goes on until the brokers fence it.
 */
import type { ClientSetting } from '../../../harness/systems/container-system.ts';

/** After so long another may take a log. */
const tenureMs = 10_000;

export class Assignments {
  /** By key. */
  readonly #logs = new Map<string, { readonly process: number; readonly sinceMs: number } | undefined>();

  /** A subscription names no logs: they are known by what is sent to them. */
  offer(key: string): void {
    if (!this.#logs.has(key)) this.#logs.set(key, undefined);
  }

  /** The key of a log that nobody has, or has had for long enough; of several the one that was taken longest ago. */
  take(process: number, nowMs: number): string | undefined {
    const [key] = [...this.#logs].find(([, held]) => held === undefined || nowMs - held.sinceMs >= tenureMs) ?? [];
    if (key === undefined) return undefined;
    this.#logs.delete(key);
    this.#logs.set(key, { process, sinceMs: nowMs });
    return key;
  }

  leave(process: number): void {
    for (const [key, held] of this.#logs) if (held?.process === process) this.#logs.set(key, undefined);
  }
}

const ofRuns = new WeakMap<ClientSetting['endpoints'], Assignments>();

/** The same for all clients of one cluster. */
export function assignmentsOf({ endpoints }: ClientSetting): Assignments {
  const assignments = ofRuns.get(endpoints) ?? new Assignments();
  ofRuns.set(endpoints, assignments);
  return assignments;
}
