/**
 * Checks that a key exists exactly as long as its lease. See node-contract/services/lease.ts for the ops.
 *
 * A lease is counted from the invocation of its grant or renewal, the earliest time at which the server can have started its
 * timer. A renewal counts only if it completed in time, because the server may otherwise have decided on the expiry already.
 * A new leader restarts all timers, so a late expiry is a violation only during the final reads of a settled system.
 */
import type { History } from '../../history/history.ts';
import { isWithin } from '../../history/invoked-fs.ts';
import { fieldOf, formatValue, isArray, type Value } from '../../history/value.ts';
import { isClockFault } from '../../node-contract/fault.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { isOk } from './final-round.ts';
import { Findings } from './findings.ts';
import { allKeysChecker, type ObjectVerdict, verdictFrom } from './object-checker.ts';
import { lineOfPhase, lineOfSettled } from './phases.ts';
import type { Property } from './property.ts';
import { UncheckableOp, unknownCall } from './uncheckable-ops.ts';

/** How long a key may outlive its lease in a healthy system. */
export const expiryGraceMs = 20_000;

/** Takes time linear in the total length of the lists. */
export const lease: Checker = allKeysChecker('lease', (history) => new LeaseCheck(history).verdict());

const headlines = {
  'expired-early': { name: 'Key missing before its lease ended' },
  'outlived-lease': { name: 'Key present after its lease ended' },
  'never-expired': { name: 'Lease did not expire' },
} as const;

export const leaseProperty: Property = {
  name: 'lease',
  summary: 'A key exists until its lease expires or is revoked, and never afterwards.',
  fs: ['grant', 'renew', 'revoke', 'list'],
  recognizes: (fs) => fs.includes('grant') && isWithin(fs, leaseProperty.fs),
  checker: () => lease,
  hasSeparateKinds: true,
  checkedFor: 'keys that end with their leases',
  headlines,
};

interface Lease {
  readonly id: Value;
  readonly ttlMs: number;
  /** The invocation of the grant or renewal from which its time counts. */
  timerLine: number;
  mayBeRevoked: boolean;
  /** The first completions that show that its key was created, that it was deleted, and that it reached the final reads. */
  createdLine?: number;
  endedLine?: number;
  finalLine?: number;
}

class LeaseCheck {
  readonly #history: History;
  readonly #findings = new Findings<typeof headlines>();
  readonly #leases = new Map<Value, Lease>();
  /** The leases that have a `createdLine` but no `endedLine`. */
  readonly #live = new Set<Lease>();
  /** The start of the final reads, or infinity if the system did not settle. */
  readonly #finalReadsLine: number;
  #clockFaultLine: number | undefined;
  #listCount = 0;

  constructor(history: History) {
    this.#history = history;
    const settledLine = lineOfSettled(history);
    const hasSettled = settledLine !== undefined && history.error(settledLine) === undefined;
    this.#finalReadsLine = (hasSettled ? lineOfPhase(history, 'final-reads') : undefined) ?? Number.POSITIVE_INFINITY;
  }

