/** Observes the visits of programs to their I/O sites, for the search and for `io:` triggers. It must not change the run. */

import { controlsOf, type TransactionControl } from '../../../../application/statements/transaction-control.ts';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { type FileOperation, fileOperationsOf, type NodeStage } from '../../../../harness/recording/file-operations.ts';
import {
  type CallerTimeout,
  type IoSite,
  isOnTemporaryFile,
  isRead,
  type ObservedVisit,
  sitesOf,
} from '../../../../harness/recording/io-sites.ts';
import { isStackFrame, logKindOf } from '../../../../harness/recording/log-kinds.ts';
import type { ProgramStep } from '../../../../harness/recording/program-steps.ts';
import { type SiteNames, siteNamesOf } from '../../../../harness/recording/site-names.ts';
import { maskSecrets } from '../../../../harness/secrets/secrets.ts';
import { isFaultOp } from '../../../../harness/spec/fault.ts';
import type { Op } from '../../../../history/op.ts';
import { nsPerMs } from '../../../../history/time-units.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import { pendingTimeoutsOf } from '../../nodejs/private/timers.ts';
import { Program } from '../../nodejs/programs/program.ts';

export type OpenVisit = { -readonly [Field in keyof ObservedVisit]: ObservedVisit[Field] };

const recordedVisitsMax = 200_000;
const logKindsMax = 1000;
/** A shorter timer only yields to other work. */
const timerMsMin = 10;
/** A timeout may begin this long before its request, which may have had to wait for a connection. */
const timeoutLeadMs = 50;

const emptyResponse = /^(?:no rows|204|(?:200|UPDATE|DELETE|INSERT)?(?:nil|null|[0 [\]])+)$/;

/** A fault matters as much after Redis's WATCH as inside a transaction. */
function actionsOf({ decoded }: ProgramStep): readonly TransactionControl['action'][] {
  const command = decoded && 'command' in decoded && decoded.command.toLowerCase();
  if (command === 'watch') return ['begin'];
  return command === 'unwatch' ? ['rollback'] : controlsOf(decoded).map(({ action }) => action);
}

interface Connection {
  isInTransaction: boolean;
  /** The site of its latest write. */
  lastWrite?: string | undefined;
  /** The wait that its latest response began, and the time of the event in which that response was read. */
  wait?: { readonly visit: OpenVisit; readonly eventNs: number } | undefined;
}

/** The kinds of line that an incarnation has logged, and the latest new one since its last file operation. */
const loggedKindsOf = (): { readonly all: Set<string>; latest?: string | undefined } => ({ all: new Set() });

function takeNewLogKind(program: Incarnation): string | undefined {
  const kinds = program.stateOf(loggedKindsOf);
  const { latest } = kinds;
  kinds.latest = undefined;
  return latest;
}

export interface SiteWatcherOptions {
  readonly nodeIds: readonly string[];
  /** The nodes that have sites. */
  readonly watchedIds: readonly string[];
  readonly standInIds: readonly string[];
  /** Whether the file operations of each incarnation are a variant, so that those of a recovery are kept too. They also get `afterLog`. */
  readonly separatesIncarnations: boolean;
  /** Whether the visits are kept for `sitesBetween`. */
  readonly records: boolean;
  onVisit(program: Incarnation, visit: OpenVisit): void;
}

export class SiteWatcher {
  readonly #options: SiteWatcherOptions;
  readonly #visits: OpenVisit[] = [];
  readonly #requests = new WeakMap<ProgramStep, OpenVisit>();
  readonly #connections = new Map<number | undefined, Connection>();
  /** For each node that a fault has started, how often, and whether it has yet to serve an op. */
  readonly #restarts = new Map<string, Pick<NodeStage, 'restarts' | 'isInStart'>>();
  readonly #counts = { servedOps: 0, faults: 0 };

  constructor(options: SiteWatcherOptions) {
    this.#options = options;
  }

  /** Returns the sites that were visited in a period, with times since its start. */
  sitesBetween(fromNs: number, toNs: number): readonly IoSite[] {
    const visits = this.#visits.filter(({ atNs }) => atNs >= fromNs && atNs <= toNs);
    return sitesOf(visits.map((visit) => ({ ...visit, atNs: visit.atNs - fromNs })));
  }

