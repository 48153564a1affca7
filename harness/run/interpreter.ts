/**
 * The interpreter turns a generator and the completions of its ops into a history. It is a reducer without promises,
 * timers, or clocks, so the simulator and the real-time driver can share it.
 *
 * - Completions are processed before new invocations, and timestamps increase strictly from line to line.
 * - Thread i sends to node i mod n, unless it follows the leader, or a load balancer chooses another node during the load.
 * - A process whose op ends in `info` is retired. Its thread continues as process + concurrency.
 * - An op that times out is `info`, or `fail` if it is read-only. A late reply is ignored.
 * - Nemesis ops run one at a time and never time out. Both of their lines are `info`. A `phase` op is only recorded.
 */

import { isInjectedFault } from '../../checkers/properties/faults.ts';
import type { Op, OpType, Process } from '../../history/op.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Value } from '../../history/value.ts';
import type { ClientExchange } from '../../node-contract/service.ts';
import { assignProcess, type ContextOptions, canStart, RunContext } from '../generators/context.ts';
import type { Generator, OpDraft, Thread } from '../generators/generator.ts';
import { nothing } from '../generators/ops.ts';
import type { Completion, Decider, Decision, Invocation } from './interfaces.ts';
import type { LeaderFollowing } from './leader-following.ts';
import type { Balancer } from './load-balancing.ts';

export interface InterpreterOptions extends ContextOptions {
  readonly generator: Generator;
  /** The generator to switch to after an interrupt, normally the heal. Default: no more ops. */
  readonly interrupted?: Generator;
  readonly opTimeoutMs: number;
  /** Whether ops of this kind are read-only, so that a timeout can be recorded as `fail`. */
  isRead(f: string): boolean;
  /** Chooses the node for each op during the load. Without it, each thread uses its fixed node. */
  readonly balancer?: Balancer | undefined;
  readonly leaderFollowing?: LeaderFollowing | undefined;
  /** Receives the exchanges of each completion that is not late, with the index of its invocation. */
  onExchanges?(index: number, exchanges: readonly ClientExchange[]): void;
  /** Receives the text of each `log` op. */
  onLog?(time: number, text: string): void;
}

type Writable<T> = { -readonly [K in keyof T]: T[K] };

export class Interpreter implements Decider {
  readonly #options: InterpreterOptions;
  readonly #context: RunContext;
  readonly #timeout: number;
  #generator: Generator | null;
  #interruption: 'none' | 'asked' | 'heeded' = 'none';
  /** The in-flight invocation of each slot. */
  readonly #outstanding: (Op | undefined)[];
  /** For each slot, when its op times out or its sleep ends. Infinity if neither applies. */
  readonly #expiry: Float64Array;
  /** A lower bound on `#expiry`. */
  #earliestExpiry = Number.POSITIVE_INFINITY;
  /** The `wakeAt` of the previous decision. */
  #wakeAt = Number.POSITIVE_INFINITY;
  /** The number of threads that have an op in flight or are asleep. */
  #busy = 0;
  #index = 0;
  #lastTime = -1;
  #isUnderLoad = false;
  #record: Op[] = [];
  #invoke: Op[] = [];

  constructor(options: InterpreterOptions) {
    this.#options = options;
    this.#context = new RunContext(options);
    this.#timeout = options.opTimeoutMs * nsPerMs;
    this.#generator = options.generator;
    this.#outstanding = this.#context.threads.map(() => undefined);
    this.#expiry = new Float64Array(this.#context.threads.length).fill(Number.POSITIVE_INFINITY);
  }

