/** Turns the input of a command into the test that records one source of requests. */

import { type PreparedTest, prepareTest } from '../../engine/spec/prepare-test.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { commandWorkload } from '../../harness/scenarios/scenario.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { allDescriptors, anyTitleOf } from '../../harness/systems/databases.ts';
import type { RegisteredSystem } from '../../harness/systems/target-kind.ts';
import type { RequestSource } from '../model/request-source.ts';

export const prepareTrial = (input: object): Promise<PreparedTest<'races'>> =>
  prepareTest('races', input, {}, {}, { checkTarget: checkHasData, withDriverInput: withTrial });

function checkHasData(system: RegisteredSystem | undefined): void {
  if (system?.kind === 'server' && Object.keys({ ...system.databases, ...system.standIns }).length > 0) return;
  const problem =
    system?.kind === 'server' && system.stack
      ? `no service of the stack runs a single server of ${anyTitleOf(allDescriptors)}`
      : `the target ${system?.name} has no field databases`;
  throw SpecError.unsupported(
    `races compares the data of an application, but ${problem}: add one, or use explore. races cannot test an application that supports only SQLite`,
  );
}

function withTrial(spec: TestSpec): TestSpec {
  const { workload, seed } = spec;
  const source: RequestSource =
    workload === commandWorkload ? { kind: 'command' } : { kind: 'scenario', name: workload };
  return { ...spec, trial: { source, testSeed: seed } };
}
