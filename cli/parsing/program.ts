/** Builds the Commander program from the tables of commands and options. */

import { Command, type CommandUnknownOpts, Option } from '@commander-js/extra-typings';
import { type CommandName, commandNames } from '../../engine/command-names.ts';
import { optionGroups } from '../../engine/options/definition.ts';
import { type GivenOptions, helpOf, optionsOf } from '../../engine/options/table.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { lineWidth } from '../terminal/layout.ts';
import { commandTable } from './command-table.ts';
import { addHelp, overviewOf } from './help.ts';
import { refuseOptionAsValue } from './refusal.ts';

/** Receives the command that was called, its arguments, and the options that were given, by their library fields. */
export type Dispatch = (name: CommandName, args: readonly string[], options: GivenOptions<never>) => Promise<void>;

/** Whether a command line has `--bin` before any `--`. */
export function hasBinFlag(words: readonly string[]): boolean {
  const end = words.indexOf('--');
  return words.slice(0, end < 0 ? words.length : end).some((word) => word === '--bin' || word.startsWith('--bin='));
}

const globalOptions = new Set(['-h', '--help', '-V', '--version']);

/** Inserts the optional `test` command, as in `ftest raft` or `ftest --nodes 3 raft`. */
export function expandShortForm(args: readonly string[]): readonly string[] {
  const first = args[0];
  if (first === undefined || commandNames.includes(first) || globalOptions.has(first)) return args;
  return ['test', ...args];
}

function createCommand(name: CommandName, dispatch: Dispatch): CommandUnknownOpts {
  const { summary, description, usage, examples, takesExtraArguments = false } = commandTable[name];
  const command: CommandUnknownOpts = new Command(name === 'bin' ? 'test' : name)
    .summary(summary)
    .description(description)
    .helpOption('-h, --help', 'print this help')
    .configureOutput({ getOutHelpWidth: lineWidth, getErrHelpWidth: lineWidth })
    .allowExcessArguments(takesExtraArguments);
  if (usage !== undefined) command.usage(usage);
  for (const [notation, help] of commandTable[name].arguments ?? []) command.argument(notation, help);
  const rows = optionsOf(name).toSorted((a, b) => optionGroups.indexOf(a.group) - optionGroups.indexOf(b.group));
  const fields = rows.map((row) => {
    const help = helpOf(row, name);
    const option = new Option(row.flags, help).hideHelp(help === undefined);
    if (option.required)
      option.argParser((text, previous) =>
        row.type.parse(refuseOptionAsValue(option, text), `--${row.name}`, previous),
      );
    if (examples !== undefined) option.helpGroup(`${row.group}:`);
    command.addOption(option);
    return [row.field, option.attributeName()] as const;
  });
  addHelp(command, name);
  return command.action(() => {
    const givenFields = fields.filter(([, attribute]) => command.getOptionValueSource(attribute) === 'cli');
    const options = Object.fromEntries(
      givenFields.map(([field, attribute]) => [field, command.getOptionValue(attribute)]),
    );
    return dispatch(name, command.args, options);
  });
}

/**
 * @param calledCommand the command that was called, if it is known. Only that one is built, which saves time.
 * @param isBinTest whether `test` takes `--bin` and its options.
 */
export function createProgram(
  version: string,
  dispatch: Dispatch,
  calledCommand?: string,
  isBinTest = false,
): CommandUnknownOpts {
  const program = new Command(asTyped('ftest'))
    .description(
      'Finds races and crash bugs in applications and their databases, and tests distributed systems with fault injection and deterministic simulation.',
    )
    .version(version, '-V, --version')
    .configureHelp({ formatHelp: overviewOf });
  const all = (Object.keys(commandTable) as CommandName[]).filter((name) => name !== 'bin');
  for (const name of all.some((each) => each === calledCommand) ? [calledCommand as CommandName] : all) {
    program.addCommand(createCommand(name === 'test' && isBinTest ? 'bin' : name, dispatch));
  }
  return program;
}
