/** The facts that a runtime has observed in one run, apart from the history. */

import type { Verdict } from '../../checkers/checker.ts';
import type { ReplicaDigest } from '../../checkers/properties/convergence.ts';
import type { NodeNotReady } from '../diagnostics/failures.ts';
import type { ClusterBehaviour } from '../recording/cluster-behaviour.ts';
import type { PlaceCensus } from '../recording/code-places.ts';
import type { FileOperation } from '../recording/file-operations.ts';
import type { IoSite } from '../recording/io-sites.ts';
import type { RecordedMessages } from '../recording/message-log.ts';
import type { ProgramStep } from '../recording/program-steps.ts';
import type { ScenarioActivity } from '../scenarios/scenario.ts';
import type { DatabaseOrigin } from '../systems/databases.ts';
import type { Leak } from '../systems/native-leaks.ts';
import type { Assertion } from './assertions.ts';
import type { RunCost } from './boot-plan.ts';
import type { Flood } from './flood.ts';
import type { HalfOpenConnection } from './half-open.ts';
import type { UnmodelledFeature } from './unmodelled.ts';

/** A change in a node's role, term, or primary status. */
export interface NodeChange {
  /** Nanoseconds since the run began. */
  readonly time: number;
  /** The node's id. */
  readonly node: string;
  /** The role that the node reports, or `down` or `paused`, which the runtime reports. */
  readonly role: string;
  /** The node's term, ballot, view, or epoch. */
  readonly term: number;
  /** Whether the node believes that it is a primary. */
  readonly primary: boolean;
  /** Set if ftest has inferred the role from the node's behaviour, because the target has no `status`. It may be wrong. */
  readonly isObserved?: true;
}

/** One answer to a poll of a server's status. */
export interface TermPoll extends Omit<NodeChange, 'role'> {
  /** A number that changes whenever the node or one of its processes restarts. */
  readonly incarnation: number;
}

/** A violation of one of the target's invariants. */
export interface BrokenInvariant {
  /** The invariant's name. */
  readonly name: string;
  /** Nanoseconds since the run began. */
  readonly time: number;
  /** The node whose step violated the invariant. */
  readonly node: string;
  /** The monitor's description of the violation, in one sentence. */
  readonly reason: string;
  /** A headline for the violation, such as `Two leaders in one term`. */
  readonly violationTitle?: string;
  /** @deprecated Use `violationTitle`. */
  readonly breach?: string;
  /** The invariant's summary, followed by its source. */
  readonly rule?: string;
}

/** A node that exited during the run without being killed. */
export interface NodeExit {
  readonly time: number;
  readonly node: string;
  readonly code: number;
  /** The last lines of its log. */
  readonly log: readonly string[];
  /** Present if the node exited while it was starting, and ftest started it again. */
  readonly retry?: RetriedStart;
}

/** A start that failed during a run. */
export interface RetriedStart {
  /** The time at which the start began. */
  readonly time: number;
  /** Whether the node had come so far that only an unreachable peer excuses its exit. */
  readonly isLate: boolean;
  /** Set if the node had served a request since that start. */
  readonly hasServed?: true;
  /** Set if the simulator saw no attempt of the node to reach another machine since that start. */
  readonly hasCalledNobody?: true;
  /** Set if the node kept failing in this way after the heal. */
  readonly isPermanent?: true;
}

export type DiskExcuse = 'disk-error' | 'damaged-files' | 'incomplete-writes' | 'failed-call';

/** An exit that is not a violation, because a disk fault had affected the node. */
export interface ExcusedExit extends Pick<NodeExit, 'time' | 'node' | 'log'> {
  readonly excuse: DiskExcuse;
}

/** A failure of a Maelstrom program, such as exiting or writing a line that is not a message. */
export interface ProgramFailure {
  readonly time: number;
  readonly node: string;
  /** The predicate of a sentence whose subject is the node, such as `has not answered init within 10 s`. */
  readonly deed: string;
  /** The last lines of its log. */
  readonly log: readonly string[];
}

