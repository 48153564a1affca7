/** Drives a runtime with a script instead of a generator, for the contract suite. */

import type { ClusterView } from '../../harness/generators/generator.ts';
import type { Test } from '../../harness/parts/test.ts';
import type { Execution } from '../../harness/results/execution.ts';
import type { Completion, Decider, Decision, Runtime } from '../../harness/run/interfaces.ts';
import { type Fault, type FaultName, inverses } from '../../harness/spec/fault.ts';
import { withKind } from '../../harness/systems/target-kind.ts';
import type { Op, Process } from '../../history/op.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Value } from '../../history/value.ts';
import { type Become, type Memory, type Perform, puppet, puppetService } from './puppet.ts';

/** An invoked op. `completion` is set when it completes. */
export interface Call {
  completion?: Completion;
}

/**
 * The steps that a script can yield:
 *
 * - `begin`: invokes an op on a new client and continues immediately with its Call.
 * - `await`: continues when a Call has completed.
 * - `wait`: continues after a number of milliseconds.
 */
type Step =
  | { readonly type: 'begin'; readonly node: string | undefined; readonly f: string; readonly value: unknown }
  | { readonly type: 'await'; readonly call: Call }
  | { readonly type: 'wait'; readonly ms: number };

export type Script<Result = void> = globalThis.Generator<Step, Result, Call>;

export function* begin(
  node: string,
  f: 'perform' | 'recall' | 'become' | 'forget' | 'crash',
  value: unknown = null,
): Script<Call> {
  return yield { type: 'begin', node, f, value };
}

export function* ended(call: Call): Script<Completion> {
  yield { type: 'await', call };
  return call.completion as Completion;
}

export function* wait(ms: number): Script {
  yield { type: 'wait', ms };
}

export function* inject(fault: Fault): Script<Fault> {
  const completion = yield* ended(yield { type: 'begin', node: undefined, f: fault.f, value: fault });
  return completion.value as Fault;
}

export function* perform(node: string, perform: Perform): Script<Completion> {
  return yield* ended(yield* begin(node, 'perform', perform));
}

export function* become(node: string, become: Become): Script<Completion> {
  return yield* ended(yield* begin(node, 'become', become));
}

export function* recall(node: string): Script<Memory> {
  const { type, value, error } = yield* ended(yield* begin(node, 'recall'));
  if (type !== 'ok') throw new Error(`${node} cannot recall: ${type} ${String(error)}`);
  return value as unknown as Memory;
}

/** Polls a node until `wished` holds. Attempts are limited because a test never times out in virtual time. */
export function* recallUntil(node: string, wished: (memory: Memory) => boolean): Script<Memory> {
  for (let attempt = 0; attempt < 10_000; attempt++) {
    const memory = yield* recall(node);
    if (wished(memory)) return memory;
    yield* wait(10);
  }
  throw new Error(`${node} never reached the expected state: ${JSON.stringify(yield* recall(node))}`);
}

class ScriptDecider implements Decider {
  readonly #script: Script;
  readonly #calls = new Map<Process, Call>();
  #index = 0;
  #processes = 0;
  /** The call that the script is awaiting. If there is none, it sleeps until `#wakeAt`. */
  #awaited: Call | undefined;
  #wakeAt = 0;
  #result: Call = {};
  #done = false;

  constructor(script: Script) {
    this.#script = script;
  }

  interrupt(): void {}

  next(now: number, completions: readonly Completion[]): Decision {
    for (const completion of completions) {
      const call = this.#calls.get(completion.process);
      if (call !== undefined) call.completion ??= completion;
    }
    const invoke: Op[] = [];
    while (!this.#done && this.#mayGoOn(now)) this.#proceed(now, invoke);
    const wakeAt = this.#awaited === undefined ? this.#wakeAt : Number.POSITIVE_INFINITY;
    return { record: invoke, invoke, wakeAt, done: this.#done };
  }

  #mayGoOn(now: number): boolean {
    return this.#awaited === undefined ? now >= this.#wakeAt : this.#awaited.completion !== undefined;
  }

  #proceed(now: number, invoke: Op[]): void {
    this.#awaited = undefined;
    const { done, value: step } = this.#script.next(this.#result);
    if (done) {
      this.#done = true;
    } else if (step.type === 'begin') {
      this.#result = this.#begin(step, now, invoke);
    } else if (step.type === 'await') {
      this.#awaited = step.call;
    } else {
      this.#wakeAt = now + step.ms * nsPerMs;
    }
  }

  #begin({ node, f, value }: Step & { readonly type: 'begin' }, time: number, invoke: Op[]): Call {
    const process = node === undefined ? 'nemesis' : this.#processes++;
    const call: Call = {};
    this.#calls.set(process, call);
    const type = node === undefined ? 'info' : 'invoke';
    const op = { index: this.#index++, time, process, type, f, value: value as Value } as const;
    invoke.push(node === undefined ? op : { ...op, node });
    return call;
  }
}

