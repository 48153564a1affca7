/**
 * Starts a command again with `--supervised` if one of its Node.js programs needs the supervisor. The need may arise in any run,
 * and all runs of a command must have the same option, so that their checkpoints, schedules, and comparisons fit together.
 */

import { SupervisorNeeded } from '../../harness/diagnostics/supervisor-needed.ts';
import { withOptions } from '../../harness/options/spec-options.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { isSupervisorPlatform } from '../../harness/systems/native-platform.ts';
import { displayText } from '../../history/display.ts';
import type { ProgressEvent, Session } from '../progress.ts';

/** Whether the work that threw this error can be repeated under the supervisor. */
export const callsForSupervisor = (error: unknown): error is SupervisorNeeded =>
  error instanceof SupervisorNeeded && isSupervisorPlatform();

export const describeMove = ({ need }: SupervisorNeeded): string =>
  displayText(`starting again with Node.js under the supervisor, because ${need}`);

interface MovableOptions {
  readonly supervised?: boolean | undefined;
  readonly seed?: number | undefined;
  readonly quiet?: boolean | undefined;
}

/** Calls `work`, and a second time with the option `supervised` and the same seed if it needs that. */
export async function withSupervisorIfNeeded<Options extends object, Result>(
  session: Session,
  options: Options & MovableOptions,
  work: (session: Session, options: Options & MovableOptions) => Promise<Result>,
): Promise<Result> {
  let { seed } = options;
  let hasStarted = false;
  const emit = (event: ProgressEvent): unknown => {
    if (event.type !== 'start') return session.emit(event);
    if (hasStarted) return undefined;
    hasStarted = true;
    seed ??= event.spec.seed;
    return session.emit(event);
  };
  try {
    return await work({ ...session, emit }, options);
  } catch (error) {
    if (!callsForSupervisor(error)) throw error;
    const message = describeMove(error);
    session.emit({ type: 'restart' });
    if (!options.quiet && session.isObserved) session.emit({ type: 'notice', message });
    else if (!options.quiet) process.stderr.write(`ftest: ${message}\n`);
    return work({ ...session, emit }, { ...options, seed, supervised: true });
  }
}

/** Like `withSupervisorIfNeeded`, for a stored test whose program may have changed since. */
export const withSupervisedSpecIfNeeded = <Result>(
  session: Session,
  spec: TestSpec,
  work: (session: Session, spec: TestSpec) => Promise<Result>,
): Promise<Result> =>
  withSupervisorIfNeeded(session, {}, (each, { supervised }) =>
    work(each, supervised ? withOptions(spec, { supervised }) : spec),
  );
