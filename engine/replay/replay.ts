/** `replay`: repeats a simulated run and compares the two histories line by line, or replays a schedule. */

import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { realViolationOf } from '../../explore/runs/real-job.ts';
import { type Violation, violationOf } from '../../explore/runs/violation.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { withOptions } from '../../harness/options/spec-options.ts';
import type { ChangedInput, LoadedCode, Server } from '../../harness/results/execution.ts';
import { isStoredAs, withErrorMasked, withFaultMasked } from '../../harness/results/run-secrets.ts';
import type { Journal } from '../../harness/run/interfaces.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { debugging } from '../../harness/run/step-limit.ts';
import { secretMask } from '../../harness/secrets/secrets.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { RuntimeName } from '../../harness/spec/spec.ts';
import { sha256Of } from '../../harness/support/hashes.ts';
import { displayText } from '../../history/display.ts';
import { encodeOp } from '../../history/jsonl.ts';
import type { Op } from '../../history/op.ts';
import { readHistory } from '../../history/read.ts';
import type { Body } from '../../node-contract/message.ts';
import type { Description } from '../../node-contract/node.ts';
import { type ClusterExplanation, clusterExplanationOf } from '../../reports/cluster/cluster-facts.ts';
import { type RecordedRun, readInputs } from '../../reports/store/recorded-run.ts';
import { changedInputsOf } from '../../runtime/sim/hosting/run-inputs.ts';
import { imageDigestsIn } from '../inputs/test-images.ts';
import { readOptions } from '../options/read-options.ts';
import { type Controls, splitControls } from '../progress.ts';
import { filesBelow } from '../runs/files-below.ts';
import { perform } from '../runs/perform.ts';
import { scheduledTestOf } from '../runs/run-schedule.ts';
import { searchKindOf } from '../search-kinds.ts';
import type { ReplayFinding } from '../searches/search-kind.ts';
import { withRestartsOfSpec } from '../simulator/restarts.ts';
import { openRun, requiredPath, type StoredRunInput, type Subject, withGivenCommand } from '../spec/parts.ts';
import { build, version } from '../version.ts';
import { loadKinds, withReplays } from './finding-replays.ts';
import { prepareSchedule, type Replayable, type ReplayedSchedules, replaySchedules } from './replay-schedules.ts';

/** The first line that differs. A side is null if its history has already ended. */
export interface Difference {
  readonly index: number;
  readonly stored: string | null;
  readonly replayed: string | null;
}

/** The result of `replay` for a stored run. */
export interface ReplayResults {
  /** Whether both histories are the same. */
  readonly identical: boolean;
  /** The violation of the repeated run, if it had one. */
  readonly violation?: Violation;
  /** The headline and the cluster's trace of that violation. Present only for servers. */
  readonly explanation?: ClusterExplanation;
  /** The number of lines in the stored history. */
  readonly lines: number;
  /** SHA-256 (hex) of the stored history, uncompressed. */
  readonly sha256: string;
  readonly difference: Difference | null;
  /** Whether the stored history is truncated because the run was killed. Only the stored part was compared. */
  readonly cutShort: boolean;
  /** The versions of ftest that recorded and replayed the run. */
  readonly versions: { readonly recorded: string; readonly replaying: string };
  /** The hashes of the code of those two builds. A run stored before 0.3.0 has none. */
  readonly builds: { readonly recorded: string | null; readonly replaying: string | null };
  /** The Node.js version and the files of both runs. Present only for Node.js programs. */
  readonly code?: { readonly recorded: LoadedCode; readonly replaying: LoadedCode };
  /** The processors of both runs, as values of `process.arch`. Present only if the run has native programs. */
  readonly processors?: { readonly recorded: string; readonly replaying: string };
  /** The working folders of both runs. Present only for simulated programs, if the stored run names its folder. */
  readonly workingFolders?: { readonly recorded: string; readonly replaying: string };
  /** The files and listings that the programs used and that have changed. Absent if the run did not record them. */
  readonly changedInputs?: readonly ChangedInput[];
  /** The names of the images that have another digest now. Present only if the run had images. */
  readonly changedImages?: readonly string[];
  /** The versions of the servers in both runs. Present only if a server reported one. */
  readonly servers?: { readonly recorded: readonly string[]; readonly replaying: readonly string[] };
}

