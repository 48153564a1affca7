/**
 * Checks mutual exclusion for locks that expire when their holder becomes unresponsive. Each new holder gets a higher
 * sequencer (Burrows 2006, §2.4), also called a fencing token. Two checkers detect a former holder that acts after its
 * successor:
 *
 * - By sequencer: the resource receives the sequencer with each write.
 * - By lease: the resource checks nothing, and the client acts as long as its lease is valid.
 *
 * The op's key is the lock. The ops are:
 *
 * - `acquire` returns `client` and `sequencer`.
 * - `store` writes to the resource. It returns its `sequencer`, its `version` (starting at 1), and the sequencer that
 *   it `replaced`.
 * - `use` takes a `sequencer` and succeeds if the client may act.
 * - `release` releases the lock.
 */

import { capitalize } from '../../history/display.ts';
import { failCode, type History, okCode } from '../../history/history.ts';
import { isUnsupported } from '../../history/refusal.ts';
import { fieldOf, formatValue, nameOf, type Value, valueKey } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { getOrInsert } from '../group-by.ts';
import { Findings } from './findings.ts';
import { nameOfLock } from './lock-ownership.ts';
import { allKeysChecker, type ObjectVerdict, verdictFrom } from './object-checker.ts';
import { lineOfHeal } from './phases.ts';
import type { Property } from './property.ts';
import { UncheckableOp, unknownCall } from './uncheckable-ops.ts';

type LockFindings = Findings<typeof headlines>;

export interface SequencerVerdict extends ObjectVerdict {
  /** The number of successful acquires. */
  readonly acquireCount: number;
  /** The number of writes that the resource accepted. */
  readonly storeCount: number;
  /** The number of writes that the resource rejected. An unfenced resource would have accepted them. */
  readonly refusedCount: number;
}

export interface LeaseVerdict extends ObjectVerdict {
  readonly acquireCount: number;
  /** The number of successful `use` ops. */
  readonly useCount: number;
}

/** Checks that sequencers are unique and increasing, and that no write follows a write by a later holder. */
export const exclusionBySequencer: Checker = allKeysChecker('exclusion-by-sequencer', checkSequencers);

/** Checks that no client's lease lets it act after another client has acquired the lock. */
export const exclusionByLease: Checker = allKeysChecker('exclusion-by-lease', checkLeases);

const headlines = {
  'sequencer-twice': { name: 'Same sequencer issued to two holders', at: 'all' },
  'lesser-sequencer': { name: 'Sequencer decreased', at: 'all' },
  'stale-write': { name: 'Write by a former lock holder' },
  'former-holder': { name: 'Former holder used a lost lock' },
} as const;

export const exclusionBySequencerProperty: Property = {
  name: 'exclusion-by-sequencer',
  summary: 'A resource that checks lock sequencers rejects writes from superseded holders.',
  fs: ['acquire', 'store', 'use', 'release'],
  checker: () => exclusionBySequencer,
  checkedFor: 'writes by former holders',
  headlines,
};

export const exclusionByLeaseProperty: Property = {
  name: 'exclusion-by-lease',
  summary: 'No client acts on its lease after the lock has been granted to another client.',
  fs: ['acquire', 'store', 'use', 'release'],
  checker: () => exclusionByLease,
  checkedFor: 'leases of former holders',
  headlines,
};

const supportedFs = ['acquire', 'store', 'use', 'release'];

/** A sequencer and the line on which it was observed. */
interface Observation {
  readonly sequencer: number;
  readonly line: number;
}

const noObservation: Observation = { sequencer: Number.NEGATIVE_INFINITY, line: -1 };

/** The observed state of a lock and its resource. */
class Lock {
  /** The highest sequencer that an acquire has returned so far. */
  greatest = noObservation;
  /** For each sequencer, the acquire that first returned it. */
  readonly acquires = new Map<number, number>();
  readonly stores: number[] = [];
}

/** Calls `invoked` and `returned` for each successful op, in history order. */
function forEachOkOp(
  history: History,
  { invoked, returned }: Readonly<Record<'invoked' | 'returned', (lock: Lock, line: number, f: string) => void>>,
): ReadonlyMap<string, Lock> {
  const locks = new Map<string, Lock>();
  for (let line = 0; line < history.length; line++) {
    if (!history.isClient(line)) continue;
    const f = history.f(line);
    if (!supportedFs.includes(f)) throw unknownCall(f, line, 'exclusion', supportedFs);
    const key = valueKey(history.key(line) ?? null);
    const lock = getOrInsert(locks, key, () => new Lock());
    const completion = history.completionOf(line);
    if (completion >= 0 && history.types[completion] === okCode) invoked(lock, line, f);
    else if (history.types[line] === okCode) returned(lock, line, f);
  }
  return locks;
}