  get fileOperations(): readonly FileOperation[] {
    return fileOperationsOf(this.#visits);
  }

  recorded(op: Op): void {
    if (isFaultOp(op)) {
      // A fault is recorded when it begins, and again when it is complete.
      const hasBegun = this.#counts.faults++ % 2 === 0;
      for (const node of hasBegun && op.value.f === 'start' ? op.value.nodes : [])
        this.#restarts.set(node, { restarts: (this.#restarts.get(node)?.restarts ?? 0) + 1, isInStart: true });
    } else if (op.type === 'ok' && op.node !== undefined) {
      this.#counts.servedOps++;
      const state = this.#restarts.get(op.node);
      if (state?.isInStart) this.#restarts.set(op.node, { ...state, isInStart: false });
    }
  }

  #stageOf({ machine, world }: Incarnation): NodeStage {
    const eventNs = world.now - world.historyStartNs;
    return { eventNs, restarts: 0, isInStart: false, ...this.#restarts.get(machine.id), ...this.#counts };
  }

  stepped(step: ProgramStep, program: Incarnation): void {
    const { kind, from, to, sentNs } = step;
    if (kind === 'log' || kind === 'message' || !this.#isWatched(from, to)) return;
    const names = siteNamesOf(step);
    if (names[0] === '') return;
    const visit: OpenVisit = { names, kind: 'step', from, to, atNs: sentNs };
    if (this.#options.standInIds.includes(to ?? '')) visit.isToStandIn = true;
    if (kind === 'file' && this.#options.separatesIncarnations) {
      visit.variant = `${from} ${program.machine.starts}`;
      visit.stage = this.#stageOf(program);
      visit.isFailure = step.response !== undefined;
      if (!isOnTemporaryFile(names[0])) visit.afterLog = takeNewLogKind(program);
    }
    if (kind === 'request') this.#requested(step, program, visit);
    this.#add(program, visit);
  }

  logged(program: Incarnation, line: string): void {
    const { records, separatesIncarnations } = this.#options;
    if (!records || !separatesIncarnations || isStackFrame(line)) return;
    const kinds = program.stateOf(loggedKindsOf);
    const kind = logKindOf(maskSecrets(line));
    if (kinds.all.has(kind) || kinds.all.size >= logKindsMax) return;
    kinds.all.add(kind);
    kinds.latest = kind;
  }

  /** Called when a program is about to read the response to a request. */
  responded(step: ProgramStep, program: Incarnation, atNs: number): void {
    const { from, to, sentNs, response } = step;
    const request = this.#requests.get(step);
    if (request === undefined || response === undefined) return;
    request.responseNs = response.sentNs - sentNs;
    if (emptyResponse.test(response.text)) request.variant ??= 'empty';
    const connection = this.#connectionOf(step);
    if (!connection.isInTransaction) return;
    const names: SiteNames = [`after ${request.names[0]}`, `after ${request.names[1]}`];
    const visit: OpenVisit = { names, kind: 'in-transaction', from, to, atNs, isRedundant: true };
    connection.wait = { visit, eventNs: program.world.now };
    this.#add(program, visit);
  }

  connecting(program: Incarnation, to: string, atNs: number): void {
    const from = program.machine.id;
    if (!this.#isWatched(from, to)) return;
    const visit: OpenVisit = { names: [`connect to ${to}`], kind: 'connect', from, to, atNs, responseNs: 0 };
    this.#findTimeouts(program, visit);
    this.#add(program, visit);
  }

  /** Timers of about the same length count as one site, because retries often add a random delay. */
  timerFired({ machine }: Incarnation, delayMs: number, atNs: number): void {
    if (delayMs < timerMsMin) return;
    this.#record({ names: [`timer 2^${Math.round(Math.log2(delayMs))}`], kind: 'timer', from: machine.id, atNs });
  }

  /** Faults apply only to nodes, and to the links between them. */
  #isWatched(from: string, to: string | undefined): boolean {
    const { nodeIds, watchedIds } = this.#options;
    return watchedIds.includes(from) && (to === undefined || (to !== from && nodeIds.includes(to)));
  }

  #connectionOf({ connection }: ProgramStep): Connection {
    return getOrInsert(this.#connections, connection, () => ({ isInTransaction: false }));
  }

  #requested(step: ProgramStep, program: Incarnation, visit: OpenVisit): void {
    const [name] = visit.names;
    const connection = this.#connectionOf(step);
    const { wait } = connection;
    if (wait !== undefined) wait.visit.isRedundant = wait.eventNs === program.world.now;
    connection.wait = undefined;
    const actions = actionsOf(step);
    for (const action of actions) {
      connection.isInTransaction = action === 'begin';
      if (action === 'begin') connection.lastWrite = undefined;
      // All transactions end with the same statement, so only their writes distinguish them.
      else if (connection.lastWrite !== undefined) visit.variant = connection.lastWrite;
    }
    if (actions.length === 0 && !isRead(name)) connection.lastWrite = name;
    this.#requests.set(step, visit);
    this.#findTimeouts(program, visit);
  }

  /** Waits for the end of the program's event, because it may set its timer after it has sent the request. */
  #findTimeouts(program: Incarnation, visit: OpenVisit): void {
    if (!this.#options.records || !(program instanceof Program)) return;
    program.world.at(program.now, undefined, () => {
      visit.timeouts = program.isAlive ? recentTimeoutsOf(program) : [];
    });
  }

  #add(program: Incarnation, visit: OpenVisit): void {
    this.#record(visit);
    this.#options.onVisit(program, visit);
  }

  #record(visit: OpenVisit): void {
    if (this.#options.records && this.#visits.length < recordedVisitsMax) this.#visits.push(visit);
  }
}

/** Returns the newest timer of each length that has only just been set, the shortest first. */
function recentTimeoutsOf(program: Incarnation): readonly CallerTimeout[] {
  const recent = pendingTimeoutsOf(program)
    .map(({ lengthMs, leftNs }) => ({ lengthMs, leftMs: Math.ceil(leftNs / nsPerMs) }))
    .filter(({ lengthMs, leftMs }) => lengthMs >= timerMsMin && leftMs > Math.max(0, lengthMs - timeoutLeadMs))
    .sort((a, b) => a.lengthMs - b.lengthMs || b.leftMs - a.leftMs);
  return recent.filter(({ lengthMs }, i) => lengthMs !== recent[i - 1]?.lengthMs);
}
