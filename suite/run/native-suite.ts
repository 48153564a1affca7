/** Builds and lists a project's tests on this machine, and runs one there for comparison. Nothing reaches the network or the project's files. */

import { basename, relative } from 'node:path';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { shellWord } from '../../harness/diagnostics/shell-word.ts';
import { plural } from '../../history/display.ts';
import { withReaper } from '../../runtime/os/reaper.ts';
import { type EndedCommand, type Isolation, withIsolation } from '../../runtime/real/isolation/isolation.ts';
import { frameworks } from '../model/frameworks.ts';
import { argumentsFor } from '../model/test-command.ts';
import type { TestId, TestProgram } from '../model/test-run.ts';
import { withIdleSignal } from './idle-watch.ts';
import { callsTestTool, Recorder } from './recorder.ts';
import { cargoFolder, directProgramOf, shellProgramOf, testProgramsOf } from './test-programs.ts';

export interface SuiteSetting {
  readonly command: string;
  readonly signal: AbortSignal;
  announce(message: string): void;
}

const buildMsMax = 3_600_000;
const listMsMax = 60_000;
const commandNotFound = 127;

const quoted = ({ output }: EndedCommand): string =>
  output.map((line) => `\n  ${line.replaceAll('\t', '    ')}`).join('');

function describeLostFiles(isolation: Isolation): string | undefined {
  const { files, omitted } = isolation.changedFiles({ count: 100, mebibytes: 1 });
  const changed = [...files.map(({ path }) => path), ...omitted].map((path) => relative(process.cwd(), path));
  // Cargo writes this file for a library, and no test reads it.
  const [first, ...others] = changed.filter((path) => basename(path) !== 'Cargo.lock');
  if (first === undefined) return undefined;
  const names = others.length === 0 ? first : `${first} and ${plural(others.length, 'other file')}`;
  return `the command wrote ${names}, which its tests do not get: if they need that, run the command once without ftest`;
}

export class NativeSuite {
  readonly programs = new Map<string, TestProgram>();
  readonly tests: TestId[] = [];
  /** The reasons why some of the suite may be missing from `tests`. */
  readonly omissions: string[] = [];
  readonly warnings: string[] = [];
  /** Set if the command has made files in the project before it started its tests, as a clause. The tests do not get them. */
  lostFiles: string | undefined;
  readonly #setting: SuiteSetting;

  private constructor(setting: SuiteSetting) {
    this.#setting = setting;
  }

  /** Throws a SpecError if the command cannot be built or has no test, or if the machine cannot isolate it. */
  static async build(setting: SuiteSetting): Promise<NativeSuite> {
    const suite = new NativeSuite(setting);
    await isolated(setting, (isolation, folder) => suite.#load(isolation, folder));
    return suite;
  }

  /** Runs a test on Linux, on a fresh view of the project. Its exit code is null if it has not ended in time. */
  runTest({ program: name, name: test }: TestId, limitMs: number): Promise<EndedCommand> {
    const program = this.programs.get(name)!;
    if (this.#setting.signal.aborted) return Promise.reject(this.#setting.signal.reason);
    return isolated(this.#setting, (isolation) =>
      this.#runProgram(isolation, program, argumentsFor(program, test), limitMs),
    );
  }

  async #load(isolation: Isolation, folder: string): Promise<void> {
    const { command } = this.#setting;
    const direct = callsTestTool.test(command) ? undefined : directProgramOf(command);
    for (const program of direct === undefined ? await this.#record(isolation, folder) : [direct]) {
      this.programs.set(program.name, program);
      for (const name of await this.#testsOf(isolation, program)) this.tests.push({ program: program.name, name });
    }
    if (this.tests.length === 0)
      throw SpecError.invalidValue(this.omissions[0] ?? `${this.#setting.command} selects no test`);
  }

  async #record(isolation: Isolation, folder: string): Promise<readonly TestProgram[]> {
    const { command, signal, announce } = this.#setting;
    const recorder = new Recorder(folder, command);
    const variables = await recorder.variables(cargoFolder());
    announce(`running ${command} once, to build and list its tests`);
    const ended = await withIdleSignal(isolation.namespaces.processId, (idle) => {
      const givenUp = AbortSignal.any([idle, AbortSignal.timeout(buildMsMax)]);
      return isolation.run({ command, variables, signal, givenUp, onOutput() {} });
    });
    const recorded = recorder.programs();
    const failure = `${command} ${ended.exitCode === null ? 'stopped making progress' : `exited with code ${ended.exitCode}`}`;
    if (recorded.length === 0 && ended.exitCode !== commandNotFound && !callsTestTool.test(command))
      return [shellProgramOf(command)];
    if (recorded.length === 0) {
      const advice = 'The command runs without a network, so download any missing dependency first.';
      throw SpecError.invalidValue(
        ended.exitCode === 0
          ? `${command} started no test program that ftest could see, which can happen if it sets GOFLAGS or -exec. Its output ends with:${quoted(ended)}`
          : `${failure} before it started a test program. Its output ends with:${quoted(ended)}\n${advice}`,
      );
    }
    const programs = testProgramsOf(recorded);
    if (ended.exitCode !== 0) this.omissions.push(`some tests may be missing, because ${failure}:${quoted(ended)}`);
    if (programs.length < recorded.length)
      this.omissions.push('some test programs were built inside the project: remove --target-dir, or build them first');
    this.lostFiles = describeLostFiles(isolation);
    if (this.lostFiles !== undefined) this.warnings.push(this.lostFiles);
    if (recorder.hasRunDocumentationTests) this.warnings.push('the documentation tests are not explored');
    return programs;
  }

  async #testsOf(isolation: Isolation, program: TestProgram): Promise<readonly string[]> {
    if (program.framework === 'command') return [''];
    const { listArguments, testsIn } = frameworks[program.framework];
    const listing: string[] = [];
    const ended = await this.#runProgram(isolation, program, listArguments(program.args), listMsMax, listing);
    const tests = testsIn(listing);
    // A function such as TestMain may fail after it has listed the tests.
    if (ended.exitCode !== 0 && tests.length === 0)
      this.omissions.push(`${program.name} could not list its tests:${quoted(ended)}`);
    return [...new Set(tests)];
  }

  #runProgram(
    isolation: Isolation,
    program: TestProgram,
    args: readonly string[],
    limitMs: number,
    stdout?: string[],
  ): Promise<EndedCommand> {
    return isolation.run({
      command: `cd ${shellWord(program.cwd)} && exec ${[program.file, ...args].map(shellWord).join(' ')}`,
      variables: { ...process.env, ...program.variables },
      signal: this.#setting.signal,
      givenUp: AbortSignal.timeout(Math.ceil(limitMs)),
      onOutput: (line, isError) => void (isError || stdout?.push(line)),
    });
  }
}

async function isolated<Result>(
  setting: SuiteSetting,
  work: (isolation: Isolation, folder: string) => Promise<Result>,
): Promise<Result> {
  return withReaper((folder, reaper) =>
    withIsolation({ ...setting, folder, reaper }, (isolation) => work(isolation, folder)),
  );
}
