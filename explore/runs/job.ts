/** A job of `explore`: a series of runs with the same settings and consecutive seeds. */

import { type Verdict, worst } from '../../checkers/checker.ts';
import type { StatsVerdict } from '../../checkers/properties/stats.ts';
import { isNodeFailure, ProgramNotStarted } from '../../harness/diagnostics/failures.ts';
import type { ClusterBehaviour } from '../../harness/recording/cluster-behaviour.ts';
import type { PlaceCensus } from '../../harness/recording/code-places.ts';
import type { FileOperation } from '../../harness/recording/file-operations.ts';
import type { IoSite } from '../../harness/recording/io-sites.ts';
import { type Activity, addActivity } from '../../harness/results/activity.ts';
import type { RunCost } from '../../harness/results/boot-plan.ts';
import { type ErrorWithoutFault, kindOfError } from '../../harness/results/errors-without-faults.ts';
import type { NativeTranscript, RunInput } from '../../harness/results/execution.ts';
import { isFlood, withFloodLimit } from '../../harness/results/flood.ts';
import type { ExecutableReport, FunctionRequest } from '../../harness/results/function-coverage.ts';
import { GapTally } from '../../harness/results/gaps.ts';
import type { Results } from '../../harness/results/results.ts';
import type { RunGap } from '../../harness/results/run-gap-kinds.ts';
import { asViolation, failingOnError, isSuspect } from '../../harness/results/scenario-errors.ts';
import { type UnmodelledFeature, UnmodelledFeatures } from '../../harness/results/unmodelled.ts';
import type { Journal, LineCoverage } from '../../harness/run/interfaces.ts';
import { undigested } from '../../harness/run/memory-journal.ts';
import { type Registry, resolveTest } from '../../harness/run/resolved-test.ts';
import { startUpChecker } from '../../harness/run/start-up.ts';
import { type PackedError, packError } from '../../harness/run/worker-pool.ts';
import { type ScenarioVerdict, scenarioVerdictOf } from '../../harness/scenarios/scenario-result.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { displayText } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import { CoveredLines } from './code-coverage.ts';
import { type ControlOutcome, runControl } from './control-run.ts';
import { CoverageFeatures, Overlaps } from './coverage-features.ts';
import { firstDifference, repeatOneIn, transcriptDifference } from './determinism.ts';
import { addToFaultLog, emptyFaultLog, type FaultLog } from './fault-log.ts';
import { type RecordedNearMiss, recoveryMsOf } from './near-misses.ts';
import type { Progress } from './progress.ts';
import { QuickRuns } from './quick-runs.ts';
import type { Recording } from './real-job.ts';
import { ServiceDelay } from './service-delay.ts';
import { type Takeover, TakeoverTimer } from './takeover.ts';
import { allViolationsOf, invariantViolationOf, isSameViolation, type Violation, violationOf } from './violation.ts';

export interface Job {
  /** The spec of the first run. */
  readonly spec: TestSpec;
  readonly runs: number;
  /** The number of runs planned before this job. A sample of the runs is repeated to check determinism. */
  readonly before: number;
  /** If set, the job ignores other violations and stops when it finds this one. */
  readonly wanted?: Violation;
  /** Whether the report lists the I/O sites that the run visited. */
  readonly recordsSites?: boolean;
  /** Whether the report lists the places that the run reached in native code. */
  readonly takesCensus?: boolean;
  /** Whether the report lists the real files that simulated programs used. */
  readonly recordsInputs?: boolean;
  /** The name of the situation that the run's schedule leads to. The findings get it too. */
  readonly situation?: string;
  /** The name of the strategy that has chosen the run. The findings get it too. */
  readonly strategy?: string;
  /** Set if the run may take minutes, so that the end of the search may cancel it. */
  readonly isHeavy?: boolean;
  /** Set if no program has lines to cover. Measuring them would slow down the simulator itself. */
  readonly skipsLines?: boolean;
  /** The dependencies that the code coverage includes. */
  readonly coveredPackages?: readonly string[];
  /** Present if the report must have the function coverage of native programs, as `executables`. */
  readonly functions?: FunctionRequest;
  /** Set if the search has lowered the op timeout. A failure that depends on speed must recur with this one. */
  readonly unscaledOpTimeoutMs?: number;
  /** Whether the report has the `takeover` after the run's first fault. */
  readonly timesTakeover?: boolean;
  /** Present if the run is a control, which loses the effects of this op on purpose. Its report has only the `control`. */
  readonly controlledOp?: string;
}

