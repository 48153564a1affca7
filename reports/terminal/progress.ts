/**
 * Live progress of a run: on a terminal drawn by ink, elsewhere and under CI as a plain line every few seconds.
 * Writes to the stream it is given only; ink is loaded only when it is used, since that takes a quarter of a second.
 */

import type { NodeChange } from '../../harness/ports.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec.ts';
import { displayCount } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import { isRefusal } from '../../history/refusal.ts';
import { FaultTracker } from '../explain/fault-windows.ts';

export interface NodeState {
  readonly node: string;
  readonly role: string;
  readonly term: number;
  readonly primary: boolean;
}

/** Where a run is now. */
export interface ProgressSnapshot {
  /** The run's own time, simulated or real. */
  readonly simulatedMs: number;
  /** Clients' ops. `pending` are invoked and not completed. */
  readonly counts: {
    readonly invoke: number;
    readonly ok: number;
    /** Without those that were refused by their own comparison, as in the summary. */
    readonly fail: number;
    readonly refused: number;
    readonly info: number;
    readonly pending: number;
  };
  /** `partition majority`, `kill n1`: those that act now. */
  readonly activeFaults: readonly string[];
  /** `faults`, `heal`, `recovery`, `final-reads`; undefined before the first is marked. */
  readonly phase?: string;
  /** Ops that were ok in each second of the run so far, the second under way left out. */
  readonly throughputPerSecond: readonly number[];
  readonly nodes?: readonly NodeState[];
  /** Who is cut off from whom now: `n1 | n2 n3`. */
  readonly cuts: readonly string[];
  /** Faults of a schedule that are still to come, in its words; none where chance decides. */
  readonly toCome: readonly string[];
  /** What is already known to be wrong, in a sentence without its full stop. */
  readonly violation?: string;
}

/** Counts ops as they happen. Pure: it knows no time but that of the ops. Constant work per op. */
export class ProgressTracker {
  readonly #faults: FaultTracker;
  readonly #perSecond: number[] = [];
  #invoke = 0;
  #ok = 0;
  #fail = 0;
  #refused = 0;
  #info = 0;
  #timeNs = 0;

  readonly #nodes = new Map<string, NodeState>();
  readonly #schedule: readonly { readonly atNs: number; readonly words: string }[];
  #violation: string | undefined;

  constructor(spec: TestSpec) {
    this.#schedule = (spec.schedule?.faults ?? []).flatMap((words) => {
      const [, at, unit] = /^at ([\d.]+) (ms|s) /.exec(words) ?? [];
      return at === undefined ? [] : [{ atNs: Number(at) * (unit === 's' ? 1e9 : 1e6), words }];
    });
    this.#faults = new FaultTracker(nodeIdsOf(spec));
  }

  /** To be given every op of the run, in order. */
  onOp(op: Op): void {
    if (op.time > this.#timeNs) this.#timeNs = op.time;
    if (op.process === 'nemesis') {
      this.#faults.onOp(op);
      return;
    }
    if (op.type === 'invoke') this.#invoke++;
    else if (op.type === 'fail') {
      if (isRefusal(op.error)) this.#refused++;
      else this.#fail++;
    } else if (op.type === 'info') this.#info++;
    else {
      this.#ok++;
      const second = Math.floor(op.time / 1e9);
      while (this.#perSecond.length <= second) this.#perSecond.push(0);
      this.#perSecond[second] = (this.#perSecond[second] ?? 0) + 1;
    }
  }

  onNode({ node, role, term, primary }: Omit<NodeChange, 'time'>): void {
    this.#nodes.set(node, { node, role, term, primary });
  }

  /** The first is kept. */
  onViolation(sentence: string): void {
    this.#violation ??= sentence;
  }

  snapshot(): ProgressSnapshot {
    const nodes = [...this.#nodes.values()].sort((a, b) => (a.node < b.node ? -1 : 1));
    const seconds = Math.floor(this.#timeNs / 1e9);
    const { phase } = this.#faults;
    return {
      simulatedMs: this.#timeNs / 1e6,
      counts: {
        invoke: this.#invoke,
        ok: this.#ok,
        fail: this.#fail,
        refused: this.#refused,
        info: this.#info,
        pending: this.#invoke - this.#ok - this.#refused - this.#fail - this.#info,
      },
      activeFaults: this.#faults.active,
      throughputPerSecond: Array.from({ length: seconds }, (_, second) => this.#perSecond[second] ?? 0),
      ...(phase === undefined ? {} : { phase }),
      cuts: this.#faults.cuts,
      toCome: this.#schedule.filter(({ atNs }) => atNs > this.#timeNs).map(({ words }) => words),
      ...(nodes.length === 0 ? {} : { nodes }),
      ...(this.#violation === undefined ? {} : { violation: this.#violation }),
    };
  }
}

export interface Progress {
  update(snapshot: ProgressSnapshot): void;
  /** Takes the live view away, so that the summary can be written. */
  stop(): void;
}

export interface ProgressOptions {
  readonly stream: NodeJS.WriteStream;
  readonly spec: TestSpec;
  /** True: drawn with ink. False where the stream is no terminal or CI is set: plain lines. */
  readonly interactive: boolean;
}

const firstLineAfterMs = 2000;
const lineEveryMs = 5000;

/** `12 s of 60 s: 1,204 ok, 80 refused, 3 fail, 2 info; partition majority`. */
export function progressLine(snapshot: ProgressSnapshot, spec: TestSpec): string {
  const { ok, fail, refused, info } = snapshot.counts;
  const doing = [
    ...(snapshot.phase === undefined || snapshot.phase === 'faults' ? [] : [snapshot.phase]),
    ...snapshot.activeFaults,
  ];
  const at = `${Math.floor(snapshot.simulatedMs / 1000)} s of ${Math.round(spec.timeLimitMs / 1000)} s`;
  return `${at}: ${displayCount(ok)} ok,${refused === 0 ? '' : ` ${displayCount(refused)} refused,`} ${displayCount(fail)} fail, ${displayCount(info)} info${doing.length === 0 ? '' : `; ${doing.join(', ')}`}`;
}

/** Plain lines: the first after two seconds, then one every five at most. `nowMs` is wall time. */
export function plainProgress(write: (text: string) => void, spec: TestSpec, nowMs: () => number): Progress {
  let dueMs = nowMs() + firstLineAfterMs;
  return {
    update(snapshot) {
      const now = nowMs();
      if (now < dueMs) return;
      dueMs = now + lineEveryMs;
      write(`${progressLine(snapshot, spec)}\n`);
    },
    stop() {},
  };
}

export async function startProgress({ stream, spec, interactive }: ProgressOptions): Promise<Progress> {
  if (!interactive)
    return plainProgress(
      (text) => stream.write(text),
      spec,
      () => performance.now(),
    );
  const { startLive } = await withoutColour(() => import('./live.tsx'));
  return startLive(stream, spec);
}

/** The colours of ink heed FORCE_COLOR alone, and read it when they are loaded: NO_COLOR is to mean the same. */
async function withoutColour<Module>(load: () => Promise<Module>): Promise<Module> {
  const { NO_COLOR, FORCE_COLOR } = process.env;
  if (!NO_COLOR || FORCE_COLOR !== undefined) return load();
  process.env.FORCE_COLOR = '0';
  try {
    return await load();
  } finally {
    delete process.env.FORCE_COLOR;
  }
}
