/** The results of a run, as printed by `--json` and stored in results.json. */

import type { Validity, Verdict } from '../../checkers/checker.ts';
import type { AvailabilityVerdict } from '../../checkers/properties/availability.ts';
import { countFaults } from '../../checkers/properties/faults.ts';
import { unservedUnderLoad } from '../../checkers/properties/outages.ts';
import type { History } from '../../history/history.ts';
import { isRefusal } from '../../history/refusal.ts';
import { nsAsSeconds } from '../../history/time-units.ts';
import type { Guarantee } from '../../node-contract/system.ts';
import type { TrialReport } from '../../races/model/trial.ts';
import { shellWord } from '../diagnostics/shell-word.ts';
import type { Cause } from '../explanations/application-trace.ts';
import type { ClusterTrace } from '../explanations/cluster-trace.ts';
import type { CrashWindow } from '../explanations/crash-window.ts';
import type { LogComparison } from '../explanations/log-comparison.ts';
import type { QuotedOp } from '../explanations/quoted-op.ts';
import type { UnsyncedWrites } from '../explanations/unsynced-writes.ts';
import type { Variations } from '../explanations/variations.ts';
import { specOptions, withOptions } from '../options/spec-options.ts';
import { expectedOutcome, guaranteesUnderDrift, reasonsNeverGuaranteed } from '../parts/guarantees.ts';
import type { Test } from '../parts/test.ts';
import { bugOf } from '../parts/versions.ts';
import { scenarioTimeLimitMs } from '../scenarios/scenario.ts';
import { scenarioVerdictOf } from '../scenarios/scenario-result.ts';
import { maskedSpec } from '../secrets/spec-secrets.ts';
import { capabilitiesOf } from '../spec/capabilities.ts';
import { withBothNames } from '../spec/former-names.ts';
import { defaultNemesisIntervalMs, defaultSpec, type RuntimeName, type TestSpec } from '../spec/spec.ts';
import type { DatabaseOrigin } from '../systems/databases.ts';
import { programDefaults } from '../systems/program-system.ts';
import { untestedWarnings } from '../systems/server-definition.ts';
import { unnamedStack } from '../systems/stack.ts';
import { type Activity, testsApplication } from './activity.ts';
import { type BootOptions, bootOptionsOf, type RunCost } from './boot-plan.ts';
import { type ErrorWithoutFault, errorsChecker, warningsOfErrors } from './errors-without-faults.ts';
import type { BrokenInvariant, Execution, LoadedCode, NodeChange, Server } from './execution.ts';
import { conclude } from './gaps.ts';
import { describeHalfOpen, type HalfOpenConnection } from './half-open.ts';
import { type Load, loadOf, overloadWarnings } from './load.ts';
import { describeExcusedExits, describeRetriedStarts } from './node-exits.ts';
import type { RunGap } from './run-gap-kinds.ts';
import { warningsOfGaps } from './run-gap-kinds.ts';
import { gapsOfRun } from './run-gaps.ts';
import { type SkippedCheck, skippedChecksOf } from './skipped-checks.ts';
import { countClientOps, gapsOf, type Tested, testedBy } from './tested.ts';
import { describeUnmodelled, type UnmodelledFeature } from './unmodelled.ts';

/** The number of client ops, by outcome. */
export interface OpCounts {
  /** All invoked ops. */
  readonly invoke: number;
  /** Ops that took effect. */
  readonly ok: number;
  /** Ops that definitely did not take effect. */
  readonly fail: number;
  /** Ops whose outcome is unknown, as after a timeout. */
  readonly info: number;
  /**
   * The failed ops whose precondition did not hold, such as a `cas` that found another value. Absent in runs stored by
   * older versions of ftest.
   */
  readonly refused?: number;
}

/** Statistics on the messages between nodes. */
export interface Messages {
  /** The number of messages. */
  readonly count: number;
  /** The number of client ops, which is the divisor for messages per op. */
  readonly ops: number;
  /** The number of messages of each type, the most frequent first. */
  readonly byType: Readonly<Record<string, number>>;
}

