/** The holds of one run, from its scenario and its schedule. It decides on every request that a gate reports. */

import type { Verdict } from '../../checkers/checker.ts';
import type { Test } from '../../harness/parts/test.ts';
import { scenarioSender } from '../../harness/scenarios/hold.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { Decision, GateControl, GatedRequest, GateEvent, GateOptions, GateReports } from './gates.ts';
import { describeRequest } from './matcher.ts';
import { type HoldOwner, type HoldPlan, RequestHold } from './request-hold.ts';

const linksShownMax = 4;

type HoldsTest = Pick<Test, 'spec' | 'holds' | 'scenario'>;

export class Holds implements HoldOwner {
  readonly spec: TestSpec;
  /** The first reason why the run does not have the order that the test asked for. */
  problem: string | undefined;
  /** Set if the scenario's own verdict states the problem. */
  isProblemReported = false;
  /** Whether the holds of the schedule ignore all requests, as they do during `prepare`. */
  isSchedulePaused = false;
  readonly #test: HoldsTest;
  readonly #log: (line: string) => void;
  /** In the order in which they were set. */
  readonly #holds: RequestHold[] = [];
  #scheduled: RequestHold[] = [];
  readonly #encryptedLinks = new Set<string>();
  readonly #unknownLinks = new Set<string>();
  #gates: GateControl | undefined;
  #watching: Promise<void> | undefined;
  #onRequest = (request: GatedRequest): void => this.#match(request);
  #scheduleTimer: NodeJS.Timeout | undefined;

  /** @param log receives the beginning and end of each hold if the runtime has no traces. */
  constructor(test: HoldsTest, log: (line: string) => void) {
    this.spec = test.spec;
    this.#test = test;
    this.#log = log;
  }

  /** Whether the test may set a hold. */
  get needsGates(): boolean {
    return this.#test.scenario !== undefined || this.#test.holds !== undefined;
  }

  /** See `GateControl.statements`. */
  get statements(): number {
    return this.#gates?.statements ?? 0;
  }

