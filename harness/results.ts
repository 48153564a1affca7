/** What a run came to: the object that `--json` prints and results.json holds. */
import { type Validity, type Verdict, worst } from '../checkers/checker.ts';
import type { AvailabilityVerdict } from '../checkers/properties/availability.ts';
import { countFaults } from '../checkers/properties/faults.ts';
import { unservedUnderLoad } from '../checkers/properties/outages.ts';
import type { History } from '../history/history.ts';
import { isRefusal } from '../history/refusal.ts';
import { nsAsSeconds } from '../history/time-units.ts';
import type { Guarantee } from '../protocol/system.ts';
import { shellWord } from './diagnostics/shell-word.ts';
import type { BrokenInvariant, Execution, NodeChange, Server } from './ports.ts';
import type { Test } from './resolved-test.ts';
import { defaultSpec, programDefaults, type RuntimeName, type TestSpec, usualNemesisIntervalMs } from './spec.ts';
import { untestedWarnings } from './systems/container-system.ts';
import { expectedOutcome, promisesUnderDrift, reasonsNeverPromised } from './systems/promises.ts';
import { bugOf } from './systems/versions.ts';
import { countAsked, gapsOf, type Tested, testedBy } from './tested.ts';

export interface OpCounts {
  readonly invoke: number;
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
  /**
   * Those among `fail` that were refused by their own comparison, as a cas that found another value. Absent of runs
   * that an earlier version stored.
   */
  readonly refused?: number;
}

export interface Messages {
  readonly count: number;
  /** What clients asked meanwhile: by these the messages per op are reckoned. */
  readonly ops: number;
  /** The most frequent type first. */
  readonly byType: Readonly<Record<string, number>>;
}

/** What went wrong, for whoever reads one line. */
export interface Headline {
  /** `Stale read on n4 during a partition (n1 n4 | n2 n3 n5)`: without a full stop. */
  readonly line: string;
  /** What shows it, in a sentence. */
  readonly evidence: string;
  /** What had just happened to its nodes, in a sentence: `n2 had led for 10 ms.` Absent where nothing had. */
  readonly before?: string;
  /** What to look at, in a sentence. */
  readonly advice: string;
  /** The check that found it. */
  readonly checker: string;
  /** What it calls that: `G-single`, `lost`. Absent where there is no such name. */
  readonly code?: string;
  /** The nodes named in the line. */
  readonly nodes: readonly string[];
}

export interface Results {
  readonly target: string;
  readonly workload: string;
  readonly nemesis: readonly string[];
  readonly runtime: RuntimeName;
  /** The versions of a third-party system, and their sources. Absent if neither is known. */
  readonly servers?: readonly Server[];
  readonly seed: number;
  readonly bug: string | null;
  readonly valid: Validity;
  /** Absent where nothing was violated, and of runs that an earlier version stored. */
  readonly headline?: Headline;
  /** Why a verdict that is not valid is no surprise: a stated limit of the target, or a bug switched on. */
  readonly expected: 'limit' | 'bug' | null;
  /** Of a limit that no fault brings about, but what was asked for: why it is one, in words. */
  readonly limits?: readonly string[];
  /** What a verdict does not tell, though it may matter more: a sentence each. */
  readonly warnings?: readonly string[];
  readonly checkers: Readonly<Record<string, Verdict>>;
  /** What the run really tested. Absent of runs that an earlier version stored. */
  readonly tested?: Tested;
  /**
   * What nodes sent each other, and the services that the run provides, where the runtime reads it; those of clients are
   * none.
   */
  readonly messages?: Messages;
  /** Clients' ops, by how they ended. */
  readonly stats: OpCounts;
  /** How many faults of each kind really happened. */
  readonly faults: Readonly<Record<string, number>>;
  readonly simulatedMs: number;
  readonly wallMs: number;
  /** Lines of history.jsonl, the nemesis's included, and the SHA-256 (hex) of the uncompressed file. */
  readonly history: { readonly lines: number; readonly sha256: string };
  readonly store: string | null;
  readonly report: string | null;
  /**
   * The command that does this run again, as `ftest …` however ftest was started; see asTyped for what people paste.
   */
  readonly reproduce: string;
  readonly interrupted: boolean;
  readonly marks: Readonly<Record<string, number>>;
  readonly nodeChanges: readonly NodeChange[];
  readonly brokenInvariants: readonly BrokenInvariant[];
}

/** A run that is over, before it is summed up. */
export interface FinishedRun {
  readonly test: Test;
  readonly history: History;
  readonly execution: Execution;
  readonly checkers: Readonly<Record<string, Verdict>>;
  readonly interrupted: boolean;
  readonly wallMs: number;
}

