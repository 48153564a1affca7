/** An in-memory image of a node's disk. It applies writes and produces the Durable for the next incarnation. */
import { getOrInsert } from '../../checkers/group-by.ts';
import type { Json } from '../../node-contract/message.ts';
import type { Durable, Effect } from '../../node-contract/node.ts';

export type Write = Extract<Effect, { readonly type: 'put' | 'append' | 'truncate' | 'compact' }>;

interface Log {
  first: number;
  entries: Json[];
}

const emptyLog = (): Log => ({ first: 1, entries: [] });

export class DurableImage {
  readonly #values = new Map<string, Json>();
  readonly #logs = new Map<string, Log>();

  apply(write: Write): void {
    if (write.type === 'put') {
      this.#values.set(write.key, write.value);
      return;
    }
    const log = getOrInsert(this.#logs, write.log, emptyLog);
    switch (write.type) {
      case 'append':
        for (const entry of write.entries) log.entries.push(entry);
        break;
      case 'truncate':
        log.entries.length = Math.max(0, Math.min(log.entries.length, write.from - log.first));
        break;
      case 'compact':
        if (write.before <= log.first) break;
        log.entries.splice(0, write.before - log.first);
        log.first = write.before;
        break;
    }
  }

  /** Returns a snapshot that later writes do not affect. */
  read(): Durable {
    const logs = new Map<string, Log>();
    for (const [name, log] of this.#logs) logs.set(name, { first: log.first, entries: [...log.entries] });
    return { values: new Map(this.#values), logs };
  }

  /** Returns a short sequence of writes that rebuilds this image from an empty one. */
  writes(): Write[] {
    const writes: Write[] = [];
    for (const [key, value] of this.#values) writes.push({ type: 'put', key, value });
    for (const [name, log] of this.#logs) {
      writes.push({ type: 'compact', log: name, before: log.first });
      if (log.entries.length > 0) writes.push({ type: 'append', log: name, entries: [...log.entries] });
    }
    return writes;
  }
}
