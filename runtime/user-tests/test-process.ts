/** Runs the command of `--test` in a shell, and keeps the end of its output. */

import { isAssertionLine } from '../../harness/results/assertions.ts';
import { truncate } from '../../history/display.ts';
import type { Ended } from '../os/node-process.ts';
import { Reaper } from '../os/reaper.ts';
import type { StartClient } from '../os/start-client.ts';

const kept = { linesMax: 60, lineLengthMax: 300 };

export interface EndedCommand extends Ended {
  /** The last lines of stdout and stderr that are not blank. */
  readonly output: readonly string[];
}

interface ProcessSetting {
  readonly startClient: StartClient;
  /** Kills the command and its children. */
  readonly signal: AbortSignal;
  /** Receives every line of the output. */
  readonly log?: (line: string) => void;
}

export function runTestCommand(
  command: string,
  variables: Record<string, string>,
  { startClient, signal, log }: ProcessSetting,
): Promise<EndedCommand> {
  const output: string[] = [];
  const onLine = (line: string): void => {
    log?.(line);
    if (line.trim() === '' || isAssertionLine(line)) return;
    if (output.push(truncate(line, kept.lineLengthMax)) > kept.linesMax) output.shift();
  };
  return new Promise((resolve) => {
    const events = { line: onLine, log: onLine, exited: (ended: Ended) => resolve({ ...ended, output }) };
    const child = startClient(['/bin/sh', '-c', command], events, variables);
    const reaper = child.group === undefined ? undefined : new Reaper();
    reaper?.watch(child.group as number);
    signal.addEventListener('abort', () => {
      child.signal('SIGKILL');
      reaper?.dismiss();
    });
  });
}
