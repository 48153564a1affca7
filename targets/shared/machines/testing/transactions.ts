/**
 * List-append transactions for random schedules. The results are checked by searching for a serial order, independently
 * of ftest's checkers.
 */
import type { Random } from '../../../../harness/support/random.ts';
import type { Body, Json } from '../../../../node-contract/message.ts';
import type { Call } from './schedule.ts';

type Step = readonly [f: 'r' | 'append', key: number, value: Json];
type Lists = readonly (readonly Json[])[];

const keys = [0, 1, 2];

const txn = (steps: readonly Step[]): Body => ({ type: 'txn', txn: steps }) as Body;

/** Generates a transaction of reads and appends. No two transactions append the same value. */
export function randomTransaction(random: Random, ordinal: number): Body {
  const appends = random.below(3);
  const steps = Array.from({ length: 1 + random.below(3) }, (): Step => {
    const key = random.pick(keys);
    return random.below(2) < appends ? ['append', key, ordinal] : ['r', key, null];
  });
  return txn(steps);
}

export const readAll: Body = txn(keys.map((key): Step => ['r', key, null]));

interface Transaction {
  readonly call: Call;
  readonly steps: readonly Step[];
  /** The result of each step, or null if there was no reply. */
  readonly results: readonly Json[] | null;
}

const stepsOf = (body: Body): readonly Step[] => (body as unknown as { readonly txn: readonly Step[] }).txn;

/**
 * Returns the violations of strict serializability (Papadimitriou, The Serializability of Concurrent Database Updates,
 * Journal of the ACM, 1979). There are none if some serial order explains every reply and respects real-time order. The
 * last call must be a completed `readAll`.
 *
 * Takes time exponential in the number of concurrent writing transactions.
 */
export function findViolations(calls: readonly Call[]): readonly string[] {
  const last = calls.at(-1);
  if (last?.reply?.type !== 'txn_ok') return [`${last?.node} did not answer the final read`];
  const final = stepsOf(last.reply).map(([, , value]) => (value ?? []) as readonly Json[]);
  const transactions = calls
    .filter(({ reply }) => reply?.type !== 'error')
    .map((call): Transaction => {
      const { request, reply } = call;
      const results = reply === undefined ? null : stepsOf(reply).map(([, , value]) => value);
      return { call, steps: stepsOf(request), results };
    })
    .filter(({ steps, results }) => results !== null || steps.some(([f]) => f === 'append'));
  /** Bit sets of transactions that have been explored as a prefix and lead to no valid order. */
  const dead = new Set<bigint>();
  let mostDone = -1;
  let stuckAt: Transaction | undefined;

  function search(before: bigint, left: readonly Transaction[], lists: Lists): boolean {
    const answered = left.filter(({ results }) => results !== null);
    if (answered.length === 0) return true;
    if (dead.has(before)) return false;
    dead.add(before);
    const firstEnd = Math.min(...answered.map(({ call }) => call.completed));
    if (transactions.length - left.length > mostDone) {
      mostDone = transactions.length - left.length;
      stuckAt = answered.find(({ call }) => call.completed === firstEnd);
    }
    for (const transaction of left) {
      if (transaction.call.invoked > firstEnd) continue;
      const after = applyTransaction(transaction, lists, final);
      if (after === undefined) continue;
      const rest = left.filter((other) => other !== transaction);
      const isFound = search(before | (1n << BigInt(transactions.indexOf(transaction))), rest, after);
      // Scheduling a read-only transaction as early as possible loses no orders, so there is no need to backtrack.
      if (isFound || after === lists) return isFound;
    }
    return false;
  }

  if (
    search(
      0n,
      transactions,
      keys.map(() => []),
    )
  )
    return [];
  const { node, client, request, reply } = (stuckAt as Transaction).call;
  const [asked, answered] = [request, reply].map((body) => JSON.stringify(body));
  return [`no serial order explains the reply from ${node} to ${client}: ${asked} returned ${answered}`];
}

/** Returns the lists after a transaction, or undefined if its reads do not match or its appends contradict `final`. */
function applyTransaction({ steps, results }: Transaction, before: Lists, final: Lists): Lists | undefined {
  let lists = before;
  for (const [i, [f, key, value]] of steps.entries()) {
    const list = lists[key] as readonly Json[];
    if (f === 'append') {
      if (final[key]?.[list.length] !== value) return undefined;
      lists = lists.with(key, [...list, value]);
    } else if (results !== null && !isSame((results[i] ?? []) as readonly Json[], list)) return undefined;
  }
  return lists;
}

const isSame = (a: readonly Json[], b: readonly Json[]): boolean =>
  a.length === b.length && a.every((value, i) => value === b[i]);
