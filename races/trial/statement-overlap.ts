/**
 * Makes two statements run at the same time in their database: neither's writes to a table take effect until both have come that
 * far, or one waits for the other.
 *
 * Fault model: a server process is slow just before a write or a commit. A run in which any statement could notice more than a
 * delay does not count.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import type { StatementInterior, WrittenTable } from '../model/statement-interior.ts';
import type { WriteBarrier } from './data/store.ts';
import type { ExpandedStatement, StoredCode } from './data/stored-code.ts';
import { withoutData } from './data/stored-code.ts';
import type { SeenStatement } from './statement-watch.ts';

/** InnoDB's timeout for a lock can be as short as one second. */
const waitMsMax = 800;
const pollMs = { first: 4, max: 100 };

const isCovered = (interior: StatementInterior | undefined, closed: readonly string[]): boolean =>
  !interior?.isCompound || closed.some((table) => interior.tables.length === 0 || interior.tables.includes(table));

export class StatementOverlap {
  readonly #barriers: ReadonlyMap<string, WriteBarrier>;
  readonly #written: readonly WrittenTable[];
  readonly #names: readonly string[];
  readonly #waitMs: number;
  readonly #code = new Map<string, StoredCode>();
  #isPrepared = false;
  #started: readonly SeenStatement[] = [];

  /**
   * @param barriers By the database's node.
   * @param stallMs A statement that does not wait after this long is taken to have ended.
   */
  constructor(barriers: ReadonlyMap<string, WriteBarrier>, written: readonly WrittenTable[], stallMs: number) {
    this.#barriers = barriers;
    this.#written = written;
    this.#names = written.map(({ name }) => name);
    this.#waitMs = Math.min(stallMs, waitMsMax);
  }

  /** Must precede `interiorOf`. */
  async readCode(): Promise<void> {
    for (const [node, barrier] of this.#barriers) this.#code.set(node, await barrier.readCode());
  }

  /** Must precede `run`, and both requests. */
  async prepare(): Promise<void> {
    this.#isPrepared = true;
    await this.readCode();
    for (const barrier of this.#barriers.values()) await barrier.prepare(this.#written);
  }

  /** Returns undefined unless the statement may write to a SQL database, or is a commit that runs triggers. */
  interiorOf(seen: SeenStatement): StatementInterior | undefined {
    const { transaction, commits, writes } = seen.statement;
    const expanded = this.#expand(seen);
    const isAlone = transaction === undefined;
    if (expanded === undefined || !(expanded.mayWrite || (!isAlone && commits && expanded.hasSeveralSteps)))
      return undefined;
    const tables = [
      ...new Set([...expanded.named(this.#names), ...writes.filter((name) => this.#names.includes(name))]),
    ];
    return {
      isCompound: expanded.hasSeveralSteps || (isAlone && tables.length > 0 && expanded.searchesRows),
      canWait: isAlone || commits || this.#barriers.get(seen.gated.to)?.stopsAt === 'write',
      tables,
    };
  }

  /** Whether a barrier could have changed the statement's result in another way than by delaying it. */
  couldHaveNoticed(seen: SeenStatement): boolean {
    const barrier = this.#isPrepared ? this.#barriers.get(seen.gated.to) : undefined;
    return barrier !== undefined && this.#expand(seen)?.applies(barrier.noticedBy, this.#names) === true;
  }

  /**
   * Starts each statement once the previous one waits, and lets them pass one table after the other.
   * Resolves with false if the database refused a barrier that they need, or if a wait timed out. Both start even then.
   */
  async run(
    statements: readonly [SeenStatement, SeenStatement],
    start: (seen: SeenStatement) => void,
    onWaiting: () => void,
  ): Promise<boolean> {
    const barrier = this.#barriers.get(statements[0].gated.to)!;
    let closed = await barrier.close();
    const timeouts = await barrier.timeouts?.();
    const hasClosed = statements.every((seen) => isCovered(this.interiorOf(seen), closed));
    let awaited: readonly string[] = [];
    this.#started = statements;
    for (const [index, seen] of statements.entries()) {
      start(seen);
      awaited = await this.#awaitedOf(barrier, closed, index + 1);
      if (index === 0 && awaited.length > 0) onWaiting();
    }
    // With a timeout of zero, a statement fails without waiting, and the server counts nothing.
    const usesClosed = this.interiorOf(statements[0])?.tables.some((table) => closed.includes(table));
    const mayHaveFailedAtOnce = timeouts !== undefined && usesClosed && awaited.length === 0;
    while (awaited.length > 0) {
      await barrier.open(awaited);
      closed = closed.filter((table) => !awaited.includes(table));
      awaited = await this.#awaitedOf(barrier, closed, statements.length);
    }
    await barrier.open(closed);
    return hasClosed && !mayHaveFailedAtOnce && timeouts === (await barrier.timeouts?.());
  }

  /** A trace cannot tell a barrier from a lock of the application's, so it must not claim that these statements waited for one. */
  withoutOwnWait(step: ApplicationStep): ApplicationStep {
    const { waitedForLock, ...rest } = step;
    const isSame = ({ gated, statement }: SeenStatement): boolean =>
      gated.from === step.node && gated.connection === step.connection && statement.site === step.site;
    return waitedForLock && this.#started.some(isSame) ? rest : step;
  }

  /** Resolves with the closed tables at which statements wait, once so many wait for anything or the time is over. */
  async #awaitedOf(barrier: WriteBarrier, closed: readonly string[], statements: number): Promise<readonly string[]> {
    if (closed.length === 0) return [];
    const endMs = performance.now() + this.#waitMs;
    for (let pauseMs = pollMs.first; ; pauseMs = Math.min(2 * pauseMs, pollMs.max)) {
      await sleep(pauseMs);
      const { count, tables } = await barrier.waiters();
      const awaited = closed.filter((table) => tables.includes(table));
      if ((count >= statements && awaited.length > 0) || performance.now() >= endMs) return awaited;
    }
  }

  #expand({ gated, statement }: SeenStatement): ExpandedStatement | undefined {
    const code = this.#code.get(gated.to);
    const { decoded } = gated;
    if (code === undefined || decoded === undefined || !('sql' in decoded)) return undefined;
    return code.expand(withoutData(decoded.sql), statement.commits ? statement.writes : []);
  }
}
