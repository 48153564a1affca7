import { execSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { installInstructions, type MachineProgram } from '../../../harness/systems/server-definition.ts';
import { imageOfJars } from './jars.ts';
import { jarVersion } from './java.ts';

test('the hint for missing jars names a folder that has a pom.xml', () => {
  const image = imageOfJars({ system: 'kafka', jars: '/no/such/jars', official: 'apache/kafka' });
  const [missing] = (image as { programs: readonly MachineProgram[] }).programs;
  const [, folder] = /mvn -f '?([^']+)/.exec(installInstructions(missing!))!;
  expect(existsSync(`${folder}/pom.xml`)).toBe(true);
});

test.for([
  ['kafka-clients', 'kafka-clients-4.1.0.jar', '4.1.0'],
  ['spark-core_*', 'spark-core_2.13-4.0.1.jar', '4.0.1'],
  ['kafka-clients', 'other-1.0.jar', undefined],
] as const)('the version of %s in a folder with %s is %s', ([artifact, jar, version]) => {
  const folder = mkdtempSync(join(tmpdir(), 'ftest-jars-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, jar), '');
  const { command, pattern } = jarVersion(artifact);
  expect(pattern.exec(execSync(command(folder), { encoding: 'utf8' }))?.[1]).toBe(version);
});
