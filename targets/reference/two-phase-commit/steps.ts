/**
 * The steps of a transaction. Each touches one key, so the key's owner can execute it alone. `r` reads, `w` writes,
 * `append` adds to a list, `cas` compares and sets, `take` and `give` move money, and `vote` only sets the node's vote.
 */
import type { Json } from '../../../node-contract/message.ts';
import { errorReply, type Reply } from '../../shared/machines/machine.ts';
import { casError } from '../../shared/machines/register.ts';
import type { Scalar } from '../../shared/machines/requests.ts';

export type Step = readonly [f: 'r' | 'w' | 'append' | 'cas' | 'take' | 'give' | 'vote', key: Scalar, value: Json];

/** The outcome of executing steps: their results, their buffered writes, and whether the node must vote no. */
export interface ExecutionResult {
  readonly results: readonly Json[];
  readonly writes: ReadonlyMap<Scalar, Json>;
  readonly isAgainst: boolean;
}

/** Executes steps in order without modifying `contents`. Returns the client's error reply if a step fails. */
export function executeSteps(contents: ReadonlyMap<Scalar, Json>, steps: readonly Step[]): ExecutionResult | Reply {
  const writes = new Map<Scalar, Json>();
  const results: Json[] = [];
  let isAgainst = false;
  for (const [f, key, value] of steps) {
    const current = writes.has(key) ? writes.get(key) : contents.get(key);
    results.push(f === 'r' ? (current ?? null) : value);
    if (f === 'vote') isAgainst ||= value === 'no';
    if (f === 'r' || f === 'vote') continue;
    const after = applyWrite(f, key, value, current);
    if (typeof after === 'object' && 'refusal' in after) return after.refusal;
    writes.set(key, after.value);
  }
  return { results, writes, isAgainst };
}

type Change = { readonly value: Json } | { readonly refusal: Reply };

function applyWrite(
  f: 'w' | 'append' | 'cas' | 'take' | 'give',
  key: Scalar,
  value: Json,
  current: Json | undefined,
): Change {
  switch (f) {
    case 'w':
      return { value };
    case 'append':
      if (current === undefined || current === null) return { value: [value] };
      if (Array.isArray(current)) return { value: [...(current as readonly Json[]), value] };
      return {
        refusal: errorReply('abort', `append to key ${key}, which holds ${JSON.stringify(current)}, not a list`),
      };
    case 'cas': {
      const [from, to] = value as readonly [Json, Json];
      const refusal = casError(key, from, current);
      return refusal === undefined ? { value: to } : { refusal };
    }
    default:
      return adjustBalance(key, f === 'take' ? -(value as number) : (value as number), current as number | undefined);
  }
}

function adjustBalance(account: Scalar, amount: number, balance: number | undefined): Change {
  if (balance === undefined) return { refusal: errorReply('keyDoesNotExist', `there is no account ${account}`) };
  if (balance + amount >= 0) return { value: balance + amount };
  return { refusal: errorReply('preconditionFailed', `account ${account} has ${balance}, less than ${-amount}`) };
}

/** Maps a key to a shard: a number by its value, and a string by the sum of its character codes. */
export function shardOf(key: Scalar, shards: number): number {
  if (typeof key === 'number') return Math.abs(Math.trunc(key)) % shards;
  let sum = 0;
  for (let i = 0; i < key.length; i++) sum += key.charCodeAt(i);
  return sum % shards;
}
