/** Builds the Commander program from the tables of commands and options. */

import { type Argument, Command, type CommandUnknownOpts, Option } from '@commander-js/extra-typings';
import { type CommandName, commandNames } from '../../engine/command-names.ts';
import { optionGroups } from '../../engine/options/definition.ts';
import { type GivenOptions, helpOf, optionsOf } from '../../engine/options/table.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { wrap } from '../../history/display.ts';
import { indented, lineWidth, table } from '../terminal/layout.ts';
import { type CommandDefinition, commandTable } from './command-table.ts';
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

/** The text of `ftest --help`: the commands, the most used options, and examples. It should fit in about 50 lines. */
function overview(program: CommandUnknownOpts): string {
  const width = lineWidth();
  const section = (title: string, rows: readonly (readonly string[])[]): string =>
    `${title}:\n${indented(table(rows, width - 2))}`;
  const commands = program.commands.map((command) => [
    [command.name(), ...command.registeredArguments.map(argumentText)].join(' '),
    command.summary(),
  ]);
  const options = optionsOf('test').flatMap(({ flags, commonHelp }) => (commonHelp ? [[flags, commonHelp]] : []));
  const usages = ['<target> [options]', '--bin <program> [options] [-- <arguments>]', '<command> [options]'];
  const examples = ['raft --nemesis partition', 'explore raft --bug stale-read', 'check history.edn'];
  const withCommandPrefix = (lines: readonly string[]): string[] => lines.map((line) => `${asTyped('ftest')} ${line}`);
  return [
    `Usage: ${withCommandPrefix(usages).join('\n       ')}`,
    wrap(program.description(), width).join('\n'),
    section('Commands', commands),
    section('Common options of a test', options),
    `Examples:\n${indented(withCommandPrefix(examples).join('\n'))}`,
    `${wrap(`Run ${asTyped('ftest test --help')} for all options of a test, <command> --help for other commands, and --version for the version.`, width).join('\n')}\n`,
  ].join('\n\n');
}

const argumentText = (argument: Argument): string => {
  const name = `${argument.name()}${argument.variadic ? '...' : ''}`;
  return argument.required ? `<${name}>` : `[${name}]`;
};

/** Formats examples with each command on its own line, so that it can be pasted. */
const examplesText = (examples: readonly (readonly [command: string, what: string])[]): string =>
  [
    'Examples:',
    ...examples.map(([command, purpose]) => `  # ${purpose}\n  ${command.replace(/\bftest\b.*/, asTyped)}`),
  ].join('\n');

const exitCodesText = `Exit codes:
  0 valid   1 invalid   2 unknown   254 bad arguments or input   255 ftest itself failed`;

const footerOf = ({ examples, exitCodesNote }: CommandDefinition): string =>
  examples === undefined
    ? ''
    : `\n${examplesText(examples)}\n\n${[exitCodesText, exitCodesNote ?? []].flat().join('\n')}`;

function createCommand(name: CommandName, dispatch: Dispatch): CommandUnknownOpts {
  const definition = commandTable[name];
  const { summary, description, usage, examples, takesExtraArguments = false } = definition;
  const command: CommandUnknownOpts = new Command(name === 'bin' ? 'test' : name)
    .summary(summary)
    .description(description)
    .helpOption('-h, --help', 'print this help')
    .configureOutput({ getOutHelpWidth: lineWidth, getErrHelpWidth: lineWidth })
    .allowExcessArguments(takesExtraArguments);
  if (usage !== undefined) command.usage(usage);
  if (examples !== undefined) command.addHelpText('after', () => footerOf(definition));
  for (const [notation, help] of definition.arguments ?? []) command.argument(notation, help);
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
    .description('Fault injection and deterministic simulation testing for distributed systems.')
    .version(version, '-V, --version')
    .configureHelp({ formatHelp: overview });
  const all = (Object.keys(commandTable) as CommandName[]).filter((name) => name !== 'bin');
  for (const name of all.some((each) => each === calledCommand) ? [calledCommand as CommandName] : all) {
    program.addCommand(createCommand(name === 'test' && isBinTest ? 'bin' : name, dispatch));
  }
  return program;
}