  /** Must be called before the nodes start, because a gate has to see its connection from the first byte. */
  async install(
    installGates: (options: GateOptions) => Promise<GateControl>,
    reports: GateReports = {},
  ): Promise<void> {
    const { holds = [], scenario } = this.#test;
    this.#gates = await installGates({
      reportsAnswers: holds.some(({ until }) => until !== undefined),
      isScenario: scenario !== undefined,
      ...reports,
      report: (event) => queueMicrotask(() => this.#handle(event)),
    });
    // If the scenario does not await `hold`, its request could overtake the message to a remote gate.
    const mayBeOvertaken = this.#gates.isRemote && /\bhold\b/.test(String(scenario));
    if (holds.length > 0 || mayBeOvertaken) await this.watch();
  }

  /** Resolves once holds apply to all connections. */
  watch(): Promise<void> {
    this.#watching ??= this.#gates!.watch();
    return this.#watching;
  }

  /** Passes all further requests to a caller that orders them itself. It must call `decide` for each. */
  takeOver(onRequest: (request: GatedRequest) => void): Promise<void> {
    this.#onRequest = onRequest;
    return this.watch();
  }

  decide(request: GatedRequest, decision: Decision): void {
    this.#gates?.decide(request, decision);
  }

  /** See `GateControl.responseDigests`. */
  responseDigestOf({ number }: GatedRequest): string | undefined {
    return this.#gates?.responseDigests?.get(number);
  }

  /** The links between nodes on which no request can be held. */
  get unreadableLinks(): readonly string[] {
    return [...this.#encryptedLinks, ...this.#unknownLinks].filter((link) => !link.startsWith(`${scenarioSender} `));
  }

  /** Returns the nodes that have such a link to a node. */
  unreadableCallersOf(node: string): readonly string[] {
    return this.unreadableLinks.map((link) => link.split(' → ')).flatMap(([from, to]) => (to === node ? from! : []));
  }

  /** Sets a hold, which needs `watch`. Throws a SpecError if it names an unknown node. */
  add(plan: HoldPlan): RequestHold {
    const hold = new RequestHold(plan, this);
    this.#holds.push(hold);
    return hold;
  }

  /** Sets the holds of the schedule. They last until `endSchedule`, or at most for `limitMs`. */
  beginSchedule(limitMs?: number): void {
    this.#scheduled = (this.#test.holds ?? []).map((plan) => this.add(plan));
    if (limitMs !== undefined && this.#scheduled.length > 0)
      this.#scheduleTimer = setTimeout(() => this.endSchedule('before the time limit'), limitMs);
  }

  endSchedule(when: string): void {
    for (const hold of this.#scheduled.splice(0)) hold.end(when);
  }

  /** Lets every request continue that is being held. */
  releaseAll(): void {
    for (const hold of this.#holds) hold.releaseEarly();
  }

  /** Lets the test go on as if its remaining holds had stopped this request, at which an experiment has killed the node. */
  waiveAll(request: GatedRequest): void {
    for (const hold of this.#holds) hold.waive(request);
  }

  nodeStopped(node: string): void {
    for (const hold of this.#holds) hold.nodeStopped(node);
  }

  /** Ends all holds, and returns the verdict on them unless it would add nothing. */
  conclude(): { readonly holds?: Verdict } {
    if (this.#holds.length === 0 || this.isProblemReported) return {};
    for (const hold of this.#holds) hold.end('before the run ended');
    const held = this.#holds.flatMap(({ request }) => (request === undefined ? [] : describeRequest(request)));
    const reason = this.problem;
    return { holds: reason === undefined ? { valid: true, held } : { valid: 'unknown', reason, held } };
  }

  close(): void {
    clearTimeout(this.#scheduleTimer);
    for (const hold of this.#holds) hold.cancel();
    this.#gates = undefined;
  }

  // Callbacks from the holds.

  finish(request: GatedRequest, decision: Decision): void {
    this.#trace(request, decision === 'pass' ? 'releases' : 'discards');
    this.#gates?.decide(request, decision);
  }

  fail(problem: string): void {
    this.problem ??= problem;
  }

  blindSpots(): readonly string[] {
    const about = (links: ReadonlySet<string>, sentence: string): readonly string[] =>
      links.size === 0 ? [] : [`${sentence} (${[...links].slice(0, linksShownMax).join(', ')})`];
    const { runtime } = this.spec;
    return [
      ...about(this.#encryptedLinks, 'ftest cannot see requests inside TLS'),
      ...about(
        this.#unknownLinks,
        'ftest cannot read protocols other than PostgreSQL, MySQL without compression, Redis, and HTTP/1',
      ),
      ...(capabilitiesOf(runtime).deterministic
        ? []
        : [`The ${runtime} runtime can hold only requests between nodes, on declared ports`]),
    ];
  }

  #handle(event: GateEvent): void {
    if (event.type === 'request') this.#onRequest(event);
    else if (event.type === 'answered') for (const hold of this.#holds) hold.answered(event);
    else (event.isEncrypted ? this.#encryptedLinks : this.#unknownLinks).add(`${event.from} → ${event.to}`);
  }

  #match(request: GatedRequest): void {
    const holds = this.#holds.filter((hold) => !(this.isSchedulePaused && this.#scheduled.includes(hold)));
    // Every hold counts the request, so that `skip` does not depend on the other holds.
    const [oldest] = holds.filter((hold) => hold.wants(request));
    for (const hold of holds) if (hold !== oldest) hold.observe(request);
    if (oldest === undefined) this.#gates?.decide(request, 'pass');
    else {
      this.#trace(request, 'holds');
      oldest.stop(request);
    }
  }

  #trace(request: GatedRequest, action: string): void {
    if (this.#gates?.trace === undefined) this.#log(`ftest ${action} ${describeRequest(request)}`);
    else this.#gates.trace(request, action);
  }
}