/** A short explanation of a run's violation. */
export interface Headline {
  /** One line without a final period, such as `Stale read on n4`. It names no cause. */
  readonly line: string;
  /** The evidence, in one sentence. Empty if `line` is the whole reason of a custom checker. */
  readonly evidence: string;
  /** The faults that were active during `window`, in one sentence. Absent if the run had no faults or there is no window. */
  readonly context?: string;
  /** The faults that are needed for the violation and precede it causally, in one sentence. Only a shrunk run has it. */
  readonly cause?: string;
  /** The nodes whose disks had received the first op of the evidence, in one sentence. Only a shrunk run has it. */
  readonly onDisk?: string;
  /** A recent event on the nodes involved, such as `n2 had led for 10 ms.` Absent if there was none. */
  readonly before?: string;
  /** A further fact, such as the rule of an invariant or where to find logs. It may be empty. */
  readonly advice: string;
  /** Set if acknowledged data is gone, or if a register is not linearizable because of a value that was only read. */
  readonly effect?: 'lost-data' | 'stale-read';
  /** Set if a run with a `clusterTrace` had no fault. */
  readonly needsNoFault?: true;
  /** For a cluster that did not recover, sentences with each node's last error. */
  readonly lastFailures?: string;
  /** For a stale read that needs no fault, or data that a power failure may have lost, a sentence that says how to allow it. */
  readonly weakerGuarantee?: string;
  /** The checker that found the violation. */
  readonly checker: string;
  /** The checker's name for the anomaly, such as `G-single` or `lost`. Absent if it has none. */
  readonly code?: string;
  /** The nodes that `line` mentions. */
  readonly nodes: readonly string[];
  /** The history indexes at which the ops of the evidence were invoked. Absent in runs stored by older versions of ftest. */
  readonly ops?: readonly number[];
  /**
   * The time that the evidence covers, in nanoseconds since the run began. For a lost write it ends at the first read that
   * lacks it. Absent if it is unknown.
   */
  readonly window?: { readonly fromNs: number; readonly toNs: number };
}

