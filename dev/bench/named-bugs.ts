/** Reads testdata/named-bugs.tsv, which has the settings of a test that reveals each named bug. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defaultSpec, type TestSpec } from '../../harness/spec/spec.ts';
import { targets } from '../../targets/reference/index.ts';
import { root } from './measured.ts';

export interface RevealingTest {
  /** Some seed up to `seedsMax` reveals the bug. */
  readonly spec: TestSpec;
  /** The checker that detects the bug in the history, or `none`. */
  readonly checker: string;
  /** The invariant that the bug violates, or `none`. */
  readonly invariant: string;
}

export const seedsMax = 200;

export function revealingTests(): readonly RevealingTest[] {
  const [, ...rows] = readFileSync(join(root, 'dev/bench/testdata/named-bugs.tsv'), 'utf8').trim().split('\n');
  return rows.map((row) => {
    const [target = '', bug = '', nemesis = '', nodes, intervalMs, checker = '', invariant = ''] = row.split('\t');
    const { bugs, defaultWorkload } = targets.get(target)!;
    const workload = bugs.find(({ name }) => name === bug)?.workload ?? defaultWorkload;
    const faults = { nemesis: nemesis.split(','), nemesisIntervalMs: Number(intervalMs) };
    return { spec: { ...defaultSpec(target, workload, 1, Number(nodes)), ...faults, bug }, checker, invariant };
  });
}
