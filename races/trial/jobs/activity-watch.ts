/**
 * Records the background work that follows one request. Work that starts at the same time is made to take turns, so that its
 * statements can be distinguished.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { withoutWritesTo } from '../../../application/statements/access.ts';
import { getOrInsert } from '../../../checkers/group-by.ts';
import type { ProgramStep } from '../../../harness/recording/program-steps.ts';
import { descriptorOf, isSqlProtocol } from '../../../harness/systems/databases.ts';
import { type Activity, type Burst, type EnqueuedTask, jobMsMax, mayBeginJob } from '../../model/jobs.ts';
import type { Background, Statement } from '../../model/trial.ts';
import type { Change } from '../../serial/outcome.ts';
import type { DataWatch } from '../data/data-watch.ts';
import type { TrialSetting } from '../setting.ts';
import {
  followUpMs,
  roundTripMsMax,
  type SeenStatement,
  StatementWatch,
  settling,
  untilQuiet,
} from '../statement-watch.ts';
import { Timeline } from '../timeline.ts';
import { LateTimers } from './late-timers.ts';
import { daySteps, stopsOf } from './regular-stops.ts';
import { runCommand } from './run-command.ts';
import { TimeSkips } from './time-skips.ts';

/** A request's statements are delayed by this, so that one which it does not await is still pending at its reply. */
const statementDelayMs = 10;
const delayedStatementsMax = 200;
/** The time in which work that has started together sends its first statements. */
const gatheringMs = roundTripMsMax / 2;
const burstMsMax = 5000;
/** A stop is extended by this after a new statement or a write, because a job may wait for something else. */
const newWorkMs = 2500;
/** Beyond this, work that never ends no longer extends the stops. */
const statementsMax = 20_000;

/** The idle watch is this short if the application sends more than 100 statements a second. It then gets only some stops. */
const busyWatchMsMax = 10_000;
const busyStride = 8;

interface OpenBurst extends Pick<Burst, 'node' | 'command' | 'stop' | 'arrivedMs' | 'skip'> {
  readonly seen: SeenStatement[];
  readonly polls: readonly SeenStatement[];
  readonly inboxes: string[];
  startMs: number;
  endMs: number;
}

const hasResult = ({ rows, result, response }: ProgramStep): boolean =>
  rows === undefined ? result?.affectedRows !== 0 && response !== undefined : rows.count > 0;

/** An empty poll may have come between a job's last statement and its mail. */
function withMailOfWork(bursts: readonly Burst[], { sites }: Background): readonly Burst[] {
  const isWork = ({ hasResults, statements }: Burst): boolean =>
    hasResults || statements.some(({ site }) => !sites.includes(site));
  const inboxes = bursts.map((): string[] => []);
  let sender = -1;
  for (const [index, burst] of bursts.entries()) {
    if (isWork(burst)) sender = index;
    inboxes[sender]?.push(...burst.inboxes);
  }
  return bursts.map((burst, index) => ({ ...burst, inboxes: inboxes[index]! }));
}

export class ActivityWatch {
  readonly #setting: TrialSetting;
  readonly #background: Background;
  readonly #data: DataWatch;
  readonly #watch: StatementWatch;
  readonly #skips: TimeSkips;
  readonly #lateTimers = new LateTimers();
  readonly #bursts: OpenBurst[] = [];
  readonly #waiting: OpenBurst[] = [];
  readonly #tasks: EnqueuedTask[] = [];
  readonly #failedCommands: Record<string, string> = {};
  /** By role and site. */
  readonly #counts = new Map<string, number>();
  readonly #mailCounts = new Map<string, number>();
  /** Each node's polls of a queue since its latest burst. */
  readonly #polls = new Map<string, SeenStatement[]>();
  #polledMs = 0;
  #timeline: Timeline | undefined;
  #running: OpenBurst | undefined;
  #command: { readonly name: string; readonly node: string } | undefined;
  #isTakingTurns = false;
  /** Whether the data after the request is known, so that jobs may change it. */
  #isMarked = false;
  #stop = 0;
  #sentMs = 0;
  #repliedMs = Infinity;
  #workedMs = 0;
  #newSiteMs = -Infinity;

  constructor(setting: TrialSetting, background: Background, data: DataWatch) {
    this.#setting = setting;
    this.#background = background;
    this.#data = data;
    this.#watch = new StatementWatch(setting);
    this.#skips = new TimeSkips(setting, background);
    this.#watch.listener = { arrived: (seen) => this.#arrived(seen) };
  }