/** The results of one run, as printed by `--json` and stored in results.json. */
export interface Results {
  /** The target's name. */
  readonly target: string;
  /** The workload's name. */
  readonly workload: string;
  /** The names of the nemeses. */
  readonly nemesis: readonly string[];
  /** The runtime in which the nodes ran. */
  readonly runtime: RuntimeName;
  /** The versions of a third-party system, and their sources. Absent if neither is known. */
  readonly servers?: readonly Server[];
  /** The files from which each SQL database was prepared, even if its data came from the cache. */
  readonly databases?: readonly DatabaseOrigin[];
  /** The Node.js version and the files that the simulator ran. Present only for Node.js programs. */
  readonly code?: LoadedCode;
  /** The run's random seed. */
  readonly seed: number;
  /** The bug that was enabled, or null. */
  readonly bug: string | null;
  /**
   * The overall verdict: false if any checker found a violation, otherwise `'unknown'` if any was inconclusive,
   * otherwise true.
   */
  readonly valid: Validity;
  /** A summary of the violation. Absent if there is none, and in runs stored by older versions of ftest. */
  readonly headline?: Headline;
  /** The requests and replies of up to 60 ops of the violations, starting with the headline's. Absent if the client reports none. */
  readonly quotes?: readonly QuotedOp[];
  /** The lines of the trace that leads to the violation. Present in a shrunk run, and in a stored run of simulated servers. */
  readonly trace?: readonly string[];
  /** The statements that cause an application's failure, if an experiment in the simulator has confirmed them. */
  readonly cause?: Cause;
  /** Where a crash must fall among a server's file operations. Present in a shrunk run whose crash may depend on them. */
  readonly crashWindow?: CrashWindow;
  /** The log lines that similar runs lack if they pass. Present in a shrunk run of servers with faults, if such a run was found. */
  readonly logComparison?: LogComparison;
  /** The data that a power failure has lost. Present in a shrunk run of servers that passes with a kill in its place. */
  readonly unsyncedWrites?: UnsyncedWrites;
  /** For a shrunk finding of a cluster, whether it recurs with other seeds, and the small changes with which it passes. */
  readonly variations?: Variations;
  /** The leaders, faults, restarts, ops, and changed log lines up to the violation. Present in a failed run of servers without a scenario or databases. */
  readonly clusterTrace?: ClusterTrace;
  /**
   * Why a violation is to be expected: `'bug'` if a bug was enabled, `'limit'` if every violation is a known limitation
   * of the target, and otherwise null.
   */
  readonly expected: 'limit' | 'bug' | null;
  /** The failed checkers that are known limitations, if the run has also failed another. Absent if there is none. */
  readonly limitedCheckers?: readonly string[];
  /** The reasons for known limitations that follow from the test's options rather than from its faults. */
  readonly limits?: readonly string[];
  /** Caveats that the verdict does not reflect, such as a long outage, one sentence each. */
  readonly warnings?: readonly string[];
  /** The connections of simulated programs that were half-open at the end of a run that is not valid. Absent if none. */
  readonly halfOpenConnections?: readonly HalfOpenConnection[];
  /** The first 100 options, flags, and files that programs used and the simulator does not model. Absent if none. */
  readonly unmodelled?: readonly UnmodelledFeature[];
  /** The work that the run took, in units that do not depend on the machine. Present for servers in the simulator. */
  readonly cost?: RunCost;
  /** @internal */
  readonly trial?: TrialReport;
  /** The settings of language runtimes that the simulator added, by node. Absent if there are none. */
  readonly runtimeDefaults?: Readonly<Record<string, readonly string[]>>;
  /** The digest of each image that the simulator ran, by its name. */
  readonly images?: Readonly<Record<string, string>>;
  /** Present if the run continued from a checkpoint. Repeating it needs these options as well as `seed`. */
  readonly boot?: BootOptions;
  /** The errors, other than timeouts, that clients threw after the first successful op and before any fault. Absent if none. */
  readonly errorsWithoutFaults?: readonly ErrorWithoutFault[];
  /** The verdict of each checker, by name. */
  readonly checkers: Readonly<Record<string, Verdict>>;
  /** The target's checks that the run could not make. They do not affect `--strict`. Absent if there are none. */
  readonly skippedChecks?: readonly SkippedCheck[];
  /** The replies, exits, and nodes that the checks have set aside. Absent if there are none. */
  readonly gaps?: readonly RunGap[];
  /** The coverage of the run. Absent in runs stored by older versions of ftest. */
  readonly tested?: Tested;
  /**
   * The messages that nodes sent to each other and to built-in services, excluding client traffic. Absent if the
   * runtime does not parse messages.
   */
  readonly messages?: Messages;
  /** The number of client ops, by outcome. */
  readonly stats: OpCounts;
  /** The requests, statements, and faults. Present only with a scenario or an audit. */
  readonly activity?: Activity;
  /** The load that the run reached, and how busy the machine was. Present only for runs in real time. */
  readonly load?: Load;
  /** The number of injected faults, by kind. */
  readonly faults: Readonly<Record<string, number>>;
  /** The duration of the run on the runtime's clock, in milliseconds. */
  readonly simulatedMs: number;
  /** The real time that the run and its checks took, in milliseconds. */
  readonly wallMs: number;
  /** The number of lines in history.jsonl, including nemesis ops, and the hex SHA-256 of the uncompressed file. */
  readonly history: { readonly lines: number; readonly sha256: string };
  /** The folder of the stored run, or null if it was not stored. */
  readonly store: string | null;
  /** The path of the HTML report, or null if none was written. */
  readonly report: string | null;
  /** The command that repeats this run. It always starts with `ftest`, regardless of how ftest was launched. */
  readonly reproduce: string;
  /** Whether the run was stopped early, as by Ctrl-C. */
  readonly interrupted: boolean;
  /** The hit count of each coverage point, together with the runtime's counters. */
  readonly coveragePoints: Readonly<Record<string, number>>;
  /** @deprecated Use `coveragePoints`. */
  readonly marks: Readonly<Record<string, number>>;
  /** The role changes of all nodes. */
  readonly nodeChanges: readonly NodeChange[];
  /** The first violation of each invariant, in time order. */
  readonly brokenInvariants: readonly BrokenInvariant[];
}