export interface Finding {
  readonly spec: TestSpec;
  readonly violation: Violation;
  /** The situation into which the search had put the cluster, if any. */
  readonly situation?: string;
  /** The strategy that had chosen the run, if any. */
  readonly strategy?: string;
  /** When the invariant broke, if that is the violation. */
  readonly brokenAtNs?: number;
  /** The cost of the run. Without it, shrinking does not give the run a boot seed. */
  readonly cost?: RunCost | undefined;
  /** The run itself, if it was in real time and therefore cannot be repeated exactly. */
  readonly recording?: Recording;
}

/** An inconclusive run: it is neither valid nor a finding. */
export interface InconclusiveRun {
  /** The spec that reproduces the run. */
  readonly spec: TestSpec;
  /** `limit` if every violation is a known limitation of the target. */
  readonly kind: 'unknown' | 'limit';
  /** The checker whose verdict was not valid. */
  readonly checker: string;
  /** That checker's explanation. */
  readonly reason: string;
  /** Set if a scenario threw an error that no fault explains. */
  readonly isUnexplained?: true;
}

/** An error without a fault, and a run that has it. */
export interface RunError extends ErrorWithoutFault {
  readonly spec: TestSpec;
}

/** A run that ended in an error instead of a verdict. */
export interface Abort {
  readonly spec: TestSpec;
  readonly reason: string;
  /** Whether the nodes had started. */
  readonly hasBegun: boolean;
  /** The error with which the search ends if no run has a verdict. */
  readonly error?: PackedError;
  /** Absent if the run can be repeated instead. */
  readonly recording?: Pick<Recording, 'history' | 'logs'>;
}

export const inOneLine = (message: string): string => displayText(message.trim().replace(/\s*\n\s*/g, ' '));

/** A gap of several runs, with the first of them. */
export type SearchGap = RunGap & { readonly spec: TestSpec };

type Counts = Pick<Progress, 'simulatedMs' | 'unknown' | 'limits' | 'validWhole'>;

export interface JobReport extends Counts, Partial<FaultLog>, Pick<Progress, 'faults' | 'versions' | 'activity'> {
  readonly runs: number;
  /** The first inconclusive run of each kind and checker. */
  readonly inconclusiveRuns: readonly InconclusiveRun[];
  /** The first error without a fault of each kind. Absent if there is none. */
  readonly errors?: readonly RunError[];
  /** The kinds of op that the system served in no attempt of the last complete run. Absent if there is none. */
  readonly unservedOps?: readonly string[];
  readonly coverageFeatures: readonly string[];
  /** The coverage points that runs knew of but did not reach. A program reveals its points only as it runs. */
  readonly missedCoveragePoints: readonly string[];
  /** Empty unless the nodes are Node.js programs. */
  readonly lines: LineCoverage;
  readonly executables?: readonly ExecutableReport[];
  readonly sites?: readonly IoSite[];
  readonly fileOperations?: readonly FileOperation[] | undefined;
  readonly census?: PlaceCensus;
  readonly inputs?: readonly RunInput[];
  readonly behaviour?: ClusterBehaviour;
  /** The kinds of op in the last complete run. Present together with `sites`. */
  readonly opNames?: readonly string[];
  /** The cost of the last complete run of simulated servers. */
  readonly cost?: RunCost;
  /** The length of a scenario's fault period in the last complete run. */
  readonly faultPeriodMs?: number;
  /** The time that simulated programs took to begin serving in the last run, unless they did so at once. */
  readonly serviceDelayMs?: number | undefined;
  /** Their median latency before the first fault. */
  readonly latencyMs?: number;
  readonly unmodelled?: readonly UnmodelledFeature[];
  readonly gaps?: readonly SearchGap[];
  readonly control?: ControlOutcome;
  readonly takeover?: Takeover | undefined;
  /** Present in real time, and together with `behaviour`. */
  readonly recoveryMs?: number | undefined;
  /** These two are present only in real time. */
  readonly failoverMs?: number | undefined;
  readonly nearMiss?: RecordedNearMiss | undefined;
  /** The verdict on the scenario of the last complete run. */
  readonly scenario?: ScenarioVerdict;
  /** A run with an unexpected error, which is a finding if its scenario passes in another run. */
  readonly suspect?: Finding | undefined;
  readonly abort?: Abort;
  /** The first finding of each checker. */
  readonly findings: readonly Finding[];
  /** The first run with each kind of violation, even if that run has a worse one. Absent if there is none. */
  readonly sightings?: readonly Finding[];
}

