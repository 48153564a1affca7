import { SpecError } from '../diagnostics/bad-input.ts';

/** Splits a command line into words. Quotes and backslashes work as in a shell; no other character is special. */
export function splitWords(line: string): readonly string[] {
  const words: string[] = [];
  let word: string | undefined;
  let quote = '';
  for (let i = 0; i < line.length; i++) {
    const character = line[i] as string;
    if (quote !== '') {
      if (character === quote) quote = '';
      else if (character === '\\' && quote === '"' && /["\\$`]/.test(line[i + 1] ?? '')) word += line[++i] as string;
      else word += character;
    } else if (character === '"' || character === "'") {
      quote = character;
      word ??= '';
    } else if (/\s/.test(character)) {
      if (word !== undefined) words.push(word);
      word = undefined;
    } else {
      word = (word ?? '') + (character === '\\' ? (line[++i] ?? '') : character);
    }
  }
  if (quote !== '') throw SpecError.invalidValue(`the command ${line} has an unclosed ${quote}`);
  if (word !== undefined) words.push(word);
  return words;
}