  verdict(): ObjectVerdict {
    const history = this.#history;
    for (let line = 0; line < history.length; line++) {
      if (history.process(line) === 'nemesis') {
        if (isClockFault(history.f(line))) this.#clockFaultLine ??= line;
      } else if (history.type(line) === 'invoke') this.#invoke(line);
      else if (history.type(line) === 'ok' && history.invocationOf(line) >= 0) this.#complete(line);
    }
    const leaseCount = [...this.#leases.values()].filter(({ createdLine }) => createdLine !== undefined).length;
    const isTested = leaseCount > 0 && this.#listCount > 0;
    return {
      ...verdictFrom(this.#findings.reason(['unexpected', ...Object.keys(headlines)]), {
        untested: isTested ? undefined : 'no grant or no list succeeded, so nothing was tested',
      }),
      ...(this.#clockFaultLine !== undefined && {
        warning: `Expiry times were not checked after the clock fault ${this.#when(this.#clockFaultLine)}`,
      }),
      leaseCount,
      endedCount: leaseCount - this.#live.size,
      findings: this.#findings.reported,
    };
  }

  #invoke(line: number): void {
    const [f, completion] = [this.#history.f(line), this.#history.completionOf(line)];
    if (!leaseProperty.fs.includes(f)) throw unknownCall(f, line, 'lease', leaseProperty.fs);
    const type = completion < 0 ? 'info' : this.#history.type(completion);
    if (f === 'list' || type === 'fail') return;
    const id = this.#number(line, 'lease');
    const known = this.#leases.get(id);
    if (f === 'revoke' && known !== undefined) known.mayBeRevoked = true;
    if (f !== 'grant') return;
    if (known !== undefined) throw new UncheckableOp(`lease ${id} is granted twice; expected unique numbers`, line);
    const ttlMs = this.#number(type === 'ok' ? completion : line, 'ttlMs');
    this.#leases.set(id, { id, ttlMs, timerLine: line, mayBeRevoked: false });
  }

  #complete(line: number): void {
    const [f, invocation] = [this.#history.f(line), this.#history.invocationOf(line)];
    if (f === 'list') {
      this.#checkList(invocation, line);
      return;
    }
    const known = this.#leases.get(this.#number(invocation, 'lease'));
    if (known === undefined) throw new UncheckableOp(`the ${f} refers to a lease that was not granted`, line);
    if (f === 'grant') this.#recordCreation(known, line);
    else if (f === 'revoke') this.#recordEnd(known, line);
    else if (this.#isRunning(known, line)) known.timerLine = Math.max(known.timerLine, invocation);
  }

  #checkList(invocation: number, line: number): void {
    const ids = this.#history.value(line);
    if (!isArray(ids)) throw new UncheckableOp(`the list returned ${formatValue(ids)}; expected lease numbers`, line);
    this.#listCount++;
    const listed = new Set(ids);
    for (const id of listed) this.#checkPresent(id, invocation, line);
    for (const missing of this.#live) {
      const { id, ttlMs, timerLine, createdLine, mayBeRevoked } = missing;
      if (listed.has(id) || createdLine! > invocation) continue;
      this.#recordEnd(missing, line);
      if (mayBeRevoked || !this.#isRunning(missing, line)) continue;
      this.#findings.add('expired-early', () => ({
        lines: [timerLine, this.#history.completionOf(timerLine), invocation, line],
        sentence: `The key of lease ${id} was missing ${this.#when(line)}, although the lease was valid for ${ttlMs / 1000} s from a request ${this.#when(timerLine)} and was not revoked.`,
      }));
    }
  }

  #checkPresent(id: Value, invocation: number, line: number): void {
    const evidence = (earlier: number, clause: string) => ({
      lines: [earlier < 0 ? -1 : this.#history.invocationOf(earlier), earlier, invocation, line],
      sentence: `The key of lease ${formatValue(id)} was listed ${this.#when(line)}, although ${clause}.`,
    });
    const known = this.#leases.get(id);
    if (known === undefined) {
      this.#findings.add('unexpected', () => evidence(-1, 'no grant can have created it'));
      return;
    }
    this.#recordCreation(known, line);
    const { endedLine, ttlMs } = known;
    if (endedLine !== undefined && endedLine < invocation) {
      const event = this.#history.f(endedLine) === 'revoke' ? 'the lease was revoked' : 'it was already gone';
      this.#findings.add('outlived-lease', () => evidence(endedLine, `${event} ${this.#when(endedLine)}`));
    } else if (invocation > this.#finalReadsLine) {
      known.finalLine ??= line;
      const { finalLine } = known;
      if (!(this.#elapsedMs(finalLine, invocation) > ttlMs + expiryGraceMs)) return;
      const clause = `its lease of ${ttlMs / 1000} s had no renewal and no fault since it was listed ${this.#when(finalLine)}`;
      this.#findings.add('never-expired', () => evidence(finalLine, clause));
    }
  }

  #recordCreation(created: Lease, line: number): void {
    created.createdLine ??= line;
    if (created.endedLine === undefined) this.#live.add(created);
  }

  #recordEnd(ended: Lease, line: number): void {
    ended.endedLine ??= line;
    this.#live.delete(ended);
  }

  /** Whether the lease cannot have expired by this line. Without an acknowledgment, the granted time is unknown. */
  #isRunning({ timerLine, ttlMs }: Lease, line: number): boolean {
    return isOk(this.#history, timerLine) && this.#elapsedMs(timerLine, line) < ttlMs;
  }

  /** Returns NaN if the history has no timestamps, or if the servers' clocks may disagree with them. */
  #elapsedMs(from: number, to: number): number {
    return this.#clockFaultLine === undefined ? (this.#history.time(to) - this.#history.time(from)) / 1e6 : Number.NaN;
  }

  #when(line: number): string {
    return formatWhen(this.#history, line);
  }

  #number(line: number, field: string): number {
    const value = this.#history.value(line);
    const number = fieldOf(value, field);
    if (typeof number === 'number') return number;
    throw new UncheckableOp(`expected a number in the field ${field} of ${formatValue(value)}`, line);
  }
}
