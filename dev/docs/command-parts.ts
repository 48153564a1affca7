/** The generated reference of commands and options. Each option is described once. */

import { commandTable } from '../../cli/parsing/command-table.ts';
import type { CommandName } from '../../engine/command-names.ts';
import { optionGroups } from '../../engine/options/definition.ts';
import { helpOf, type Option, optionsOf } from '../../engine/options/table.ts';
import { code, markdownTable, wrapped } from './markdown.ts';

const commands = Object.keys(commandTable) as CommandName[];

const titleOf = (command: CommandName): string => (command === 'bin' ? '--bin' : command);

export const commandsPart = (): string => commands.map(commandSection).join('\n\n');

function commandSection(command: CommandName): string {
  const { description, usage, arguments: parameters = [] } = commandTable[command];
  const options = optionsOf(command).toSorted((a, b) => optionGroups.indexOf(a.group) - optionGroups.indexOf(b.group));
  const flags = (label: string, isListed: (option: Option) => boolean | undefined): readonly string[] => {
    const names = options.filter(isListed).map(({ name }) => code(`--${name}`));
    return names.length === 0 ? [] : [`${label}: ${names.join(', ')}.`];
  };
  const syntax = usage ?? [command, ...parameters.map(([notation]) => notation), '[options]'].join(' ');
  return [
    `## ftest ${titleOf(command)}`,
    `${code(`ftest ${syntax}`)}. ${description}`,
    ...[
      ...flags('[Options](#options)', ({ help }) => help !== undefined),
      ...flags('Varied unless they are given', ({ isExplored }) => command === 'explore' && isExplored),
      ...flags('Accepted for compatibility with Jepsen, and ignored', ({ help }) => help === undefined),
    ].map(wrapped),
  ].join('\n\n');
}

export function optionsPart(): string {
  const sections = optionGroups.map((group) => {
    const options = optionsOf().filter((option) => option.group === group && option.help !== undefined);
    return `### ${group}\n\n${markdownTable([['option', 'library field', 'meaning'], ...options.map(optionRow)])}`;
  });
  return sections.join('\n\n');
}

/** The cells of an option. Each names the commands in which the option differs from its first command. */
function optionRow({ field, commands: optionCommands }: Option): readonly string[] {
  const cell = (textOf: (option: Option) => string): string => {
    const texts = optionCommands.map((command) => textOf(optionsOf(command).find((each) => each.field === field)!));
    const [first, ...others] = new Set(texts);
    const commandsWithText = (text: string): string =>
      optionCommands
        .filter((_, i) => texts[i] === text)
        .map((command) => code(titleOf(command)))
        .join(', ');
    return [first, ...others.map((text) => `${commandsWithText(text)}: ${text}`)].join('<br>');
  };
  return [
    cell(({ flags }) => code(flags)),
    cell(({ goesTo, type }) => (goesTo === 'terminal' ? '' : `${code(field)}: ${type.name}`)),
    // Help texts name ftest as it was started, which must not affect the page.
    cell((option) =>
      helpOf(option, 'test')!
        .replace(/(see|to) [^;,]*? (list|worker) /, '$1 ftest $2 ')
        .replaceAll('<', '&lt;'),
    ),
  ];
}
