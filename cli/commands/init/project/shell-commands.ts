/** Reads simple commands from shell text, without running it. */
import { posix } from 'node:path';
import { shellWord } from '../../../../harness/diagnostics/shell-word.ts';

/** A program and its arguments. `$PORT` stands for the port to listen on. */
export type Command = readonly string[];

const quotation = /"((?:\\.|[^"\\])*)"|'([^']*)'|\\(.)/gs;
const operator = /#[^\n]*|&&|\|\||[;|&\n]|\d?[<>]+ ?&?[^\s;&|]+/;
const tokenPattern = new RegExp(String.raw`${operator.source}|(?:${quotation.source}|[^\s;&|"'<>\\])+`, 'gs');
const separator = /^(?:&&|\|\||[;&\n])$/;
/** Variable assignments, and programs that only start the rest of the command. */
const launcher = /^(?:\w+=.*|exec|(?:.*\/)?(?:env|tini|dumb-init)|cross-env|dotenv|env-cmd|npx|--)$/;

export const programOf = (command: Command): string => posix.basename(command[0] ?? '');

export const shellLineOf = (command: Command): string => command.map(shellWord).join(' ');

/** Replaces `${NAME:-default}` with the default. */
export const withDefaultValues = (text: string): string => text.replace(/\$\{\w+:?[-=]([^{}]*)\}/g, '$1');

/** Lists the commands of a script in order. A pipeline is reduced to its first command. */
export function commandsIn(script: string): readonly Command[] {
  const text = withDefaultValues(script.replaceAll('\\\n', ' ').replace(/\$\{PORT\b[^}]*\}/g, '$PORT'));
  const commands: string[][] = [[]];
  let isPiped = false;
  for (const token of text.match(tokenPattern) ?? []) {
    if (separator.test(token)) {
      commands.push([]);
      isPiped = false;
    } else if (token === '|') {
      isPiped = true;
    } else if (!isPiped && !/^(?:#|\d?[<>])/.test(token)) {
      commands.at(-1)!.push(unquoted(token));
    }
  }
  return commands.flatMap(withoutLaunchers);
}

const unquoted = (word: string): string =>
  word.replace(
    quotation,
    (_, double?: string, single?: string, escaped?: string) =>
      double?.replace(/\\(["\\$`])/g, '$1') ?? single ?? escaped!,
  );

function withoutLaunchers(command: Command): readonly Command[] {
  const [first, second = '', third = ''] = command;
  if (first === undefined) return [];
  if (launcher.test(first)) return withoutLaunchers(command.slice(1));
  if (/^(?:ba)?sh$/.test(programOf(command)))
    return /^-\w*c$/.test(second) ? commandsIn(third) : withoutLaunchers(command.slice(1));
  return [command];
}

/** Removes the matching options, each with its value. */
export const withoutOptions = (command: Command, option: RegExp): Command =>
  command.filter((word, i) => !option.test(word.replace(/=.*/, '')) && !option.test(command[i - 1] ?? ''));
