/** `ftest <target>`: one run, stored and reported; with --runs or --for, many. */
import { writeFileSync } from 'node:fs';
import type { CommandUnknownOpts as Command } from '@commander-js/extra-typings';
import { untestedWarnings } from '../../harness/container-system.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { type Registry, resolveTest } from '../../harness/resolved-test.ts';
import { describeNemeses, type TestSpec } from '../../harness/spec.ts';
import { displayMs } from '../../history/display.ts';
import { findConfig } from '../../library/config/config.ts';
import { createRegistry } from '../../library/registry.ts';
import { type AskedSeeds, askedSeeds } from '../../library/runs/asked-seeds.ts';
import { runStored } from '../../library/runs/stored-run.ts';
import { checkStore, checkWritable } from '../../library/runs/writable.ts';
import { createProgramSpec } from '../../library/spec/program-spec.ts';
import { createSpec } from '../../library/spec/spec.ts';
import { renderJunit } from '../../reports/junit.ts';
import { renderSummary } from '../../reports/terminal.ts';
import type { ExitCode } from '../exit.ts';
import { refuseExtraWords } from '../extra-words.ts';
import type { AnyRunOptions, RunOptions } from '../program.ts';
import type { ProgramOptions } from '../program-options.ts';
import { exitCodeWanted } from '../terminal/expect.ts';
import { tellGithub } from '../terminal/github.ts';
import { onInterrupt } from '../terminal/interrupt.ts';
import { printJson } from '../terminal/output.ts';
import { problemsOfRun } from '../terminal/problems.ts';
import { plainTerminal, terminal } from '../terminal/terminal.ts';

export const runCommand = (
  target: string,
  given: RunOptions,
  extra: readonly string[],
  command: Command,
): Promise<ExitCode> =>
  run(given, command, async (options, seed) => {
    const config = await findConfig(options.config);
    const registry = createRegistry({ keep: options.keep ?? false, own: config ?? {} });
    refuseExtraWords(target, extra, options.nemesis ?? [], registry);
    return { registry, spec: await createSpec(target, options, seed, registry, config) };
  });

/** `ftest --bin PROGRAM`. */
export const runProgram = (given: ProgramOptions, args: readonly string[], command: Command): Promise<ExitCode> =>
  run(withRuns(given), command, async (options, seed) => {
    const registry = createRegistry({ ofProgram: true });
    return { registry, spec: await createProgramSpec(options, args, seed, registry) };
  });

/** Maelstrom's `--test-count 1` is a run as any other. */
const withRuns = (options: ProgramOptions): ProgramOptions =>
  options.runs === undefined && (options.testCount ?? 1) > 1 ? { ...options, runs: options.testCount } : options;

/** @param create makes the test that was asked for, with the first seed. */
async function run<Options extends AnyRunOptions>(
  given: Options,
  command: Command,
  create: (options: Options, seed: number) => Promise<{ readonly registry: Registry; readonly spec: TestSpec }>,
): Promise<ExitCode> {
  const schedule =
    given.schedule === undefined
      ? undefined
      : (await import('../../library/spec/schedule.ts')).readGiven(given.schedule, command);
  const options = schedule === undefined ? given : ({ ...given, ...schedule.options } as Options);
  if (options.keepGoing && options.runs === undefined && options.for === undefined) {
    throw new BadInput('--keep-going goes with --runs N or --for 5m: a single run has nothing to go on to');
  }
  if (options.junit !== undefined) checkWritable('--junit', options.junit);
  const seeds = askedSeeds(options);
  const { registry, spec: asked } = await create(options, seeds.first);
  const spec = schedule?.addTo(asked) ?? asked;
  // A misspelt name ends the command here, before it makes a folder or announces a seed.
  const { hindrances = [], system } = resolveTest(spec, registry);
  if (
    options.queue !== undefined &&
    (options.runs === undefined || options.for !== undefined || spec.runtime !== 'sim')
  ) {
    throw new BadInput(
      '--queue goes with --runs N, without --for, and with the simulator: other machines do these runs',
    );
  }
  if (spec.runtime === 'namespace') {
    const code = await (await import('../../runtime/namespace/as-own-root.ts')).runAsOwnRoot();
    if (code !== undefined) return code as ExitCode;
    (await import('../../runtime/namespace/root.ts')).actAsCaller();
  }
  checkStore(options.store);
  const interrupt = onInterrupt(() =>
    process.stderr.write('stopping: heals and checks what there is; Ctrl-C again ends at once\n'),
  );
  try {
    if (!options.quiet) process.stderr.write(`${describeStart(spec, seeds, options)}\n`);
    for (const hindrance of hindrances) process.stderr.write(`warning: ${hindrance}: the verdict may be unknown\n`);
    for (const warning of untestedWarnings(system)) process.stderr.write(`warning: ${warning}\n`);
    if (!seeds.isMany) return await runOne(spec, registry, options, interrupt.signal);
    const { runSeeds } = await import('./run-seeds.ts');
    return await runSeeds(spec, seeds, registry, options, interrupt.signal);
  } finally {
    interrupt.release();
  }
}

/** Printed first, so that a run that never ends can be done again. */
const describeStart = (spec: TestSpec, seeds: AskedSeeds, options: AnyRunOptions): string =>
  `${spec.target}, ${spec.workload}, ${spec.nemesis.length > 0 ? 'nemesis ' : ''}${describeNemeses(spec)}, ${spec.runtime} runtime, ${describeSeeds(seeds, options)}`;

function describeSeeds({ first, runs }: AskedSeeds, { runs: asked, for: forMs, shard }: AnyRunOptions): string {
  const part = shard === undefined ? '' : `, shard ${shard.number}/${shard.of}`;
  const time = forMs === undefined ? '' : `, for ${displayMs(forMs)}`;
  if (asked === undefined && forMs !== undefined) return `seeds from ${first} on${time}`;
  return `${runs === 1 ? `seed ${first}` : `seeds ${first} to ${first + runs - 1}`}${part}${time}`;
}

async function runOne(
  spec: TestSpec,
  registry: Registry,
  options: AnyRunOptions,
  signal: AbortSignal,
): Promise<ExitCode> {
  const outcome = await runStored(spec, registry, options, signal);
  const { results } = outcome;
  if (options.junit !== undefined) writeFileSync(options.junit, renderJunit([outcome]));
  if (options.json) printJson(results);
  else process.stdout.write(renderSummary(outcome, terminal()));
  const code = exitCodeWanted(results.valid, results.expected, options.expect);
  await tellGithub(code, () => ({
    valid: results.valid,
    results: [renderSummary(outcome, plainTerminal)],
    problems: problemsOfRun(results),
  }));
  return code;
}
