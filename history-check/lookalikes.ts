/** Detects a common cause of false violations: values that look alike but are not equal. */
import { displayValue } from '../history/display.ts';
import { type History, okCode } from '../history/history.ts';
import { isArray, nameOf, type Value, ValueSet, valueKey } from '../history/value.ts';

/** Longer histories are skipped, because the search keeps a second copy of every written value. */
const linesMax = 1_000_000;

const puts = new Set(['write', 'put', 'w', 'append', 'add', 'enqueue', 'push', 'cas']);
const gets = new Set(['read', 'get', 'r', 'dequeue', 'pop']);

interface Seen {
  readonly value: Value;
  readonly line: number;
}

/** Returns a note about the first value that was read but never written, if a similar value was written. Linear. */
export function lookalikeIn(history: History): string | undefined {
  if (history.length > linesMax || hasOnlyIntegers(history)) return undefined;
  const written = new Map<string, Seen>();
  const alike = new Map<string, Seen>();
  const read: (Seen & { readonly key: Value })[] = [];
  const nameIn = (key: Value, value: Value): string => `${valueKey(key)} ${valueKey(value)}`;
  for (const line of history.clientInvocations()) {
    for (const [f, key, value] of partsOf(history, line, line)) {
      for (const item of puts.has(f) ? (f === 'cas' && isArray(value) ? value.slice(1) : [value]) : []) {
        const seen = { value: item, line: history.line(line) };
        written.set(nameIn(key, item), seen);
        const loose = `${valueKey(key)} ${looseText(item)}`;
        if (!alike.has(loose)) alike.set(loose, seen);
      }
    }
    const completion = history.completionOf(line);
    if (completion < 0 || history.types[completion] !== okCode) continue;
    for (const [f, key, value] of partsOf(history, completion, line)) {
      if (!gets.has(f) || value === null) continue;
      for (const item of itemsOf(value)) read.push({ key, value: item, line: history.line(completion) });
    }
  }
  const strange = read.find(({ key, value }) => !written.has(nameIn(key, value)));
  if (strange === undefined) return undefined;
  const other = alike.get(`${valueKey(strange.key)} ${looseText(strange.value)}`);
  if (other === undefined) return undefined;
  const places = `${displayValue(other.value, 40)} was written on line ${other.line}, and ${displayValue(strange.value, 40)} was read on line ${strange.line}`;
  return `${places}: ${differenceOf(other.value, strange.value)}`;
}

/** Whether every op's argument and result consists of integers and nil, no two of which look alike. */
function hasOnlyIntegers(history: History): boolean {
  const isPlain = (value: Value): boolean =>
    value === null || Number.isSafeInteger(value) || (isArray(value) && value.every(isPlain));
  for (let line = 0; line < history.length; line++) {
    if (history.types[line]! <= okCode && history.isClient(line) && !isPlain(history.value(line))) return false;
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