/** Returns a test with `nodes` puppets. */
function puppetTest(nodes: number, seed = 1): Test {
  return {
    spec: {
      target: puppet.name,
      workload: '',
      nemesis: [],
      runtime: 'sim',
      nodes,
      concurrency: 1,
      rate: 1,
      timeLimitMs: 0,
      opTimeoutMs: 0,
      nemesisIntervalMs: 0,
      seed,
      bug: null,
      options: {},
    },
    targetOptions: {},
    guarantees: puppet.guarantees,
    nodeIds: Array.from({ length: nodes }, (_, i) => `n${i + 1}`),
    system: withKind(puppet),
    config: puppet.configure('echo'),
    service: puppetService,
    generator: { op: () => null, update: (): never => undefined as never },
    checkers: [],
  };
}

export interface ScriptedRun {
  readonly execution: Execution;
  /** The log lines of all nodes, as `<node> <text>`. */
  readonly logLines: readonly string[];
}

/** Creates a script, given a view of the cluster and a function that returns the lines logged since it began. */
export type ScriptOf = (view: ClusterView, heard: () => readonly string[]) => Script;

/** Runs a script on `nodes` puppets. Rejects if the script throws, for example on a failed expectation. */
export async function runScript(runtime: Runtime, nodes: number, script: ScriptOf, seed = 1): Promise<ScriptedRun> {
  const logLines: string[] = [];
  const execution = await runtime.execute({
    test: puppetTest(nodes, seed),
    journal: {
      record() {},
      log: (node, _time, text) => logLines.push(`${node} ${text}`),
      flush() {},
    },
    begin: (view) => new ScriptDecider(script(view, () => logLines)),
  });
  return { execution, logLines };
}

interface Play {
  readonly script: ScriptOf;
  resolve(): void;
  reject(error: unknown): void;
}

/** How often to poll for the next script. */
const idleMs = 5;

/**
 * Runs scripts in sequence on the same puppets, because starting them takes longer than most scripts do. The puppets
 * are reset between scripts, except for their incarnation numbers. After a failure, the next script gets new puppets.
 */
export class Stage {
  readonly #open: () => Promise<unknown>;
  /** The queued scripts, starting with the current one. */
  readonly #plays: Play[] = [];
  #opened: Promise<void> | undefined;
  #closed = false;

  constructor(runtime: Runtime, nodes: number) {
    this.#open = () => runScript(runtime, nodes, (view, heard) => this.#playAll(view, heard));
  }

  /** Resolves when the script ends. Rejects if it throws or the run fails. */
  play(script: ScriptOf): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#plays.push({ script, resolve, reject });
      this.#opened ??= this.#keepOpen();
    });
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#opened;
  }

  async #keepOpen(): Promise<void> {
    while (this.#plays.length > 0) await this.#open().catch((error) => this.#plays.shift()?.reject(error));
    this.#opened = undefined;
  }

  *#playAll(view: ClusterView, heard: () => readonly string[]): Script {
    const faults = new Set<FaultName>();
    for (let played = 0; ; ) {
      const play = this.#plays[0];
      if (play !== undefined) {
        if (played++ > 0) yield* renew(view, faults, played);
        const before = heard().length;
        yield* noting(
          play.script(view, () => heard().slice(before)),
          faults,
        );
        this.#plays.shift();
        play.resolve();
      } else if (this.#closed) return;
      else yield* wait(idleMs);
    }
  }
}

/** Runs a script and records in `faults` those that it has not undone. */
function* noting(script: Script, faults: Set<FaultName>): Script {
  for (let step = script.next({}); !step.done; ) {
    const { value } = step;
    if (value.type === 'begin' && value.node === undefined) {
      const f = value.f as FaultName;
      faults.add(f);
      for (const undone of [f, ...(inverses[f] ?? [])]) if (f in inverses) faults.delete(undone);
    }
    step = script.next(yield value);
  }
}

/** Undoes faults, restarts nodes, and resets their memory. A node that cannot restart stays down. */
function* renew(view: ClusterView, faults: Set<FaultName>, script: number): Script {
  for (const [f, undone] of Object.entries(inverses)) {
    if (f !== 'start' && f !== 'resume' && undone.some((each) => faults.has(each))) yield* inject({ f } as Fault);
  }
  faults.clear();
  const nodes = view.nodeIds;
  if (nodes.some((id) => view.stateOf(id) === 'paused')) yield* inject({ f: 'resume', nodes });
  if (nodes.some((id) => view.stateOf(id) === 'down')) yield* inject({ f: 'start', nodes });
  for (const id of nodes) if (view.stateOf(id) === 'running') yield* ended(yield* begin(id, 'forget', script));
}
