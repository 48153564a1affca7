/** The harness's ports: a `Runtime` runs the nodes, and a `Journal` records the run. */

import type { Op, Process } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import type { ClientExchange } from '../../node-contract/service.ts';
import type { ClusterView } from '../generators/generator.ts';
import type { Test } from '../parts/test.ts';
import type { ClusterBehaviour } from '../recording/cluster-behaviour.ts';
import type { PlaceCensus } from '../recording/code-places.ts';
import type { FileOperation } from '../recording/file-operations.ts';
import type { IoSite } from '../recording/io-sites.ts';
import type { ProgramStep } from '../recording/program-steps.ts';
import type { Trace } from '../recording/trace.ts';
import type { ScenarioCounts } from '../results/activity.ts';
import type { BrokenInvariant, Execution, NativeTranscript, NodeChange, RunInput } from '../results/execution.ts';
import type { ExecutableReport, FunctionRequest } from '../results/function-coverage.ts';
import type { TimedStep } from '../schedule/step-syntax.ts';
import type { FaultName } from '../spec/fault.ts';
import type { RuntimeName } from '../spec/spec.ts';
import type { TestedSystem } from '../systems/target-kind.ts';

/** How an invocation ended, as a runtime reports it to the interpreter. */
export interface Completion {
  readonly process: Process;
  readonly type: 'ok' | 'fail' | 'info';
  readonly value: Value;
  readonly error?: Value | undefined;
  readonly exchanges?: readonly ClientExchange[];
  /**
   * The index of the invocation's line, if the runtime knows it. It prevents a late reply from being mistaken for the
   * reply to the process's next op.
   */
  readonly invocation?: number;
}

/** An op for the runtime to execute. */
export interface Invocation extends Op {
  /** Present if it differs from the run's op timeout. */
  readonly timeoutMs?: number;
}

/** The result of one call to the interpreter. */
export interface Decision {
  /** The new history lines, in order: completions first, then invocations. */
  readonly record: readonly Op[];
  /** The invocations in `record`, which the runtime must execute. The value of a nemesis op is a `Fault`. */
  readonly invoke: readonly Invocation[];
  /** When to call `next` again if nothing completes, in nanoseconds since the run began. Infinity if never. */
  readonly wakeAt: number;
  /** Whether the run is finished: nothing is outstanding and the generator is exhausted. */
  readonly done: boolean;
}

/** The interpreter as a runtime sees it. The interface is the same in virtual and in real time. */
export interface Decider {
  /** Advances to `now`, in nanoseconds since the run began. Time must not go backwards. */
  next(now: number, completions: readonly Completion[]): Decision;
  /** Stops new client ops from the next call on. The run then heals its faults and finishes. */
  interrupt(): void;
}

/**
 * Writes a line, with its newline, for the user. If the line describes a wait, `isPending` returns whether the wait is
 * still in progress.
 */
export type Announce = (words: string, isPending?: () => boolean) => void;

/**
 * Records a run as it happens. `record` and `log` may buffer, but everything written before a `flush` survives a crash
 * of the harness. Every method throws if the disk is full.
 */
export interface Journal {
  record(op: Op): void;
  /** Appends a line to a node's log. */
  log(node: string, time: number, text: string): void;
  flush(): void;
  /** Receives the runtime's lines for the user, which otherwise go to stderr. */
  readonly announce?: Announce | undefined;
  /** Called with the requests and replies of the op that was invoked at `index`. @internal */
  exchanged?(index: number, exchanges: readonly ClientExchange[]): void;
  /** Called when a node's role changes. */
  nodeChanged?(change: NodeChange): void;
  /** Called at each request of a scenario, with its counts so far. @internal */
  counted?(counts: ScenarioCounts): void;
  /** Called when an invariant is violated. */
  invariantBroken?(broken: BrokenInvariant): void;
  /** Called at the end of an any-order run with all of its steps. */
  steps?(steps: readonly TimedStep[]): void;
  /** Called at the end of a simulated run of Node.js programs. If absent, no code coverage is collected. */
  covered?(lines: LineCoverage): void;
  /** The dependencies that the coverage includes. @internal */
  readonly coveredPackages?: readonly string[] | undefined;
  /** If present, a simulated run reports the function coverage of native programs at its end. @internal */
  readonly functions?:
    | { readonly request: FunctionRequest; reached(executables: readonly ExecutableReport[]): void }
    | undefined;
  /**
   * If present, simulated programs report their I/O sites and file operations, and replicas also their behaviour.
   *
   * @internal
   */
  readonly visited?:
    | ((sites: readonly IoSite[], behaviour?: ClusterBehaviour, files?: readonly FileOperation[]) => void)
    | undefined;
  /** If present, simulated servers report the places that they reach in their native code. @internal */
  readonly census?: ((census: PlaceCensus) => void) | undefined;
  /** Called at the end of a simulated run of native programs. @internal */
  transcribed?(transcript: NativeTranscript): void;
  /** Called at the end of a simulated run of servers. If absent, their requests are not recorded. @internal */
  readonly programSteps?: ((steps: readonly ProgramStep[]) => void) | undefined;
  /** Called at the end of a simulated run of programs. If absent, their files are not recorded. @internal */
  readonly inputs?: ((inputs: readonly RunInput[]) => void) | undefined;
  /** The time from which to record messages for a diagram. If absent, none are recorded. */
  readonly messagesFromMs?: number | undefined;
  /** An observer of every simulator step. */
  readonly trace?: Trace | undefined;
  /** Returns the number of lines recorded so far and the hex SHA-256 of their JSON Lines encoding. */
  digest?(): { readonly lines: number; readonly sha256: string };
}

/** The numbers of the lines of code that a run did and did not execute, by the absolute path of the user's file. */
export type LineCoverage = Readonly<
  Record<string, { readonly reached: readonly number[]; readonly missed: readonly number[] }>
>;

/** A runtime's input for one run. */
export interface Session {
  readonly test: Test;
  readonly journal: Journal;
  /** Aborts when the user interrupts the run. A runtime that is waiting in real time must then call the decider. */
  readonly signal?: AbortSignal | undefined;
  /** Aborts if the result is no longer needed. A runtime may then reject at once, instead of finishing the run. */
  readonly discardSignal?: AbortSignal | undefined;
  /** If set, the runtime only starts the nodes other than these, and returns once they are ready. */
  readonly startsWithout?: readonly string[] | undefined;
  /** Whether the steps of programs are recorded from their start, because it is known to fail. */
  readonly tracesStart?: boolean | undefined;
  /** Must be called once, when the cluster is up. The run's clock starts then. */
  begin(view: ClusterView): Decider;
}

/** Runs the nodes of a test and injects its faults. */
export interface Runtime {
  readonly name: RuntimeName;
  /**
   * Returns the reason why this runtime cannot inject the fault, or undefined if it can. The answer depends on the kind
   * of target. Without `system`, it applies to state machines.
   */
  refuses(fault: FaultName, system?: TestedSystem): string | undefined;
  /** The reason why this runtime does not support the triggers of state machines. Absent if it does. */
  readonly refusesTriggers?: string;
  /**
   * Starts the nodes and executes the decider's decisions until it is done. Each decision's `record` must be journaled
   * before its `invoke` is executed. Everything that was started is stopped again, even after an error.
   */
  execute(session: Session): Promise<Execution>;
}
