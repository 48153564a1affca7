/** A suite that has been built on this machine, with the threads that simulate its tests. */
import { availableParallelism } from 'node:os';
import { builtFile } from '../../engine/built-file.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { startPool } from '../../harness/run/worker-pool.ts';
import { registerCommand, registerEnvironment } from '../../harness/secrets/secrets.ts';
import { isSupervisorPlatform } from '../../harness/systems/native-platform.ts';
import type { TestOutcome, TestRun } from '../model/test-run.ts';
import { NativeSuite, type SuiteSetting } from '../run/native-suite.ts';
import type { TestRequest } from './suite-worker.ts';

/** Performs runs of tests, `width` at a time. */
export interface TestRunner {
  readonly width: number;
  run(run: TestRun, signal?: AbortSignal): Promise<TestOutcome>;
}

export interface BuiltSuite extends TestRunner {
  readonly native: NativeSuite;
}

/** Throws a SpecError if the suite cannot be built, or if this machine cannot simulate it. */
export async function withBuiltSuite<Result>(
  { workers = availableParallelism(), ...setting }: SuiteSetting & { readonly workers?: number | undefined },
  work: (suite: BuiltSuite) => Promise<Result>,
): Promise<Result> {
  if (!isSupervisorPlatform())
    throw SpecError.unavailable(
      '--suite needs Linux on x86-64 or arm64: run ftest in a container or a virtual machine',
    );
  if (setting.command.trim() === '') throw SpecError.missingValue("--suite needs a command, such as 'go test ./...'");
  registerCommand(setting.command);
  registerEnvironment(process.env);
  // The threads load the simulator while the suite is built.
  const pool = startPool<TestRequest, TestOutcome>(builtFile('suite/command/suite-worker.js'), workers);
  try {
    const native = await NativeSuite.build(setting);
    for (const { variables } of native.programs.values()) registerEnvironment(variables);
    return await work({
      native,
      width: workers,
      run: (run, signal) => pool.run({ program: native.programs.get(run.test.program)!, run }, signal),
    });
  } finally {
    await pool.close();
  }
}
