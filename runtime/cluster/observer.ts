/** Records a real-time run's coverage points, assertions, node changes, and logs, with times relative to the run's start. */

import { performance } from 'node:perf_hooks';
import { PostgresLogMask } from '../../application/credentials/sql-secrets.ts';
import { getOrInsert } from '../../checkers/group-by.ts';
import { requestLog } from '../../harness/recording/program-steps.ts';
import type { ScenarioCounts } from '../../harness/results/activity.ts';
import { AssertionLog, assertionPrefix, coverageOf } from '../../harness/results/assertions.ts';
import type { ExcusedExit, Execution, NodeChange } from '../../harness/results/execution.ts';
import type { Journal } from '../../harness/run/interfaces.ts';
import type { RealNode } from './real-nodes.ts';

export const machineNs = (): number => Math.round(performance.now() * 1_000_000);

export class Observer {
  readonly assertions = new AssertionLog();
  readonly #journal: Journal;
  readonly #coveragePoints = new Map<string, number>();
  readonly #nodeChanges: NodeChange[] = [];
  readonly #excusedExits: ExcusedExit[] = [];
  readonly #lastChange = new Map<string, NodeChange>();
  readonly #logMasks = new Map<string, PostgresLogMask>();
  #begunNs: number | undefined;

  constructor(journal: Journal) {
    this.#journal = journal;
  }

  begin(): void {
    this.#begunNs = machineNs();
  }

  /** Records a line of a node's output. The reports of `ftest/assert` are kept out of the log. */
  log(node: string, line: string): void {
    // A request may quote an assertion, for example on its way to a log collector.
    const start = node === requestLog ? -1 : line.indexOf(assertionPrefix);
    const report = start === -1 ? undefined : line.slice(start).replace(`"file":"${process.cwd()}/`, '"file":"');
    if (report === undefined || !this.assertions.add(report, { node }, this.now())) {
      const masked = getOrInsert(this.#logMasks, node, () => new PostgresLogMask()).mask(line);
      this.#journal.log(node, this.now(), masked);
    } else if (start > 0) this.#journal.log(node, this.now(), line.slice(0, start));
  }

  announce(notice: string): void {
    this.#journal.announce?.(notice);
  }

  counted(counts: ScenarioCounts): void {
    this.#journal.counted?.(counts);
  }

  mark(name: string): void {
    this.#coveragePoints.set(name, (this.#coveragePoints.get(name) ?? 0) + 1);
  }

  changed({ id: node, role, description }: Pick<RealNode<unknown>, 'id' | 'role' | 'description'>): void {
    const last = this.#lastChange.get(node);
    const term = description?.term ?? last?.term ?? 0;
    const primary = description?.primary === true && role === description.role;
    if (last?.role === role && last.term === term && last.primary === primary) return;
    const isObserved = role === description?.role && description.isObserved;
    const change = { time: this.now(), node, role, term, primary, ...(isObserved && { isObserved }) };
    this.#lastChange.set(node, change);
    this.#nodeChanges.push(change);
    this.#journal.nodeChanged?.(change);
  }

  /** @param log The last lines of the node's log. */
  exitExcused({ id: node, diskHealth: { excuse, hasLostPower } }: RealNode<unknown>, log: readonly string[]): void {
    if (excuse !== undefined && !hasLostPower) this.#excusedExits.push({ time: this.now(), node, excuse, log });
  }

  observed(): Omit<Execution, 'duration'> {
    const reached = coverageOf(this.assertions.assertions).flatMap(([name, isReached]) =>
      isReached ? [[name, 1] as const] : [],
    );
    return {
      coveragePoints: Object.fromEntries([...this.#coveragePoints, ...reached].sort(([a], [b]) => (a < b ? -1 : 1))),
      nodeChanges: [...this.#nodeChanges],
      brokenInvariants: [],
      ...(this.#excusedExits.length > 0 && { excusedExits: [...this.#excusedExits] }),
      ...this.asserted(),
    };
  }

  /** Returns the execution of a run that `signal` interrupted during startup. Rethrows any other error. */
  interrupted(error: unknown, signal: AbortSignal | undefined): Execution {
    if (signal === undefined || error !== signal.reason) throw error;
    return { duration: 0, ...this.observed() };
  }

  /** Returns nothing if the system has reported no assertions, so that the run gets no verdict on them. */
  asserted(): Pick<Execution, 'assertions' | 'coverage'> {
    const { assertions } = this.assertions;
    return assertions.length === 0 ? {} : { assertions, coverage: Object.fromEntries(coverageOf(assertions)) };
  }

  /** Returns the nanoseconds since the run began, or 0 before that. */
  now(): number {
    return this.#begunNs === undefined ? 0 : machineNs() - this.#begunNs;
  }
}
