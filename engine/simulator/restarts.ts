/**
 * Starts a command again if a run shows that it needs `--supervised` or `--yield-at`. The need may arise in any run, and all runs
 * of a command must have the same options, so that their checkpoints, schedules, and comparisons fit together.
 */

import { ProgramHung } from '../../harness/diagnostics/failures.ts';
import { SupervisorNeeded } from '../../harness/diagnostics/supervisor-needed.ts';
import { withOptions } from '../../harness/options/spec-options.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { isSupervisorPlatform } from '../../harness/systems/native-platform.ts';
import { displayText } from '../../history/display.ts';
import type { ProgressEvent, Session } from '../progress.ts';

/** The options that ftest adds by itself. */
export interface AddedOptions {
  readonly supervised?: boolean | undefined;
  readonly yieldAt?: readonly string[] | undefined;
}

interface Restart {
  readonly options: AddedOptions;
  readonly notice: string;
}

/** Returns the way in which the work that threw this error can be repeated, if there is one. */
export function restartAfter(error: unknown): Restart | undefined {
  if (error instanceof SupervisorNeeded && isSupervisorPlatform()) {
    const notice = displayText(`starting again with Node.js under the supervisor, because ${error.need}`);
    return { options: { supervised: true }, notice };
  }
  if (!(error instanceof ProgramHung) || error.yieldAt === undefined) return undefined;
  const notice = `starting again with --yield-at ${error.yieldAt}, because a thread stayed in a loop without system calls`;
  return { options: { yieldAt: error.yieldAt }, notice };
}

interface RestartableOptions extends AddedOptions {
  readonly seed?: number | undefined;
  readonly quiet?: boolean | undefined;
}

/** Calls `work`, and again with the same seed for each option that it turns out to need. */
export async function withRestarts<Options extends object, Result>(
  session: Session,
  options: Options & RestartableOptions,
  work: (session: Session, options: Options & RestartableOptions) => Promise<Result>,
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
  const tried = new Set<string>();
  for (let current = options; ; ) {
    try {
      return await work({ ...session, emit }, current);
    } catch (error) {
      const restart = restartAfter(error);
      if (restart === undefined || tried.has(JSON.stringify(restart.options))) throw error;
      tried.add(JSON.stringify(restart.options));
      session.emit({ type: 'restart', options: restart.options });
      if (!options.quiet && session.isObserved) session.emit({ type: 'notice', message: restart.notice });
      else if (!options.quiet) process.stderr.write(`ftest: ${restart.notice}\n`);
      current = { ...current, seed, ...restart.options };
    }
  }
}

/** Like `withRestarts`, for a stored test whose program may have changed since. */
export const withRestartsOfSpec = <Result>(
  session: Session,
  spec: TestSpec,
  work: (session: Session, spec: TestSpec) => Promise<Result>,
): Promise<Result> =>
  withRestarts(session, {}, (each, { supervised, yieldAt }) =>
    work(each, withOptions(spec, { ...(supervised && { supervised }), ...(yieldAt && { yieldAt }) })),
  );
