/** The tables of docs/options.md. */
import { type CommandName, optionGroups } from '../../library/options/definition.ts';
import { helpOf, optionsOf } from '../../library/options/table.ts';
import { markdownTable } from './markdown.ts';

/** The options of a command, in the order of its help. */
export function optionsTableOf(command: CommandName): string {
  const rows = optionsOf(command)
    .filter(({ help }) => help !== undefined)
    .toSorted((a, b) => optionGroups.indexOf(a.group) - optionGroups.indexOf(b.group))
    .map((option) => [
      `\`${option.flags}\``,
      option.goesTo === 'terminal' ? '' : `\`${option.field}\`: ${option.type.name}`,
      helpOf(option, command)!.replaceAll('<', '&lt;'),
    ]);
  return markdownTable([['flag', 'library field', 'meaning'], ...rows]);
}