/** The messages that nodes sent to each other and to the run's built-in services. */
export interface Traffic {
  readonly messages: number;
  /** Their size as JSON, extrapolated from a sample. */
  readonly bytes: number;
  /** The message count by type. Absent if the runtime does not parse messages. */
  readonly byType?: Readonly<Record<string, number>>;
}

/** How long the nodes took to become quiescent after the last client reply, or why they never did. */
export type Quiescence = { readonly afterMs: number } | { readonly reason: string };

/** The software that a group of nodes of a third-party system ran. */
export interface Server {
  /** The version that the nodes reported, or null if they reported none. */
  readonly version: string | null;
  /** The image or the path of the installed program. Null if it is unknown. */
  readonly source: string | null;
  /** The ids of the nodes. */
  readonly nodes: readonly string[];
}

/** The code that the simulator ran for a Node.js program. A replay is exact only if it is the same. */
export interface LoadedCode {
  /** The version of Node.js, such as `22.12.0`. */
  readonly node: string;
  /** The number of files that the nodes and the clients loaded. */
  readonly files: number;
  /** The hex SHA-256 of those files' contents. It does not depend on their paths. */
  readonly sha256: string;
}

/** @internal */
export type PathUse = 'tested' | 'opened' | 'listed';

/** A path of the real machine that a simulated program has used. @internal */
export interface RunInput {
  readonly path: string;
  /** A short text that changes with the file or the listing. */
  readonly state: string;
  readonly isListed?: boolean;
}

/** A path that a stored run has used, and that has changed since. */
export interface ChangedInput {
  /** Relative to the working folder if it is inside it. */
  readonly path: string;
  /** `listing` means that a folder has other entries, and `added` that the run did not find the path. */
  readonly change: 'content' | 'listing' | 'added' | 'removed';
}

/** The behaviour of a run's native programs, which must be the same whenever the run is repeated. @internal */
export interface NativeTranscript {
  /** The hashes of the order of all system calls, and of all bytes that were sent to the network. */
  readonly schedule: string;
  readonly output: string;
  /** The first steps. Each call is four Latin-1 characters: its number and its thread, in little-endian order. */
  readonly steps: readonly (readonly [node: string, timeNs: number, calls: string])[];
  readonly callNames: readonly string[];
  /** A source of real values that programs could read on this machine. */
  readonly leak?: Leak | undefined;
}

