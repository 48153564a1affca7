/** The messages between a thread and the worker that simulates Node.js programs for it. */

import type { ScenarioCounts } from '../../harness/results/activity.ts';
import type { Execution, NodeChange } from '../../harness/results/execution.ts';
import type { ExecutableReport, FunctionRequest } from '../../harness/results/function-coverage.ts';
import type { LineCoverage, Session } from '../../harness/run/interfaces.ts';
import type { PackedError } from '../../harness/run/worker-pool.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { Op } from '../../history/op.ts';
import type { ClientExchange } from '../../node-contract/service.ts';

export type Request =
  | {
      readonly spec: TestSpec;
      readonly messagesFromMs: number | undefined;
      /** The dependencies to measure with the program's own code. Undefined if no coverage is wanted. */
      readonly covers: readonly string[] | undefined;
      readonly functions: FunctionRequest | undefined;
      readonly imageFolder: string | undefined;
      readonly explains: boolean;
      readonly recordsInputs: boolean;
      readonly recordsSites: boolean;
      readonly takesCensus: boolean;
      readonly start: Pick<Session, 'startsWithout' | 'tracesStart'>;
    }
  | 'interrupt';

/** One call to the journal, or a line for stderr. */
export type Entry =
  | { readonly op: Op }
  | { readonly log: readonly [node: string, time: number, text: string] }
  | { readonly exchanged: readonly [index: number, exchanges: readonly ClientExchange[]] }
  | { readonly change: NodeChange }
  | { readonly counts: ScenarioCounts }
  | { readonly notice: string }
  | { readonly announced: string };

export interface Reply {
  readonly entries: readonly Entry[];
  /** The secrets that the entries may contain. Only the worker has seen the nodes' plans. */
  readonly secrets: readonly string[];
  /** The last reply has one of these two. */
  readonly execution?: Execution;
  readonly error?: PackedError;
  /** Undefined until the thread has loaded any of the user's modules. From then on it measures lines in all runs, or in none. */
  readonly measuresLines?: boolean | undefined;
  readonly covered?: LineCoverage | undefined;
  readonly executables?: readonly ExecutableReport[] | undefined;
}

/** The shared counters: the pieces of work begun, the running node's index or -1 for the clients, and the thread's id. */
export const progressSlots = { count: 0, node: 1, thread: 2 } as const;

export interface WorkerSettings {
  /** The counters of `progressSlots`. */
  readonly progress: Int32Array;
  /** Whether the worker loads the cached script, which can only run built-in targets. */
  readonly usesScript: boolean;
}