/** Sums a run up. Where it is stored is for the store to say: `store` and `report` are null. */
export function resultsOf(run: FinishedRun, digest: Results['history']): Results {
  const { test, history, execution } = run;
  const { spec, laterPromises = [] } = test;
  const bug = bugOf(spec);
  const faults = countFaults(history);
  const { byType } = execution.traffic ?? {};
  const tested = testedBy(test, history, execution);
  const { servers = [] } = execution;
  const warnings = [
    ...untestedWarnings(test.system),
    ...warningsOf(history, run.checkers.availability),
    ...(execution.remarks ?? []),
  ];
  const checkers =
    spec.options.strict === 'true'
      ? { ...run.checkers, strict: strictly([...warnings, ...gapsOf(tested)]) }
      : run.checkers;
  const outcomeBy = (promises: readonly Guarantee[]) =>
    expectedOutcome(bug, promisesUnderDrift(promises, history), checkers, Object.keys(faults));
  // Where nodes differ, no more is promised than by the one that promises least.
  const promises = [test.promises, ...laterPromises].find((each) => outcomeBy(each) !== null) ?? test.promises;
  const expected = outcomeBy(promises);
  const limits = expected === 'limit' ? reasonsNeverPromised(promises, checkers) : [];
  const valid = worst(Object.values(checkers).map((verdict) => verdict.valid));
  return {
    target: spec.target,
    workload: spec.workload,
    nemesis: spec.nemesis,
    runtime: spec.runtime,
    ...(servers.length === 0 ? {} : { servers }),
    seed: spec.seed,
    bug,
    valid,
    expected,
    ...(limits.length === 0 ? {} : { limits }),
    ...(warnings.length === 0 ? {} : { warnings }),
    checkers,
    tested,
    ...(byType === undefined
      ? {}
      : { messages: { count: execution.traffic?.messages ?? 0, ops: countAsked(test, history), byType } }),
    stats: countOps(history),
    faults,
    simulatedMs: Math.round(execution.duration / 1e6),
    wallMs: run.wallMs,
    history: digest,
    store: null,
    report: null,
    reproduce: reproduceCommand(spec),
    interrupted: run.interrupted,
    marks: execution.marks,
    nodeChanges: execution.nodeChanges,
    brokenInvariants: execution.brokenInvariants,
  };
}

/** With `--strict` what was not tested is not valid, but unknown. */
const strictly = (untested: readonly string[]): Verdict =>
  untested.length === 0 ? { valid: true } : { valid: 'unknown', reason: untested.join(' ') };

/** Of a run in which next to nothing happened while there were faults, a valid history says little. */
function warningsOf(history: History, availability: Partial<AvailabilityVerdict> = {}): string[] {
  const { loadNs: underLoadNs = 0, quorumLostNs = 0 } = availability;
  if (quorumLostNs > underLoadNs / 2) {
    return [
      `No majority of the nodes was up and connected for ${nsAsSeconds(quorumLostNs)} of ${nsAsSeconds(underLoadNs)} under load: what needs one was not tested then.`,
    ];
  }
  const unserved = unservedUnderLoad(history);
  // Where no op succeeded at all, the statistics say so.
  if (unserved === undefined || unserved.unservedNs >= unserved.loadNs) return [];
  if (unserved.unservedNs <= unserved.loadNs / 2) return [];
  const { loadNs, unservedNs, longest } = unserved;
  const span = `from ${nsAsSeconds(history.time(longest.from))} to ${nsAsSeconds(history.time(longest.to))}`;
  const isOnly = unservedNs === longest.durationNs;
  return [
    `No op succeeded for ${nsAsSeconds(unservedNs)} of ${nsAsSeconds(loadNs)} under load, ${isOnly ? span : `the longest time ${span}`}: little was tested then.`,
  ];
}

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

/** The command that does a run again: a complete line to paste, with the seed and every option that is no default. */
export function reproduceCommand(spec: TestSpec): string {
  const options = optionsOf(spec).flatMap(([name, value]) => [`--${name}`, ...(value === true ? [] : [String(value)])]);
  const { program } = spec;
  if (program === undefined) return ['ftest', spec.target, ...options].map(shellWord).join(' ');
  const args = program.args.length === 0 ? [] : ['--', ...program.args];
  return ['ftest', '--bin', program.bin, ...options, ...args].map(shellWord).join(' ');
}

/** The workload, the seed, and every option that is no default, by its name on the command line; a flag is true. */
export function optionsOf(spec: TestSpec): readonly (readonly [name: string, value: string | number | true])[] {
  const usual =
    spec.program === undefined ? defaultSpec(spec.target, spec.workload, spec.seed, spec.nodes) : programDefaults(spec);
  const options: [string, string | number | true][] = [['workload', spec.workload]];
  const add = (option: string, value: string | number, differs: boolean): void => {
    if (differs || spec.schedule?.options.includes(option)) options.push([option, value]);
  };
  if (spec.config !== undefined) options.push(['config', spec.config]);
  if (spec.schedule !== undefined) options.push(['schedule', spec.schedule.file]);
  add('nemesis', spec.nemesis.join(',') || 'none', spec.nemesis.length > 0);
  add('runtime', spec.runtime, spec.runtime !== usual.runtime);
  if (spec.nodeNames === undefined || spec.program === undefined) {
    // Outside the simulator systems may have a usual number of their own.
    add('nodes', spec.nodes, spec.nodes !== defaultSpec('', '', 0).nodes || spec.runtime !== usual.runtime);
  } else if (spec.nodeNames.every((name, i) => name === `n${i}`)) options.push(['node-count', spec.nodes]);
  else options.push(['nodes', spec.nodeNames.join(',')]);
  add('concurrency', spec.concurrency, spec.concurrency !== usual.concurrency);
  add('rate', spec.rate, spec.rate !== usual.rate);
  add('time-limit', spec.timeLimitMs / 1000, spec.timeLimitMs !== usual.timeLimitMs);
  add('op-timeout', spec.opTimeoutMs / 1000, spec.opTimeoutMs !== usual.opTimeoutMs);
  const usualIntervalMs = usualNemesisIntervalMs(spec.timeLimitMs);
  add('nemesis-interval', spec.nemesisIntervalMs / 1000, spec.nemesisIntervalMs !== usualIntervalMs);
  if (spec.bug !== null) options.push(['bug', spec.bug]);
  for (const [option, value] of Object.entries(spec.options)) options.push([option, value === 'true' ? true : value]);
  return [...options, ['seed', spec.seed]];
}
