/** What the harness needs of others: a Runtime to run nodes in, a Journal to write to. */
import type { Op, Process } from '../history/op.ts';
import type { Value } from '../history/value.ts';
import type { FaultName } from './fault.ts';
import type { ClusterView } from './generators/generator.ts';
import type { RecordedMessages } from './message-log.ts';
import type { Test } from './resolved-test.ts';
import type { TimedStep } from './schedule/step-words.ts';
import type { RuntimeName } from './spec.ts';
import type { TestedSystem } from './systems/target-kind.ts';
import type { Trace } from './trace.ts';

/** How an invocation ended, as a runtime reports it to the interpreter. */
export interface Completion {
  readonly process: Process;
  readonly type: 'ok' | 'fail' | 'info';
  readonly value: Value;
  readonly error?: Value | undefined;
  /**
   * Index of the invocation's line, where the runtime knows it: a late answer is then never taken for that of the
   * same process's next op.
   */
  readonly invocation?: number;
}

/** An op to carry out. */
export interface Invocation extends Op {
  /** Present if it differs from the run's op timeout. */
  readonly timeoutMs?: number;
}

/** What the interpreter wants now. */
export interface Decision {
  /** Lines for the journal, in order: the completions just taken in, then the invocations. */
  readonly record: readonly Op[];
  /**
   * The invocations among them, for the runtime to carry out: clients' ops and nemesis ops (whose value is a Fault).
   */
  readonly invoke: readonly Invocation[];
  /** Ask again no later than this, in nanoseconds since the run began, even if nothing completes; Infinity: no need. */
  readonly wakeAt: number;
  /** Nothing is outstanding and nothing will come. */
  readonly done: boolean;
}

/** The pure decider of a run. The same for virtual and for real time. */
export interface Decider {
  /** `now` in nanoseconds since the run began, never before the last call's. */
  next(now: number, completions: readonly Completion[]): Decision;
  /** From the next call on: no new client ops, heal, finish. */
  interrupt(): void;
}

/**
 * Where a run is written as it happens. `record` and `log` may buffer; after `flush` a killed harness loses nothing
 * written before. All throw when the disk is full.
 */
export interface Journal {
  record(op: Op): void;
  /** A line of a node's own log. */
  log(node: string, time: number, text: string): void;
  flush(): void;
  /** What a node has just become, where the journal wants to know it. */
  nodeChanged?(change: NodeChange): void;
  /** An invariant that was just broken, where the journal wants to know it. */
  invariantBroken?(broken: BrokenInvariant): void;
  /** What happened under any order, in the end, where the journal wants to know it. */
  steps?(steps: readonly TimedStep[]): void;
  /** From this time on messages are to be kept, for a diagram; left out where nobody wants one. */
  readonly messagesFromMs?: number | undefined;
  /** Told of every step of the simulator, where somebody wants to look at each. */
  readonly trace?: Trace | undefined;
  /** What was recorded so far, where the journal keeps count: lines, and the SHA-256 (hex) of them as JSON lines. */
  digest?(): { readonly lines: number; readonly sha256: string };
}

/** One that keeps count. */
export interface CountingJournal extends Journal {
  digest(): { readonly lines: number; readonly sha256: string };
}

/** A change of what a node is, as `describe` shows it. */
export interface NodeChange {
  readonly time: number;
  readonly node: string;
  /** `down` and `paused` are said by the runtime; any other role by the node. */
  readonly role: string;
  readonly term: number;
  readonly primary: boolean;
}

export interface BrokenInvariant {
  readonly name: string;
  readonly time: number;
  readonly node: string;
  /** What is wrong, in a sentence. */
  readonly reason: string;
  /** What it means, in words that everybody knows: `Two leaders in one term`. */
  readonly breach?: string;
  /** The rule, in a sentence, with its source. */
  readonly rule?: string;
}

/** A node that ended during the run and was not killed. */
export interface NodeExit {
  readonly time: number;
  readonly node: string;
  readonly code: number;
  /** The last lines of its log. */
  readonly log: readonly string[];
}

/** What a node did that no node may: it ended by itself, or wrote what is no message. */
export interface Misdeed {
  readonly time: number;
  readonly node: string;
  /** The rest of a sentence that begins with the node. */
  readonly deed: string;
  /** The last lines of its log. */
  readonly log: readonly string[];
}

/** What nodes sent each other, and the services that the run provides. */
export interface Traffic {
  readonly messages: number;
  /** As JSON, projected from a sample. */
  readonly bytes: number;
  /** Messages of each type, where the runtime reads them. */
  readonly byType?: Readonly<Record<string, number>>;
}

/** Whether the nodes came to rest once the last client had its answer. */
export type Rest = { readonly afterMs: number } | { readonly reason: string };

/** The software that some nodes of a third-party system ran. */
export interface Server {
  /** As the nodes reported it. Null if they did not. */
  readonly version: string | null;
  /** The image or the path of the installed program. Null if it is unknown. */
  readonly source: string | null;
  readonly nodes: readonly string[];
}

/** What a runtime saw besides the history. */
export interface Execution {
  /** Nanoseconds from the first event to the last, in the runtime's own time. */
  readonly duration: number;
  /** Left out where the runtime does not see what nodes send. */
  readonly traffic?: Traffic;
  /** Left out where nobody looked. */
  readonly rest?: Rest;
  /** How often each mark was set, and what the host counts itself: `crash-between-write-and-sync`, `messages` … */
  readonly marks: Readonly<Record<string, number>>;
  readonly nodeChanges: readonly NodeChange[];
  /** The first of each broken invariant, in order of time. */
  readonly brokenInvariants: readonly BrokenInvariant[];
  /** In order of time; left out where a node that ends by itself ends the run. */
  readonly exits?: readonly NodeExit[];
  /** Of programs of the user's own, in order of time. */
  readonly misdeeds?: readonly Misdeed[];
  /** For a diagram; left out where the runtime does not see them, or nobody wants one. */
  readonly messages?: RecordedMessages;
  /** For third-party systems. A node that was upgraded appears in several entries. */
  readonly servers?: readonly Server[];
  /** What else was strange, a sentence each. */
  readonly remarks?: readonly string[];
  /** By node the last lines of its log, where a verdict may need them. */
  readonly lastLines?: Readonly<Record<string, readonly string[]>>;
}

/** What a runtime is given to carry out one test. */
export interface Session {
  readonly test: Test;
  readonly journal: Journal;
  /** Aborted when a person interrupts the run: a runtime that waits in real time wakes up then and asks the decider. */
  readonly signal?: AbortSignal | undefined;
  /** Called once, when the cluster is up; the run's time begins then. */
  begin(view: ClusterView): Decider;
}

export interface Runtime {
  readonly name: RuntimeName;
  /**
   * Undefined when this runtime can inject the fault here; else the reason why not, in a sentence. Of the nodes of a
   * container system not the same can be asked as of ftest's own, which are meant where no system is given.
   */
  refuses(fault: FaultName, system?: TestedSystem): string | undefined;
  /** Why nodes cannot be stopped at a moment here, in a sentence; left out where they can. */
  readonly refusesMoments?: string;
  /**
   * Deploys the nodes, carries out what the decider decides until it is done, and stops everything it started,
   * also when it throws. Journals each Decision's `record` before it carries out `invoke`.
   */
  execute(session: Session): Promise<Execution>;
}
