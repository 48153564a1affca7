/** Parses a command line, runs the command, and turns any error into a message and an exit code. */

import { CommanderError } from 'commander';
import { type CommandName, commandNames } from '../engine/command-names.ts';
import { type GivenOptions, withDefaults } from '../engine/options/table.ts';
import { version } from '../engine/version.ts';
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { unknownName } from '../harness/diagnostics/did-you-mean.ts';
import { failureClasses } from '../harness/diagnostics/failures.ts';
import { maskOutput } from '../harness/secrets/secrets.ts';
import { displayText } from '../history/display.ts';
import { type ExitCode, exitCodes } from './exit.ts';
import { createProgram, type Dispatch, expandShortForm, hasBinFlag } from './parsing/program.ts';
import { badInputOf } from './parsing/refusal.ts';
import { annotate, withoutWorkflowCommands } from './terminal/annotations.ts';

type Commands = {
  readonly [Name in CommandName]: (args: readonly string[], options: GivenOptions<Name>) => Promise<ExitCode>;
};

/** Each command is loaded only when it is called, so that `ftest --help` loads none of them. */
const commands: Commands = {
  test: async (...call) => (await import('./commands/run.ts')).runCommand(...call),
  bin: async (...call) => (await import('./commands/run.ts')).runProgramCommand(...call),
  explore: async (...call) => (await import('./commands/explore.ts')).exploreCommand(...call),
  races: async ([target], options) => (await import('./commands/races.ts')).racesCommand(target!, options),
  record: async ([target], options) => (await import('./commands/record.ts')).recordCommand(target!, options),
  shrink: async ([run], options) => (await import('./commands/shrink.ts')).shrinkCommand(run!, options),
  replay: async ([run], options) => (await import('./commands/replay.ts')).replayCommand(run!, options),
  merge: async (...call) => (await import('./commands/merge.ts')).mergeCommand(...call),
  report: async ([run], options) => (await import('./commands/report.ts')).reportCommand(run!, options),
  scorecard: async ([target], options) => (await import('./commands/scorecard.ts')).scorecardCommand(target!, options),
  worker: async ([queue], options) => (await import('./commands/worker.ts')).workerCommand(queue!, options),
  check: async (files, options) => (await import('./commands/check/check.ts')).checkCommand(files, options),
  open: async ([run], options) => (await import('./commands/open.ts')).openCommand(run, withDefaults('open', options)),
  playground: async ([run], options) =>
    (await import('./commands/playground.ts')).playgroundCommand(run, withDefaults('playground', options)),
  serve: async (_, options) => (await import('./commands/serve.ts')).serveCommand(withDefaults('serve', options)),
  list: async (...call) => (await import('./commands/list.ts')).listCommand(...call),
  init: async (_, options) => (await import('./commands/init/init.ts')).initCommand(options),
  doctor: async ([target], options) => (await import('./commands/doctor.ts')).doctorCommand(target, options),
  clean: async (_, options) => (await import('./commands/clean.ts')).cleanCommand(options),
};

/**
 * Errors caused by the caller's input. They are matched by name, because each bundle has its own copy of the classes.
 */
const badInputErrors = new Set([
  'BadInput',
  'SpecError',
  'ProgramNotStarted',
  'ProgramFailed',
  'ProgramHung',
  'StoreNotWritable',
  'NotARun',
  'HistoryError',
  'MalformedHistory',
]);

/** Errors whose message is sufficient without a stack trace. */
const explainedErrors = new Set(['StoreFailed', 'DiskFull', 'Interrupted', ...Object.keys(failureClasses)]);

function printError(rawText: string): void {
  // Escape control characters in the user's text, but keep its line breaks.
  const text = maskOutput(rawText).replace(/[^\t\r\n]+/g, displayText);
  process.stderr.write(`ftest: ${withoutWorkflowCommands(text)}\n`);
  annotate([{ message: `ftest: ${text}` }]);
}

/** Whether the error or one of its causes reports that file descriptors ran out. */
const isOutOfFileDescriptors = (error: unknown): boolean =>
  error instanceof Error && (/\bE[MN]FILE\b/.test(error.message) || isOutOfFileDescriptors(error.cause));

/** Prints an error and returns its exit code. */
export function reportFailure(error: unknown): ExitCode {
  const { name, message } = error instanceof Error ? error : new Error(String(error));
  if (badInputErrors.has(name)) {
    printError(message);
    return exitCodes.badInput;
  }
  if (isOutOfFileDescriptors(error)) {
    printError('too many open files: raise the limit, for example with ulimit -n 1024');
    return exitCodes.harnessFailed;
  }
  printError(explainedErrors.has(name) ? message : `ftest itself failed: ${message} (FTEST_DEBUG=1 prints the stack)`);
  if (process.env.FTEST_DEBUG === '1') {
    for (let each = error; each instanceof Error; each = each.cause)
      process.stderr.write(maskOutput(`${each.stack}\n`));
  }
  return exitCodes.harnessFailed;
}

/** Runs a command line and returns its exit code. `onError` receives the error that made it fail, if any. */
export async function execute(args: readonly string[], onError?: (error: unknown) => void): Promise<ExitCode> {
  const fail = (error: unknown): ExitCode => {
    onError?.(error);
    return reportFailure(error);
  };
  let code: ExitCode = exitCodes.valid;
  const isTarget =
    (args[0] === 'races' || args[0] === 'record') && (await (await import('./commands/races.ts')).meansTarget(args));
  const words = isTarget ? ['test', ...args] : expandShortForm(args);
  const dispatch: Dispatch = async (command, commandArguments, options) => {
    code = await commands[command](commandArguments, options);
  };
  const create = (name?: string) => createProgram(version, dispatch, name, hasBinFlag(words));
  if (words.length === 0) {
    process.stderr.write(create().helpInformation());
    return exitCodes.badInput;
  }
  const [name = '', helpTopic = 'help'] = words;
  if (name === 'help' && !commandNames.includes(helpTopic)) {
    return fail(BadInput.unknownName(unknownName('command', helpTopic, commandNames)));
  }
  const program = create(name);
  for (const command of [program, ...program.commands]) {
    command.exitOverride().configureOutput({ outputError() {} });
  }
  try {
    await program.parseAsync([...words], { from: 'user' });
    return code;
  } catch (error) {
    if (error instanceof Error && 'delegatedCode' in error) return error.delegatedCode as ExitCode;
    if (!(error instanceof CommanderError)) return fail(error);
    return error.exitCode === 0 ? exitCodes.valid : fail(badInputOf(error, name, create()));
  }
}