  interrupt(): void {
    if (this.#interruption === 'none') this.#interruption = 'asked';
  }

  /**
   * Applies a pending interrupt. `interrupt` cannot do so itself: a running generator would overwrite its replacement.
   */
  #applyInterrupt(): void {
    if (this.#interruption !== 'asked') return;
    this.#interruption = 'heeded';
    this.#generator = this.#options.interrupted ?? nothing;
    for (const thread of this.#context.threads) if (this.#isAsleep(thread)) this.#release(thread);
  }

  next(now: number, completions: readonly Completion[]): Decision {
    if (now < this.#context.time) throw new Error(`time went backwards: from ${this.#context.time} to ${now}`);
    this.#context.time = now;
    this.#context.dueTime = Math.min(now, this.#wakeAt);
    this.#record = [];
    this.#invoke = [];
    this.#applyInterrupt();
    for (const completion of completions) this.#processCompletion(completion);
    if (now >= this.#earliestExpiry) this.#expire(now);
    const nextOp = this.#generateInTurn(now);
    const done = this.#generator === null && this.#busy === 0;
    if (!done && this.#busy === 0 && nextOp === Number.POSITIVE_INFINITY) {
      throw new Error('the generator is waiting for a completion, but nothing is outstanding');
    }
    this.#earliestExpiry = this.#findEarliestExpiry();
    this.#wakeAt = Math.min(nextOp, this.#earliestExpiry);
    return { record: this.#record, invoke: this.#invoke, wakeAt: this.#wakeAt, done };
  }

  #processCompletion(completion: Completion): void {
    const thread = this.#context.thread(completion.process);
    if (thread === undefined) return;
    const invocation = this.#outstanding[this.#context.slot(thread)];
    if (invocation === undefined) return;
    if (completion.invocation !== undefined && completion.invocation !== invocation.index) return;
    if (completion.exchanges !== undefined) this.#options.onExchanges?.(invocation.index, completion.exchanges);
    const type = thread === 'nemesis' ? 'info' : completion.type;
    this.#complete(thread, invocation, type, completion.value, completion.error);
  }

  #complete(thread: Thread, invocation: Op, type: OpType, value: Value, error: Value | undefined): void {
    this.#outstanding[this.#context.slot(thread)] = undefined;
    this.#release(thread);
    if (thread === 'nemesis' && isInjectedFault(invocation.f, value, error)) this.#context.faultBegan(invocation.f);
    if (type === 'ok') this.#context.lastOkTime = this.#context.time;
    const op = this.#write(invocation.process, type, invocation, value, error);
    if (thread !== 'nemesis') this.#options.balancer?.recordCompletion(invocation, op, thread);
    if (type === 'info' && thread !== 'nemesis') this.#context.renumber(thread);
  }

  /** Times out overdue ops and wakes threads whose sleep has ended. */
  #expire(now: number): void {
    for (const thread of this.#context.threads) {
      const slot = this.#context.slot(thread);
      if ((this.#expiry[slot] as number) > now) continue;
      const invocation = this.#outstanding[slot];
      if (invocation === undefined) {
        this.#release(thread);
      } else {
        const type = this.#options.isRead(invocation.f) ? 'fail' : 'info';
        this.#complete(thread, invocation, type, invocation.value, 'timeout');
      }
    }
  }

  #isAsleep(thread: Thread): boolean {
    return !this.#context.isFree(thread) && this.#outstanding[this.#context.slot(thread)] === undefined;
  }

  #findEarliestExpiry(): number {
    let earliest = Number.POSITIVE_INFINITY;
    for (let slot = 0; slot < this.#expiry.length; slot++) earliest = Math.min(earliest, this.#expiry[slot] as number);
    return earliest;
  }

  /** During one node's turn, the clients of the other nodes count as busy. */
  #generateInTurn(now: number): number {
    const { nodeIds, view } = this.#options;
    const turn = view.turnOf?.();
    if (turn === undefined) return this.#generate(now);
    const others = this.#context.free.filter(
      (thread) => thread !== 'nemesis' && nodeIds[thread % nodeIds.length] !== turn.node,
    );
    for (const thread of others) this.#context.occupy(thread);
    const next = this.#generate(now);
    for (const thread of others) this.#context.release(thread);
    return next;
  }

  /** Starts every op that is due. Returns the time of the next op, or Infinity if it is unknown. */
  #generate(now: number): number {
    while (true) {
      this.#applyInterrupt();
      if (this.#generator === null) break;
      const { quietUntil } = this.#generator;
      if (quietUntil !== undefined && quietUntil > now) return quietUntil;
      const emission = this.#generator.op(this.#context);
      if (this.#interruption === 'asked') continue;
      if (emission === null) {
        this.#generator = null;
        break;
      }
      const [draft, rest] = emission;
      if (draft === 'pending') {
        this.#generator = rest;
        break;
      }
      // Discard the future op, because a completion before then may change the generator's choice.
      if (draft.time !== undefined && draft.time > now) return draft.time;
      this.#generator = rest;
      this.#start(draft, now);
    }
    return Number.POSITIVE_INFINITY;
  }

  #start(draft: OpDraft, now: number): void {
    if (!canStart(this.#context, draft)) {
      throw new Error(
        `the generator emitted an op (${draft.f}) for process ${draft.process ?? 'any'}, which is not free`,
      );
    }
    const process = assignProcess(this.#context, draft).process as Process;
    const thread = this.#context.thread(process) as Thread;
    if (draft.type === 'log') {
      this.#options.onLog?.(now, String(draft.value));
    } else if (draft.type === 'sleep') {
      this.#occupy(thread, now + Math.round((draft.value as number) * nsPerMs));
    } else {
      this.#begin(draft, process, thread);
    }
  }

  #begin(draft: OpDraft, process: Process, thread: Thread): void {
    if (thread !== 'nemesis') {
      const { timeoutMs } = draft;
      this.#occupy(thread, this.#nextTime() + (timeoutMs === undefined ? this.#timeout : timeoutMs * nsPerMs));
      const op = this.#write(process, 'invoke', draft, draft.value, undefined);
      this.#invokeOp(thread, timeoutMs === undefined ? op : { ...op, timeoutMs });
    } else if (draft.f === 'phase') {
      this.#isUnderLoad = draft.value === 'faults';
      this.#write(process, 'info', draft, draft.value, undefined);
      this.#write(process, 'info', draft, draft.value, undefined);
    } else {
      this.#occupy(thread, Number.POSITIVE_INFINITY);
      this.#invokeOp(thread, this.#write(process, 'info', draft, draft.value, undefined));
    }
  }

  #invokeOp(thread: Thread, invocation: Invocation): void {
    this.#outstanding[this.#context.slot(thread)] = invocation;
    this.#invoke.push(invocation);
  }

  #occupy(thread: Thread, expiry: number): void {
    this.#context.occupy(thread);
    this.#expiry[this.#context.slot(thread)] = expiry;
    this.#busy++;
  }