/** A run that was not valid. */
export interface ListedRun {
  readonly seed: number;
  readonly reason: string;
  /** The command that reproduces the run. */
  readonly reproduce: string;
}

/** A run that was invalid. */
export interface FailedRun extends ListedRun {
  /** Whether the violation is due to a known limitation or an enabled bug. */
  readonly expected: Results['expected'];
}

/** An inclusive range of seeds. */
export interface SeedRange {
  readonly first: number;
  readonly last: number;
}

/** The result of `runMany` and `merge`. */
export interface RunsResults {
  /** The worst verdict of all runs. */
  readonly valid: Validity;
  /** The number of runs. */
  readonly runs: number;
  /** The requests, statements, and faults of all runs. Present only with a scenario or an audit. */
  readonly activity?: Activity;
  /** The seeds that were run, in ascending order. There are gaps if shards ran out of time. */
  readonly seeds: readonly SeedRange[];
  /** The number of invalid runs. */
  readonly failed: number;
  /** The number of unknown runs. */
  readonly unknown: number;
  /** Up to 100 invalid runs. Unexpected violations come first, and then the lowest seeds. */
  readonly failedRuns: readonly FailedRun[];
  /** The first 100 unknown runs. */
  readonly unknownRuns: readonly ListedRun[];
  /** One sentence for each gap in the combined coverage. With `--strict`, any gap makes the verdict unknown. */
  readonly untested: readonly string[];
  /** The gaps of all runs together. Absent if there are none. */
  readonly gaps?: readonly RunGap[];
  /** The results of the invalid run with the lowest seed, which is stored. */
  readonly firstFailure: Results | null;
  readonly interrupted: boolean;
  /** The shards that have no results, such as `3/4`. They make the verdict unknown. */
  readonly missingShards?: readonly string[];
}

/** The raw data of a finished run. */
export interface FinishedRun {
  readonly test: Test;
  readonly history: History;
  readonly execution: Execution;
  readonly checkers: Readonly<Record<string, Verdict>>;
  readonly interrupted: boolean;
  readonly wallMs: number;
  readonly errors?: readonly ErrorWithoutFault[];
}