  /** @param watchMs The time for which the application runs before any time is skipped. */
  async run(
    send: () => Promise<unknown>,
    watchMs: number,
  ): Promise<{ activity: Activity; changes: readonly Change[] }> {
    await this.#watch.start();
    await untilQuiet(() => this.#workedMs, this.#background.pollMs + settling.quietMs, jobMsMax);
    this.#watch.statements.length = 0;
    this.#timeline = new Timeline();
    const endTrace = this.#setting.scope.beginTrace!();
    this.#sentMs = performance.now();
    await send();
    this.#repliedMs = performance.now();
    await this.#data.mark();
    this.#isMarked = true;
    this.#noteMail();
    const stops = stopsOf(daySteps, Date.now() + this.#background.watchedMs);
    await sleep(watchMs);
    const early = await this.#endPeriod();
    await this.#data.mark();
    const isBusy = this.#background.watchedMs < busyWatchMsMax;
    await this.#skips.walk({
      stops: stops.filter((_, index) => !isBusy || (stops.length - 1 - index) % busyStride === 0),
      beforeStop: (timers) => {
        this.#stop++;
        this.#lateTimers.note(timers, Date.now());
      },
      atStop: () => this.#awaitQuiet(),
    });
    await this.#skips.awaitDroppedPolls();
    const changes = [...early, ...(await this.#endPeriod())];
    // A statement that is in flight would not match the trace.
    const thaw = this.#setting.scope.freeze!(this.#setting.nodes.flatMap(({ node, url }) => (url ? [] : node)));
    await sleep(followUpMs.limit);
    const activity = this.#activityOf(this.#timeline.recordedIn(endTrace()));
    this.#timeline = undefined;
    thaw();
    return { activity, changes };
  }

  async #endPeriod(): Promise<readonly Change[]> {
    await this.#awaitQuiet();
    for (const name of Object.keys(this.#setting.system.cron ?? {})) {
      const { node, ended } = runCommand(this.#setting, name, 0);
      this.#command = { name, node };
      const failure = await ended;
      if (failure !== undefined) this.#failedCommands[name] = failure;
      await this.#awaitQuiet();
    }
    this.#noteMail();
    return this.#data.changes();
  }

  /** Polls do not extend a stop, because a fast poller never pauses. One that is in progress may finish. */
  async #awaitQuiet(): Promise<void> {
    await untilQuiet(() => Math.max(this.#workedMs, this.#newSiteMs + newWorkMs), settling.quietMs, jobMsMax);
    const endMs = performance.now() + followUpMs.limit;
    while (this.#isTakingTurns && performance.now() < endMs) await sleep(gatheringMs);
  }

  #arrived(seen: SeenStatement): boolean {
    const { statement } = seen;
    const { queue, site, from, isFromWorker } = statement;
    const isNew = mayBeginJob(statement) && !this.#background.sites.includes(site);
    this.#skips.note(seen);
    const mayPause = this.#stop === 0 || statement.protocol === 'http' || statement.writes.length > 0;
    if (isNew && this.#watch.statements.length < statementsMax)
      this.#workedMs = Math.max(this.#workedMs, performance.now() + (mayPause ? newWorkMs : 0));
    if (this.#timeline === undefined) return false;
    this.#timeline.arrived(seen, undefined);
    if (queue?.task !== undefined)
      this.#tasks.push({ name: queue.task, library: queue.library, atMs: performance.now(), stop: this.#stop });
    else if (queue !== undefined) return this.#takeBookkeeping(seen);

    const key = `${this.#watch.roleOf(from)} ${site}`;
    const skip = this.#counts.get(key) ?? 0;
    this.#counts.set(key, skip + 1);
    if (isNew && skip === 0) this.#newSiteMs = performance.now();
    if (isFromWorker || this.#hasReplied) return this.#take(seen, skip);
    if (this.#watch.statements.length > delayedStatementsMax) return false;
    setTimeout(() => {
      if (!this.#hasReplied || !this.#take(seen, skip)) this.#watch.finish(seen, 'pass');
    }, statementDelayMs);
    return true;
  }

  get #hasReplied(): boolean {
    return this.#repliedMs !== Infinity;
  }

  /** Spreads the polls of a queue, so that each task has its own burst. Returns true if the statement has to wait. */
  #takeBookkeeping(seen: SeenStatement): boolean {
    const { from, site, protocol, ends } = seen.statement;
    if (!this.#background.sites.includes(site) || ends !== undefined) return false;
    if (!isSqlProtocol(protocol) || this.#tasks.length === 0) return false;
    const nowMs = performance.now();
    const mayFetch = nowMs < this.#tasks.at(-1)!.atMs + this.#background.pollMs + burstMsMax;
    if (mayFetch && (this.#isTakingTurns || nowMs < this.#polledMs + followUpMs.quiet)) {
      setTimeout(() => this.#takeBookkeeping(seen) || this.#watch.finish(seen, 'pass'), gatheringMs);
      return true;
    }
    this.#polledMs = nowMs;
    getOrInsert(this.#polls, from, () => []).push(seen);
    return false;
  }

  /** Returns true if the statement has to wait for its turn. */
  #take(seen: SeenStatement, skip: number): boolean {
    const { from: node } = seen.statement;
    const nowMs = performance.now();
    if (this.#running?.node === node && !this.#isNextPoll(seen.statement, this.#running)) {
      this.#running.seen.push(seen);
      // Every poll may send the same BEGIN as the job.
      if (mayBeginJob(seen.statement) || !this.#background.sites.includes(seen.statement.site))
        this.#running.endMs = nowMs;
      return false;
    }
    if (!mayBeginJob(seen.statement)) return false;
    const command = this.#command?.node === node ? this.#command.name : undefined;
    const times = { arrivedMs: nowMs, startMs: nowMs, endMs: nowMs };
    this.#waiting.push({
      node,
      command,
      stop: this.#stop,
      skip,
      seen: [seen],
      polls: this.#polls.get(node)?.splice(0) ?? [],
      inboxes: [],
      ...times,
    });
    if (!this.#isTakingTurns) void this.#takeTurns();
    return true;
  }

  #isNextPoll({ site, transaction }: Statement, { seen, endMs }: OpenBurst): boolean {
    const isInTransaction = transaction !== undefined && transaction === seen[0]!.statement.transaction;
    const hasPaused = performance.now() - endMs > followUpMs.quiet;
    return hasPaused && !isInTransaction && site === seen[0]!.statement.site && this.#background.sites.includes(site);
  }

  async #takeTurns(): Promise<void> {
    this.#isTakingTurns = true;
    // The request may be waiting for the job.
    do await sleep(gatheringMs);
    while (!this.#isMarked && performance.now() < this.#sentMs + burstMsMax);
    while (this.#waiting.length > 0) {
      // A command that waits on a shared connection would stop the other work in its middle.
      const blocking = this.#waiting.findIndex(
        ({ seen }) => descriptorOf(seen[0]!.statement.protocol)?.sharesConnections,
      );
      const burst = this.#waiting.splice(Math.max(0, blocking), 1)[0]!;
      this.#noteMail();
      this.#bursts.push(burst);
      this.#running = burst;
      burst.startMs = performance.now();
      burst.endMs = burst.startMs;
      this.#watch.finish(burst.seen[0]!, 'pass');
      await untilQuiet(() => burst.endMs, roundTripMsMax, burstMsMax);
      this.#running = undefined;
    }
    this.#isTakingTurns = false;
  }

  /** SMTP has no gate, so a mail counts for the latest burst. */
  #noteMail(): void {
    for (const { node, role = node, standIn } of this.#setting.nodes) {
      const count = standIn?.mail.length ?? 0;
      if (count > (this.#mailCounts.get(node) ?? count)) this.#bursts.at(-1)?.inboxes.push(role);
      this.#mailCounts.set(node, count);
    }
  }

  #activityOf(recorded: ReadonlyMap<SeenStatement, ProgramStep>): Activity {
    const effectiveTransactions = new Set<number | undefined>();
    const hasEffect = (seen: SeenStatement): boolean => {
      const { verb, transaction, protocol, site } = seen.statement;
      const { result, rows } = recorded.get(seen) ?? {};
      if (verb === 'commit') return effectiveTransactions.has(transaction);
      const isPoll = this.#background.sites.includes(site);
      if (result === undefined) return protocol === 'http' || !isPoll;
      // PostgreSQL does not count the writes inside WITH.
      return result.error === undefined && (result.affectedRows ?? (isPoll ? rows?.count : undefined)) !== 0;
    };
    const statementOf = (seen: SeenStatement): Statement => {
      const statement = { ...seen.statement, isFromWorker: false, isAfterReply: false };
      if (statement.writes.length === 0 || !hasEffect(seen)) return withoutWritesTo(statement, statement.writes);
      effectiveTransactions.add(statement.transaction);
      return statement;
    };
    const tasksIn = (polls: readonly SeenStatement[]): readonly string[] => {
      const values = polls.flatMap((poll) => recorded.get(poll)?.rows?.values.flat() ?? []);
      return [...new Set(this.#tasks.map(({ name }) => name))].filter((name) => values.includes(name));
    };
    const bursts = this.#bursts.map(({ seen, polls, ...burst }) => ({
      ...burst,
      fetched: tasksIn(polls),
      role: burst.command === undefined ? this.#watch.roleOf(burst.node) : '',
      arrivedMs: burst.arrivedMs - this.#repliedMs,
      startMs: burst.startMs - this.#repliedMs,
      endMs: burst.endMs - this.#repliedMs,
      connections: [...new Set(seen.map(({ gated }) => gated.connection))],
      statements: seen.map(statementOf),
      hasResults: seen.some(
        (each) => mayBeginJob(each.statement) && recorded.has(each) && hasResult(recorded.get(each)!),
      ),
    }));
    return {
      bursts: withMailOfWork(bursts, this.#background),
      tasks: this.#tasks.map((task) => ({ ...task, atMs: task.atMs - this.#repliedMs })),
      libraries: [...new Set(this.#watch.statements.flatMap(({ queue }) => queue?.library ?? []))],
      roles: [...new Set(this.#watch.statements.map(({ from }) => this.#watch.roleOf(from)))],
      queues: this.#setting.queues.installations,
      skippedTimers: this.#lateTimers.summary,
      failedCommands: this.#failedCommands,
    };
  }
}
