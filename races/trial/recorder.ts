/** Records a test's requests with what each reads and writes, and then what the application does by itself. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { HttpResponse } from '../../application/http/http-messages.ts';
import { resourcesOf } from '../../application/statements/access.ts';
import { Application, decompressed } from '../../runtime/user-tests/application.ts';
import type { RequestHandler } from '../../runtime/user-tests/test-proxy.ts';
import { deviationFromTest, missingWrites } from '../model/harvest/deviation.ts';
import type { HarvestedRequest, ReadingRequest } from '../model/harvest/harvest.ts';
import { hasWorkerRole } from '../model/harvest/workers.ts';
import { mayBeginJob } from '../model/jobs.ts';
import { lookupsOf } from '../model/lookups.ts';
import type {
  RecordedRequest,
  Recording,
  RequestOrigin,
  SequenceValues,
  Statement,
  TrialReport,
} from '../model/trial.ts';
import { valuesOf } from '../model/values.ts';
import type { RunContext } from '../serial/outcome.ts';
import type { DataWatch } from './data/data-watch.ts';
import { exclusionOf } from './exclusion.ts';
import { forward } from './forward.ts';
import { pollMsMax, watchIdle } from './idle-watch.ts';
import { ReplayWatch } from './replay-watch.ts';
import { deletesAllData, truncates } from './resets.ts';
import { advancedSequences } from './sequence-moves.ts';
import type { TrialSetting } from './setting.ts';
import type { ExpectedRequest } from './sources/sender.ts';
import { followUpMs, StatementWatch, untilQuiet } from './statement-watch.ts';
import { withStoredReads } from './stored-reads.ts';
import { StartCheck } from './trial-start.ts';
import { UncomparedDataWatch } from './uncompared-data.ts';
import { UserTest } from './user-test.ts';

const requestsMax = 20_000;
const restartsMax = 20;

const workerCheckMs = 500;

/** A task is taken to have ended after this time without a write or a new statement. */
const taskQuietMs = 1000;

const keptBodyBytesMax = 16 * 1024;

const noEffects = { changes: [], sequences: {} };

const hasWrite = (statements: readonly Statement[]): boolean => statements.some(({ writes }) => writes.length > 0);

const tasksOf = (statements: readonly Statement[]): readonly string[] => [
  ...new Set(statements.flatMap(({ queue, isFromWorker }) => (isFromWorker ? [] : (queue?.task ?? [])))),
];

export class Recorder {
  readonly #setting: TrialSetting;
  readonly #data: DataWatch;
  readonly #application: Application;
  readonly #watch: StatementWatch;
  readonly #hasWorkers: boolean;
  readonly #start = new StartCheck();
  readonly #strayWork = new Map<string, Statement>();
  #requests: RecordedRequest[] = [];
  #directStatements = 0;
  #restarts = 0;
  #hasReset = false;
  /** The next request as its suite has seen it, if it is harvested. */
  #expected: ExpectedRequest | undefined;
  #readers: readonly ReadingRequest[] = [];
  /** Undefined if the data may have changed since it was marked. */
  #markedSequences: SequenceValues | undefined;

  constructor(setting: TrialSetting, data: DataWatch) {
    this.#setting = setting;
    this.#data = data;
    this.#application = new Application(setting.system, setting.nodes, setting.credentials);
    this.#hasWorkers = hasWorkerRole(setting.test, setting.system);
    this.#watch = new StatementWatch(setting);
    this.#watch.listener = { sentByTest: (statement) => this.#noteDirect(statement) };
  }