/** Runs a spec in memory. Errors thrown by the target propagate. */
export type Perform = (spec: TestSpec, journal: Journal) => Promise<Results>;

/** Stands in for the checker of a run that ended in an error, as when a client returns an invalid result. */
export const runErrorChecker = 'error';

const determinismCheckInterval = 100;

/** A value of `before` with which the first run of any job is checked for determinism. */
export const beforeCheckedRun = determinismCheckInterval * repeatOneIn - 1;

/** The number of extra steps given to a short run that broke an invariant. */
const extraSteps = 4000;
/** The number of runs in a job that get them. If most runs break an invariant, extending all would delay the report. */
const extensionsMax = 3;

/**
 * Runs a job. It stops early at a violation that clients can observe, at the wanted violation, or at a failure to
 * recover, because such runs take a hundred times longer than others. It also stops if most of its runs are unknown.
 *
 * In a job of short runs, the first is executed in full to catch bugs that appear only after the heal. The others are
 * quick runs.
 */
export async function runJob(job: Job, perform: Perform, registry: Registry): Promise<JobReport> {
  const { spec, runs, before, wanted, coveredPackages, situation, strategy, controlledOp } = job;
  if (controlledOp !== undefined) return reportOfControl(await runControl(spec, controlledOp, perform));
  const tally = new Tally();
  const isShort = spec.nemesis.includes('any-order') && wanted === undefined;
  const quickRuns = isShort ? new QuickRuns(spec, registry) : undefined;
  const findings = new Map<string, Finding>();
  const sightings: Finding[] = [];
  const checkInterval = spec.simulator === undefined ? determinismCheckInterval : repeatOneIn;
  const collectsCoverage = spec.simulator !== undefined && wanted === undefined;
  let sites: readonly IoSite[] | undefined;
  let fileOperations: readonly FileOperation[] | undefined;
  let behaviour: ClusterBehaviour | undefined;
  let recoveryMs: number | undefined;
  const visited = (all: readonly IoSite[], observed?: ClusterBehaviour, files?: readonly FileOperation[]): void => {
    fileOperations = files;
    sites = all;
    behaviour = observed;
  };
  let inputs: readonly RunInput[] | undefined;
  const used = (all: readonly RunInput[]): void => {
    inputs = all;
  };
  let census: PlaceCensus | undefined;
  const reached = (places: PlaceCensus): void => {
    census = places;
  };
  let faultLog = emptyFaultLog();
  const covered = (lines: LineCoverage): void => tally.lines.add(lines);
  const executables: ExecutableReport[] = [];
  const functions: Journal['functions'] = job.functions && {
    request: job.functions,
    reached: (all) => executables.push(...all),
  };
  let serviceDelay: ServiceDelay | undefined;
  const takeover = job.timesTakeover ? new TakeoverTimer(resolveTest(spec, registry).service) : undefined;
  const withCoverage: Perform = (each, journal) => {
    serviceDelay = new ServiceDelay();
    faultLog = emptyFaultLog();
    const record = (op: Op): void => {
      serviceDelay?.record(op);
      takeover?.record(op);
      if (job.recordsSites) addToFaultLog(faultLog, op);
      journal.record(op);
    };
    const lines = !job.skipsLines && { covered, coveredPackages };
    return perform(each, {
      ...journal,
      record,
      functions,
      ...lines,
      ...(job.recordsSites && { visited }),
      ...(job.takesCensus && { census: reached }),
      ...(job.recordsInputs && { inputs: used }),
    });
  };
  let suspect: Finding | undefined;
  let done = 0;
  let extensions = 0;
  for (let isOver = false; done < runs && !isOver && !(isShort && tally.isMostlyUnknown(done)); done++) {
    let each = { ...spec, seed: spec.seed + done };
    const twice = (before + done) % checkInterval === checkInterval - 1;
    const quickResult = done === 0 || twice ? undefined : quickRuns?.run(each.seed);
    if (quickResult !== undefined && quickResult.valid !== false) {
      tally.add(quickResult, spec.timeLimitMs);
      continue;
    }
    const limited = wanted === undefined ? withFloodLimit(each) : each;
    const outcome = await attempt(limited, collectsCoverage ? withCoverage : perform, twice, wanted?.isLimit === true);
    // The limit changes no other run, so their commands do without it.
    if ('results' in outcome && outcome.results.gaps?.some(isFlood)) each = limited;
    if ('results' in outcome) tally.addFullRun(each, outcome.results, outcome.overlaps);
    if ('results' in outcome) suspect ??= suspectOf(each, outcome.results);
    if ('results' in outcome && behaviour) recoveryMs = recoveryMsOf(outcome.results);
    if ('abort' in outcome) tally.addAbort({ ...outcome.abort, spec: each });
    isOver = 'abort' in outcome && wanted === undefined;
    const broken = 'results' in outcome ? invariantViolationOf(outcome.results, wanted?.isLimit) : undefined;
    const violation = wanted?.checker === 'invariants' ? broken : outcome.violation;
    if (quickResult !== undefined && violation === undefined) quickRuns?.recordFalseAlarm();
    if (violation === undefined || (wanted !== undefined && !isSameViolation(wanted, violation))) continue;
    for (const seen of 'results' in outcome && wanted === undefined ? allViolationsOf(outcome.results) : [])
      if (!sightings.some((known) => isSameViolation(seen, known.violation)))
        sightings.push({ spec: each, violation: seen });
    const shouldExtend = isShort && violation.checker === 'invariants' && extensions++ < extensionsMax;
    const finding = (shouldExtend ? await extendUntilVisible(each, perform) : undefined) ?? {
      spec: each,
      violation,
      ...(tally.cost && { cost: tally.cost }),
    };
    const { checker, isVisible } = finding.violation;
    if (!findings.has(checker)) findings.set(checker, finding);
    // The first broken invariant is usually closer to the bug than the symptom that clients see.
    if (broken !== undefined && (wanted === undefined || violation === broken) && 'results' in outcome) {
      const earliest = { spec: each, violation: broken, brokenAtNs: outcome.results.brokenInvariants[0]?.time ?? 0 };
      if (isShorter(earliest, findings.get(broken.checker))) findings.set(broken.checker, earliest);
    }
    isOver = isVisible || wanted !== undefined || checker === 'recovery';
  }
  const sums = tally.sums();
  return {
    runs: done,
    ...sums,
    ...(sites && { sites, fileOperations, ...faultLog, opNames: tally.opNames }),
    ...(behaviour && { behaviour, recoveryMs }),
    ...(serviceDelay && { serviceDelayMs: serviceDelay.ms(sums.unknown > 0), latencyMs: serviceDelay.latencyMs }),
    ...(takeover && { takeover: takeover.result }),
    ...(inputs && { inputs }),
    ...(census && { census }),
    ...(executables.length > 0 && { executables }),
    ...(suspect && { suspect }),
    ...(sightings.length > 0 && { sightings }),
    findings: [...findings.values()].map((finding) => ({
      ...finding,
      ...(situation && { situation }),
      ...(strategy && { strategy }),
    })),
  };
}

