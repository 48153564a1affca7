/** Replaces the generated parts of a value. Its form only proposes such parts, and the rules decide from the evidence. */

import { uuidPattern } from '../../application/values/ids.ts';
import { msOfTime, timePattern } from '../../application/values/times.ts';
import { timedSignatures } from './allowances/libraries.ts';
import { type DataRules, type GeneratedValues, isWords } from './generated-values.ts';
import type { RunContext } from './outcome.ts';
import { type Offset, offsetOf } from './times.ts';

/** A value without its generated parts. */
export interface Template {
  readonly text: string;
  /** The generated ids, in order. Two runs may use different ones, but each must stand for the same thing throughout. */
  readonly symbols: readonly string[];
  /** The offsets of the times that follow the clock, in order. */
  readonly offsets: readonly Offset[];
}

const sequenceNumber = /73\d{7}(?!\d)/;
/** Two of these are equal if they are issued within one second, so they cannot be renamed. */
const jsonWebToken = /(?<![\w-])eyJ[\w-]+\.[\w-]+\.[\w-]*/;
const timedSignature = new RegExp(
  Object.values(timedSignatures)
    .map(({ source }) => source)
    .join('|'),
);

const token = new RegExp(
  `(${uuidPattern.source})|(${timePattern})|(${sequenceNumber.source})|${jsonWebToken.source}|${timedSignature.source}`,
  'gi',
);

/** Returns the parts of a value that have the form of a UUID, a time, a JSON web token, or a timed signature. */
export const tokensIn = (value: string): readonly string[] =>
  [...value.matchAll(token)].flatMap(([text, , , number]) => (number === undefined ? text : []));

export const withoutFraction = (time: string): string => time.replace(/\.\d+/, '');

/** Replaces the numbers that sequences have issued, and the tokens that vary at this path. */
export function templateOf(value: string, path: string, rules: DataRules, context: RunContext): Template {
  const constants = rules.varyingTokens.get(path);
  const [symbols, offsets]: [string[], Offset[]] = [[], []];
  const asId = (id: string): string => {
    symbols.push(id.toLowerCase());
    return '<id>';
  };
  const asTime = (text: string): string => {
    const timeMs = msOfTime(text, context.startMs);
    const isRecent = timeMs >= rules.recentMs[0] && timeMs <= rules.recentMs[1];
    // An application may write a time back with fewer digits than it has read.
    if (isRecent && constants?.has(withoutFraction(text))) offsets.push([0, 0]);
    else if (constants?.has(text)) return text;
    else offsets.push(offsetOf(timeMs, context));
    return '<time>';
  };
  const text = value.replace(token, (match, uuid?: string, time?: string, number?: string) => {
    if (number !== undefined)
      return context.issued.some(([min, max]) => Number(number) >= min && Number(number) <= max) ? asId(match) : match;
    if (constants === undefined) return match;
    if (time !== undefined) return asTime(time);
    if (constants.has(match)) return match;
    return uuid === undefined ? '<token>' : asId(uuid);
  });
  return { text, symbols, offsets };
}

export const isNumber = (text: string): boolean => /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/.test(text);

/** Random texts rarely have any of the separators. */
export const wordPattern = /[^\s,;"'|&?()[\]{}]+/g;

/** A column may mix generated values with others, so a number or a name counts only if it resembles one that has varied. */
function isGenerated(text: string, { constants, lengths, hasNumbers }: GeneratedValues): boolean {
  if (constants.has(text)) return false;
  return lengths.has(text.length) || (isNumber(text) ? hasNumbers : !isWords(text));
}

/** Replaces the generated words of a template, or the whole value. */
export function withoutGenerated(template: Template, value: string, generated: GeneratedValues): Template {
  const { isByWord, areIds } = generated;
  if (!isByWord)
    return isGenerated(template.text, generated)
      ? { text: '<generated>', symbols: areIds ? [value.replace(timedSignature, '')] : [], offsets: [] }
      : template;
  const symbols = [...template.symbols];
  const text = template.text.replace(wordPattern, (word) => {
    if (!isGenerated(word, generated)) return word;
    if (areIds) symbols.push(word);
    return '<generated>';
  });
  return { ...template, text, symbols };
}
