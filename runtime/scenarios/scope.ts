/** Tells a scenario's asynchronous work from the rest of the harness. */

import { AsyncLocalStorage } from 'node:async_hooks';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import type { Random } from '../../harness/support/random.ts';

/** A timer of a program, or a wait with a timeout. An event loop under the supervisor shows only its earliest. */
export interface PendingTimer {
  /** The same for the successive timers of one thread or one function on one node. */
  readonly id: string;
  /** A wall time. */
  readonly dueMs: number;
  readonly lengthMs: number;
  /** An `unreferenced` timer is one of Node.js that does not keep its program alive. */
  readonly kind: 'native' | 'referenced' | 'unreferenced';
}

/** A view from outside of the programs that a simulated node is running now. */
export interface NodePrograms {
  readonly isFrozen: boolean;
  /** Grows whenever the node sends something to another. */
  readonly sentSegments: number;
  /** Returns the command lines of its native processes. */
  titles(): readonly string[];
  /** Returns the files that Node.js programs outside the supervisor have loaded. */
  loadedFiles(): readonly string[];
  timers(): readonly PendingTimer[];
  /** Lets the overdue waits of child processes end before those of their parents. */
  delayParents(): void;
}

export interface ScenarioScope {
  /** Starts the scenario. `onUncaught` receives its uncaught exceptions and unhandled rejections. */
  run(start: () => void, onUncaught: (error: unknown) => void): void;
  /** Whether the running code belongs to the scenario. */
  isCurrent(): boolean;
  /** Replaces the stream of the run's seed. */
  readonly random?: Random;
  /** Called before each request of the scenario is sent. */
  requested?(): void;
  /** Shows a line of progress. */
  announce?(message: string): void;
  /** Returns a sentence for each outside host that a program has looked up in vain. */
  hints?(): readonly string[];
  /** Called at each checkpoint of a driver. */
  checkpoint?(): void;
  /** Makes supervised programs add their calling frames to their statements, if a driver has given them the code for that. */
  beginStackTags?(): void;
  /** Records the steps of programs until the returned function is called. */
  beginTrace?(): () => readonly ProgramStep[];
  /** Returns a text for each file that programs have written on a node, which changes with the file. Absent in real time. */
  fileVersionsOf?(node: string): ReadonlyMap<string, string> | undefined;
  /** Stops the programs of these nodes until the returned function is called. It is not recorded as a fault. Absent in real time. */
  freeze?(nodes: readonly string[]): () => void;
  /** Moves all wall clocks, including the scenario's. It is not recorded as a fault. Absent in real time. */
  stepClocks?(deltaMs: number): void;
  /** Absent in real time. */
  programsOf?(node: string): NodePrograms;
  /** Gives the steps that follow from `send` this number as their `op`. */
  numbered?<Result>(index: number, send: () => Result): Result;
}

type ErrorHandler = (error: unknown) => void;

const currentHandler = new AsyncLocalStorage<ErrorHandler>();
let isRouting = false;

/** A scope in real time, in which the scenario shares its process with other runs and with the caller's code. */
export class RealScope implements ScenarioScope {
  #onUncaught: ErrorHandler | undefined;

  run(start: () => void, onUncaught: ErrorHandler): void {
    routeUncaughtErrors();
    this.#onUncaught = onUncaught;
    currentHandler.run(onUncaught, start);
  }

  isCurrent(): boolean {
    return this.#onUncaught !== undefined && currentHandler.getStore() === this.#onUncaught;
  }
}

/**
 * Keeps a scenario's errors from the listeners of the process, which would end it. This is never undone, because a request
 * that was not awaited fails only after its run.
 */
function routeUncaughtErrors(): void {
  if (isRouting) return;
  isRouting = true;
  const emit = process.emit;
  process.emit = function (this: unknown, event: string, ...args: unknown[]): boolean {
    const isError = event === 'unhandledRejection' || event === 'uncaughtException';
    const handler = isError ? currentHandler.getStore() : undefined;
    if (handler === undefined) return Reflect.apply(emit, this, [event, ...args]);
    handler(args[0]);
    return true;
  } as typeof process.emit;
}
