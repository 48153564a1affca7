/**
 * The messages on the queue: blocks of a few seconds of work, and their results. A block contains names, numbers, and
 * schedules, but never code, or the path of a config file or an installation. A test command is replaced by its hash.
 */

import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { Job, JobReport } from '../../explore/runs/job.ts';
import { flagOf, specOptions, withOptions } from '../../harness/options/spec-options.ts';
import type { Results } from '../../harness/results/results.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import type { WorkerReply } from '../../harness/run/worker-pool.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { sha256Of } from '../../harness/support/hashes.ts';
import type { QueuedTest, TestOutcome } from '../../suite/model/test-run.ts';
import { optionsOf } from '../options/table.ts';
import { build, version } from '../version.ts';

/** The kinds of work: `runs` are complete runs, `jobs` are parts of a search, and `tests` are runs of a suite's tests. */
export interface Tasks {
  readonly runs: { readonly request: TestSpec; readonly answer: Results };
  readonly jobs: { readonly request: Job; readonly answer: JobReport };
  readonly tests: { readonly request: QueuedTest; readonly answer: TestOutcome };
}
export type TaskName = keyof Tasks;

export interface Block<Task extends TaskName = TaskName> {
  /** The coordinator's version. Another version may produce a different run from the same seed. */
  readonly ftest: string;
  /** The coordinator's build hash, if it has one. */
  readonly build?: string | undefined;
  /** Identifies the command that sent the block. */
  readonly coordinator: string;
  readonly task: Task;
  /** Whether the test uses custom parts, which each worker loads from its own config file. */
  readonly usesConfig: boolean;
  /** Whether the test selects an installation, for which each worker uses its own `--program-dir`. */
  readonly hasProgramDir?: boolean;
  readonly requests: readonly Tasks[Task]['request'][];
}

/** The paths and the test command that a worker takes from its own command line. */
export interface WorkerPaths {
  readonly config?: string | undefined;
  readonly programDir?: string | undefined;
  readonly test?: string | undefined;
}

/** The replies, in the order of the requests. */
export type Answers<Task extends TaskName> = readonly WorkerReply<Tasks[Task]['answer']>[];

export function blockOf<Task extends TaskName>(
  task: Task,
  requests: readonly Tasks[Task]['request'][],
  coordinator: string,
): Block<Task> {
  const specs = requests.flatMap((request): TestSpec | [] =>
    'run' in request ? [] : 'spec' in request ? request.spec : request,
  );
  const usesConfig = specs.some(({ config }) => config !== undefined);
  const hasProgramDir = specs.some((spec) => specOptions(spec).programDir !== undefined);
  return { ftest: version, build, coordinator, task, usesConfig, hasProgramDir, requests: requests.map(withoutPath) };
}

function withoutPath<WorkerRequest extends TestSpec | Job | QueuedTest>(request: WorkerRequest): WorkerRequest {
  if ('run' in request) return request;
  if ('spec' in request) return { ...request, spec: withoutPath(request.spec) };
  const { config, ...spec } = request as TestSpec;
  return withOptions(spec, { programDir: undefined, test: hashOf(commandOf(spec)) }) as WorkerRequest;
}

const hashOf = (command: string | undefined): string | undefined =>
  command === undefined ? undefined : sha256Of(command);

const commandOf = ({ options }: Pick<TestSpec, 'options'>): string | undefined =>
  options && specOptions({ options }).test;

/** Returns the spec of a block's question with the worker's paths in place of the coordinator's. */
export const withPaths = (spec: TestSpec, block: Block, { config, programDir, test }: WorkerPaths): TestSpec => ({
  ...withOptions(spec, {
    ...(block.hasProgramDir && programDir !== undefined && { programDir }),
    ...(commandOf(spec) !== undefined && { test }),
  }),
  ...(block.usesConfig && config !== undefined && { config }),
});

