/** One hold, from the moment at which it is set until its request continues. */
import type { ScheduledHold } from '../../harness/schedule/hold-syntax.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { displayMs } from '../../history/display.ts';
import type { Decision, GatedRequest, RequestId } from './gates.ts';
import { describeRequest, Matcher } from './matcher.ts';

/** Without `until` and `forMs`, the hold lasts until it is released. */
export interface HoldPlan extends ScheduledHold {
  readonly timeoutMs?: number | undefined;
}

export interface HoldOwner {
  readonly spec: TestSpec;
  /** Called once for the request that the hold has stopped. */
  finish(request: GatedRequest, decision: Decision): void;
  /** Reports that the run does not have the order that the test asked for. */
  fail(problem: string): void;
  /** Returns sentences about the traffic that no hold can match. */
  blindSpots(): readonly string[];
}

/** A search waits in vain whenever a fault stops the request earlier, and injects faults all that time. */
const defaultReachMs = 10_000;
const defaultReleaseMs = 30_000;

const keyOf = ({ from, number }: RequestId): string => `${from} ${number}`;

export class RequestHold {
  /** The request that it has stopped, also after the release. */
  request: GatedRequest | undefined;
  #state: 'set' | 'holding' | 'ended' = 'set';
  readonly #owner: HoldOwner;
  readonly #matcher: Matcher;
  readonly #until: Matcher | undefined;
  readonly #forMs: number | undefined;
  readonly #reachMs: number;
  readonly #releaseMs: number;
  /** The requests that match `until`. The first answer to one of them ends the hold. */
  readonly #awaited = new Set<string>();
  #isAnswered = false;
  #timer: NodeJS.Timeout | undefined;
  #settle: (request: GatedRequest | undefined) => void = () => {};
  readonly #reached = new Promise<GatedRequest | undefined>((resolve) => {
    this.#settle = resolve;
  });

  constructor({ match, until, forMs, timeoutMs }: HoldPlan, owner: HoldOwner) {
    this.#owner = owner;
    this.#matcher = new Matcher(match, owner.spec);
    this.#until = until && new Matcher(until, owner.spec);
    this.#forMs = forMs;
    this.#reachMs = timeoutMs ?? defaultReachMs;
    this.#releaseMs = timeoutMs ?? defaultReleaseMs;
  }

  /** Resolves with the held request, or with undefined if there is none in time. The first call starts the timeout. */
  reached(): Promise<GatedRequest | undefined> {
    if (this.#state === 'set')
      this.#timer ??= setTimeout(() => this.end(`within its timeoutMs of ${displayMs(this.#reachMs)}`), this.#reachMs);
    return this.#reached;
  }

  /** Counts a request, and returns whether this hold could stop it. */
  wants(request: GatedRequest): boolean {
    return this.#state === 'set' && this.#matcher.accepts(request);
  }

  stop(request: GatedRequest): void {
    this.request = request;
    this.#state = 'holding';
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#expire(request), this.#forMs ?? this.#releaseMs);
    this.#settle(request);
    if (this.#isAnswered) this.#finish('pass');
  }

  /** Compares a request that this hold has not stopped with `until`. */
  observe(request: GatedRequest): void {
    if (!this.#isAnswered && this.#until?.accepts(request)) this.#awaited.add(keyOf(request));
  }

  answered(request: RequestId): void {
    if (!this.#awaited.has(keyOf(request))) return;
    this.#isAnswered = true;
    this.#finish('pass');
  }

  releaseEarly(): void {
    this.#finish('pass');
  }

  waive(request: GatedRequest): void {
    if (this.#state !== 'set') return;
    this.request = request;
    this.cancel();
    this.#settle(request);
  }

  /** Discards the request if this node sent it, as if the node had crashed just before. */
  nodeStopped(node: string): void {
    if (this.request?.from === node) this.#finish('drop');
  }

  /**
   * Releases the request, and reports a problem if the hold has not done its job.
   *
   * @param when completes "was not reached", as in "before the scenario ended".
   */
  end(when: string): void {
    const until = this.#until;
    if (this.#state === 'set') this.#failUnmatched(`was not reached ${when}`, this.#matcher);
    else if (until?.hasMatched === false)
      this.#failUnmatched(`waited for ${until.name}, which was not sent ${when}`, until);
    else if (until !== undefined && this.#state === 'holding' && this.#forMs === undefined) {
      this.#fail(
        `waited for ${until.name}, which was not answered ${when}. If it may wait for a lock of the held request, add a limit such as "for 1 s"`,
      );
    }
    this.#finish('pass');
    this.cancel();
    this.#settle(undefined);
  }

  /** Ends the hold without any effect on its connection or on the verdict. */
  cancel(): void {
    this.#state = 'ended';
    clearTimeout(this.#timer);
  }

  #expire(request: GatedRequest): void {
    const when = `within ${displayMs(this.#releaseMs)}`;
    if (this.#forMs === undefined && this.#until !== undefined) this.end(when);
    else if (this.#forMs === undefined) {
      this.#fail(
        `was not released ${when} of stopping ${describeRequest(request)}. Limit the scenario's wait for anything that the held request can block, or raise timeoutMs`,
      );
    }
    this.#finish('pass');
  }

  #finish(decision: Decision): void {
    if (this.#state !== 'holding') return;
    this.cancel();
    this.#owner.finish(this.request!, decision);
  }

  #failUnmatched(problem: string, matcher: Matcher): void {
    this.#fail([problem, matcher.describeSeen(), ...this.#owner.blindSpots()].join('. '));
  }

  #fail(problem: string): void {
    this.#owner.fail(`the hold of ${this.#matcher.name} ${problem}`);
  }
}
