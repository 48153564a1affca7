/** Turns Commander's parse errors into messages that suggest a fix. */

import type { CommandUnknownOpts as Command, CommanderError, Option } from '@commander-js/extra-typings';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { nearMatches, orList, synonymsOf } from '../../harness/diagnostics/did-you-mean.ts';
import { withArticle } from '../../history/display.ts';

/**
 * Converts a parse error of the command `name`. `program` must have all commands, because a misplaced option may belong
 * to another one.
 */
export function badInputOf(error: CommanderError, name: string, program: Command): BadInput {
  const kind = /unknown/.test(error.code) ? 'unknown-name' : /missing/i.test(error.code) ? 'missing-value' : undefined;
  return new BadInput(messageOf(error, name, program), { code: kind ?? 'invalid-value' });
}

function messageOf({ code, message }: CommanderError, name: string, program: Command): string {
  const command = program.commands.find((each) => each.name() === name) ?? program;
  const [quoted = ''] = /'.*'/s.exec(message) ?? [];
  switch (code) {
    case 'commander.unknownOption':
      return unknownOption(quoted.slice(1, -1).replace(/=.*/s, ''), command, program);
    case 'commander.optionMissingArgument':
      return missingValue(command.options.find(({ flags }) => quoted === `'${flags}'`) as Option);
    case 'commander.missingArgument': {
      const [argument] = command.registeredArguments;
      return `${commandLabel(command)} needs ${withArticle(argument?.name() ?? '')}: ${argument?.description}`;
    }
    case 'commander.excessArguments': {
      const [expected] = command.registeredArguments;
      const allowed = expected === undefined ? 'no argument' : `one ${expected.name()}`;
      return `${commandLabel(command)} takes ${allowed}, got ${/got (\d+)/.exec(message)?.[1]}`;
    }
    default:
      return message.trim().replace(/^error: /, '');
  }
}

/** Names a command in a message. Users rarely type `test`, so it is called "a run". */
const commandLabel = (command: Command): string => (command.name() === 'test' ? 'a run' : command.name());

function unknownOption(flag: string, command: Command, program: Command): string {
  const hasFlag = ({ options }: Command): boolean => options.some(({ long, short }) => flag === long || flag === short);
  if (hasFlag(command)) return `${flag} takes no value`;
  if (hasFlag(program)) return `${flag} must be used alone: ${asTyped(`ftest ${flag}`)}`;
  const known = [...command.options, ...program.options].flatMap(({ long }) => long ?? []);
  const commandsWithFlag = program.commands.filter(hasFlag);
  if (commandsWithFlag.length > 0) {
    const synonyms = synonymsOf(flag, known);
    const hint = synonyms.length === 0 ? '' : `: did you mean ${orList(synonyms)}?`;
    return `${flag} is an option of ${orList(commandsWithFlag.map(commandLabel))}, not of ${commandLabel(command)}${hint}`;
  }
  const prefixed =
    flag.length === 2 ? known.filter((long) => long.startsWith(`-${flag}`) && !long.startsWith('--no-')) : [];
  const suggestions = prefixed.length > 0 ? prefixed : nearMatches(flag.replace(/^-*/, '--'), known);
  const remedy =
    suggestions.length > 0
      ? `did you mean ${orList(suggestions)}?`
      : `see ${asTyped(`ftest ${command.name()} --help-all`)}`;
  return `unknown option ${flag}: ${remedy}`;
}

const valueDescriptions: Readonly<Record<string, string>> = {
  file: 'a file',
  folder: 'a folder',
  name: 'a name',
  names: 'names',
  n: 'a number',
  s: 'a number of seconds',
  ops: 'a number',
};

const missingValue = ({ flags, long }: Option): string =>
  `${long} needs ${valueDescriptions[/<(.*)>/.exec(flags)?.[1] ?? ''] ?? 'a value'}`;

/** Prevents an option from consuming the next option as its value, as in `--html --quiet`. */
export function refuseOptionAsValue(option: Option, text: string): string {
  if (!/^--?[a-z]/i.test(text)) return text;
  throw BadInput.missingValue(`${missingValue(option)}, but is followed by the option ${text}`);
}