/** Summarizes a run. `store` and `report` are null until the store fills them in. */
export function resultsOf(run: FinishedRun, digest: Results['history']): Results {
  const { test, history, execution, errors = [] } = run;
  const { spec, laterGuarantees = [] } = test;
  const bug = bugOf(spec);
  const faults = countFaults(history);
  const { byType } = execution.traffic ?? {};
  const tested = testedBy(test, history, execution);
  const boot = bootOptionsOf(test.spec);
  const { servers = [], unmodelled = [] } = execution;
  const load = loadOf(spec, history, execution);
  const skippedChecks = skippedChecksOf(test, execution, run.checkers);
  const caveats = [
    ...untestedWarnings(test.system),
    ...(run.checkers.availability === undefined ? [] : warningsOf(test, history, run.checkers.availability)),
    ...(execution.remarks ?? []),
    ...describeUnmodelled(unmodelled),
    ...lateBurstWarnings(spec),
    ...(scenarioVerdictOf(run)?.gaps ?? []).map(({ warning }) => warning),
    ...Object.values(run.checkers).flatMap(({ warning }) => (typeof warning === 'string' ? `${warning}.` : [])),
    ...overloadWarnings(run.checkers, load),
  ];
  const strict = {
    ...(errors.length > 0 && { [errorsChecker]: strictVerdict(warningsOfErrors(errors)) }),
    strict: strictVerdict([...caveats, ...gapsOf(tested)]),
  };
  const gaps = gapsOfRun({ ...run, skippedChecks });
  const { valid, checks: checkers } = conclude({ ...run.checkers, ...(specOptions(spec).strict && strict) }, gaps);
  const outcomeUnder = (guarantees: readonly Guarantee[], verdicts: Results['checkers'] = checkers) =>
    expectedOutcome(bug, guaranteesUnderDrift(guarantees, history), verdicts, Object.keys(faults));
  // A mixed-version cluster has only the guarantees of its weakest version.
  const guarantees =
    [test.guarantees, ...laterGuarantees].find((each) => outcomeUnder(each) !== null) ?? test.guarantees;
  const expected = outcomeUnder(guarantees);
  const limits = expected === 'limit' ? reasonsNeverGuaranteed(guarantees, checkers) : [];
  const isLimited = (name: string, verdict: Verdict): boolean =>
    expected === null && verdict.valid === false && outcomeUnder(guarantees, { [name]: verdict }) === 'limit';
  const limitedCheckers = Object.entries(checkers).flatMap(([name, verdict]) => (isLimited(name, verdict) ? name : []));
  const halfOpenConnections = valid === true ? [] : (execution.halfOpenConnections ?? []);
  const warnings = [
    ...(test.templateWarnings ?? []),
    ...warningsOfErrors(errors),
    ...(execution.databaseWarnings ?? []),
    ...(execution.nodeWarnings ?? []),
    ...caveats,
    ...describeExcusedExits(execution.excusedExits),
    ...describeRetriedStarts(execution.exits ?? [], test, history),
    ...warningsOfGaps(gaps),
    ...describeHalfOpen(halfOpenConnections),
  ];
  return resultsWithBothNames({
    target: spec.target,
    workload: spec.workload,
    nemesis: spec.nemesis,
    runtime: spec.runtime,
    ...(servers.length === 0 ? {} : { servers }),
    ...(execution.databases && { databases: execution.databases }),
    ...(execution.code === undefined ? {} : { code: execution.code }),
    seed: spec.seed,
    bug,
    valid,
    expected,
    ...(limitedCheckers.length > 0 && { limitedCheckers }),
    ...(limits.length === 0 ? {} : { limits }),
    ...(warnings.length === 0 ? {} : { warnings }),
    ...(errors.length === 0 ? {} : { errorsWithoutFaults: errors }),
    ...(halfOpenConnections.length === 0 ? {} : { halfOpenConnections }),
    ...(execution.images && { images: execution.images }),
    ...(execution.runtimeDefaults && { runtimeDefaults: execution.runtimeDefaults }),
    ...(boot && { boot }),
    ...(execution.scenario?.trial && { trial: execution.scenario.trial }),
    ...(execution.cost && { cost: execution.cost }),
    ...(unmodelled.length === 0 ? {} : { unmodelled }),
    checkers,
    ...(skippedChecks.length === 0 ? {} : { skippedChecks }),
    ...(gaps.length > 0 && { gaps }),
    tested,
    ...(byType === undefined
      ? {}
      : { messages: { count: execution.traffic?.messages ?? 0, ops: countClientOps(test, history), byType } }),
    stats: countOps(history),
    ...(testsApplication(spec) && { activity: activityOf(run, faults) }),
    ...(load && { load }),
    faults,
    simulatedMs: Math.round(execution.duration / 1e6),
    wallMs: run.wallMs,
    history: digest,
    store: null,
    report: null,
    reproduce: reproduceCommand(spec),
    interrupted: run.interrupted,
    coveragePoints: execution.coveragePoints,
    nodeChanges: execution.nodeChanges,
    brokenInvariants: execution.brokenInvariants,
  });
}

