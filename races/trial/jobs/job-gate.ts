/**
 * Keeps the jobs of an experiment at their first statements, and decides which later statements are theirs. Further runs of
 * the same code wait until the script has ended, and then take turns, so that they do not race by chance.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { type AwaitedJob, jobMsMax, mayBeginJob } from '../../model/jobs.ts';
import { roundTripMsMax, type SeenStatement, type StatementWatch, untilQuiet } from '../statement-watch.ts';

/** A job that has not come to its usual end may be opening a connection, which no gate sees. */
const connectingMs = 500;
/** A job that has rolled back its writes may begin again within this time. */
const retryMsMax = 1000;

/** One job of the script. */
export class JobRun {
  readonly job: AwaitedJob;
  readonly index: number;
  /** A job is `quiet` once it seems to have ended, although it may be waiting for a lock. */
  state: 'unexpected' | 'expected' | 'ready' | 'running' | 'held' | 'quiet' | 'ended' = 'unexpected';
  /** Known from `ready` on, and for a command from its start. */
  node: string | undefined;
  first: SeenStatement | undefined;
  last: SeenStatement | undefined;
  activeMs = 0;
  hasSentLast = false;
  /** Whether its latest transaction has tried to write, and the time at which that was rolled back. */
  hasWritten = false;
  failedMs = -Infinity;
  /** The number of statements with the site of its entry that must pass before it, and that it may still send itself. */
  skip: number;
  entriesLeft: number;

  constructor(job: AwaitedJob, index: number) {
    this.job = job;
    this.index = index;
    this.skip = job.entry.skip;
    this.entriesLeft = job.entryCount - 1;
  }

  get quietMs(): number {
    return 2 * roundTripMsMax + 1.5 * this.job.gapMs;
  }

  get mayRetry(): boolean {
    return performance.now() < this.failedMs + retryMsMax;
  }

  /** A rollback after a commit that has failed is outside any transaction, so the connection identifies it. */
  noteRollback({ statement: { verb, from }, gated }: SeenStatement): void {
    if (
      verb !== 'rollback' ||
      !this.hasWritten ||
      from !== this.node ||
      gated.connection !== this.last?.gated.connection
    )
      return;
    this.failedMs = performance.now();
    this.hasSentLast = false;
  }

  resume(): void {
    this.state = 'running';
    this.activeMs = performance.now();
  }

  /** Resolves once it is not held, and has sent nothing for longer than it ever did in the recording. */
  async finished(): Promise<void> {
    const busyUntilMs = (): number => this.activeMs + (this.hasSentLast ? 0 : connectingMs);
    await untilQuiet(
      () => (this.state === 'held' ? performance.now() : Math.min(performance.now(), busyUntilMs())),
      this.quietMs,
      jobMsMax,
    );
    if (this.state === 'running') this.state = 'quiet';
  }
}

export class JobGate {
  readonly runs: readonly JobRun[];
  /** Whether the tasks that requests enqueue now may run, although they begin as a job of the script does. */
  admitsTasks = true;
  readonly #watch: StatementWatch;
  readonly #backgroundSites: ReadonlySet<string>;
  readonly #isServing: (node: string) => boolean;
  #kept: SeenStatement[] = [];
  #isOpen = false;
  #turns: Promise<void> | undefined;
  /** The node that has last started a further run, and the time of that run's latest statement. */
  #turn = { node: '', activeMs: -Infinity };

  /** @param isServing Whether a request is making progress on a node. */
  constructor(
    jobs: readonly AwaitedJob[],
    watch: StatementWatch,
    backgroundSites: ReadonlySet<string>,
    isServing: (node: string) => boolean,
  ) {
    this.runs = jobs.map((job, index) => new JobRun(job, index));
    this.#watch = watch;
    this.#backgroundSites = backgroundSites;
    this.#isServing = isServing;
  }