function checkSequencers(history: History): SequencerVerdict {
  const findings = new Findings<typeof headlines>();
  const greatestAtStart = new Map<number, Observation>();
  let [acquireCount, storeCount] = [0, 0];
  const locks = forEachOkOp(history, {
    invoked(lock, line, f) {
      if (f === 'acquire') greatestAtStart.set(line, lock.greatest);
    },
    returned(lock, line, f) {
      if (f === 'store') {
        storeCount++;
        lock.stores.push(line);
      }
      if (f !== 'acquire') return;
      acquireCount++;
      const invocation = history.invocationOf(line);
      checkAcquire(history, findings, lock, line, greatestAtStart.get(invocation) ?? noObservation);
      greatestAtStart.delete(invocation);
    },
  });
  for (const { stores } of locks.values()) checkStores(history, findings, stores);
  let refusedCount = 0;
  for (const line of history.clientInvocations()) {
    const completion = history.completionOf(line);
    if (history.f(line) !== 'store' || completion < 0 || history.types[completion] !== failCode) continue;
    if (nameOf(history.error(completion)) === 'precondition-failed') refusedCount++;
  }
  return {
    ...verdictFrom(findings.reason(['stale-write', 'lost-write', 'sequencer-twice', 'lesser-sequencer']), {
      untested: untestedReason(history, 'store'),
    }),
    acquireCount,
    storeCount,
    refusedCount,
    findings: findings.reported,
  };
}

/** Checks one acquire against `before`, the highest sequencer at its invocation. The holder may reacquire its lock. */
function checkAcquire(history: History, findings: LockFindings, lock: Lock, line: number, before: Observation): void {
  const sequencer = integerField(history, line, 'sequencer');
  const first = lock.acquires.get(sequencer);
  if (first !== undefined && !sameClient(history, first, line)) {
    findings.add('sequencer-twice', () => ({
      lines: [first, line],
      sentence: `${capitalize(clientAt(history, first))} acquired ${nameOfLock(history, line)} with sequencer ${sequencer} ${formatWhen(history, first)}, and ${clientAt(history, line)} acquired it with the same sequencer ${formatWhen(history, line)}.`,
    }));
  } else if (sequencer < before.sequencer) {
    findings.add('lesser-sequencer', () => ({
      lines: [before.line, history.invocationOf(line), line],
      sentence: `${capitalize(clientAt(history, line))} acquired ${nameOfLock(history, line)} with sequencer ${sequencer} ${formatWhen(history, line)}, although ${before.sequencer} had been issued ${formatWhen(history, before.line)}.`,
    }));
  }
  if (first === undefined) lock.acquires.set(sequencer, line);
  if (sequencer > lock.greatest.sequencer) lock.greatest = { sequencer, line };
}

/** Checks the writes in version order. Each write also reveals the sequencer of the previous version. */
function checkStores(history: History, findings: LockFindings, stores: readonly number[]): void {
  const byVersion = new Map<number, Observation>();
  const recordVersion = (version: number, observation: Observation): void => {
    const other = byVersion.get(version);
    if (other === undefined) byVersion.set(version, observation);
    else if (other.sequencer !== observation.sequencer)
      reportLostWrite(history, findings, version, other.line, observation.line);
  };
  const writes = new Map<number, number>();
  for (const line of stores) {
    const version = integerField(history, line, 'version');
    const sameVersionLine = writes.get(version);
    if (sameVersionLine !== undefined) reportLostWrite(history, findings, version, sameVersionLine, line);
    writes.set(version, line);
    recordVersion(version, { sequencer: integerField(history, line, 'sequencer'), line });
    const replaced = fieldOf(history.value(line), 'replaced') ?? null;
    if (replaced !== null) recordVersion(version - 1, { sequencer: integerField(history, line, 'replaced'), line });
  }
  checkRealTimeOrder(history, findings, writes);
  let latest = noObservation;
  for (const [, observation] of [...byVersion].sort(([a], [b]) => a - b)) {
    const { line } = latest;
    if (observation.sequencer >= latest.sequencer) {
      latest = observation;
      continue;
    }
    findings.add('stale-write', () => ({
      lines: [line, observation.line],
      sentence: `The resource behind ${nameOfLock(history, line)} accepted a write with sequencer ${observation.sequencer} (observed ${formatWhen(history, observation.line)}) after a write with sequencer ${latest.sequencer} (observed ${formatWhen(history, line)}).`,
    }));
  }
}

