/**
 * Generates transaction histories for benchmarks from a simulated database. Every client always has a transaction in
 * flight. At each step, a random client begins, commits, or completes its transaction. Begin and commit are one step
 * under strict serializability, and two under snapshot isolation.
 *
 * As in Elle, a transaction has one to four micro-ops, half of them reads. There are ten active keys, each twice as
 * likely as the previous one. A key is replaced after 32 writes.
 */
import { type Random, randomStream } from '../../harness/random.ts';
import type { History } from '../../history/history.ts';
import { HistoryBuilder } from '../../history/history-builder.ts';
import type { Value } from '../../history/value.ts';

export interface TransactionShape {
  readonly workload: 'list-append' | 'rw-register';
  /** Under snapshot isolation, a transaction aborts only on a write-write conflict, so write skew is common. */
  readonly isolation: 'strict-serializable' | 'snapshot-isolation';
  /**
   * The anomaly to inject, three times in the last 10% of the history. The affected transaction reads values that are
   * three versions old. It is read-only.
   */
  readonly anomaly: 'none' | 'stale-reads';
  readonly transactions: number;
  readonly concurrency: number;
  /** The number of transactions per thousand that end in `info`. Some of them have committed. */
  readonly crashedPerMille: number;
  readonly seed: number;
}

interface Key {
  readonly name: number;
  written: number;
  /** The committed writes in order. For a list, these are its elements. */
  readonly versions: number[];
}

interface MicroOp {
  readonly key: Key;
  /** The value to write, or undefined for a read. */
  readonly written: number | undefined;
}

interface PendingTransaction {
  readonly process: number;
  readonly microOps: readonly MicroOp[];
  readonly request: Value;
  /** The number of versions that each micro-op sees. Undefined until the transaction begins. */
  seen: readonly number[] | undefined;
  response: Value;
  committed: boolean;
  aborted: boolean;
}

const activeKeys = 10;
const writesMax = 32;
const microOpsMax = 4;
const nsPerLine = 100_000;
const anomaliesMax = 3;
/** The number of recent versions that a stale read misses. */
const staleVersions = 3;

/** Generates a history deterministically. */
export function generateTransactions(shape: TransactionShape): History {
  const { workload, isolation, anomaly, transactions, concurrency, crashedPerMille, seed } = shape;
  const random = randomStream(seed, `transactions ${workload} ${isolation}`);
  const builder = new HistoryBuilder();
  const nextMicroOp = microOpSource(random);
  const clients: (PendingTransaction | undefined)[] = [];
  const writeF = workload === 'list-append' ? 'append' : 'w';
  const isSnapshot = isolation === 'snapshot-isolation';
  let anomaliesLeft = anomaly === 'none' ? 0 : anomaliesMax;
  let invoked = 0;

  const push = (process: number, type: 'invoke' | 'ok' | 'fail' | 'info', value: Value): void => {
    builder.push({ time: (builder.length + 1) * nsPerLine, process, type, f: 'txn', value });
  };
  const beginTransaction = (client: number, process: number): void => {
    const microOps = Array.from({ length: random.between(1, microOpsMax) }, nextMicroOp);
    const request = microOps.map(
      ({ key, written }): Value => (written === undefined ? ['r', key.name, null] : [writeF, key.name, written]),
    );
    clients[client] = { process, microOps, request, seen: undefined, response: null, committed: false, aborted: false };
    push(process, 'invoke', request);
    invoked++;
  };

  const begin = (pending: PendingTransaction): void => {
    const { microOps } = pending;
    const unseen = injectsAnomaly(microOps) ? staleVersions : 0;
    const seen = microOps.map(({ key }) => key.versions.length - unseen);
    pending.seen = seen;
    pending.response = microOps.map(({ key, written }, i): Value => {
      if (written !== undefined) return [writeF, key.name, written];
      const prior = microOps.slice(0, i).filter((earlier) => earlier.key === key && earlier.written !== undefined);
      if (workload === 'list-append') {
        return ['r', key.name, [...key.versions.slice(0, seen[i]), ...prior.map((earlier) => earlier.written!)]];
      }
      return ['r', key.name, prior.at(-1)?.written ?? key.versions[seen[i]! - 1] ?? null];
    });
  };
  const commit = (pending: PendingTransaction): void => {
    const { microOps, seen } = pending;
    const hasWriteConflict = ({ key, written }: MicroOp, i: number): boolean =>
      written !== undefined && key.versions.length !== seen![i];
    if (isSnapshot && microOps.some(hasWriteConflict)) {
      pending.aborted = true;
      return;
    }
    for (const { key, written } of microOps) {
      if (written !== undefined) key.versions.push(written);
    }
    pending.committed = true;
  };
  const injectsAnomaly = (microOps: readonly MicroOp[]): boolean => {
    if (anomaliesLeft === 0 || invoked < transactions * 0.9) return false;
    if (microOps.some(({ key, written }) => written !== undefined || key.versions.length < staleVersions)) return false;
    anomaliesLeft--;
    return true;
  };

  for (let client = 0; client < concurrency; client++) beginTransaction(client, client);
  for (let idleClients = 0; idleClients < concurrency; ) {
    const client = random.below(concurrency);
    const pending = clients[client];
    if (pending === undefined) continue;
    const { process, request } = pending;
    let next = process;
    if (random.below(isSnapshot ? 3000 : 2000) < crashedPerMille) {
      push(process, 'info', request);
      next = process + concurrency;
    } else if (pending.seen === undefined) {
      begin(pending);
      if (!isSnapshot) commit(pending);
      continue;
    } else if (!pending.committed && !pending.aborted) {
      commit(pending);
      continue;
    } else if (pending.committed) push(process, 'ok', pending.response);
    else push(process, 'fail', request);
    if (invoked < transactions) beginTransaction(client, next);
    else {
      clients[client] = undefined;
      idleClients++;
    }
  }
  return builder.build();
}

/** Chooses keys for micro-ops, and replaces each key after `writesMax` writes. */
function microOpSource(random: Random): () => MicroOp {
  const keys = Array.from({ length: activeKeys }, (_, name): Key => ({ name, written: 0, versions: [] }));
  let nextName = activeKeys;
  return () => {
    const at = 31 - Math.clz32(1 + random.below(2 ** activeKeys - 1));
    const key = keys[at]!;
    if (random.below(2) === 0) return { key, written: undefined };
    const written = ++key.written;
    if (written === writesMax) keys[at] = { name: nextName++, written: 0, versions: [] };
    return { key, written };
  };
}