/** Everything that a runtime observed besides the history. */
export interface Execution {
  /** Present if the run never began, because a node failed while its copies were starting too. */
  readonly startFailure?: StartFailure;
  /** Present if the run has ended early for this reason. @internal */
  readonly flood?: Flood;
  /** Present for servers in the simulator. */
  readonly cost?: RunCost;
  /** The settings of language runtimes that the simulator added, by node. Absent if there are none. */
  readonly runtimeDefaults?: Readonly<Record<string, readonly string[]>>;
  /** The digest of each image that the simulator ran, by its name. */
  readonly images?: Readonly<Record<string, string>>;
  /** Present if the workload is a scenario. */
  readonly scenario?: ScenarioActivity | undefined;
  /** Nanoseconds from the first event to the last, in the runtime's own time. */
  readonly duration: number;
  /** Absent if the runtime cannot see messages between nodes. */
  readonly traffic?: Traffic;
  /** Absent if the runtime does not check for quiescence. */
  readonly quiescence?: Quiescence;
  /** The nodes that have exchanged data with another node, and with a client, from their start. Only the simulator of programs sees this. */
  readonly contacts?: { readonly withPeers: readonly string[]; readonly withClients: readonly string[] };
  /** The hit count of each coverage point, and the host's counters, such as `crash-between-write-and-sync`. */
  readonly coveragePoints: Readonly<Record<string, number>>;
  readonly nodeChanges: readonly NodeChange[];
  /** The first violation of each invariant, in time order. */
  readonly brokenInvariants: readonly BrokenInvariant[];
  /** In time order. Present only if the target declares `raftTerms`. */
  readonly termPolls?: readonly TermPoll[];
  /** The replicas' digests at the end of the run. Present only if the target reported them. */
  readonly digests?: readonly ReplicaDigest[];
  /** Set if the target declares `equalPositions`, but had settled with the different positions of `digests`. */
  readonly hasSettledApart?: boolean;
  /** The reason for each replica that is not among `digests`. */
  readonly withoutDigest?: Readonly<Record<string, 'down' | 'paused' | 'removed' | 'omitted' | 'failed' | 'alone'>>;
  /** In time order. Absent if an unexpected exit aborts the run in this runtime. */
  readonly exits?: readonly NodeExit[];
  /** In time order. They are not among `exits` or `misdeeds`. Absent if there are none. */
  readonly excusedExits?: readonly ExcusedExit[];
  /** In time order. Present only for Maelstrom programs. */
  readonly misdeeds?: readonly ProgramFailure[];
  /** Absent if no diagram was requested or the runtime cannot see messages. */
  readonly messages?: RecordedMessages;
  /** @internal */
  readonly sites?: readonly IoSite[];
  /** @internal */
  readonly fileOperations?: readonly FileOperation[];
  /** @internal */
  readonly census?: PlaceCensus;
  /** @internal */
  readonly behaviour?: ClusterBehaviour;
  /** @internal */
  readonly halfOpenConnections?: readonly HalfOpenConnection[];
  /** @internal */
  readonly unmodelled?: readonly UnmodelledFeature[];
  /** For third-party systems. A node that was upgraded appears in several entries. */
  readonly servers?: readonly Server[];
  /** The files from which each SQL database was prepared, even if its data came from the cache. */
  readonly databases?: readonly DatabaseOrigin[];
  /** Unlike remarks, these do not affect `--strict`, because the application may switch to another role. */
  readonly databaseWarnings?: readonly string[];
  /** Warnings about the nodes' starts and files. They do not affect `--strict`. @internal */
  readonly nodeWarnings?: readonly string[];
  /** Present only for Node.js programs in the simulator. */
  readonly code?: LoadedCode;
  /** Present only if the journal asks for them. @internal */
  readonly programSteps?: readonly ProgramStep[];
  /** Present only if the journal asks for them. @internal */
  readonly inputs?: readonly RunInput[];
  /** Present only if the simulator ran native programs. @internal */
  readonly transcript?: NativeTranscript;
  /** The assertions that the system has declared or evaluated. Absent if there are none. */
  readonly assertions?: readonly Assertion[];
  /** The verdict on a stack's last test commands that are not in the history. Absent if there are none. */
  readonly finalChecks?: Verdict;
  /** Present only if a rule of `--audit` could not be evaluated. Its violations are among the assertions. */
  readonly audit?: Verdict;
  /** Whether each hold stopped a request and was released in time. Absent if the run had none. */
  readonly holds?: Verdict;
  /** Coverage points that were discovered during the run, and whether each was reached. */
  readonly coverage?: Readonly<Record<string, boolean>>;
  /** The fraction of the run in which the machine had no CPU time to spare. Absent in simulated time. */
  readonly cpuSaturation?: number;
  /** The fraction of the run in which ftest's own process was waiting for a CPU. Absent in simulated time. */
  readonly cpuStarvation?: number;
  /** The errors in the history that a client threw instead of returning an outcome. Absent for state machines. */
  readonly thrownErrors?: readonly string[];
  /** Warnings for the user, one sentence each. */
  readonly remarks?: readonly string[];
  /** The last log lines of each node, if a verdict may need to quote them. */
  readonly lastLines?: Readonly<Record<string, readonly string[]>>;
}

/** A node that did not become ready, and the copies that started together with it. */
export interface StartFailure extends Pick<NodeNotReady, 'node' | 'symptom' | 'log' | 'message'> {
  readonly copies: readonly string[];
}
