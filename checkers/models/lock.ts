/** The shared model for all locks. An owner holds the lock until it has released it as many times as it acquired it. */

import { fieldOf, formatValue, nameOf, type Value } from '../../history/value.ts';
import { getOrInsert } from '../group-by.ts';
import { ALWAYS, type Problem } from './automaton.ts';
import { type Calls, RETURNED } from './calls.ts';
import { LastReturns } from './last-returns.ts';
import { KeyedStates, MemoizedAutomaton } from './memoized-automaton.ts';
import { type Model, ModelMismatch, type ModelOptions, unknownOp, type Words } from './model.ts';
import { spansOf } from './polynomial/spans.ts';
import { allRules, type Rules } from './search-rules.ts';
import { ValueNumbers } from './value-numbers.ts';

export interface LockKind {
  readonly name: string;
  readonly summary: string;
  /** Whether only the holder may release the lock. */
  readonly owned: boolean;
  /** Whether acquires return fencing tokens. */
  readonly fenced: boolean;
  /** The maximum reentrant hold count. */
  readonly holdsMax: number;
  readonly options?: ModelOptions;
}

const acquireFs: readonly string[] = ['acquire', 'lock'];
const releaseFs: readonly string[] = ['release', 'unlock'];
const fs: readonly string[] = [...acquireFs, ...releaseFs];

/** The owner of a call whose client is unknown. */
const UNKNOWN_OWNER = -1;
/** The owner of a free lock. */
const NO_OWNER = -2;

/**
 * Creates a lock model.
 *
 * A call's owner is the `client` field of its completion value, or else of its invocation value, as in Jepsen's
 * Hazelcast tests. If no call names a client, the owner is the process. If only some do, a call without one belongs to
 * the client that the other calls of its process agree on, or else to any client.
 *
 * After an `info`, a Jepsen process continues under a new number. Without named clients it becomes a new owner and
 * cannot release its earlier locks. If clients keep their locks across an `info`, the values must name them.
 *
 * A fencing token is an integer that an acquire returns, either directly or in the `fence` or `token` field of a map.
 * Acquiring a free lock yields a token greater than all earlier ones, and a reentrant acquire yields the same token
 * again. The token of a crashed acquire is unknown, so the search assumes the next integer, which constrains later
 * tokens the least.
 */
export function lockModel(kind: LockKind): Model {
  return {
    name: kind.name,
    summary: kind.summary,
    options: kind.options ?? {},
    fs,
    infersOwners: kind.owned,
    words: wordsOf(kind),
    compile: (calls, rules = allRules) => compile(calls, kind, rules),
  };
}

interface LockOp {
  readonly isAcquire: boolean;
  /** The owner's number, or UNKNOWN_OWNER. */
  readonly owner: number;
  /** The token that an acquire returned. Undefined if it is unknown or irrelevant. */
  readonly token: bigint | undefined;
}

interface LockState {
  /** The holder, or NO_OWNER if the lock is free. */
  readonly owner: number;
  /** The holder's reentrant hold count. */
  readonly holds: number;
  /** Whether the holder's token is unknown. */
  readonly isTokenUnknown: boolean;
  /** The greatest token so far, including the holder's if it is known. Undefined if there has been none. */
  readonly token: bigint | undefined;
}

const freeLock: LockState = { owner: NO_OWNER, holds: 0, isTokenUnknown: false, token: undefined };

/**
 * Compiles the calls. Crashed ops stop mattering (see `matters`) in two cases:
 * - A crashed acquire, once its owner has no later release that returns. Only acquires by the same owner can follow it,
 *   up to a crashed release. Removing both lowers the hold count in between and uses fewer tokens, which is still
 *   legal.
 * - A crashed release of an unowned, non-reentrant lock, once no later acquire returns. Only a crashed acquire can
 *   follow it, and removing both leaves the lock unchanged.
 */
