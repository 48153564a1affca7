/**
 * Executes a node's effects in real time. Writes stay in memory until a sync commits them, so a kill loses exactly the
 * unsynced ones. A send waits for every sync queued before it, including those of earlier steps. Syncs that are
 * requested while one is in flight are merged into the next.
 */
import type { Body } from '../../node-contract/message.ts';
import type { Effect } from '../../node-contract/node.ts';
import type { Write } from './durable.ts';
import type { Timers } from './timers.ts';

/** The destination of a node's outward effects. */
export interface EffectSink {
  send(to: string, body: Body): void;
  log(text: string): void;
  mark(name: string): void;
}

interface WaitingSend {
  readonly to: string;
  readonly body: Body;
  /** The sequence number of the last sync queued before this send. */
  readonly afterSync: number;
}

interface EffectQueueOptions {
  /** Makes writes durable, in order. Calls never overlap. */
  readonly commit: (writes: readonly Write[]) => Promise<void>;
  readonly timers: Timers;
  readonly sink: EffectSink;
  /** Handles a failed commit. Returns the effects with which the node continues, or undefined if it cannot. */
  readonly syncFailed?: (error: unknown) => readonly Effect[] | undefined;
  /** Called if the node cannot continue. Sends that are waiting for a sync are never sent. */
  readonly diskFailed: (error: unknown) => void;
}

export class EffectQueue {
  readonly #options: EffectQueueOptions;
  /** Writes for which no sync has been requested. */
  #unsynced: Write[] = [];
  /** Writes whose sync has been requested but has not started. */
  #toCommit: Write[] = [];
  #syncsRequested = 0;
  #syncsDone = 0;
  #syncing = false;
  /** Set after a failed sync, so that the next one runs even without new writes. */
  #isRetryDue = false;
  #waiting: WaitingSend[] = [];

  constructor(options: EffectQueueOptions) {
    this.#options = options;
  }

  perform(effects: readonly Effect[]): void {
    for (const effect of effects) this.#performOne(effect);
  }

  #performOne(effect: Effect): void {
    switch (effect.type) {
      case 'send':
        if (this.#syncsDone === this.#syncsRequested) this.#options.sink.send(effect.to, effect.body);
        else this.#waiting.push({ to: effect.to, body: effect.body, afterSync: this.#syncsRequested });
        break;
      case 'put':
      case 'append':
      case 'truncate':
      case 'compact':
        this.#unsynced.push(effect);
        break;
      case 'sync':
        this.#requestSync();
        break;
      case 'set-timer':
        this.#options.timers.set(effect.name, effect.minMs, effect.maxMs);
        break;
      case 'clear-timer':
        this.#options.timers.clear(effect.name);
        break;
      case 'log':
        this.#options.sink.log(effect.text);
        break;
      case 'mark':
        this.#options.sink.mark(effect.name);
        break;
    }
  }

  #requestSync(): void {
    // All writes are already durable or covered by a pending sync.
    if (this.#unsynced.length === 0 && !this.#isRetryDue) return;
    this.#isRetryDue = false;
    this.#toCommit.push(...this.#unsynced);
    this.#unsynced = [];
    this.#syncsRequested++;
    if (!this.#syncing) this.#sync().catch(this.#options.diskFailed);
  }

  async #sync(): Promise<void> {
    this.#syncing = true;
    while (this.#syncsDone < this.#syncsRequested) {
      const satisfied = this.#syncsRequested;
      const writes = this.#toCommit;
      this.#toCommit = [];
      try {
        await this.#options.commit(writes);
      } catch (error) {
        const effects = this.#options.syncFailed?.(error);
        if (effects === undefined) throw error;
        this.#isRetryDue = true;
        this.perform(effects);
        if (this.#syncsRequested === satisfied) break;
        continue;
      }
      this.#release(satisfied);
    }
    this.#syncing = false;
  }

  /** Releases the sends that were waiting for syncs up to `satisfied`. */
  #release(satisfied: number): void {
    this.#syncsDone = satisfied;
    const firstHeld = this.#waiting.findIndex((send) => send.afterSync > satisfied);
    const released = this.#waiting.splice(0, firstHeld === -1 ? this.#waiting.length : firstHeld);
    for (const send of released) this.#options.sink.send(send.to, send.body);
  }
}