export const reportOfControl = (control: ControlOutcome): JobReport => ({
  runs: 0,
  ...new Tally().sums(),
  control,
  findings: [],
});

/** Returns the finding that a run becomes if its scenario passes in another run. */
export function suspectOf(spec: TestSpec, results: Results, record?: () => Recording): Finding | undefined {
  if (!isSuspect(results)) return undefined;
  const failed = asViolation(results, spec);
  const violation = violationOf(failed);
  const recording = record && { recording: { ...record(), results: failed } };
  return violation && { spec: failingOnError(spec), violation, ...recording };
}

/**
 * Extends a run to see whether an internal violation becomes visible to clients. This works because the longer run
 * begins with the same steps. Returns undefined if clients still observe nothing.
 */
async function extendUntilVisible(spec: TestSpec, perform: Perform): Promise<Finding | undefined> {
  const longer = { ...spec, timeLimitMs: spec.timeLimitMs + extraSteps };
  const { violation } = await attempt(longer, perform, false, false);
  return violation?.isVisible ? { spec: longer, violation } : undefined;
}

/** Whether a broken invariant is easier to shrink than another. The steps of a timed run cannot be removed at all. */
export function isShorter(one: Finding, other: Finding | undefined): boolean {
  if (other === undefined) return true;
  if (one.brokenAtNs === undefined) return false;
  const [isStepped, isOtherStepped] = [one, other].map(({ spec }) => spec.nemesis.includes('any-order'));
  return isStepped === isOtherStepped ? one.brokenAtNs < (other.brokenAtNs ?? Number.POSITIVE_INFINITY) : isStepped!;
}