  /** Takes every statement, and admits it now or later. */
  receive(seen: SeenStatement): void {
    const { from, site } = seen.statement;
    // The node would claim the work that is meant for the other one.
    if (!this.#isOpen && this.runs.some(({ job, node }) => job.pollSite === site && node === from)) {
      this.#kept.push(seen);
      return;
    }
    for (const run of this.runs) run.noteRollback(seen);
    const begun = this.runs.filter((run) => this.#mayBegin(run, seen));
    const owner = this.#ownerOf(seen, begun);
    if (owner !== undefined) {
      if (begun.includes(owner) && owner.mayRetry) owner.failedMs = -Infinity;
      else if (begun.includes(owner)) owner.entriesLeft--;
      this.#admitFor(owner, seen);
    } else if (begun.length > 0) this.#receiveEntry(seen, begun);
    else {
      if (from === this.#turn.node && this.runs.some(({ job }) => job.sites.includes(site)))
        this.#turn.activeMs = performance.now();
      this.#watch.admit(seen);
    }
  }

  start(run: JobRun): void {
    run.resume();
    this.#admitFor(run, run.first!);
  }

  /** Lets the further runs start. Resolves once those that were waiting have had their turn. */
  async open(): Promise<void> {
    this.#isOpen = true;
    const backlogMs = (this.#kept.length + 1) * 2 * this.#quietMs;
    await Promise.race([this.#startTurns(), sleep(backlogMs)]);
  }

  close(): void {
    this.#isOpen = false;
  }

  /** Discards the statements of a node that has been killed. */
  discard(node: string): void {
    for (const seen of this.#kept) if (seen.statement.from === node) this.#watch.finish(seen, 'drop');
    this.#kept = this.#kept.filter(({ statement }) => statement.from !== node);
  }

  get #quietMs(): number {
    return Math.max(...this.runs.map(({ quietMs }) => quietMs)) - roundTripMsMax;
  }

  #admitFor(run: JobRun, seen: SeenStatement): void {
    const { transaction, writes } = seen.statement;
    run.hasWritten = writes.length > 0 || (run.hasWritten && transaction === run.last?.statement.transaction);
    run.last = seen;
    if (mayBeginJob(seen.statement)) run.hasSentLast = seen.statement.site === run.job.lastSite;
    run.activeMs = performance.now();
    this.#watch.admit(seen, run.index);
  }

  #mayBegin({ job, node, state }: JobRun, { statement: { site, from, queue } }: SeenStatement): boolean {
    if (site !== job.entry.site || queue !== undefined) return false;
    if (job.command !== undefined) return from === node && state === 'expected';
    const isCounted = state === 'expected' && !job.isPeriodic;
    return this.#watch.roleOf(from) === job.role && (isCounted || !job.isEntryShared || !this.#isServing(from));
  }

  #ownerOf({ statement, gated }: SeenStatement, begun: readonly JobRun[]): JobRun | undefined {
    const { from, site, queue, transaction } = statement;
    const started = this.runs.filter(({ node, state }) => node === from && (state === 'running' || state === 'quiet'));
    const inTransaction = started.find(
      ({ last }) => transaction !== undefined && last?.statement.transaction === transaction,
    );
    if (queue !== undefined && queue.task === undefined) return undefined;
    // Every poll may send the same BEGIN as the job.
    if (queue === undefined && !mayBeginJob(statement) && this.#backgroundSites.has(site)) return inTransaction;
    const mayOwn = (run: JobRun): boolean => {
      const isKnown = run.job.sites.includes(site);
      if (run.job.command !== undefined) return true;
      if (begun.includes(run)) return run.mayRetry || (run.state === 'running' && run.entriesLeft > 0);
      if (this.#isServing(from)) return run.state === 'running' && isKnown;
      return isKnown || (run.state === 'running' && begun.length === 0 && !this.#backgroundSites.has(site));
    };
    const candidates = started.filter(mayOwn);
    const running = candidates.filter(({ state }) => state === 'running');
    const likely = running.length > 0 ? running : candidates;
    return inTransaction ?? likely.find(({ last }) => last?.gated.connection === gated.connection) ?? likely[0];
  }

  #receiveEntry(seen: SeenStatement, begun: readonly JobRun[]): void {
    const { from } = seen.statement;
    const isOccupied = begun.some(({ job, node, first }) => job.isOnePerNode && node === from && first !== undefined);
    const expected = isOccupied ? [] : begun.filter(({ state }) => state === 'expected');
    // Every job counts the statement.
    const [due] = expected.filter((run) => run.skip-- <= 0);
    if (due !== undefined) {
      due.state = 'ready';
      due.node = from;
      due.first = seen;
    } else if (this.#mustWait(from, begun, isOccupied)) {
      if (!begun.some(({ job }) => job.isPerpetual)) this.#kept.push(seen);
      if (this.#isOpen) void this.#startTurns();
    } else this.#giveTurn(seen);
  }

  #mustWait(node: string, begun: readonly JobRun[], isOccupied: boolean): boolean {
    const reached = begun.filter(({ first }) => first !== undefined);
    if (reached.some(({ job }) => job.isPerpetual)) return true;
    if (!this.#isOpen) return isOccupied || reached.some(({ job }) => job.isPeriodic || !this.admitsTasks);
    const isOtherRunning = node !== this.#turn.node && performance.now() < this.#turn.activeMs + this.#quietMs;
    return this.#kept.length > 0 || isOtherRunning;
  }

  #giveTurn(seen: SeenStatement): void {
    const { from: node } = seen.statement;
    for (const run of this.runs) if (run.node === node && run.state === 'quiet') run.state = 'ended';
    this.#turn = { node, activeMs: performance.now() };
    this.#watch.admit(seen);
  }

  #startTurns(): Promise<void> {
    this.#turns ??= this.#takeTurns();
    return this.#turns;
  }

  async #takeTurns(): Promise<void> {
    do {
      await untilQuiet(() => this.#turn.activeMs, this.#quietMs, jobMsMax);
      const next = this.#isOpen ? this.#kept.shift() : undefined;
      if (next !== undefined) this.#giveTurn(next);
    } while (this.#isOpen && this.#kept.length > 0);
    this.#turns = undefined;
  }
}
