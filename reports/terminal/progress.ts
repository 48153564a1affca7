/**
 * Reports a run's progress: as a live ink view on a terminal, or as a plain line every few seconds elsewhere and in CI.
 * Writes only to the given stream. ink is loaded lazily because that takes a quarter of a second.
 */

import { type Activity, describeActivity, noActivity, type ScenarioCounts } from '../../harness/results/activity.ts';
import type { NodeChange } from '../../harness/results/execution.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import { displayCount, displayMs, displayText } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import { FaultTracker } from '../explain/fault-windows.ts';
import { outcomeOf } from '../explain/spans.ts';

export type NodeState = Omit<NodeChange, 'time'>;

/** The current state of a run. */
export interface ProgressSnapshot {
  /** The elapsed time on the run's clock, which may be simulated or real. */
  readonly simulatedMs: number;
  /** Counts of client ops. `pending` ops have been invoked but have not completed. */
  readonly counts: {
    readonly invoke: number;
    readonly ok: number;
    /** Excludes refused ops, as the summary does. */
    readonly fail: number;
    readonly refused: number;
    readonly info: number;
    readonly pending: number;
  };
  /** The counts of a scenario. Its statements are those before its latest request. */
  readonly activity?: Activity;
  /** The active faults, such as `partition majority` or `kill n1`. */
  readonly activeFaults: readonly string[];
  /** `faults`, `heal`, `recovery`, or `final-reads`. Undefined before the first phase starts. */
  readonly phase?: string;
  /** The number of ok ops in each completed second. */
  readonly throughputPerSecond: readonly number[];
  readonly nodes?: readonly NodeState[];
  /** The active partitions, as in `n1 | n2 n3`. */
  readonly cuts: readonly string[];
  /** The scheduled faults that are still ahead, in schedule syntax. Random faults are not included. */
  readonly upcoming: readonly string[];
  /** The first violation detected so far, as a sentence without its final period. */
  readonly violation?: string;
  /** The real time since the run began to start its nodes. Absent once the load has begun. */
  readonly startingMs?: number;
  /** The reason for the current wait before or after the load, such as `building the images of app`. */
  readonly waiting?: string;
}

/** Accumulates progress from ops in constant time per op. It never reads a clock; all times come from the ops. */
export class ProgressTracker {
  readonly #faults: FaultTracker;
  readonly #perSecond: number[] = [];
  readonly #counts = { invoke: 0, ok: 0, fail: 0, refused: 0, info: 0, pending: 0 };
  #scenarioCounts: ScenarioCounts | undefined;
  #timeNs = 0;

  readonly #nodes = new Map<string, NodeState>();
  readonly #schedule: readonly { readonly atNs: number; readonly words: string }[];
  #violation: string | undefined;

  #hasStarted = false;
  readonly #waits = new Map<string, () => boolean>();
  readonly #waitsByPhase: Readonly<Record<string, string>>;

