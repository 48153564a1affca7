/** Executes a scenario, and turns its requests to the nemesis and its end into the completions of its ops. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { locationOf } from '../../harness/diagnostics/error-location.ts';
import type { Test } from '../../harness/parts/test.ts';
import type { ScenarioCounts } from '../../harness/results/activity.ts';
import type { Completion } from '../../harness/run/interfaces.ts';
import type { Scenario, ScenarioActivity, ScenarioContext, ScenarioStep } from '../../harness/scenarios/scenario.ts';
import { readInjected } from '../../harness/schedule/fault-syntax.ts';
import { registerCredentials } from '../../harness/secrets/known-credentials.ts';
import type { FaultName } from '../../harness/spec/fault.ts';
import { isDriven } from '../../harness/spec/spec.ts';
import { observedStream, randomStream } from '../../harness/support/random.ts';
import { recoveryMsOf } from '../../harness/systems/server-definition.ts';
import { plural } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { type NamedNode, nodesNamed, sqlServerOf, standInFor } from '../cluster/addresses.ts';
import { machineNs } from '../cluster/observer.ts';
import type { Holds } from '../holds/holds.ts';
import { describeError } from '../with-timeout.ts';
import type { ClockJumps } from './clock-jumps.ts';
import { errorStatusOf, isNetworkError, StillFailing, TestError } from './errors.ts';
import { ignoredLimitOf, readEventuallyOptions, retry } from './eventually.ts';
import { messageOf, type Outcome, outcomeOf } from './outcome.ts';
import { RequestWatch } from './request-watch.ts';
import { ScenarioHolds } from './scenario-holds.ts';
import type { ScenarioScope } from './scope.ts';
import { SocketCredentials } from './socket-credentials.ts';
import { sqlDrivers } from './sql/drivers.ts';
import { wholeMessageOf } from './whole-message.ts';

export interface RunnerOptions {
  readonly test: Test;
  readonly scenario: Scenario;
  readonly nodes: readonly NamedNode[];
  readonly clockJumps: ClockJumps;
  readonly scope: ScenarioScope;
  readonly holds: Holds;
  /** Called before each request outside `prepare`. The counts include it. */
  readonly onCounts?: ((counts: ScenarioCounts) => void) | undefined;
  /** Aborts when the run ends. */
  readonly signal: AbortSignal;
}

interface Report {
  /** A SpecError ends the run. */
  readonly outcome: Outcome | SpecError;
  /** Continues the scenario, with the reason why its request failed, or null. */
  readonly resume?: (error: unknown) => void;
}

type Work<Result> = () => Result | Promise<Result>;

/** The faults that need no preparation before the nodes start, with their inverses. */
const basicFaults: readonly FaultName[] = [
  ...(['kill', 'start', 'pause', 'resume', 'partition', 'heal'] as const),
  ...(['delay', 'loss', 'lose-response', 'reset-connection', 'restore-packets'] as const),
];

const warningsMax = 10;

export class ScenarioRunner {
  readonly #options: RunnerOptions;
  readonly #requests: RequestWatch;
  readonly #holds: ScenarioHolds;
  readonly #credentials = new SocketCredentials();
  readonly #warnings = new Set<string>();
  /** The reports that no op has taken yet. */
  readonly #reports: Report[] = [];
  #onReport = (): void => {};
  #resume: Report['resume'] = () => this.#start();
  /** The time at which the run began, on the machine's clock. */
  #begunNs: number | undefined;
  /** The end of `prepare` and the first call of `eventually` after it, in nanoseconds since the run began. */
  #preparedNs = 0;
  #eventuallyNs: number | undefined;
  /** Like `#eventuallyNs`, but a later `inject` clears it. */
  #healedNs: number | undefined;
  /** The error with which `eventually` last gave up. */
  #expired: unknown;
  /** An error for each of the calls of `prepare`, `eventually`, and `inject` that have not returned. */
  readonly #openCalls = new Set<TestError>();
  /** Set during `prepare`. Nested and concurrent calls share one period without faults. */
  #preparation:
    | { calls: number; readonly startNs: number; readonly statements: number; readonly begun: Promise<void> }
    | undefined;
  /** Undefined until it is known. */
  #hasFixedPrepare: boolean | undefined;
  #hasEnded = false;
  /** The statements that preceded the scenario, or were sent during `prepare`. */
  #skippedStatements: number;
  #message: string | undefined;

