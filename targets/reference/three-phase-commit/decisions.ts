/**
 * A site's record of decided transactions, and its garbage collection.
 *
 * A site that does not know a transaction assumes that it never voted, and answers abort. A crashed site may ask for a
 * decision arbitrarily late, so a decision is forgotten only after every other site confirms that it no longer needs
 * it. It is tempting to simply drop the oldest decision, but that may be a commit which a crashed site has not learned
 * and would then abort.
 */
import type { Outbox } from '../../../node-contract/outbox.ts';
import type { Scalar } from '../../shared/machines/requests.ts';
import type { ThreePhaseConfig } from './config.ts';
import type { DecisionRecord, Messages, SequenceNumbers, ThreePhaseBody } from './messages.ts';

/** The oldest decisions, which this site has asked permission to forget. */
interface Batch {
  readonly name: string;
  readonly txs: readonly string[];
  readonly upTo: SequenceNumbers;
  /** The sites that no longer need any of these decisions. */
  readonly agreed: Set<string>;
}

export class Decisions {
  readonly #out: Outbox<ThreePhaseBody>;
  readonly #others: readonly string[];
  readonly #config: ThreePhaseConfig;
  readonly #open: ReadonlyMap<string, unknown>;
  /** Decisions in the order they were made, indexed by transaction ID and by the client's name. */
  readonly #records = new Map<string, DecisionRecord>();
  readonly #named = new Map<Scalar, DecisionRecord>();
  /** The highest forgotten transaction number for each coordinator incarnation. */
  readonly #forgotten = new Map<string, number>();
  #incarnation = 0;
  #batches = 0;
  #batch: Batch | null = null;

  /** `open` is a live view of this site's undecided transactions. */
  constructor(
    out: Outbox<ThreePhaseBody>,
    others: readonly string[],
    config: ThreePhaseConfig,
    open: ReadonlyMap<string, unknown>,
  ) {
    this.#out = out;
    this.#others = others;
    this.#config = config;
    this.#open = open;
  }

  restore(incarnation: number, decided: readonly DecisionRecord[], forgotten: SequenceNumbers): void {
    this.#incarnation = incarnation;
    for (const [incarnation, number] of forgotten) this.#forgotten.set(incarnation, number);
    for (const record of decided) this.add(record);
  }

  add(record: DecisionRecord): void {
    this.#records.set(record.tx, record);
    if (record.name !== null) this.#named.set(record.name, record);
  }

  get size(): number {
    return this.#records.size;
  }
  get(tx: string): DecisionRecord | undefined {
    return this.#records.get(tx);
  }
  named(name: Scalar): DecisionRecord | undefined {
    return this.#named.get(name);
  }
  get all(): readonly DecisionRecord[] {
    return [...this.#records.values()];
  }
  get forgotten(): SequenceNumbers {
    return [...this.#forgotten];
  }

  /** Whether an unknown transaction has finished on every site, so that any message about it is stale. */
  isForgotten(tx: string): boolean {
    if (this.#forgotten.size === 0) return false;
    const [incarnation, number] = parseTransactionId(tx);
    return number <= (this.#forgotten.get(incarnation) ?? 0);
  }

  forgetIfDue(): void {
    const excess = this.#records.size - this.#config.decidedMax;
    if (excess > 0 && excess % this.#config.forgetAtOnce === 0) this.#requestForget();
  }

  /**
   * Asks the sites that have not yet agreed. Agreement is final, because a site never asks about a transaction that it
   * has decided or never voted on.
   */
  #requestForget(): void {
    this.#batch ??= this.#oldestBatch();
    const { name: batch, upTo, agreed } = this.#batch;
    if (this.#isOpenUpTo(upTo)) return;
    for (const id of this.#others) if (!agreed.has(id)) this.#out.send(id, { type: 'may-forget', batch, upTo });
    if (this.#others.length === 0) this.#forget(this.#batch);
  }

  #oldestBatch(): Batch {
    const txs: string[] = [];
    const highest = new Map<string, number>();
    for (const tx of this.#records.keys()) {
      if (txs.length === this.#config.forgetAtOnce) break;
      txs.push(tx);
      recordHighest(highest, parseTransactionId(tx));
    }
    return { name: `${this.#incarnation}.${++this.#batches}`, txs, upTo: [...highest], agreed: new Set() };
  }

  onMayForget(src: string, { batch, upTo }: Messages['may-forget']): void {
    if (!this.#isOpenUpTo(upTo)) this.#out.send(src, { type: 'forgettable', batch });
  }

  #isOpenUpTo(upTo: SequenceNumbers): boolean {
    const highest = new Map(upTo);
    return [...this.#open.keys()].some((tx) => {
      const [incarnation, number] = parseTransactionId(tx);
      return number <= (highest.get(incarnation) ?? 0);
    });
  }

  onForgettable(src: string, name: string): void {
    const batch = this.#batch;
    if (batch?.name !== name) return;
    batch.agreed.add(src);
    if (batch.agreed.size === this.#others.length) this.#forget(batch);
  }

  #forget({ txs, upTo }: Batch): void {
    this.#batch = null;
    this.#out.cover('forgotten');
    for (const each of upTo) recordHighest(this.#forgotten, each);
    for (const tx of txs) {
      const record = this.#records.get(tx)!;
      this.#records.delete(tx);
      if (record.name !== null && this.#named.get(record.name) === record) this.#named.delete(record.name);
    }
    // A backlog may have built up while a site was down.
    if (this.#records.size >= this.#config.decidedMax + this.#config.forgetAtOnce) this.#requestForget();
  }
}

/** Splits a transaction ID into its coordinator incarnation and its sequence number. */
function parseTransactionId(tx: string): readonly [life: string, number: number] {
  const separator = tx.lastIndexOf('.');
  return [tx.slice(0, separator), Number(tx.slice(separator + 1))];
}

function recordHighest(highest: Map<string, number>, [incarnation, number]: SequenceNumbers[number]): void {
  if (number > (highest.get(incarnation) ?? 0)) highest.set(incarnation, number);
}