export function addInconclusiveRun(runs: InconclusiveRun[], run: InconclusiveRun): void {
  const isAlike = ({ kind, checker, isUnexplained }: InconclusiveRun): boolean =>
    kind === run.kind && checker === run.checker && isUnexplained === run.isUnexplained;
  if (!runs.some(isAlike)) runs.push(run);
}

const errorsMax = 20;

export function addRunError(errors: RunError[], error: RunError): void {
  if (errors.length < errorsMax && !errors.some((each) => kindOfError(each) === kindOfError(error))) errors.push(error);
}

/** No single run of a search has to cover everything, so `--strict` applies only to its errors, and its failpoints need not fire. */
function withoutCoverageCheck(results: Results): Results {
  const isOfCoverage = ([name, verdict]: [string, Verdict]): boolean =>
    name === 'strict' || (name === 'episodes' && verdict.hasMissedAims === true);
  const all = Object.entries(results.checkers);
  if (!all.some(isOfCoverage)) return results;
  const checkers = Object.fromEntries(all.filter((each) => !isOfCoverage(each)));
  return { ...results, checkers, valid: worst(Object.values(checkers).map(({ valid }) => valid)) };
}

const needsAttention = ({ isTestError, isUnexplained, ifOthersPass }: ScenarioVerdict): boolean =>
  isTestError === true || isUnexplained === true || ifOthersPass !== undefined;

export class Tally {
  readonly lines = new CoveredLines();
  cost: RunCost | undefined;
  opNames: readonly string[] = [];
  readonly #coverageFeatures = new CoverageFeatures();
  readonly #missedCoveragePoints = new Set<string>();
  readonly #faults: Record<string, number> = {};
  readonly #versions = new Set<string>();
  readonly #counts = { simulatedMs: 0, unknown: 0, limits: 0, validWhole: 0 };
  #scenario: ScenarioVerdict | undefined;
  #activity: Activity | undefined;
  #abort: Abort | undefined;
  #unservedOps: readonly string[] = [];
  readonly #inconclusiveRuns: InconclusiveRun[] = [];
  readonly #errors: RunError[] = [];
  readonly #unmodelled = new UnmodelledFeatures();
  readonly #gaps = new GapTally<SearchGap>();

  addFullRun(spec: TestSpec, rawResults: Results, overlaps: Iterable<string> = []): void {
    const results = withoutCoverageCheck(rawResults);
    for (const error of results.errorsWithoutFaults ?? []) addRunError(this.#errors, { ...error, spec });
    this.#gaps.add(...(results.gaps ?? []).map((gap) => ({ ...gap, spec })));
    this.#unmodelled.add(...(results.unmodelled ?? []));
    this.add(results, results.simulatedMs);
    for (const feature of overlaps) this.#coverageFeatures.names.add(feature);
    const { valid, expected, checkers, tested, servers = [], load } = results;
    for (const { version } of servers) if (version !== null && load !== undefined) this.#versions.add(version);
    if (spec.simulator !== undefined)
      for (const coveragePoint of tested?.coveragePointsNotReached ?? []) this.#missedCoveragePoints.add(coveragePoint);
    const { byF = {} } = (checkers.stats ?? {}) as Partial<StatsVerdict>;
    this.#unservedOps = Object.entries(byF).flatMap(([f, { ok, refused }]) => (ok + refused === 0 ? f : []));
    this.opNames = Object.keys(byF);
    this.cost = results.cost;
    this.#activity = addActivity(this.#activity, results.activity);
    this.#scenario = scenarioVerdictOf(results);
    if (valid === true) this.#counts.validWhole++;
    if (valid === true || (valid === false && expected !== 'limit')) return;
    if (valid === false) this.#counts.limits++;
    const kind = valid === false ? 'limit' : 'unknown';
    for (const [checker, verdict] of Object.entries(checkers)) {
      if (verdict.valid === valid)
        addInconclusiveRun(this.#inconclusiveRuns, {
          spec,
          kind,
          checker,
          ...(needsAttention(verdict) && { isUnexplained: true }),
          reason: verdict.reason ?? '',
        });
    }
  }