/** Adds the missing name of each renamed field. Results that an earlier version stored may lack whole fields. */
export const resultsWithBothNames = (results: Omit<Results, 'marks'>): Results =>
  withBothNames({
    ...results,
    ...(results?.tested && { tested: withBothNames(results.tested) }),
    ...(Array.isArray(results?.brokenInvariants) && {
      brokenInvariants: results.brokenInvariants.map((invariant) => withBothNames(invariant)),
    }),
  });

/** With `--strict`, incomplete coverage makes the verdict unknown. */
const strictVerdict = (untested: readonly string[]): Verdict =>
  untested.length === 0 ? { valid: true } : { valid: 'unknown', reason: untested.join(' ') };

/** Warns if the cluster was unavailable for most of the load, because a valid history then proves little. */
function warningsOf({ nodeIds }: Test, history: History, availability: Partial<AvailabilityVerdict>): string[] {
  const { loadNs: underLoadNs = 0, quorumLostNs = 0 } = availability;
  // A single server has no majority to lose, so its downtime is an ordinary outage.
  if (nodeIds.length > 1 && quorumLostNs > underLoadNs / 2) {
    return [
      `No majority of the nodes was up and connected for ${nsAsSeconds(quorumLostNs)} of the ${nsAsSeconds(underLoadNs)} under load. Ops that need a quorum were not tested during that time.`,
    ];
  }
  const unserved = unservedUnderLoad(history);
  // The stats checker already reports a run in which no op succeeded.
  if (unserved === undefined || unserved.unservedNs >= unserved.loadNs) return [];
  if (unserved.unservedNs <= unserved.loadNs / 2) return [];
  const { loadNs, unservedNs, longest } = unserved;
  const span = `from ${nsAsSeconds(history.time(longest.from))} to ${nsAsSeconds(history.time(longest.to))}`;
  const isSingleOutage = unservedNs === longest.durationNs;
  return [
    `No op succeeded for ${nsAsSeconds(unservedNs)} of the ${nsAsSeconds(loadNs)} under load (${isSingleOutage ? span : `longest outage ${span}`}). Little was tested during that time.`,
  ];
}

function lateBurstWarnings(spec: TestSpec): string[] {
  const lateMs = specOptions(spec).burstAt?.find((ms) => ms >= spec.timeLimitMs);
  return lateMs === undefined ? [] : [`--burst-at ${lateMs / 1000} s had no effect, because the load ends earlier.`];
}

const activityOf = ({ history, execution: { scenario } }: FinishedRun, faults: Results['faults']): Activity => ({
  requests: (scenario?.requests ?? history.clientInvocations()).length,
  statements: scenario?.statements ?? 0,
  faults: Object.values(faults).reduce((sum, count) => sum + count, 0),
});

function countOps(history: History): Results['stats'] {
  const counts = { invoke: 0, ok: 0, fail: 0, info: 0, refused: 0 };
  for (const line of history.clientInvocations()) {
    const completion = history.completionOf(line);
    const type = completion < 0 ? 'info' : history.type(completion);
    counts.invoke++;
    if (type !== 'invoke') counts[type]++;
    if (type === 'fail' && isRefusal(history.error(completion))) counts.refused++;
  }
  return counts;
}

/** Returns the shell command that repeats a run, with its seed and every non-default option. Secrets are masked. */
export function reproduceCommand(unmasked: TestSpec): string {
  const spec = maskedSpec(unmasked);
  const options = optionsOf(spec).flatMap(([name, value]) => [`--${name}`, ...(value === true ? [] : [String(value)])]);
  const { program } = spec;
  const target = spec.target === unnamedStack && specOptions(spec).compose !== undefined ? [] : [spec.target];
  if (program === undefined) return ['ftest', ...target, ...options].map(shellWord).join(' ');
  const args = program.args.length === 0 ? [] : ['--', ...program.args];
  return ['ftest', '--bin', program.bin, ...options, ...args].map(shellWord).join(' ');
}