function compile(calls: Calls, kind: LockKind, rules: Rules): Problem {
  const { owners, names } = ownersOf(calls, kind);
  const returns = spansOf(calls).returned;
  // The extra last entry covers all owners.
  const anyOwner = names.length;
  const released = new LastReturns(anyOwner + 1);
  const acquired = new LastReturns(1);
  const ops: LockOp[] = [];
  const numbers = new Map<string, number>();
  const op = new Int32Array(calls.length);
  for (let call = 0; call < calls.length; call++) {
    const f = calls.f[call]!;
    if (!fs.includes(f)) throw unknownOp(calls, call, kind.name, fs);
    const isAcquire = acquireFs.includes(f);
    const owner = owners[call]!;
    if (calls.fate[call] === RETURNED) {
      if (isAcquire) acquired.observe(0, returns[call]!);
      else {
        released.observe(anyOwner, returns[call]!);
        if (owner === UNKNOWN_OWNER) for (let each = 0; each < anyOwner; each++) released.observe(each, returns[call]!);
        else released.observe(owner, returns[call]!);
      }
    }
    const token =
      isAcquire && kind.fenced && calls.fate[call] === RETURNED ? tokenOf(calls, call, kind.name) : undefined;
    const key = `${isAcquire} ${owner} ${token}`;
    op[call] = getOrInsert(numbers, key, () => ops.push({ isAcquire, owner, token }) - 1);
  }

  const matters = new Int32Array(ops.length).fill(ALWAYS);
  if (rules.dropUnobservable) {
    ops.forEach(({ isAcquire, owner }, opId) => {
      if (isAcquire) matters[opId] = released.of(owner === UNKNOWN_OWNER ? anyOwner : owner);
      else if (!kind.owned && kind.holdsMax === 1) matters[opId] = acquired.of(0);
    });
  }
  const automaton = new MemoizedAutomaton<LockState>(
    {
      initial: freeLock,
      ops: ops.length,
      successors: (state, opId) => successors(state, ops[opId]!, names.length, kind.holdsMax, kind.fenced),
      branching: (opId) => ops[opId]!.isAcquire && ops[opId]!.owner === UNKNOWN_OWNER,
      describe: (state) => describe(state, names, kind),
    },
    new KeyedStates(({ owner, holds, isTokenUnknown, token }) => `${owner} ${holds} ${isTokenUnknown} ${token}`),
  );
  return { automaton, op, matters, events: calls.events };
}

function successors(
  state: LockState,
  { isAcquire, owner, token }: LockOp,
  owners: number,
  holdsMax: number,
  fenced: boolean,
): readonly LockState[] {
  if (!isAcquire) {
    if (state.owner === NO_OWNER || (owner !== UNKNOWN_OWNER && owner !== state.owner)) return [];
    return [state.holds > 1 ? { ...state, holds: state.holds - 1 } : { ...freeLock, token: tokenAfter(state) }];
  }
  if (state.owner === NO_OWNER) {
    if (token !== undefined && state.token !== undefined && token <= state.token) return [];
    const acquiredState = { holds: 1, isTokenUnknown: fenced && token === undefined, token: token ?? state.token };
    const candidates = owner === UNKNOWN_OWNER ? Array.from({ length: owners }, (_, each) => each) : [owner];
    return candidates.map((each) => ({ ...acquiredState, owner: each }));
  }
  if ((owner !== UNKNOWN_OWNER && owner !== state.owner) || state.holds >= holdsMax) return [];
  const reacquired = { ...state, holds: state.holds + 1 };
  if (token === undefined) return [reacquired];
  if (!state.isTokenUnknown) return token === state.token ? [reacquired] : [];
  if (state.token !== undefined && token <= state.token) return [];
  return [{ ...reacquired, isTokenUnknown: false, token }];
}

/**
 * Returns the greatest token after a release. An unknown token counts as the next integer, unless no token is known
 * yet, in which case it has no lower bound.
 */
const tokenAfter = ({ isTokenUnknown, token }: LockState): bigint | undefined =>
  isTokenUnknown && token !== undefined ? token + 1n : token;