const reportLostWrite = (history: History, findings: LockFindings, version: number, one: number, other: number): void =>
  findings.add('lost-write', () => ({
    lines: [one, other],
    sentence: `The resource behind ${nameOfLock(history, one)} assigned version ${version} to two writes, observed ${formatWhen(history, one)} and ${formatWhen(history, other)}.`,
  }));

/** Checks that a write invoked after another completed has a higher version. */
function checkRealTimeOrder(history: History, findings: LockFindings, writes: ReadonlyMap<number, number>): void {
  let lastInvocation = -1;
  let later = -1;
  for (const [version, line] of [...writes].sort(([a], [b]) => a - b)) {
    const observation = later;
    if (line < lastInvocation) {
      findings.add('lost-write', () => ({
        lines: [line, lastInvocation, observation],
        sentence: `The resource behind ${nameOfLock(history, line)} had reached version ${version} ${formatWhen(history, line)}, but a later write got version ${integerField(history, observation, 'version')} ${formatWhen(history, observation)}.`,
      }));
    }
    const invocation = history.invocationOf(line);
    if (invocation > lastInvocation) [lastInvocation, later] = [invocation, line];
  }
}

function checkLeases(history: History): LeaseVerdict {
  const findings = new Findings<typeof headlines>();
  let [acquireCount, useCount] = [0, 0];
  forEachOkOp(history, {
    invoked(lock, line, f) {
      if (f !== 'use') return;
      useCount++;
      const { sequencer, line: acquired } = lock.greatest;
      const usedSequencer = integerField(history, line, 'sequencer');
      if (usedSequencer >= sequencer) return;
      const completion = history.completionOf(line);
      findings.add('former-holder', () => ({
        lines: [acquired, line, completion],
        sentence: `${capitalize(clientAt(history, line))} was allowed to use ${nameOfLock(history, line)} with sequencer ${usedSequencer} ${formatWhen(history, completion)}, although ${clientAt(history, acquired)} had acquired it with sequencer ${sequencer} ${formatWhen(history, acquired)}.`,
      }));
    },
    returned(lock, line, f) {
      if (f !== 'acquire') return;
      acquireCount++;
      const sequencer = integerField(history, line, 'sequencer');
      if (sequencer > lock.greatest.sequencer) lock.greatest = { sequencer, line };
    },
  });
  return {
    ...verdictFrom(findings.reason(['former-holder']), { untested: untestedReason(history, 'use') }),
    acquireCount,
    useCount,
    findings: findings.reported,
  };
}

/** Returns a reason if exclusion was not exercised, because no holder acted or no lock changed hands. */
function untestedReason(history: History, f: 'store' | 'use'): string | undefined {
  const heal = lineOfHeal(history);
  const sequencers = new Map<string, number>();
  let [hasActed, hasChangedHands] = [false, false];
  for (const line of history.clientInvocations()) {
    const completion = history.completionOf(line);
    if (line > heal || completion < 0) continue;
    const isOk = history.types[completion] === okCode;
    if (history.f(line) === f) hasActed ||= isOk || isUnsupported(history.error(completion));
    if (history.f(line) !== 'acquire' || !isOk) continue;
    const key = valueKey(history.key(line) ?? null);
    const sequencer = integerField(history, completion, 'sequencer');
    hasChangedHands ||= (sequencers.get(key) ?? sequencer) !== sequencer;
    sequencers.set(key, sequencer);
  }
  if (!hasActed) return `no ${f} by a holder succeeded, so nothing was tested`;
  return hasChangedHands ? undefined : 'no lock changed hands, so nothing was tested';
}

function integerField(history: History, line: number, field: string): number {
  const value = fieldOf(history.value(line), field);
  if (Number.isInteger(value)) return value as number;
  const problem = `the ${history.f(line)} has the value ${formatValue(history.value(line))}`;
  throw new UncheckableOp(`${problem}; expected a map with the integer field \`${field}\``, line);
}

const clientIn = (history: History, line: number): Value =>
  fieldOf(history.value(line), 'client') ?? `process ${history.process(line)}`;

const sameClient = (history: History, one: number, other: number): boolean =>
  valueKey(clientIn(history, one)) === valueKey(clientIn(history, other));

const clientAt = (history: History, line: number): string => `client ${formatValue(clientIn(history, line))}`;
