/** Collects the entries of one episode, with the inverses that its faults will need. */

import { type Burst, type EpisodeEntry, readEpisodeEntry } from '../../../harness/schedule/episodes/episode-syntax.ts';
import {
  beginsFault,
  faultDescriptors,
  faultWording,
  type InverseName,
  inverses,
} from '../../../harness/spec/fault.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import { nsPerMs } from '../../../history/time-units.ts';

export class EpisodeScript {
  readonly #spec: TestSpec;
  readonly #entries: EpisodeEntry[] = [];
  readonly #inverses = new Set<InverseName>();
  #nowMs = 0;
  #needsRecovery = false;

  constructor(spec: TestSpec) {
    this.#spec = spec;
  }

  get entries(): readonly EpisodeEntry[] {
    return this.#entries.toSorted((a, b) => a.at - b.at);
  }

  /** Whether a fault may have taken a node out of the cluster. */
  get needsRecovery(): boolean {
    return this.#needsRecovery;
  }

  wait(ms: number): void {
    this.#nowMs += Math.ceil(ms);
  }

  /** @param text An entry without its time. */
  add(text: string, afterMs = 0): void {
    const entry = readEpisodeEntry(`at ${this.#nowMs + afterMs} ms ${text}`, this.#spec);
    this.#entries.push(entry);
    if (!('fault' in entry)) return;
    const { f } = entry.fault;
    if (!beginsFault(f)) {
      // These end their faults on all nodes.
      if (faultWording[f].syntax.length === 0) this.#inverses.delete(f as InverseName);
      return;
    }
    // A single call needs no inverse, which would only cancel a slow one.
    if (entry.fault.f === 'operate' && entry.fault.everyMs === 0) return;
    const { inverse, stops, condition } = faultDescriptors.get(f)!;
    this.#inverses.add(inverse);
    this.#needsRecovery ||= stops !== false || condition === 'cut' || condition === 'shrunk';
  }

  /** Starts a burst, and returns its length. */
  send(burst: Burst): number {
    this.#entries.push({ at: this.#nowMs * nsPerMs, burst });
    return burst.count * burst.everyMs;
  }

  /** Ends all faults, in the same order as the final heal. */
  undoAll(): void {
    for (const name of Object.keys(inverses) as InverseName[]) {
      if (this.#inverses.delete(name)) this.add(faultWording[name].syntax[0]?.is === 'nodes' ? `${name} all` : name);
    }
  }
}
