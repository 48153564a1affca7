/**
 * A program of the user's own that speaks Maelstrom's protocol, as the system that a test is of. Nothing is known of it
 * but how it is started: any service may be asked of it, and it promises nothing.
 */
import type { ServiceName } from '../../protocol/service.ts';
import type { Target } from '../../protocol/system.ts';
import type { ProgramSpec, TestSpec } from '../spec.ts';

export interface ProgramSystem extends Target {
  readonly kind: 'program';
  readonly program: ProgramSpec;
}

/** How long after the heal a program may take to serve again, and to bring what it holds to all of its nodes. */
export const programRecoveryMs = 10_000;

export const programSystem = (
  { target, workload }: Pick<TestSpec, 'target' | 'workload'>,
  program: ProgramSpec,
  services: readonly ServiceName[],
): ProgramSystem => ({
  kind: 'program',
  name: target,
  summary: 'A program that speaks the protocol of Maelstrom.',
  sources: [],
  services,
  defaultWorkload: workload,
  bugs: [],
  invariants: [],
  promises: [],
  program,
});
