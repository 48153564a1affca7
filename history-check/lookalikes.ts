/** Detects a common cause of false violations: values that look alike but are not equal. */
import { displayValue } from '../history/display.ts';
import { type History, okCode } from '../history/history.ts';
import { isArray, nameOf, type Value, ValueSet, valueKey } from '../history/value.ts';

/** Longer histories are skipped, because the search keeps a second copy of every written value. */
const linesMax = 1_000_000;

const writeFs = new Set(['write', 'put', 'w', 'append', 'add', 'enqueue', 'push', 'cas']);
const readFs = new Set(['read', 'get', 'r', 'dequeue', 'pop']);

interface Occurrence {
  readonly value: Value;
  readonly line: number;
}

/** Returns a note about the first value that was read but never written, if a similar value was written. Linear. */
export function lookalikeIn(history: History): string | undefined {
  if (history.length > linesMax || hasOnlyIntegers(history)) return undefined;
  const written = new Map<string, Occurrence>();
  const writtenByLooseText = new Map<string, Occurrence>();
  const read: (Occurrence & { readonly key: Value })[] = [];
  const idOf = (key: Value, value: Value): string => `${valueKey(key)} ${valueKey(value)}`;
  for (const line of history.clientInvocations()) {
    for (const [f, key, value] of partsOf(history, line, line)) {
      for (const item of writeFs.has(f) ? (f === 'cas' && isArray(value) ? value.slice(1) : [value]) : []) {
        const occurrence = { value: item, line: history.line(line) };
        written.set(idOf(key, item), occurrence);
        const looseKey = `${valueKey(key)} ${looseText(item)}`;
        if (!writtenByLooseText.has(looseKey)) writtenByLooseText.set(looseKey, occurrence);
      }
    }
    const completion = history.completionOf(line);
    if (completion < 0 || history.types[completion] !== okCode) continue;
    for (const [f, key, value] of partsOf(history, completion, line)) {
      if (!readFs.has(f) || value === null) continue;
      for (const item of itemsOf(value)) read.push({ key, value: item, line: history.line(completion) });
    }
  }
  const unwritten = read.find(({ key, value }) => !written.has(idOf(key, value)));
  if (unwritten === undefined) return undefined;
  const lookalike = writtenByLooseText.get(`${valueKey(unwritten.key)} ${looseText(unwritten.value)}`);
  if (lookalike === undefined) return undefined;
  const description = `${displayValue(lookalike.value, 40)} was written on line ${lookalike.line}, and ${displayValue(unwritten.value, 40)} was read on line ${unwritten.line}`;
  return `${description}: ${differenceOf(lookalike.value, unwritten.value)}`;
}

/** Whether every op's argument and result consists of integers and nil, no two of which look alike. */
function hasOnlyIntegers(history: History): boolean {
  const isIntegral = (value: Value): boolean =>
    value === null || Number.isSafeInteger(value) || (isArray(value) && value.every(isIntegral));
  for (let line = 0; line < history.length; line++) {
    if (history.types[line]! <= okCode && history.isClient(line) && !isIntegral(history.value(line))) return false;
  }
  return true;
}

/** Returns the f, key, and value of an op, or of each micro-op in a transaction. */
function partsOf(history: History, line: number, invocation: number): readonly (readonly [string, Value, Value])[] {
  const f = history.f(invocation);
  const value = history.value(line);
  if (f !== 'txn') return [[f, history.key(invocation) ?? null, value]];
  return (isArray(value) ? value : []).flatMap((micro) =>
    isArray(micro) ? [[nameOf(micro[0]) ?? '', micro[1] ?? null, micro[2] ?? null] as const] : [],
  );
}

const itemsOf = (value: Value): readonly Value[] =>
  isArray(value) ? value : value instanceof ValueSet ? value.elements : [value];

/** Normalizes a value so that lookalikes compare equal. */
const looseText = (value: Value): string =>
  (nameOf(value) ?? valueKey(value)).normalize('NFKC').trim().toLowerCase().replace(/\.0+$/, '');

function differenceOf(written: Value, read: Value): string {
  const [a, b] = [nameOf(written), nameOf(read)];
  if (a === undefined || b === undefined)
    return 'strings and numbers are different values, so record both with the same type';
  if (a === b) return 'keywords and strings are different values, so record both with the same type';
  if (a.normalize('NFC') === b.normalize('NFC')) {
    return 'they differ in Unicode normalization (NFC and NFD), so normalize both';
  }
  return a.trim() === b.trim() ? 'they differ in surrounding whitespace' : 'they differ in letter case';
}
