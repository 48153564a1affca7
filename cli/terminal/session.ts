/** Connects a function of the library to the terminal: Ctrl-C, warnings, and the recorded command line. */
import { writeSync } from 'node:fs';
import type { Controls, ProgressEvent, StartEvent } from '../../engine/progress.ts';
import { exitCodes } from '../exit.ts';
import { commandLine } from '../parsing/command-line.ts';
import { onInterrupt } from './interrupt.ts';
import { printProgress } from './output.ts';

/**
 * Calls `work` with its controls. From the first `start` or `suite` event on, the first Ctrl-C prints `stopping` and aborts the signal.
 * Before that, Ctrl-C ends the process, so that a config file that never finishes loading can be interrupted.
 * `prepare` runs just before that change, and `onEvent` after it.
 */
export async function inTerminal<Result>(
  work: (controls: Controls) => Promise<Result>,
  stopMessage: string,
  onEvent: (event: ProgressEvent) => unknown,
  prepare?: (event: StartEvent) => Promise<void>,
): Promise<Result> {
  const controller = new AbortController();
  let interrupt: ReturnType<typeof onInterrupt> | undefined;
  const onProgress = async (event: ProgressEvent): Promise<void> => {
    if (event.type === 'warning') printProgress(`warning: ${event.message}`);
    if (event.type === 'notice') printProgress(event.message);
    if ((event.type === 'start' || event.type === 'suite') && interrupt === undefined) {
      if (event.type === 'start') await prepare?.(event);
      process.prependListener('exit', failOnEarlyExit);
      interrupt = onInterrupt(() => printProgress(stopMessage));
      interrupt.signal.addEventListener('abort', () => controller.abort());
    }
    await onEvent(event);
  };
  try {
    return await work({ signal: controller.signal, onProgress, commandLine: commandLine(process.argv.slice(2)) });
  } catch (error) {
    if (!controller.signal.aborted || error !== controller.signal.reason) throw error;
    throw Object.assign(new Error('interrupted before there was a result'), { name: 'Interrupted' });
  } finally {
    interrupt?.release();
    process.off('exit', failOnEarlyExit);
  }
}

/** A target that calls `process.exit()` in the middle of a run must not make CI pass. */
function failOnEarlyExit(code: number): void {
  if (code > exitCodes.unknown) return;
  process.exitCode = exitCodes.harnessFailed;
  writeSync(
    2,
    'ftest: the target ended the process before there was a verdict; check it for calls of process.exit()\n',
  );
}
