/** Extracts the code blocks of a page, and the files that a reader creates by following them. */
import { readPage } from '../docs/pages.ts';

export interface CodeBlock {
  readonly language: string;
  /** The file that the block creates or changes, if its first line is a comment with a file name. */
  readonly file: string | undefined;
  /** The content, without that first line. */
  readonly text: string;
  readonly line: number;
  /** Whether it directly follows another block, as the output of a command does. */
  readonly followsBlock: boolean;
}

export function codeBlocks(page: string): readonly CodeBlock[] {
  const markdown = readPage(page);
  const blocks = markdown.matchAll(/^```(\w*)\n(?:(?:\/\/|#|--) (\S+\.\w+)\n)?([\s\S]*?)^```$/gm);
  return [...blocks].map(({ 1: language = '', 2: file, 3: text = '', index }) => ({
    language,
    file,
    text,
    line: markdown.slice(0, index).split('\n').length,
    followsBlock: markdown.endsWith('```\n\n', index),
  }));
}

/** Returns a file's content after a block, which is either the whole file or a diff with hunks separated by `@@`. */
export function applyBlock({ language, file, text }: CodeBlock, before = ''): string {
  // A reader copies the comment too, and traces show the line numbers of programs.
  if (language !== 'diff') return language === 'js' ? `// ${file}\n${text}` : text;
  return text.split('@@\n').reduce((content, hunk) => {
    const [from, to] = [/^\+.*\n/gm, /^-.*\n/gm].map((other) => hunk.replace(other, '').replace(/^./gm, ''));
    if (!content.includes(from!)) throw new Error(`a diff does not apply to ${file}: ${from}`);
    return content.replace(from!, () => to!);
  }, before);
}