  async run(): Promise<TrialReport> {
    await this.#watch.start();
    const outside = this.#setting.trial.watchesIdle ? new UncomparedDataWatch(this.#setting) : undefined;
    const test = new UserTest(this.#setting, this.#record);
    const failure = await test.run({
      reset: () => (this.#hasReset = true),
      expect: (request) => (this.#expected = request),
      latest: () => this.#requests.at(-1),
      withdraw: (some) => (this.#requests = this.#requests.filter((each) => !some.includes(each))),
      offer: (readers) => (this.#readers = readers),
    });
    const watchesIdle = this.#setting.trial.watchesIdle && this.#requests.length > 0;
    const recording = {
      streams: [...test.streams],
      sourceGaps: test.gaps.all,
      requests: await withStoredReads(this.#requests, this.#data, (statement) => this.#watch.sqlOf(statement)?.sql),
      readers: this.#readers,
      idColumns: this.#data.idColumns,
      omitted: (await this.#data.omitted()).map(({ name, reason }) => `${name} (${reason.replace('-', ' ')})`),
      directStatements: this.#directStatements,
      backendRoles: this.#watch.calls.backends.map((node) => this.#watch.roleOf(node)),
      unreadableLinks: this.#setting.holds.unreadableLinks,
      uncompared: outside?.conclude(this.#requests.flatMap(({ statements }) => statements)) ?? [],
      ...(watchesIdle && { idle: await this.#watchIdle() }),
    };
    return { failure, recording };
  }

  get #context(): RunContext {
    return { startMs: this.#start.wallMs, endMs: Date.now(), delayMs: 0, issued: [] };
  }

  #noteDirect({ empties, writes }: Statement): void {
    this.#directStatements++;
    this.#hasReset ||= empties !== undefined;
    if (writes.length > 0) this.#markedSequences = undefined;
  }

  /** The test gets its reply last, so that nothing that it does next counts as an effect of the request. */
  readonly #record: RequestHandler = async (request, position, client) => {
    if (this.#requests.length === requestsMax)
      throw new Error(`the test sends more than ${requestsMax} requests, which is the limit`);
    const [watch, followsReset, expected] = [this.#watch, this.#hasReset, this.#expected];
    this.#hasReset = false;
    let sequences = this.#markedSequences;
    if (sequences === undefined || followsReset || hasWrite(watch.statements)) {
      await this.#data.mark();
      sequences = await this.#data.readSequences();
      this.#markedSequences = sequences;
    }
    this.#noteStrayWork(watch.statements.splice(0));
    const isPredictable = expected !== undefined && (expected.derivation === undefined || followsReset);
    const replay = isPredictable ? new ReplayWatch(this.#setting, this.#application.nodeFor(request).node) : undefined;
    const startMs = performance.now();
    const result = await watch.beforeWorkers(() => watch.during(0, () => forward(request, client, this.#application)));
    const response = result === 'open' ? undefined : result;
    const durationMs = performance.now() - startMs;
    await untilQuiet(() => watch.progressMs, followUpMs.quiet, followUpMs.limit);
    if (this.#hasWorkers && expected !== undefined && expected.status === response?.status)
      await this.#awaitWorkers(expected);
    const statements = watch.statements.splice(0);
    this.#noteStrayWork(statements);
    const mayWrite = hasWrite(statements) || position[1] === 0;
    const effects = mayWrite && !truncates(statements) ? await this.#effects(sequences) : noEffects;
    const isReset = truncates(statements) || deletesAllData(request, statements, effects.changes);
    this.#hasReset ||= isReset;
    const { body, ...reply } = this.#application.replyOf(request, response);
    const origin = expected && this.#originOf(expected, replay, response, statements);
    const exclusion = exclusionOf({ origin, isReset, isOpen: result === 'open' });
    const isKept = mayWrite && response !== undefined && response.body.length <= keptBodyBytesMax;
    this.#requests.push({
      position,
      request,
      origin,
      reply: isKept && body !== undefined ? { ...reply, body } : reply,
      ...(isKept && { response }),
      values: valuesOf(request, response && decompressed(response)),
      lookups: lookupsOf(
        request,
        statements.map((each) => ({ ...each, decoded: watch.sqlOf(each) })),
      ),
      context: this.#context,
      durationMs,
      followsReset,
      ...(exclusion === undefined ? { statements, ...effects } : { exclusion, statements: [], ...noEffects }),
    });
    if (expected !== undefined && result === undefined) await this.#restart(this.#application.nodeFor(request).node);
    if (result !== 'open') client.respond(response);
  };

  #noteStrayWork(statements: readonly Statement[]): void {
    for (const each of statements) if (each.isAfterReply || each.isFromWorker) this.#strayWork.set(each.site, each);
  }

  /** @param replay Undefined if the request need not behave as in its test. */
  #originOf(
    expected: ExpectedRequest,
    replay: ReplayWatch | undefined,
    response: HttpResponse | undefined,
    statements: readonly Statement[],
  ): RequestOrigin {
    const { test, route, derivation, isAtOwnTime } = expected;
    const origin = { test, route, derivation, ...(isAtOwnTime && { isAtOwnTime }) };
    const actual = { status: response?.status, writes: resourcesOf(statements).writes, tasks: tasksOf(statements) };
    const deviation = deviationFromTest(expected, actual, this.#hasWorkers);
    if (replay === undefined || deviation === undefined) return origin;
    return { ...origin, deviation, evidence: replay.evidenceOf(expected, response) };
  }

  /**
   * A suite that runs its tasks inline has seen writes that the target's worker makes later. The task must also end before the
   * next case replaces its data.
   */
  async #awaitWorkers(expected: HarvestedRequest): Promise<void> {
    const { statements } = this.#watch;
    const isComplete = (some: readonly Statement[]): boolean =>
      missingWrites(expected, resourcesOf(some).writes).length === 0;
    const own = statements.filter(({ isFromWorker }) => !isFromWorker);
    if (isComplete(own) && tasksOf(own).length === 0) return;

    const work = (): readonly Statement[] => statements.filter((each) => each.isFromWorker && mayBeginJob(each));
    for (let waitedMs = 0; waitedMs < pollMsMax; waitedMs += workerCheckMs) {
      if (work().length > 0 && isComplete(statements)) break;
      await sleep(workerCheckMs);
    }
    for (let waitedMs = 0; waitedMs < pollMsMax; waitedMs += taskQuietMs) {
      const earlierCount = work().length;
      const { progressMs } = this.#watch;
      await sleep(taskQuietMs);
      if (this.#watch.progressMs === progressMs && !hasWrite(work().slice(earlierCount))) break;
    }
  }

  /** A harvested request may end or block a server that lacks its test's mocks. The other cases do not depend on it. */
  async #restart(node: string): Promise<void> {
    if (this.#restarts++ >= restartsMax) return;
    await this.#setting.context.inject(`kill ${node}`);
    await this.#setting.context.inject(`start ${node}`);
  }

  async #effects(before: SequenceValues): Promise<Pick<RecordedRequest, 'changes' | 'sequences'>> {
    this.#markedSequences = undefined;
    return {
      changes: await this.#data.changes(),
      sequences: advancedSequences(before, await this.#data.readSequences()),
    };
  }

  async #watchIdle(): Promise<NonNullable<Recording['idle']>> {
    const idle = await watchIdle(this.#setting, this.#watch, this.#data, this.#strayWork.size > 0);
    this.#noteStrayWork(this.#watch.statements);
    return { ...idle, strayWork: [...this.#strayWork.values()] };
  }
}