  /** @param pauseMs The pause between rounds of final reads, if they are repeated. */
  constructor(spec: TestSpec, pauseMs?: number) {
    if (spec.isScenario) this.#scenarioCounts = noActivity;
    this.#waitsByPhase = {
      recovery: 'waiting for the nodes to recover',
      settling: 'waiting before the final reads; --settle shortens the wait',
      'final-reads':
        pauseMs === undefined
          ? 'waiting for the final reads'
          : `waiting for two rounds of final reads to agree, up to ${displayMs(pauseMs)} apart; --settle shortens the wait`,
    };
    this.#schedule = (spec.schedule?.faults ?? []).flatMap((words) => {
      const [, at, unit] = /^at ([\d.]+) (ms|s) /.exec(words) ?? [];
      return at === undefined ? [] : [{ atNs: Number(at) * (unit === 's' ? 1e9 : 1e6), words }];
    });
    this.#faults = new FaultTracker(nodeIdsOf(spec));
  }

  /** Must be called with every history entry, in order. */
  onOp(op: Op): void {
    this.#hasStarted = true;
    if (op.time > this.#timeNs) this.#timeNs = op.time;
    if (op.process === 'nemesis') {
      this.#faults.onOp(op);
      return;
    }
    this.#counts[op.type === 'invoke' ? op.type : outcomeOf(op)]++;
    this.#counts.pending += op.type === 'invoke' ? 1 : -1;
    if (op.type !== 'ok') return;
    const second = Math.floor(op.time / 1e9);
    this.#perSecond[second] = (this.#perSecond[second] ?? 0) + 1;
  }

  onNode({ node, role, term, primary }: NodeState): void {
    this.#nodes.set(node, { node, role, term, primary });
  }

  onCounts(counts: ScenarioCounts): void {
    this.#scenarioCounts = counts;
  }

  /** Records a violation. Only the first is kept. */
  onViolation(sentence: string): void {
    this.#violation ??= sentence;
  }

  /** Records a wait during start-up, which is shown while `isPending` returns true. */
  onWait(words: string, isPending: () => boolean): void {
    this.#waits.set(words, isPending);
  }

  /** @param elapsedMs The real time since the tracker was created. */
  snapshot(elapsedMs = 0): ProgressSnapshot {
    const nodes = [...this.#nodes.values()].sort((a, b) => (a.node < b.node ? -1 : 1));
    const seconds = Math.floor(this.#timeNs / 1e9);
    const { phase } = this.#faults;
    const pending = [...this.#waits].flatMap(([words, isPending]) => (isPending() ? words : []));
    const waiting = this.#hasStarted ? this.#waitsByPhase[phase ?? ''] : pending.join('; ') || 'waiting for the nodes';
    return {
      simulatedMs: this.#timeNs / 1e6,
      counts: { ...this.#counts },
      ...(this.#scenarioCounts && { activity: { ...this.#scenarioCounts, faults: this.#faults.windows().length } }),
      activeFaults: this.#faults.active,
      throughputPerSecond: Array.from({ length: seconds }, (_, second) => this.#perSecond[second] ?? 0),
      ...(phase === undefined ? {} : { phase }),
      ...(this.#hasStarted ? {} : { startingMs: elapsedMs }),
      ...(waiting === undefined ? {} : { waiting }),
      cuts: this.#faults.cuts,
      upcoming: this.#schedule.filter(({ atNs }) => atNs > this.#timeNs).map(({ words }) => words),
      ...(nodes.length === 0 ? {} : { nodes }),
      ...(this.#violation === undefined ? {} : { violation: this.#violation }),
    };
  }
}

export interface Display<Snapshot = ProgressSnapshot> {
  update(snapshot: Snapshot): void;
  /** Prints a line that stays, above the live view if there is one. */
  print(line: string): void;
  /** Removes the live view, so that the summary can be printed. */
  stop(): void;
}

const firstLineAfterMs = 2000;
const lineEveryMs = 5000;

/** Formats a line such as `starting, 12 s so far: building the images of app`. */
export const startingLine = ({ startingMs = 0, waiting = '' }: ProgressSnapshot): string =>
  `starting, ${Math.floor(startingMs / 1000)} s so far: ${displayText(waiting)}`;

/** Whether the time limit has passed, or the run has left the load for another reason. */
export const isLoadOver = ({ simulatedMs, phase = 'faults' }: ProgressSnapshot, spec: TestSpec): boolean =>
  phase !== 'faults' || simulatedMs >= spec.timeLimitMs;

/** Formats a line such as `running: 12 requests, 340 statements, and 2 faults; kill app1`. */
export function scenarioLine({ phase, activity = noActivity, activeFaults }: ProgressSnapshot): string {
  if (phase === 'prepare') return 'running prepare';
  const state = phase === 'recovery' && activity.faults > 0 ? 'running after the faults' : 'running';
  return `${state}: ${describeActivity(activity)}${activeFaults.length === 0 ? '' : `; ${displayText(activeFaults.join(', '))}`}`;
}

/** Formats a line such as `12 s of 60 s: 1,204 ok, 80 refused, 3 fail, 2 info; partition majority`. */
export function progressLine(snapshot: ProgressSnapshot, spec: TestSpec): string {
  if (snapshot.startingMs !== undefined) return startingLine(snapshot);
  if (spec.isScenario) return scenarioLine(snapshot);
  const { phase = 'faults', waiting = phase === 'faults' ? [] : phase } = snapshot;
  const { ok, fail, refused, info } = snapshot.counts;
  const activities = [waiting, snapshot.activeFaults].flat();
  const at = isLoadOver(snapshot, spec)
    ? 'load done'
    : `${Math.floor(snapshot.simulatedMs / 1000)} s of ${Math.round(spec.timeLimitMs / 1000)} s`;
  return `${at}: ${displayCount(ok)} ok,${refused === 0 ? '' : ` ${displayCount(refused)} refused,`} ${displayCount(fail)} fail, ${displayCount(info)} info${activities.length === 0 ? '' : `; ${activities.join(', ')}`}`;
}

/** Prints a line after two seconds, and then at most every five. `nowMs` returns wall-clock time. */
export function plainProgress(write: (text: string) => void, spec: TestSpec, nowMs = () => performance.now()): Display {
  let dueMs = nowMs() + firstLineAfterMs;
  return {
    update(snapshot) {
      const now = nowMs();
      if (now < dueMs) return;
      dueMs = now + lineEveryMs;
      write(`${progressLine(snapshot, spec)}\n`);
    },
    print(line) {
      dueMs = nowMs() + lineEveryMs;
      write(`${line}\n`);
    },
    stop() {},
  };
}

/** @param interactive Whether to draw a live view with ink. Pass false if the stream is not a terminal or CI is set. */
export async function startProgress(
  stream: NodeJS.WriteStream,
  spec: TestSpec,
  interactive: boolean,
): Promise<Display> {
  if (!interactive) return plainProgress((text) => stream.write(text), spec);
  const { startLive } = await withoutColor(() => import('./live.tsx'));
  return startLive(stream, spec);
}

/** Makes ink respect NO_COLOR. Its color library reads only FORCE_COLOR, and does so at load time. */
async function withoutColor<Module>(load: () => Promise<Module>): Promise<Module> {
  const { NO_COLOR, FORCE_COLOR } = process.env;
  if (!NO_COLOR || FORCE_COLOR !== undefined) return load();
  process.env.FORCE_COLOR = '0';
  try {
    return await load();
  } finally {
    delete process.env.FORCE_COLOR;
  }
}
