/**
 * Checks that no two clients definitely hold a lock at once. A client definitely holds a lock from the completion of
 * its acquire to the invocation of its release. This is cheaper and weaker than checking linearizability with the mutex
 * model.
 *
 * A process dies at an `info` completion or at the invocation of an op that never completes, and the service may then
 * release its locks. A client outlives its process only if the op values name it.
 *
 * A lease is counted from the invocation of the acquire, the earliest time at which it could have been granted. A
 * fencing token must exceed the tokens of all acquires that completed before its invocation (Kleppmann, How to do
 * distributed locking, 2016). The exception is a reentrant lock, whose possible holder may get its own token again.
 */

import { capitalize } from '../../history/display.ts';
import { failCode, type History, infoCode, invokeCode, okCode } from '../../history/history.ts';
import { fieldOf, formatValue, type Json, nameOf, toJson, type Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { getOrInsert } from '../group-by.ts';
import { ValueNumbers } from '../models/value-numbers.ts';
import { Findings } from './findings.ts';
import { integerOf } from './numbers.ts';
import { allKeysChecker, type ObjectVerdict, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { UncheckableOp, unknownCall } from './uncheckable-ops.ts';

export interface LockOwnershipOptions {
  /**
   * How long a lock is held if it is not released, in nanoseconds. Default: forever. If two holders overlap in a history
   * without timestamps, the verdict is unknown.
   */
  readonly leaseNs?: number;
  /** Whether acquires return fencing tokens, as integers or as maps with `fence` or `token`. Defaults to false. */
  readonly fenced?: boolean;
}

export interface LockOwnershipVerdict extends ObjectVerdict {
  readonly lockCount: number;
  /** The number of successful acquires. */
  readonly acquireCount: number;
  /** The number of acquires that completed while another client definitely held the lock. */
  readonly overlapCount: number;
  /** The first 10 overlaps. */
  readonly overlaps: readonly Overlap[];
  /** The number of acquires whose token did not exceed all earlier tokens. */
  readonly staleTokenCount: number;
}

export interface Overlap {
  /** Null if the ops have no key. */
  readonly lock: Json;
  /** The lines on which the two acquires returned. */
  readonly acquires: readonly [number, number];
}

/**
 * Checks `acquire` and `release` (or `lock` and `unlock`), keyed by lock, in linear time. The owner is the `client`
 * field of the completion or invocation value, or otherwise the client that the process's other ops name. If no op
 * names a client, each process is one. Ops with an unknown client are ignored.
 */
export const lockOwnership = (options: LockOwnershipOptions = {}): Checker =>
  allKeysChecker('lock-ownership', (history) => check(history, options));

const headlines = {
  'two-holders': { name: 'Lock held by two clients', at: 'all' },
  'stale-token': { name: 'Fencing token decreased', at: 'all' },
  'repeated-token': { name: 'Duplicate fencing token issued', at: 'all' },
} as const;

export const lockOwnershipProperty: Property = {
  name: 'lock-ownership',
  summary: 'No two clients hold a lock at the same time, and fencing tokens increase.',
  fs: ['acquire', 'release', 'lock', 'unlock'],
  checker: lockOwnership,
  checkedFor: 'two holders at once',
  headlines,
};

const overlapsMax = 10;

const acquires: ReadonlySet<string> = new Set(['acquire', 'lock']);
const releases: ReadonlySet<string> = new Set(['release', 'unlock']);

const UNKNOWN = -1;

class Lock {
  /** For each definite holder, the completion line of its acquire. */
  readonly holders = new Map<number, number>();
  /** Clients with an indeterminate release. It can take effect at any time, so they never definitely hold the lock. */
  readonly mayRelease = new Set<number>();
  /** For each client, an upper bound on its reentrant hold count. */
  readonly holdsMax = new Map<number, number>();
  tokens: Tokens = { greatest: undefined, line: -1, client: UNKNOWN, otherGreatest: undefined, otherLine: -1 };
}

/** The greatest token so far, and the greatest that was given to another client. */
interface Tokens {
  readonly greatest: bigint | undefined;
  readonly line: number;
  readonly client: number;
  readonly otherGreatest: bigint | undefined;
  readonly otherLine: number;
}

function check(
  history: History,
  { leaseNs = Number.POSITIVE_INFINITY, fenced = false }: LockOwnershipOptions,
): LockOwnershipVerdict {
  const clients = clientsOf(history);
  const locks = new Map<number, Lock>();
  /** The locks that each process holds. Only used if processes are clients. */
  const heldBy = new Map<number, Set<Lock>>();
  const releaseOnCrash = (line: number, client: number): void => {
    if (!clients.areProcesses) return;
    const process = history.processes[line]!;
    for (const heldLocks of heldBy.get(process) ?? []) heldLocks.holders.delete(client);
    heldBy.delete(process);
  };
  const tokensAtStart = new Map<number, Tokens & { readonly mayHold: boolean }>();
  let unknown: string | undefined;
  const findings = new Findings<typeof headlines>();
  const overlaps: Overlap[] = [];
  let acquireCount = 0;
  for (let line = 0; line < history.length; line++) {
    if (!history.isClient(line)) continue;
    const type = history.types[line]!;
    const isAcquire = acquires.has(history.f(line));
    if (!isAcquire && !releases.has(history.f(line))) {
      throw unknownCall(history.f(line), line, 'lock-ownership', ['acquire', 'release']);
    }
    const lock = getOrInsert(locks, history.keyIds[line]!, () => new Lock());
    const invocation = type === invokeCode ? line : history.invocationOf(line);
    const client = invocation < 0 ? UNKNOWN : clients.clientOf(invocation);
    if (type === invokeCode) {
      const completion = history.completionOf(line);
      const outcome = completion < 0 ? infoCode : history.types[completion];
      const holdCount = lock.holdsMax.get(client) ?? 0;
      if (isAcquire && fenced) tokensAtStart.set(line, { ...lock.tokens, mayHold: holdCount > 0 });
      if (isAcquire && outcome !== failCode) lock.holdsMax.set(client, holdCount + 1);
      if (!isAcquire && outcome !== failCode) lock.holders.delete(client);
      if (!isAcquire && outcome === okCode) lock.holdsMax.set(client, Math.max(0, holdCount - 1));
      if (!isAcquire && outcome === infoCode) lock.mayRelease.add(client);
      if (completion < 0) releaseOnCrash(line, client);
      continue;
    }
    if (type === infoCode) releaseOnCrash(line, client);
    if (type !== okCode || !isAcquire || client === UNKNOWN) continue;
    acquireCount++;
    for (const [other, acquireLine] of lock.holders) {
      if (other === client) continue;
      const holderInvocation = history.invocationOf(acquireLine);
      const heldNs = leaseNs === Number.POSITIVE_INFINITY ? 0 : history.time(line) - history.time(holderInvocation);
      if (Number.isNaN(heldNs)) {
        unknown ??= `the acquires on lines ${history.line(acquireLine)} and ${history.line(line)} hold ${nameOfLock(history, line)} at once, and have no timestamps that show whether the lease had expired`;
      }
      if (!(heldNs < leaseNs)) {
        lock.holders.delete(other);
        continue;
      }
      if (overlaps.length < overlapsMax) {
        overlaps.push({ lock: toJson(history.key(line) ?? null), acquires: [acquireLine, line] });
      }
      findings.add('two-holders', () => ({
        lines: [holderInvocation, acquireLine, invocation, line],
        sentence: `${capitalize(clients.name(client))} acquired ${nameOfLock(history, line)} ${formatWhen(history, line)}, but ${clients.name(other)} had acquired it ${formatWhen(history, acquireLine)} and had not released it.`,
      }));
      break;
    }
    if (!lock.mayRelease.has(client)) lock.holders.set(client, line);
    if (clients.areProcesses) {
      const process = history.processes[line]!;
      const heldLocks = heldBy.get(process) ?? new Set();
      heldBy.set(process, heldLocks.add(lock));
    }
    if (!fenced) continue;
    const token = tokenIn(history.value(line));
    if (token === undefined) {
      const problem = `the ${history.f(line)} returned ${formatValue(history.value(line))}`;
      throw new UncheckableOp(`${problem}; expected a fencing token, an integer, or a map with \`fence\``, line);
    }
    const before = tokensAtStart.get(invocation)!;
    tokensAtStart.delete(invocation);
    // A holder may get its own token again, but it must still exceed the tokens of other clients.
    const isReentrant = before.client === client && before.mayHold && token === before.greatest;
    const tokenToExceed = isReentrant ? before.otherGreatest : before.greatest;
    if (tokenToExceed !== undefined && token <= tokenToExceed) {
      const earlier = isReentrant ? before.otherLine : before.line;
      findings.add('stale-token', () => ({
        ...(token === tokenToExceed ? { variant: 'repeated-token' } : {}),
        lines: [history.invocationOf(earlier), earlier, invocation, line],
        sentence: `${capitalize(clients.name(client))} acquired ${nameOfLock(history, line)} with token ${token} ${formatWhen(history, line)}, but token ${tokenToExceed} had been issued ${formatWhen(history, earlier)}.`,
      }));
    }
    lock.tokens = withToken(lock.tokens, token, client, line);
  }
  return {
    ...verdictFrom(findings.reason(['two-holders', 'stale-token']), { unknown }),
    lockCount: locks.size,
    acquireCount,
    overlapCount: findings.count('two-holders'),
    overlaps,
    staleTokenCount: findings.count('stale-token'),
    findings: findings.reported,
  };
}

function withToken(tokens: Tokens, token: bigint, client: number, line: number): Tokens {
  const { greatest, otherGreatest } = tokens;
  if (greatest === undefined || token > greatest) {
    if (client === tokens.client) return { ...tokens, greatest: token, line };
    return { greatest: token, line, client, otherGreatest: greatest, otherLine: tokens.line };
  }
  if (client === tokens.client || (otherGreatest !== undefined && token <= otherGreatest)) return tokens;
  return { ...tokens, otherGreatest: token, otherLine: line };
}

interface Clients {
  /** Returns the client of an invocation, or UNKNOWN. */
  clientOf(invocation: number): number;
  name(client: number): string;
  /** Whether no op names a client, so that each process is one. */
  readonly areProcesses: boolean;
}

function clientsOf(history: History): Clients {
  const numbers = new ValueNumbers();
  const clientByProcess = new Map<number, number>();
  const namedClient = (invocation: number): number => {
    const completion = history.completionOf(invocation);
    const returned = completion < 0 ? null : history.value(completion);
    const client = fieldOf(returned, 'client') ?? fieldOf(history.value(invocation), 'client') ?? null;
    return client === null ? UNKNOWN : numbers.of(client);
  };
  for (const line of history.clientInvocations()) {
    const client = namedClient(line);
    if (client === UNKNOWN) continue;
    const process = history.processes[line]!;
    const existing = clientByProcess.get(process) ?? client;
    clientByProcess.set(process, existing === client ? client : UNKNOWN);
  }
  if (numbers.count === 0) {
    return {
      clientOf: (line) => history.processes[line]!,
      name: (process) => `process ${process}`,
      areProcesses: true,
    };
  }
  return {
    clientOf(line) {
      const client = namedClient(line);
      return client === UNKNOWN ? (clientByProcess.get(history.processes[line]!) ?? UNKNOWN) : client;
    },
    name: (client) => `client ${numbers.describe(client)}`,
    areProcesses: false,
  };
}

function tokenIn(value: Value): bigint | undefined {
  return integerOf(fieldOf(value, 'fence') ?? fieldOf(value, 'token') ?? value);
}

export function nameOfLock(history: History, line: number): string {
  const key = history.key(line);
  return key === undefined ? 'the lock' : `lock ${nameOf(key) ?? formatValue(key)}`;
}
