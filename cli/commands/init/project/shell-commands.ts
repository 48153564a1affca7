/** Reads simple commands from shell text, without running it. */
import { posix } from 'node:path';
import { shellWord } from '../../../../harness/diagnostics/shell-word.ts';
import { type Statement, statementsIn, unquoted } from '../../../../harness/support/shell-syntax.ts';

/** A program and its arguments. `$PORT` stands for the port to listen on. */
export type Command = readonly string[];

const separator = /^(?:|&&|\|\||;;|[;&\n({])$/;
const punctuation = /^(?:[(){}]|;;|else)$/;
/** Variable assignments, and programs that only start the rest of the command. */
const launcher = /^(?:\w+=.*|exec|(?:.*\/)?(?:env|tini|dumb-init)|cross-env|dotenv|env-cmd|npx|--)$/;

export const programOf = (command: Command): string => posix.basename(command[0] ?? '');

export const shellLineOf = (command: Command): string => command.map(shellWord).join(' ');

/** Replaces `${NAME:-default}` with the default. */
export const withDefaultValues = (text: string): string => text.replace(/\$\{\w+:?[-=]([^{}]*)\}/g, '$1');

/** Lists the commands of a script in order. It skips those that directly follow a pipe, the label of a case, or a keyword such as `then`. */
export function commandsIn(script: string): readonly Command[] {
  const text = withDefaultValues(script.replaceAll('\\\n', ' ').replace(/\$\{PORT\b[^}]*\}/g, '$PORT'));
  const statements = statementsIn(text, 'script');
  const hasCase = statements.some(({ words }) => words[0] === 'case');
  const isCaseLabel = ({ line }: Statement, next?: Statement): boolean =>
    hasCase && next?.words[0] === ')' && next.line === line;
  return statements
    .filter(
      (each, i) =>
        separator.test(each.after) && !punctuation.test(each.words[0]!) && !isCaseLabel(each, statements[i + 1]),
    )
    .flatMap(({ words }) => withoutLaunchers(words.map((word) => unquoted(word))));
}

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