  #release(thread: Thread): void {
    this.#context.release(thread);
    this.#expiry[this.#context.slot(thread)] = Number.POSITIVE_INFINITY;
    this.#busy--;
  }

  #nodeFor(process: number, draft: OpDraft | Op, time: number): string | undefined {
    const { nodeIds, concurrency, balancer, leaderFollowing } = this.#options;
    const thread = process % concurrency;
    if (balancer !== undefined && this.#isUnderLoad) return balancer.choose(draft, thread, time);
    const own = nodeIds[thread % nodeIds.length];
    return leaderFollowing?.choose(draft.f, own!, time, this.#isUnderLoad) ?? own;
  }

  /** Returns the timestamp for the next line. */
  #nextTime(): number {
    return Math.max(this.#context.time, this.#lastTime + 1);
  }

  /** Records a line and passes it to the generator. */
  #write(process: Process, type: OpType, source: OpDraft | Op, value: Value, error: Value | undefined): Op {
    const time = this.#nextTime();
    this.#lastTime = time;
    const node = process === 'nemesis' ? undefined : ((source as Op).node ?? this.#nodeFor(process, source, time));
    const op: Writable<Op> = { index: this.#index++, time, process, type, f: source.f, value };
    if (source.key !== undefined) op.key = source.key;
    if (error !== undefined) op.error = error;
    if (node !== undefined) op.node = node;
    this.#record.push(op);
    this.#options.leaderFollowing?.record(op);
    if (this.#generator !== null) this.#generator = this.#generator.update(this.#context, op);
    return op;
  }
}
