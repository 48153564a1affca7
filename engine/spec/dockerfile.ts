/**
 * Reads the instructions of all stages of a Dockerfile, for `ftest init`. Variables are not replaced, not even those of `ARG`.
 * The parser handles the `escape` directive, continuations, and here-documents.
 */
import { DockerfileParser } from 'dockerfile-ast';
import { orUndefined } from '../../harness/support/or-undefined.ts';

export interface Dockerfile {
  /** The image of each `FROM`. */
  readonly images: readonly string[];
  /** The source text of each `RUN`. */
  readonly buildSteps: readonly string[];
  /** Whether it has `EXPOSE`, even if only with a variable. */
  readonly exposesPort: boolean;
  /** The first port of each `EXPOSE`. */
  readonly ports: readonly number[];
  /** The last `ENTRYPOINT` and the last `CMD`. Each is a shell's line or an array of words. */
  readonly entrypoint: unknown;
  readonly command: unknown;
}

/** The parser takes every `<<WORD` for a here-document, even inside quotes, and would then miss all later instructions. */
function withoutFalseHereDocuments(text: string): string {
  const lines = new Set(text.split('\n').map((line) => line.trim()));
  return text.replace(/<<(?=-?["']?(\w+))/g, (operator, word: string) => (lines.has(word) ? operator : '< <'));
}

export function parseDockerfile(text: string): Dockerfile {
  const instructions = DockerfileParser.parse(withoutFalseHereDocuments(text)).getInstructions();
  const all = (keyword: string) => instructions.filter((each) => each.getKeyword() === keyword);
  const firstArguments = (keyword: string) => all(keyword).flatMap((each) => each.getArguments()[0]?.getValue() ?? []);
  const lastCommand = (keyword: string): unknown => {
    const line = all(keyword).at(-1)?.getArgumentsContent() ?? '';
    // The parser's own `getJSONStrings` drops the spaces inside strings.
    return orUndefined(() => JSON.parse(line)) ?? line;
  };
  const exposed = firstArguments('EXPOSE');
  return {
    images: firstArguments('FROM'),
    buildSteps: all('RUN').map((each) => each.getTextContent()),
    exposesPort: exposed.length > 0,
    ports: exposed.map((word) => Number.parseInt(word, 10)).filter(Number.isInteger),
    entrypoint: lastCommand('ENTRYPOINT'),
    command: lastCommand('CMD'),
  };
}