  isMostlyUnknown(runs: number): boolean {
    return this.#counts.unknown >= 2 && 2 * this.#counts.unknown > runs;
  }

  addAbort(abort: Abort): void {
    this.#abort ??= abort;
    const isStart = !abort.hasBegun && abort.error === undefined;
    this.addInconclusive(abort.spec, isStart ? startUpChecker : runErrorChecker, abort.reason);
  }

  addInconclusive(spec: TestSpec, checker: string, reason: string): void {
    this.#counts.unknown++;
    addInconclusiveRun(this.#inconclusiveRuns, { spec, kind: 'unknown', checker, reason });
  }

  add(run: Pick<Results, 'valid' | 'coveragePoints' | 'nodeChanges' | 'faults'>, simulatedMs: number): void {
    this.#counts.simulatedMs += simulatedMs;
    if (run.valid === 'unknown') this.#counts.unknown++;
    this.#coverageFeatures.add(run);
    for (const f in run.faults) this.#faults[f] = (this.#faults[f] ?? 0) + (run.faults[f] as number);
  }

  sums(): Omit<JobReport, 'runs' | 'findings'> {
    return {
      ...this.#counts,
      inconclusiveRuns: this.#inconclusiveRuns,
      ...(this.#errors.length > 0 && { errors: this.#errors }),
      ...(this.#unmodelled.all.length > 0 && { unmodelled: this.#unmodelled.all }),
      ...(this.#gaps.all.length > 0 && { gaps: this.#gaps.all }),
      ...(this.#unservedOps.length > 0 && { unservedOps: this.#unservedOps }),
      coverageFeatures: [...this.#coverageFeatures.names],
      ...(this.#scenario && { scenario: this.#scenario }),
      ...(this.#scenario?.faultPeriodMs !== undefined && { faultPeriodMs: this.#scenario.faultPeriodMs }),
      ...(this.cost && { cost: this.cost }),
      ...(this.#abort && { abort: this.#abort }),
      ...(this.#activity && { activity: this.#activity }),
      faults: this.#faults,
      missedCoveragePoints: [...this.#missedCoveragePoints],
      lines: this.lines.coverage,
      ...(this.#versions.size > 0 && { versions: [...this.#versions] }),
    };
  }
}

type Outcome =
  | { readonly results: Results; readonly overlaps?: Iterable<string>; readonly violation: Violation | undefined }
  | { readonly violation: Violation }
  | { readonly abort: Abort; readonly violation?: undefined };

async function attempt(
  spec: TestSpec,
  perform: Perform,
  twice: boolean,
  includeLimitations: boolean,
): Promise<Outcome> {
  let hasBegun = false;
  try {
    if (!twice) {
      const overlaps = new Overlaps();
      const record = (op: Op): void => {
        hasBegun = true;
        overlaps.record(op);
      };
      const results = await perform(spec, { ...undigested, record });
      return { results, overlaps: overlaps.coverageFeatures, violation: violationOf(results, includeLimitations) };
    }
    const [first, second]: [Op[], Op[]] = [[], []];
    const transcripts: NativeTranscript[] = [];
    const recorderOf = (ops: Op[]): Journal => ({
      ...undigested,
      record(op) {
        hasBegun = true;
        ops.push(op);
      },
      transcribed: (transcript) => void transcripts.push(transcript),
    });
    const results = await perform(spec, recorderOf(first));
    await perform(spec, recorderOf(second));
    const difference = transcriptDifference(transcripts[0], transcripts[1]) ?? firstDifference(first, second, spec);
    return { results, violation: difference ?? violationOf(results, includeLimitations) };
  } catch (error) {
    const packed = packError(error);
    const reason = inOneLine(packed.message);
    if (isNodeFailure(error)) return { violation: { checker: 'nodes', kind: 'threw', reason, isVisible: false } };
    if (error instanceof ProgramNotStarted) return { abort: { spec, reason, hasBegun: false } };
    return { abort: { spec, reason, hasBegun, error: packed } };
  }
}
