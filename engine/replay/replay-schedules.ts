/**
 * Replays schedule files that once showed a violation. A code change can move a violation to another seed, so other
 * seeds are tried too. In real time, the same schedule is repeated instead.
 */

import { availableParallelism } from 'node:os';
import { type Validity, worst } from '../../checkers/checker.ts';
import type { Violation } from '../../explore/runs/violation.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { reproduceCommand } from '../../harness/results/results.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { describeMissingVariables } from '../../harness/systems/stack.ts';
import type { Session } from '../progress.ts';
import { type RunPool, startRunPool } from '../runs/run-pool.ts';
import type { ReplayedSchedule } from '../searches/replayed-file.ts';
import { withRestartsOfSpec } from '../simulator/restarts.ts';
import type { Parts, Subject } from '../spec/parts.ts';
import { prepareTest } from '../spec/prepare-test.ts';
import { repeatFaults, reproduceViolation } from './reproduce-violation.ts';

/** The result of `replay` for schedule files. */
export interface ReplayedSchedules {
  readonly valid: Validity;
  readonly findings: readonly ReplayedSchedule[];
  /** The number of files that were not replayed because of an interrupt. Absent if there are none. */
  readonly notTried?: number;
}

/** A schedule, or another kind of finding that has its own way to replay. */
export type Replayable = ReplayableSchedule | { readonly file: string; replay(): Promise<ReplayedSchedule> };

interface ReplayableSchedule {
  readonly file: string;
  prepare(): Promise<Subject>;
  /** The violation that it once showed, if that is known. */
  readonly original?: Violation | undefined;
}

/** @param runs the number of runs of each schedule in real time */
export async function replaySchedules(
  files: readonly Replayable[],
  runs: number | undefined,
  session: Session,
): Promise<ReplayedSchedules> {
  const workers = startRunPool(files.every((file) => 'replay' in file) ? 0 : availableParallelism());
  const findings: ReplayedSchedule[] = [];
  try {
    for (const file of files) {
      const schedule = await replayFile(file, runs, workers, session);
      if (schedule === undefined) break;
      findings.push(schedule);
      session.emit({ type: 'replayed', schedule });
    }
  } finally {
    await workers.close();
  }
  const notTried = files.length - findings.length;
  const valid = worst([...findings.map((finding) => finding.valid), notTried === 0 || 'unknown']);
  return { valid, findings, ...(notTried === 0 ? {} : { notTried }) };
}

/** Returns undefined after an interrupt. */
async function replayFile(
  replayable: Replayable,
  realRuns: number | undefined,
  workers: RunPool,
  session: Session,
): Promise<ReplayedSchedule | undefined> {
  const { file } = replayable;
  const { signal } = session;
  try {
    signal.throwIfAborted();
    if ('replay' in replayable) return await replayable.replay();
    const { prepare, original } = replayable;
    const subject = await prepare();
    // A run without a variable that enabled the bug would look like a fix.
    const missing = describeMissingVariables(subject.registry.targets.get(subject.spec.target), subject.spec);
    if (missing !== undefined) return { file, valid: 'unknown', error: missing };
    const pool = subject.isLocal ? startRunPool(1, subject.registry) : workers;
    return await withRestartsOfSpec(session, subject.spec, async ({ emit }, spec) => {
      await emit({ type: 'start', spec });
      const reproduction = capabilitiesOf(spec.runtime).deterministic
        ? await reproduceViolation({ ...subject, spec }, pool, { signal, emit })
        : await repeatFaults(subject, original, { signal, emit }, realRuns);
      const { runs, hits, unknown, violation = null, explanation, seed } = reproduction;
      const valid = violation !== null ? false : unknown === runs ? 'unknown' : true;
      const reproduce = reproduceCommand({ ...spec, seed });
      return {
        file,
        valid,
        runs,
        ...(hits !== undefined && { hits }),
        violation,
        ...(explanation && { explanation }),
        reproduce,
      };
    });
  } catch (error) {
    if (signal.aborted) return undefined;
    if (!(error instanceof BadInput)) throw error;
    return { file, valid: 'unknown', error: error.message };
  }
}

/** Prepares the test that a schedule file describes. */
export const prepareSchedule = (
  file: string,
  config: string | undefined,
  parts: Parts = {},
  programDir?: string,
): Promise<Subject> => prepareTest('test', { schedule: file, config, programDir, loadsDefaultConfig: true }, {}, parts);