/** Whether a spec names an installation, either to start with or to upgrade to. */
const namesInstallation = ({ options, schedule }: TestSpec): boolean =>
  (options && specOptions({ options }).programDir) !== undefined ||
  JSON.stringify([options, schedule]).includes('program-dir=');

/** The options of a run in real time that name no path, image, or command. */
const queueableOptions: ReadonlySet<string> = new Set([
  ...optionsOf()
    .filter(({ group, name }) => ['Workload', 'Faults', 'Verdict'].includes(group) && name !== flagOf('upgradeTo'))
    .map(({ name }) => name),
  ...(['targetOption', 'tls', 'balance'] as const).map(flagOf),
]);

/** Returns why a run in real time cannot go through the queue, or undefined if it can. */
export function queueRefusalOf({ options, schedule }: TestSpec): string | undefined {
  const [name] = Object.keys(options).filter((each) => !queueableOptions.has(each) && each !== flagOf('programDir'));
  const obstacle = name !== undefined ? `--${name}` : schedule !== undefined ? 'a schedule' : undefined;
  return (
    obstacle &&
    `a run in real time cannot go through the queue with ${obstacle}, because a job carries only names and settings: define the target in a config file`
  );
}

/** Returns the reason why a worker must reject a block, or undefined if it can run it. */
export function refusalOf(
  block: Block,
  { targets }: Registry,
  paths: WorkerPaths,
  runtime?: string,
  refusalOfTest: (test: QueuedTest) => string | undefined = () => 'a worker runs no tests',
): string | undefined {
  const { ftest, task, usesConfig, requests } = block;
  if (ftest !== version) {
    return `a worker runs ftest ${version}, but the coordinator runs ${ftest}: install the same version everywhere`;
  }
  if (build !== undefined && block.build !== undefined && block.build !== build) {
    return `a worker runs build ${build} of ftest ${version}, but the coordinator runs build ${block.build}: install the same build everywhere`;
  }
  if (!['runs', 'jobs', 'tests'].includes(task) || !Array.isArray(requests))
    return `a worker received the unknown task ${String(task)}`;
  if (block.hasProgramDir && paths.programDir === undefined)
    return 'the test uses --program-dir, but a worker has none: start it with --program-dir and the same release';
  if (usesConfig && paths.config === undefined)
    return 'the test uses a config file, but a worker has none: start it with --config';
  for (const request of requests) {
    if ('run' in request) {
      const reason = refusalOfTest(request);
      if (reason !== undefined) return reason;
      continue;
    }
    const spec = 'spec' in request ? request.spec : request;
    if (!targets.has(spec?.target)) {
      return `a worker does not know the target ${String(spec?.target)}: start it with the --config file that defines it`;
    }
    if (namesInstallation(spec)) return 'a worker accepts no path of an installation from the queue';
    if (spec.program !== undefined || spec.config !== undefined) return 'a worker accepts only targets that it knows';
    if (commandOf(spec) !== undefined && commandOf(spec) !== hashOf(paths.test))
      return 'a worker runs only the test command that it was given: start it with the same --test as the search';
    if (capabilitiesOf(spec.runtime).deterministic) {
      if (spec.options && specOptions(spec).client !== undefined) return 'a worker accepts no --client from the queue';
      continue;
    }
    if (task !== 'jobs' || spec.runtime !== runtime || runtime === 'external') {
      return `a worker accepts only simulator runs unless it is started with --runtime ${String(spec.runtime)}`;
    }
    const reason = queueRefusalOf(spec);
    if (reason !== undefined) return reason;
  }
  return undefined;
}

/** Compresses results, which are long and repetitive. */
export const pack = (answers: unknown): string => deflateRawSync(JSON.stringify(answers)).toString('base64');
export const unpack = <Task extends TaskName>(text: string): Answers<Task> =>
  JSON.parse(inflateRawSync(Buffer.from(text, 'base64')).toString('utf8'));