/** The options of `ftest replay`. `run` may also be a schedule file, a finding of `races` or of a suite, or a folder of them. */
export interface ReplayOptions<State, Config, B extends Body, D extends Description>
  extends StoredRunInput<State, Config, B, D>,
    Controls {
  /** How often to repeat a test in real time (default: 5), or a suite's test that now passes (default: 100). */
  readonly runs?: number | undefined;
  /** The client command, if the test has one. The stored command is never run. */
  readonly client?: string | undefined;
  /** The test command, if the run or finding has one. The stored command is never run. */
  readonly test?: string | undefined;
  /** The suite's command, if the finding was harvested. The stored command is never run. */
  readonly harvest?: string | undefined;
  /** The suite's command, if the finding is that of one of its tests. The stored command is never run. */
  readonly suite?: string | undefined;
  /** The runtime for findings of `races`. `process` confirms them with real processes, and `docker` with containers. */
  readonly runtime?: RuntimeName | undefined;
  /** The time limit for each finding of `races`. Default: ten minutes. */
  readonly forMs?: number | undefined;
  /** The folder of another release to test. The result then says whether the violation recurs, as for a schedule file. */
  readonly programDir?: string | undefined;
  /** Whether to wait for a debugger, and stop at the last step before the violation. */
  readonly inspect?: boolean | undefined;
  /** The time in the trace at which `inspect` stops instead. */
  readonly stopAtMs?: number | undefined;
  /** The debugger's port on 127.0.0.1. Default: 9229. */
  readonly port?: number | undefined;
}

/**
 * Repeats a stored run or schedule files, and resolves with the output of `ftest replay --json`. A run in real time is
 * replayed like its schedule file. Throws a BadInput if the run cannot be repeated.
 */
export async function replay<State, Config, B extends Body, D extends Description>(
  input: ReplayOptions<State, Config, B, D>,
): Promise<ReplayResults | ReplayedSchedules> {
  const [session, { run: path, target, workload, nemesis, ...fields }] = splitControls(
    input as ReplayOptions<unknown, unknown, Body, Description>,
  );
  const options = readOptions('replay', fields, ['run', 'target']);
  const { config, runs, programDir, inspect, stopAtMs, port } = options;
  const parts = { target, workload, nemesis };
  const schedules = existsSync(requiredPath(path)) ? filesBelow(path, /\.ya?ml$/) : [];
  const emptySearch = schedules.length === 0 ? searchKindOf(path) : undefined;
  if (emptySearch !== undefined)
    throw BadInput.notARun(
      'findingKey' in emptySearch
        ? `${path} is ${emptySearch.title} without findings, so there is nothing to replay`
        : `${path} is ${emptySearch.title}, which has only reports: specify a finding's run or its schedule file`,
    );
  const kinds = await loadKinds(schedules, { path, options, parts, session });
  if (!inspect && (stopAtMs ?? port) !== undefined) throw BadInput.invalidValue('--stop-at and --port need --inspect');
  if (inspect && schedules.length > 0) throw notInspectable(path);
  if (inspect && programDir !== undefined)
    throw BadInput.conflict('--inspect repeats a run exactly: remove --program-dir');
  debugging.isOn = inspect === true;
  const withCommand = (subject: Subject): Subject => ({ ...subject, spec: withGivenCommand(subject.spec, options) });
  if (schedules.length > 0) {
    const replayableOf = (file: string, replay: ReplayFinding | undefined): Replayable =>
      replay === undefined
        ? { file, prepare: () => prepareSchedule(file, config, parts, programDir).then(withCommand) }
        : { file, replay: () => replay(file) };
    return withReplays(kinds, (replays) =>
      replaySchedules(
        schedules.map((file) => replayableOf(file, replays.get(file))),
        runs,
        session,
      ),
    );
  }
  const { run, ...subject } = await openRun(path, config, parts, checkReplayable);
  const isSimulated = capabilitiesOf(run.spec.runtime).deterministic;
  if (!isSimulated || programDir !== undefined) {
    if (inspect) throw notInspectable(path);
    const original = run.results && realViolationOf(run.results, true);
    const prepared = withRelease(withCommand(isSimulated ? subject : await withFaultsOf(run, subject)), programDir);
    return replaySchedules([{ file: path, prepare: async () => prepared, original }], runs, session);
  }
  const { registry } = subject;
  await session.emit({ type: 'start', spec: run.spec });
  const history = readStored(run);
  const stored = history.split('\n');
  if (stored.at(-1) === '') stored.pop();
  const spec = withGivenCommand(run.spec, options);
  const inputs = readInputs(run);
  const changedInputs = inputs && changedInputsOf(inputs);
  // The notices come first, because a program may no longer start.
  for (const message of describeChanges(changedInputs ?? [])) await session.emit({ type: 'notice', message });
  const digests = imageDigestsIn(registry.targets.get(spec.target));
  const changedImages = Object.entries(run.results?.images ?? {}).filter(([name, digest]) => digests[name] !== digest);
  for (const [name, digest] of changedImages) {
    const message = displayText(`since the run was stored, the image ${name} has changed; it was ${digest}`);
    await session.emit({ type: 'notice', message });
  }
  const { results, transcript, comparison } = await withRestartsOfSpec(session, spec, async (_, each) => {
    const journal = new Comparison(stored);
    const repeated = inspect
      ? await (await import('./inspect.ts')).performInDebugger(
          { spec: each, registry },
          journal,
          { stopAtMs, port },
          session,
        )
      : await perform(each, registry, journal, session.signal);
    return { ...repeated, comparison: journal };
  });
  const { code, servers } = results;
  session.signal.throwIfAborted();
  const cutShort = run.results === undefined;
  const difference = comparison.difference(cutShort);
  const violation = violationOf(results, true);
  const explanation = clusterExplanationOf(results);
  return {
    identical: difference === null,
    ...(violation && { violation }),
    ...(explanation && { explanation }),
    lines: stored.length,
    sha256: sha256Of(history),
    difference,
    cutShort,
    versions: { recorded: run.versions.ftest, replaying: version },
    builds: { recorded: run.versions.build ?? null, replaying: build ?? null },
    ...(code && run.results?.code && { code: { recorded: run.results.code, replaying: code } }),
    // The builds that did not store the processor ran native programs only on x86-64.
    ...(transcript && { processors: { recorded: run.processor ?? 'x64', replaying: process.arch } }),
    ...(run.workingFolder !== undefined && {
      workingFolders: { recorded: run.workingFolder, replaying: process.cwd() },
    }),
    ...(changedInputs && { changedInputs }),
    ...(run.results?.images && { changedImages: changedImages.map(([name]) => name) }),
    ...(servers &&
      run.results?.servers && {
        servers: { recorded: versionsOf(run.results.servers), replaying: versionsOf(servers) },
      }),
  };
}