/** Returns the workload, the seed, and every non-default option, by command-line name. A flag has the value true. */
export function optionsOf(spec: TestSpec): readonly (readonly [name: string, value: string | number | true])[] {
  const defaults =
    spec.program === undefined ? defaultSpec(spec.target, spec.workload, spec.seed, spec.nodes) : programDefaults(spec);
  const options: [string, string | number | true][] =
    specOptions(spec).test === undefined ? [['workload', spec.workload]] : [];
  const add = (option: string, value: string | number, differs: boolean): void => {
    if (differs || spec.schedule?.options.includes(option)) options.push([option, value]);
  };
  if (spec.config !== undefined) options.push(['config', spec.config]);
  if (spec.schedule !== undefined) options.push(['schedule', spec.schedule.file]);
  add('nemesis', spec.nemesis.join(',') || 'none', spec.nemesis.length > 0);
  // The simulator is the default only for state machines.
  const hasExplicitRuntime = spec.runtime !== defaults.runtime || spec.simulator !== undefined;
  add('runtime', spec.runtime, hasExplicitRuntime);
  if (spec.nodeNames === undefined || spec.program === undefined) {
    // A server may have a different default size, so always state the number.
    add('nodes', spec.nodes, spec.nodes !== defaultSpec('', '', 0).nodes || hasExplicitRuntime);
  } else if (spec.nodeNames.every((name, i) => name === `n${i}`)) options.push(['node-count', spec.nodes]);
  else options.push(['nodes', spec.nodeNames.join(',')]);
  // Stacks and single servers have a different default.
  const hasOtherDefaultConcurrency =
    spec.nodes === 1 ? hasExplicitRuntime : spec.runtime === 'docker' && spec.nodeNames !== undefined;
  const hasConcurrency = spec.concurrency !== defaults.concurrency || hasOtherDefaultConcurrency;
  add('concurrency', spec.concurrency, hasConcurrency && !spec.isScenario);
  add('rate', spec.rate, spec.rate !== defaults.rate);
  // A scenario's time limit changes the default of --faults-until, so both are omitted or neither.
  const hasDefaultFaultPeriod =
    spec.isScenario &&
    specOptions(spec).faultsUntil === 'auto' &&
    spec.timeLimitMs === scenarioTimeLimitMs(spec) &&
    !spec.schedule?.options.some((name) => name === 'time-limit' || name === 'faults-until');
  const hasTimeLimit = spec.isScenario ? !hasDefaultFaultPeriod : spec.timeLimitMs !== defaults.timeLimitMs;
  add('time-limit', spec.timeLimitMs / 1000, hasTimeLimit);
  add('op-timeout', spec.opTimeoutMs / 1000, spec.opTimeoutMs !== defaults.opTimeoutMs);
  const defaultIntervalMs = defaultNemesisIntervalMs(spec.timeLimitMs);
  // An explicit interval turns pacing off.
  const isUnpaced =
    !capabilitiesOf(spec.runtime).deterministic &&
    !spec.isScenario &&
    spec.program === undefined &&
    spec.paced !== true;
  const hasInterval = spec.nemesisIntervalMs !== defaultIntervalMs || (isUnpaced && spec.nemesis.length > 0);
  add('nemesis-interval', spec.nemesisIntervalMs / 1000, hasInterval);
  if (spec.bug !== null) options.push(['bug', spec.bug]);
  const stated = hasDefaultFaultPeriod ? withOptions(spec, { faultsUntil: undefined }) : spec;
  for (const [option, value] of Object.entries(stated.options))
    options.push([option, value === 'true' && !['test', 'client'].includes(option) ? true : value]);
  return [...options, ['seed', spec.seed]];
}
