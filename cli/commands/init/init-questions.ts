/** The interactive prompts of `ftest init`. There are at most three, and each has a default. */
import { createInterface } from 'node:readline/promises';
import { commandOptions } from '../../../engine/options/command-options.ts';
import type { Options } from '../../../engine/options/table.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { type Kind, kinds, type UserSystem } from './init-files.ts';

/** The answers that were given as flags. */
export type Flags = Pick<Options<'init'>, 'command' | 'port'> & { readonly kind?: Kind | undefined };

export interface Streams {
  readonly input: NodeJS.ReadableStream;
  readonly output: NodeJS.WritableStream;
}

/** Parses an answer. If it throws a BadInput, the question is repeated. */
type AnswerParser<Answer> = (text: string) => Answer;

const numberOf = (kind: Kind): string => String(kinds.indexOf(kind) + 1);

const kindOf: AnswerParser<Kind> = (text) => {
  const kind = kinds.find((each) => text === each || text === numberOf(each));
  if (kind === undefined) throw BadInput.invalidValue(`expected 1 or 2, got ${JSON.stringify(text)}`);
  return kind;
};

const portOf: AnswerParser<number> = (text) => commandOptions.port.type.parse(text, '--port');

/** Asks one question. An empty answer selects the default. */
export type Ask = <Answer>(question: string, defaultAnswer: string, parse: AnswerParser<Answer>) => Promise<Answer>;

const kindQuestion = `What do you want to test?
  1  service: a program with an HTTP or TCP API
  2  state-machine: a protocol for the simulator
1 or 2?`;

/** Prompts for the missing answers. Throws like `interview`. */
export function askFor(
  flags: Flags,
  defaults: { readonly kind: Kind; readonly command: string; readonly port: number },
  streams: Streams,
): Promise<UserSystem> {
  return interview(streams, async (ask) => {
    const kind = flags.kind ?? (await ask(kindQuestion, numberOf(defaults.kind), kindOf));
    if (kind === 'state-machine') return { kind };
    const command = flags.command ?? (await ask('Which command starts a node?', defaults.command, (text) => text));
    const port = flags.port ?? (await ask('Which port do clients connect to?', String(defaults.port), portOf));
    return { kind, command, port };
  });
}

/** Asks a question whose default is yes. The end of the input and Ctrl-C mean no. */
export const confirm = (question: string, streams: Streams): Promise<boolean> =>
  interview(streams, (ask) => ask(question, 'yes', (text) => /^y/i.test(text))).catch((error) =>
    error instanceof BadInput ? false : Promise.reject(error),
  );

/** Runs `questions` on the streams. Throws a BadInput if the input ends or the user presses Ctrl-C. */
export async function interview<Answers>(
  { input, output }: Streams,
  questions: (ask: Ask) => Promise<Answers>,
): Promise<Answers> {
  const lines = createInterface({ input, output });
  const closing = new AbortController();
  lines.once('close', () => closing.abort());

  async function ask<Answer>(question: string, defaultAnswer: string, parse: AnswerParser<Answer>): Promise<Answer> {
    for (;;) {
      const text = (await lines.question(`${question} [${defaultAnswer}] `, { signal: closing.signal })).trim();
      try {
        return parse(text || defaultAnswer);
      } catch (error) {
        if (!(error instanceof BadInput)) throw error;
        output.write(`${error.message}\n`);
      }
    }
  }

  try {
    return await questions(ask);
  } catch (error) {
    if (!closing.signal.aborted) throw error;
    output.write('\n');
    throw BadInput.missingValue('init was cancelled and wrote nothing: pass --yes to accept the defaults');
  } finally {
    lines.close();
  }
}