const describedChangesMax = 10;

function describeChanges(changes: readonly ChangedInput[]): readonly string[] {
  const lines = changes.slice(0, describedChangesMax).map(({ path, change }) => {
    const descriptions = {
      content: `${path} has changed`,
      listing: `the listing of ${path === '.' ? 'the working folder' : path} has changed`,
      added: `${path} has been added`,
      removed: `${path} has been removed`,
    };
    return displayText(`since the run was stored, ${descriptions[change]}`);
  });
  return changes.length > lines.length ? [...lines, `--json lists all ${changes.length} changed paths`] : lines;
}

/** Throws a SpecError if the target cannot be started from the folder. */
function withRelease(subject: Subject, programDir: string | undefined): Subject {
  if (programDir === undefined) return subject;
  const spec = withOptions(subject.spec, { programDir: resolve(programDir) });
  resolveTest(spec, subject.registry);
  return { ...subject, spec };
}

const notInspectable = (path: string): BadInput =>
  BadInput.unsupported(`--inspect needs the folder of a simulated run, such as store/latest, and ${path} is not one`);

const versionsOf = (servers: readonly Server[]): readonly string[] => servers.flatMap(({ version }) => version ?? []);

/** Reads the faults from the history, because older versions of ftest and killed runs stored no schedule. */
async function withFaultsOf(run: RecordedRun, subject: Subject): Promise<Subject> {
  const history = await readHistory(run.historyPath);
  const spec = scheduledTestOf({ spec: subject.spec, history, results: run.results ?? { nodeChanges: [] } });
  const file = join(run.path, 'schedule.yaml');
  return { ...subject, spec: { ...spec, schedule: { ...spec.schedule!, file } } };
}

function checkReplayable(path: string, { spec, results }: RecordedRun): void {
  if (results?.interrupted && capabilitiesOf(spec.runtime).deterministic) {
    throw BadInput.unsupported(
      `${path} was interrupted, so it cannot be replayed: use ${asTyped('ftest check')} to check its history again`,
    );
  }
}

function readStored({ historyPath }: RecordedRun): string {
  const bytes = readFileSync(historyPath);
  return (historyPath.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString('utf8');
}

/** Compares each line of the new run with the stored one. */
class Comparison implements Journal {
  readonly #stored: readonly string[];
  #lines = 0;
  /** The lines that differ. Those with a mask are compared after the run, when its secrets are known. */
  readonly #suspects: { readonly index: number; readonly stored: string | null; readonly op: Op }[] = [];
  #hasDiverged = false;

  constructor(stored: readonly string[]) {
    this.#stored = stored;
  }

  record(op: Op): void {
    const index = this.#lines++;
    if (this.#hasDiverged) return;
    const stored = this.#stored[index] ?? null;
    if (stored === encodeOp(op)) return;
    this.#suspects.push({ index, stored, op });
    this.#hasDiverged = !stored?.includes(secretMask);
  }

  log(): void {}

  flush(): void {}

  difference(cutShort: boolean): Difference | null {
    const first = this.#suspects.find(({ stored, op }) => stored === null || !isStoredAs(op, stored));
    if (first?.stored === null && cutShort) return null;
    if (first !== undefined)
      return {
        index: first.index,
        stored: first.stored,
        replayed: encodeOp(withFaultMasked(withErrorMasked(first.op))),
      };
    const missing = this.#stored[this.#lines];
    return missing === undefined ? null : { index: this.#lines, stored: missing, replayed: null };
  }
}