/** Returns each call's owner number, and the owners' names. */
function ownersOf(
  calls: Calls,
  { owned }: LockKind,
): { readonly owners: Int32Array; readonly names: readonly string[] } {
  const owners = new Int32Array(calls.length);
  if (!owned) return { owners, names: ['someone'] };
  const numbers = new ValueNumbers();
  const clientOfProcess = new Map<number, number>();
  for (let call = 0; call < calls.length; call++) {
    const client = clientOf(calls, call);
    const process = calls.process[call]!;
    owners[call] = client === undefined ? UNKNOWN_OWNER : numbers.of(client);
    if (client === undefined) continue;
    const known = clientOfProcess.get(process);
    clientOfProcess.set(process, known === undefined || known === owners[call] ? owners[call]! : UNKNOWN_OWNER);
  }
  const hasClients = numbers.count > 0;
  for (let call = 0; call < calls.length; call++) {
    const process = calls.process[call]!;
    if (!hasClients) owners[call] = numbers.of(process);
    else if (owners[call] === UNKNOWN_OWNER) owners[call] = clientOfProcess.get(process) ?? UNKNOWN_OWNER;
  }
  const names = Array.from({ length: numbers.count }, (_, owner) =>
    hasClients ? `client ${numbers.describe(owner)}` : `process ${numbers.describe(owner)}`,
  );
  return { owners, names };
}

function clientOf({ input, output }: Calls, call: number): Value | undefined {
  return fieldOf(output[call]!, 'client') ?? fieldOf(input[call]!, 'client') ?? undefined;
}

function tokenOf(calls: Calls, call: number, name: string): bigint {
  const token = returnedToken(calls, call);
  if (token !== undefined) return token;
  const index = calls.invocation[call]!;
  const description = `op ${index}, ${calls.f[call]}, returned ${formatValue(calls.output[call]!)}`;
  throw new ModelMismatch(
    index,
    `${description}; the ${name} model expects a fencing token, either as an integer or as a map with \`fence\``,
  );
}

function returnedToken({ output }: Calls, call: number): bigint | undefined {
  const value = output[call]!;
  const token = fieldOf(value, 'fence') ?? fieldOf(value, 'token') ?? value;
  return typeof token === 'bigint' || Number.isInteger(token) ? BigInt(token as number | bigint) : undefined;
}

function describe(
  { owner, holds, isTokenUnknown, token }: LockState,
  names: readonly string[],
  kind: LockKind,
): string {
  const lastTokenText = kind.fenced && token !== undefined ? `, last known token ${token}` : '';
  if (owner === NO_OWNER) return `a free lock${lastTokenText}`;
  const ownerText = kind.owned ? ` by ${names[owner]}` : '';
  const holdCount = kind.holdsMax > 1 ? ` ${holds === 1 ? 'once' : `${holds} times`}` : '';
  const tokenText = kind.fenced
    ? ` with ${isTokenUnknown ? `an unknown token${lastTokenText}` : `token ${token}`}`
    : '';
  return ownerText === '' && holdCount === '' && tokenText === ''
    ? 'a held lock'
    : `a lock held${holdCount}${ownerText}${tokenText}`;
}

const wordsOf = ({ owned, fenced, holdsMax }: LockKind): Words => ({
  describesObject: true,
  noun: (calls, call) =>
    `${calls.f[call]}${owned ? clientText(calls, call) : ''}${fenced ? tokenClause(calls, call) : ''}`,
  past(calls, call) {
    const verb = acquireFs.includes(calls.f[call]!) ? 'acquired' : 'released';
    return `${verb} the lock${owned ? clientText(calls, call) : ''}${fenced ? tokenClause(calls, call) : ''}`;
  },
  tally(calls) {
    let [acquired, released] = [0, 0];
    for (let call = 0; call < calls.length; call++) {
      if (!acquireFs.includes(calls.f[call]!)) released++;
      else if (calls.fate[call] === RETURNED) acquired++;
    }
    if (acquired <= released + holdsMax) return undefined;
    const holds = holdsMax === 1 ? 'once' : `${holdsMax} times`;
    const releasesText = released === 1 ? 'only 1 release had begun' : `only ${released} releases had begun`;
    return `By then ${acquired} acquires had returned but ${releasesText}, and the lock can be held at most ${holds}.`;
  },
});

function clientText(calls: Calls, call: number): string {
  const client = clientOf(calls, call);
  return client === undefined ? '' : ` as client ${nameOf(client) ?? formatValue(client)}`;
}

function tokenClause(calls: Calls, call: number): string {
  const token = acquireFs.includes(calls.f[call]!) ? returnedToken(calls, call) : undefined;
  return token === undefined ? '' : ` with token ${token}`;
}
