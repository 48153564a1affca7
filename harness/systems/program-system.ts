/**
 * A program of the user's own that speaks Maelstrom's protocol, as the system that a test is of. Nothing is known of it
 * but how it is started: any service may be asked of it, and it promises nothing.
 */
import type { ServiceName } from '../../protocol/service.ts';
import type { NodeSystem, Target } from '../../protocol/system.ts';
import type { ProgramSpec, TestSpec } from '../spec.ts';
import type { AnySystem } from './container-system.ts';

export interface ProgramSystem extends Target {
  readonly program: ProgramSpec;
}

/** Whatever a test can be of. */
export type TestedSystem = AnySystem | ProgramSystem;

export const isProgram = (system: Target): system is ProgramSystem => 'program' in system;

export const isNodeSystem = (system: Target): system is NodeSystem => 'step' in system;

/** How long after the heal a program may take to serve again, and to bring what it holds to all of its nodes. */
export const programRecoveryMs = 10_000;

export const programSystem = (
  { target, workload }: Pick<TestSpec, 'target' | 'workload'>,
  program: ProgramSpec,
  services: readonly ServiceName[],
): ProgramSystem => ({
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
