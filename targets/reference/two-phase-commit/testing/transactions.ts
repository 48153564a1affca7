/**
 * Short random schedules of multi-step transactions on a few keys across all nodes. Messages are reordered, duplicated,
 * and lost, and nodes crash. The replies are checked by trying every serial order, independently of ftest's checkers.
 */
import { randomStream } from '../../../../harness/support/random.ts';
import type { Body, Json } from '../../../../node-contract/message.ts';
import type { Step } from '../steps.ts';
import type { Cluster } from './cluster.ts';

/** A transaction as its client observed it. Times are step numbers. */
export interface Transaction {
  readonly steps: readonly Step[];
  readonly invoked: number;
  /** Infinity if there was no reply, in which case the transaction may or may not have committed. */
  completed: number;
  /** The result of each step, or null if the transaction failed or got no reply. */
  results: readonly Json[] | null;
  isFailed: boolean;
}

const keys = [0, 1, 2];
const transactionsMax = 8;

/** Runs 400 random steps, then restarts crashed nodes and lets the cluster settle. */
export function runTransactions(cluster: Cluster, seed: number): readonly Transaction[] {
  const random = randomStream(seed, 'transactions');
  const { nodeIds, network } = cluster;
  const transactions: Transaction[] = [];
  const open = new Map<string, Transaction>();

  function begin(node: string, now: number): void {
    const number = transactions.length;
    const steps = Array.from({ length: 1 + random.below(4) }, (): Step => {
      const key = random.pick(keys);
      return random.chance(1, 2) ? ['r', key, null] : ['append', key, number];
    });
    const transaction = { steps, invoked: now, completed: Number.POSITIVE_INFINITY, results: null, isFailed: false };
    transactions.push(transaction);
    open.set(`c${number}`, transaction);
    cluster.txn(`c${number}`, node, steps);
  }

  function listen(now: number): void {
    for (const { dest, body } of cluster.replies.splice(0)) {
      const transaction = open.get(dest);
      if (transaction === undefined || !open.delete(dest)) continue;
      transaction.completed = now;
      const { txn } = body as Body & { readonly txn?: readonly Step[] };
      if (txn === undefined) transaction.isFailed = true;
      else transaction.results = txn.map(([, , value]) => value);
    }
  }

  function step(now: number): void {
    const id = random.pick(nodeIds);
    const node = cluster.node(id);
    const choice = random.below(1000);
    if (choice < 550 && network.length > 0) {
      const place = random.below(network.length);
      const { src, dest, body } = network[place]!;
      // Favor lost wound notices and duplicate executions, because locks alone do not protect against that combination.
      const isLost = src !== dest && (random.chance(1, 30) || (body.type === 'wounded' && random.chance(3, 4)));
      if (isLost) network.splice(place, 1);
      else cluster.deliver(place, body.type === 'execute' ? random.chance(2, 3) : random.chance(1, 10));
    } else if (choice < 760) cluster.sync(id);
    else if (node.state === undefined) cluster.start(id);
    else if (choice < 800 && transactions.length < transactionsMax) begin(id, now);
    else if (choice < 840) cluster.wait(id, 1);
    else if (choice < 844) cluster.crash(id, random.below(node.unsynced.length + 1));
    listen(now);
  }

  for (let now = 0; now < 400; now++) step(now);
  for (const { id, state } of cluster.nodes) if (state === undefined) cluster.start(id);
  cluster.elapse(40);
  listen(400);
  return transactions;
}

/** Returns the final committed value of each key, read from its owner. */
export const finalValues = (cluster: Cluster): readonly Json[] =>
  keys.map((key) => cluster.held(cluster.nodeIds[key % cluster.nodeIds.length]!, key) ?? null);

/**
 * Whether some serial order explains the replies and the final values and respects real-time order (strict
 * serializability; Papadimitriou, The Serializability of Concurrent Database Updates, Journal of the ACM, 1979). Takes
 * time exponential in the number of transactions.
 */
export function isStrictlySerializable(transactions: readonly Transaction[], held: readonly Json[]): boolean {
  const candidates = transactions.filter(({ isFailed }) => !isFailed);
  const dead = new Set<string>();

  function search(done: number, contents: readonly Json[]): boolean {
    const left = candidates.filter((_, i) => (done & (1 << i)) === 0);
    if (left.every(({ results }) => results === null) && same(contents, held)) return true;
    const situation = `${done} ${JSON.stringify(contents)}`;
    if (dead.has(situation)) return false;
    dead.add(situation);
    const firstEnd = Math.min(...left.map(({ completed }) => completed));
    return candidates.some((transaction, i) => {
      if ((done & (1 << i)) !== 0 || transaction.invoked > firstEnd) return false;
      const after = applyTransaction(transaction, contents);
      return after !== undefined && search(done | (1 << i), after);
    });
  }

  return search(
    0,
    keys.map(() => null),
  );
}

/** Returns the values after a transaction, or undefined if its reads do not match. */
function applyTransaction({ steps, results }: Transaction, before: readonly Json[]): readonly Json[] | undefined {
  const contents = [...before];
  for (const [i, [f, key, value]] of steps.entries()) {
    const place = key as number;
    if (f === 'append') contents[place] = [...((contents[place] as readonly Json[] | null) ?? []), value];
    else if (results !== null && !same(results[i]!, contents[place]!)) return undefined;
  }
  return contents;
}

const same = (a: Json | readonly Json[], b: Json | readonly Json[]): boolean => JSON.stringify(a) === JSON.stringify(b);