  constructor(options: RunnerOptions) {
    this.#options = options;
    this.#skippedStatements = options.holds.statements;
    this.#holds = new ScenarioHolds(options.holds);
    this.#requests = new RequestWatch(
      () => this.nowNs,
      () => !this.#hasEnded && options.scope.isCurrent(),
      options.signal,
    );
    // A driver collects its own.
    if (!isDriven(options.test.spec)) this.#requests.collect(this.#credentials);
    // A run that ends in an error reports no activity.
    options.signal.addEventListener('abort', () => registerCredentials(this.#credentials.values), { once: true });
    this.#requests.onRequest = () => {
      options.scope.requested?.();
      if (this.#preparation === undefined)
        options.onCounts?.({ requests: this.#requests.requests.length + 1, statements: this.#statements });
    };
  }

  get activity(): ScenarioActivity {
    const { requests, hasOtherTraffic } = this.#requests;
    const warnings = [...this.#warnings].slice(0, warningsMax);
    const { hasStoppedNode } = this.#holds;
    const hasFixedPrepare = this.#hasFixedPrepare === true;
    return {
      requests,
      statements: this.#statements,
      message: this.#message,
      credentials: this.#credentials.values,
      hasOtherTraffic,
      hasStoppedNode,
      hasFixedPrepare,
      eventuallyNs: this.#eventuallyNs,
      warnings,
    };
  }

  /** Runs the scenario until its next report. */
  async invoke({ process, value, time }: Op): Promise<Completion> {
    this.#begunNs ??= machineNs() - time;
    this.#resume?.(value);
    if (this.#reports.length === 0) await new Promise<void>((resolve) => (this.#onReport = resolve));
    const { outcome, resume } = this.#reports.shift() as Report;
    if (outcome instanceof SpecError) throw outcome;
    this.#resume = resume;
    return { process, ...outcome };
  }

  get #statements(): number {
    return Math.max(0, this.#options.holds.statements - this.#skippedStatements);
  }

  /** The nanoseconds since the run began. */
  get nowNs(): number {
    return machineNs() - (this.#begunNs ?? 0);
  }

  #report(report: Report): void {
    this.#reports.push(report);
    this.#onReport();
  }

  #start(): void {
    this.#options.scope.run(
      () => void this.#run().catch((error) => this.#fail(error)),
      (error) => this.#handleUncaught(error),
    );
    if (this.#preparation === undefined) this.#hasFixedPrepare = false;
  }

  async #run(): Promise<void> {
    await this.#options.scenario(this.#context());
    const [unawaited] = this.#openCalls;
    if (unawaited !== undefined) throw unawaited;
    // Requests and rejections that it did not await become visible only in the next turn.
    await nextTurn();
    const { inFlight } = this.#requests;
    if (inFlight[0] !== undefined) {
      this.#warnings.add(
        `The scenario returned with ${plural(inFlight.length, 'request')} still in flight (${inFlight[0].text}), so nothing checked the outcome: add await.`,
      );
    }
    if (this.#expired !== undefined)
      this.#warnings.add(
        `The scenario caught the failure of eventually${at(this.#expired)}: ${messageOf(this.#expired)}.`,
      );
    this.#end({ type: 'ok', value: 'passed' satisfies ScenarioStep });
  }

  #end(outcome: Outcome): void {
    if (!this.#hasEnded) this.#report({ outcome: this.#holds.conclude(outcome) });
    this.#hasEnded = true;
  }

  #fail(error: unknown): void {
    const isPreparing = this.#preparation !== undefined;
    if (!this.#hasEnded) this.#message = wholeMessageOf(error);
    this.#end(outcomeOf(error, { watch: this.#requests, isPreparing, healedNs: this.#healedNs }));
  }

  #handleUncaught(error: unknown): void {
    // A scenario may start a request, inject a fault, and only then await the request.
    if (isNetworkError(error) || errorStatusOf(error) !== undefined) return;
    if (!this.#hasEnded) this.#fail(error);
    else
      this.#warnings.add(`Code that the scenario did not await failed after its end${at(error)}: ${messageOf(error)}.`);
  }

  #context(): ScenarioContext {
    const { test, nodes, signal, scope } = this.#options;
    const random = scope.random ?? randomStream(test.spec.seed, 'scenario');
    return {
      random: observedStream(random, () => {
        this.#hasFixedPrepare ??= false;
      }),
      signal,
      url: (name, path = '') => {
        const { url, address, tls } = random.pick(this.#checked(() => nodesNamed(nodes, name)));
        if (url !== undefined) this.#requests.noteOtherClient();
        return url ?? `${tls ? 'https' : 'http'}://${address}${path.replace(/^(?=[^/])/, '/')}`;
      },
      sql: async (database, query, values = []) => {
        const { url, protocol } = this.#checked(() => sqlServerOf(nodes, database));
        return this.#requests.query(query, () => sqlDrivers[protocol].query(url, query, values, signal));
      },
      calls: (host) => [...this.#checked(() => standInFor(nodes, host)).calls],
      mail: () => nodes.flatMap(({ standIn }) => standIn?.mail ?? []),
      prepare: (work) => this.#whileOpen('prepare', () => this.#prepare(work)),
      attempt: (work) => this.#attempt(work),
      hold: (...args) => this.#checked(() => this.#holds.add(args)),
      inject: (fault) => this.#whileOpen('inject', () => this.#inject(fault)),
      eventually: (check, options) => this.#whileOpen('eventually', () => this.#eventually(check, options)),
    };
  }

  /** Ends the run if an argument is invalid, because a scenario that catches network errors would hide the exception. */
  #checked<Result>(readArgument: () => Result): Result {
    try {
      return readArgument();
    } catch (error) {
      const place = locationOf(error) ?? this.#options.test.spec.workload;
      this.#report({ outcome: SpecError.invalidDefinition(`${place}: ${describeError(error)}`) });
      throw error;
    }
  }

  async #whileOpen<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
    const error = new TestError(`the scenario returned before ${name} did: add await`);
    this.#openCalls.add(error);
    try {
      return await work();
    } finally {
      this.#openCalls.delete(error);
    }
  }

  async #request(value: ScenarioStep): Promise<void> {
    const error = await new Promise((resume) => this.#report({ outcome: { type: 'ok', value }, resume }));
    if (error !== null) throw new TestError(String(error));
  }

  async #prepare<Result>(work: Work<Result>): Promise<Result> {
    this.#checked(() => checkFunction('prepare', work));
    this.#preparation ??= {
      calls: 0,
      startNs: this.nowNs,
      statements: this.#statements,
      begun: this.#request('prepare'),
    };
    const preparation = this.#preparation;
    preparation.calls++;
    this.#options.holds.isSchedulePaused = true;
    await preparation.begun;
    let result: Result;
    try {
      result = await work();
    } catch (error) {
      // The run ends even if the scenario catches the error, because it has nothing to test.
      this.#fail(error);
      throw error;
    }
    if (--preparation.calls > 0) return result;
    this.#preparation = undefined;
    this.#hasFixedPrepare ??= true;
    this.#options.holds.isSchedulePaused = false;
    this.#requests.forgetSince(preparation.startNs);
    this.#skippedStatements += this.#statements - preparation.statements;
    this.#preparedNs = this.nowNs;
    this.#eventuallyNs = undefined;
    this.#healedNs = undefined;
    await this.#request('prepared');
    return result;
  }

  async #attempt<Result>(work: Work<Result>): Promise<Result | undefined> {
    this.#checked(() => checkFunction('attempt', work));
    try {
      return await work();
    } catch (error) {
      if (!isNetworkError(error)) throw error;
      this.#requests.noteNetworkError();
      return undefined;
    }
  }

  #inject(text: string): Promise<void> {
    const { spec, faults } = this.#options.test;
    this.#checked(() => {
      if (this.#preparation !== undefined) throw new TestError('prepare runs without faults: call inject after it');
      const { f } = readInjected(text, spec);
      if (basicFaults.includes(f) || faults?.includes(f)) return;
      if ((f === 'operate' || f === 'end-operations') && this.#options.nodes.some(({ standIn }) => standIn)) return;
      throw new TestError(`a scenario can inject ${f} only if one of the test's nemeses has that fault`);
    });
    this.#healedNs = undefined;
    return this.#request({ inject: text });
  }

  async #eventually<Result>(check: Work<Result>, givenOptions: unknown): Promise<Result> {
    const { test, signal, clockJumps } = this.#options;
    const callSite = new Error();
    checkFunction('eventually', check);
    const options = readEventuallyOptions(givenOptions);
    for (const [name] of options.unknown)
      this.#warnings.add(`eventually ignored the unknown option ${name}${at(callSite)}. Its only option is withinMs.`);
    this.#eventuallyNs ??= this.nowNs;
    this.#healedNs ??= this.nowNs;
    // TCP backs off for about as long as a fault lasted.
    const faultsMs = Math.max(test.spec.timeLimitMs, Math.round((this.#eventuallyNs - this.#preparedNs) / nsPerMs));
    const withinMs = options.withinMs ?? 2 * recoveryMsOf(test.system) + faultsMs;
    this.#holds.releaseAll('before eventually');
    if (this.#preparation === undefined) {
      await this.#request('heal');
      this.#options.holds.endSchedule('before the heal');
    }
    try {
      const result = await retry(check, withinMs + clockJumps.aheadMsMax, this.#requests, signal);
      if (result === false) {
        this.#warnings.add(
          `The check of eventually returned false${at(callSite)}, but only a check that throws is retried or fails: use an assertion.`,
        );
      }
      return result;
    } catch (error) {
      if (!(error instanceof StillFailing)) throw error;
      const ignored = ignoredLimitOf(options, withinMs);
      const failure =
        ignored === undefined
          ? error
          : new TestError(`eventually has no option ${ignored}, and gave up at its default limit: use withinMs`);
      this.#expired = Object.assign(failure, { stack: callSite.stack });
      throw failure;
    }
  }
}

function checkFunction(name: string, argument: unknown): void {
  if (typeof argument !== 'function') throw new TestError(`${name} needs a function, as in ${name}(() => fetch(…))`);
}

/** Returns ` at FILE:LINE`, or nothing if the error has no line in the user's files. */
function at(error: unknown): string {
  const location = locationOf(error);
  return location === undefined ? '' : ` at ${location}`;
}
