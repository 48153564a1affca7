/**
 * Formats the ops of a violation for its picture. Long results are reduced to the part that the violation is about, and
 * that part is marked. A note is added only if the ops themselves or the checker's finding show it.
 */
import type { Verdict } from '../../checkers/checker.ts';
import type { Finding } from '../../checkers/properties/findings.ts';
import { fixedPointOf, formatFixedPoint } from '../../checkers/properties/numbers.ts';
import { displayText, displayValue, plural, truncate } from '../../history/display.ts';
import { entriesOf, fromJson, isArray, nameOf, type Value, ValueSet, valuesEqual } from '../../history/value.ts';
import type { Span } from '../explain/spans.ts';
import { isRead } from '../explain/transaction-text.ts';
import { type Markup, markup, type Part } from './markup.ts';

export interface AnnotatedOp {
  readonly span: Span;
  /** The request and its result. */
  readonly text: Part;
  /** A phrase that says what is wrong with the result. */
  readonly note?: string | undefined;
  readonly isWrong: boolean;
  /** A state that begins when the op completes, such as holding a lock. */
  readonly lasting?: string | undefined;
}

/** The details that a checker reported about a violation, besides its ops. */
export interface Reported {
  /** The kind of finding or anomaly. */
  readonly code?: string | undefined;
  readonly verdict?: Verdict | undefined;
  readonly focus?: Finding['focus'];
  /** The index of the completion that no valid order explains. */
  readonly impossible?: number | undefined;
}

/** The values to mark, in the given key or in any. */
interface Marks {
  readonly key?: string | undefined;
  readonly values: readonly Value[];
}

/** The kinds of violation in which a read lacks an earlier write. */
const lossKinds = /^(lost|stale|missing|vanished|G-single.*-realtime)$/;
/** The kinds in which the same value appears twice. */
const repeatKinds = /^(duplicated|repeated-token|stale-token)$/;
/** The fields of a record that say who may act, or what was decided. */
const decisiveFields: ReadonlySet<string> = new Set(['sequencer', 'token', 'fence', 'decision', 'decided']);
/** The limits on elements of a list or record, on neighbors of a marked element, and on characters of a value. */
const elementsMax = 12;
const neighbors = 2;
const valueMax = 60;

/** Annotates ops, which must be in order of invocation. If no single op is known to be wrong, all are marked. */
export function annotate(spans: readonly Span[], reported: Reported): AnnotatedOp[] {
  const loss = lossKinds.test(reported.code ?? '') ? lossIn(spans) : undefined;
  const marks = marksOf(spans, reported, loss);
  const notes = spans.map((span) => noteOn(span, spans, reported, loss));
  const isAnyNoted = notes.some((note) => note !== undefined);
  return spans.map((span, i) => ({
    span,
    text: opText(span, marks),
    note: notes[i],
    isWrong: notes[i] !== undefined || !isAnyNoted,
    lasting: reported.code === 'two-holders' && span.type === 'ok' ? 'holds the lock' : undefined,
  }));
}

function marksOf(spans: readonly Span[], { code = '', focus }: Reported, loss: Loss | undefined): Marks {
  if (Array.isArray(focus?.values)) return { key: focus.key, values: focus.values.map(fromJson) };
  if (loss !== undefined) return { key: loss.key, values: [loss.value] };
  if (!repeatKinds.test(code)) {
    // Mark what one op wrote wherever another op returned it in a list.
    const isReturned = (value: Value): boolean =>
      spans.some(({ input, output }) => input === null && elementsOf(output)?.some((one) => valuesEqual(one, value)));
    return { values: spans.map(({ input }) => input).filter((input) => input !== null && isReturned(input)) };
  }
  const seen = spans.flatMap(({ type, output }) => (type === 'ok' ? (elementsOf(output) ?? [output]) : []));
  const texts = seen.map((value) => displayValue(value));
  const seenTexts = new Set<string>();
  return { values: seen.filter((_, i) => seenTexts.has(texts[i]!) || !seenTexts.add(texts[i]!)).slice(0, elementsMax) };
}

function noteOn(span: Span, spans: readonly Span[], reported: Reported, loss: Loss | undefined): string | undefined {
  const { code, verdict, focus, impossible } = reported;
  if (impossible !== undefined) return span.completion === impossible ? 'no valid order explains this' : undefined;
  if (typeof focus?.note === 'string')
    return span.index === focus.op ? truncate(displayText(focus.note), 200) : undefined;
  if (loss?.readers.includes(span)) return `${displayValue(loss.value, valueMax)} is missing`;
  if (code === 'wrong-total' && span.input === null) return sumOf(span.output, verdict?.total);
  if (code === 'two-holders' && span === spans.findLast(({ type }) => type === 'ok')) return 'two holders';
  return undefined;
}

/** A written value, and the later reads that do not have it. */
interface Loss {
  readonly key?: string | undefined;
  readonly value: Value;
  readonly readers: readonly Span[];
}

function lossIn(spans: readonly Span[]): Loss | undefined {
  for (const { index, completion = index, type, f, input } of spans) {
    // A read that overlaps an acknowledged write need not see it.
    const visibleFrom = type === 'ok' ? completion : index;
    const appends = microOpsIn(input).filter(([name]) => nameOf(name) === 'append');
    const isAddition = /^(add|enqueue|broadcast)$/.test(f);
    const writes = isAddition ? [{ value: input }] : appends.map(([, key, value]) => ({ key: keyOf(key), value }));
    for (const { key, value = null } of writes as { key?: string; value?: Value }[]) {
      const lacks = (read: Value): boolean =>
        read === null || elementsOf(read)?.every((element) => !valuesEqual(element, value)) === true;
      const readers = spans.filter(
        (span) => span.index > visibleFrom && span.type === 'ok' && readsOf(span, key).some(lacks),
      );
      if (readers.length > 0) return { key, value, readers };
    }
  }
  return undefined;
}

const readsOf = ({ input, output }: Span, key: string | undefined): Value[] =>
  key === undefined
    ? input === null
      ? [output]
      : []
    : microOpsIn(output).flatMap((op) => (isRead(op) && keyOf(op[1]) === key ? [op[2] ?? null] : []));

function sumOf(balances: Value, expected: unknown): string | undefined {
  const amounts = (entriesOf(balances)?.map(([, amount]) => amount) ?? elementsOf(balances) ?? []).map(fixedPointOf);
  if (amounts.length === 0 || amounts.includes(undefined)) return undefined;
  const sum = formatFixedPoint((amounts as bigint[]).reduce((total, amount) => total + amount));
  const isKnown = typeof expected === 'number' || typeof expected === 'string';
  return `the sum is ${sum}${isKnown ? `, not ${displayText(String(expected))}` : ''}`;
}

const elementsOf = (value: Value): readonly Value[] | undefined =>
  isArray(value) ? value : value instanceof ValueSet ? value.elements : undefined;

const keyOf = (key: Value | undefined): string => nameOf(key) ?? displayValue(key ?? null, valueMax);

/** Returns the micro-ops of a transaction, a send, or a poll, and none for any other value. */
const microOpsIn = (value: Value): readonly (readonly Value[])[] =>
  isArray(value) && value.every((one) => isArray(one) && nameOf(one[0]) !== undefined)
    ? (value as readonly (readonly Value[])[])
    : [];

function opText({ f, input, output, type }: Span, marks: Marks): Part {
  const isOk = type === 'ok';
  const microOps = /^(txn|send|poll)$/.test(f) ? microOpsIn(isOk ? output : input) : [];
  if (microOps.length > 0) {
    const isAbout = ([, key]: readonly Value[]): boolean => keyOf(key) === marks.key;
    const lines = excerpt(microOps, microOps.map(isAbout), (microOp) => microOpText(microOp, isOk, marks));
    return lines.map((line) => markup`<span class="line">${line}</span>`);
  }
  const name = displayText(truncate(f, valueMax));
  const hasResult =
    input === null ? output !== null || !/^(acquire|release|lock|unlock)$/.test(f) : !valuesEqual(input, output);
  if (!isOk || !hasResult) return input === null ? name : markup`${name} ${valueText(input, marks)}`;
  // A record that repeats the request says everything.
  const isRepeated = entriesOf(input)?.every(([field, value]) =>
    entriesOf(output)?.some(([other, same]) => valuesEqual(field, other) && valuesEqual(value, same)),
  );
  return markup`${name}${input === null || isRepeated ? null : markup` ${valueText(input, marks)}`} → ${valueText(output, marks)}`;
}

function microOpText(microOp: readonly Value[], isOk: boolean, all: Marks): Part {
  const [f = null, key = null, value = null] = microOp;
  const name = displayText(truncate(nameOf(f) ?? '', valueMax));
  if (name === 'poll') return isOk ? pollText(key, all) : name;
  const marks = all.key === undefined || all.key === keyOf(key) ? all : { values: [] };
  const shownKey = displayText(truncate(keyOf(key), valueMax));
  if (name === 'send') {
    const sent = isOk && isArray(value) ? messageText(value, marks) : valueText(value, marks);
    return markup`send to key ${shownKey}: ${sent}`;
  }
  if (!isRead(microOp)) return markup`${name} ${shownKey}${microOp.length > 2 ? [' ', valueText(value, marks)] : null}`;
  return markup`${name} ${shownKey}${isOk ? [' → ', valueText(value, marks)] : null}`;
}

/** Formats the messages of the marked log, or of the first logs if none is marked. */
function pollText(logs: Value, marks: Marks): Part {
  const all = entriesOf(logs) ?? [];
  const shown = marks.key === undefined ? all.slice(0, 2) : all.filter(([key]) => keyOf(key) === marks.key);
  if (shown.length === 0) return `poll → nothing${marks.key === undefined ? '' : ` of key ${displayText(marks.key)}`}`;
  const parts = shown.map(([key, log]) => {
    const messages = (elementsOf(log) ?? []).filter(isArray);
    const flags = messages.map(([, message = null]) => isMarked(message, marks));
    const cells = excerpt(messages, flags, (message) => messageText(message, marks), 1);
    return markup` key ${displayText(truncate(keyOf(key), valueMax))} → ${cells.length === 0 ? 'nothing' : spaced(cells)}`;
  });
  return markup`poll${parts}${marks.key === undefined && all.length > shown.length ? ' …' : null}`;
}

const messageText = ([offset = null, message = null]: readonly Value[], marks: Marks): Markup =>
  cell(`offset ${displayValue(offset, valueMax)}`, displayValue(message, valueMax), isMarked(message, marks));

/** Renders a value below its name. */
const cell = (name: string, text: string, isMark: boolean): Markup =>
  markup`<span class="cell"><i>${name}</i> ${isMark ? markup`<mark>${text}</mark>` : text}</span>`;

const isMarked = (value: Value, { values }: Marks): boolean => values.some((one) => valuesEqual(one, value));

function valueText(value: Value, marks: Marks): Part {
  const formatOne = (one: Value): Part =>
    isMarked(one, marks) ? markup`<mark>${displayValue(one, valueMax)}</mark>` : displayValue(one, valueMax);
  if (isMarked(value, marks)) return formatOne(value);
  const elements = elementsOf(value);
  if (elements !== undefined) {
    const flags = elements.map((element) => isMarked(element, marks));
    if (!flags.includes(true)) flags[nearest(elements, marks.values[0])] = true;
    const count = elements.length > elementsMax ? ` (${plural(elements.length, 'element')})` : '';
    return markup`[${spaced(excerpt(elements, flags, formatOne))}]${count}`;
  }
  const entries = entriesOf(value) ?? [];
  if (entries.length === 0) return formatOne(value);
  const flags = entries.map(([field, one]) => decisiveFields.has(keyOf(field)) || isMarked(one, marks));
  return spaced(
    excerpt(entries, flags, ([field, one], i) =>
      cell(displayText(truncate(keyOf(field), valueMax)), displayValue(one, valueMax), flags[i] === true),
    ),
  );
}

/** Returns the place of the number that is closest to a missing one, which is where the reader looks for it. */
function nearest(elements: readonly Value[], missing: Value | undefined): number {
  if (typeof missing !== 'number') return 0;
  const distance = (one: Value | undefined): number => (typeof one === 'number' ? Math.abs(one - missing) : Infinity);
  return elements.reduce<number>((best, one, i) => (distance(one) < distance(elements[best]) ? i : best), 0);
}

/** Formats a short list in full, and otherwise the items around the flagged ones, or its start. */
function excerpt<Item>(
  items: readonly Item[],
  flags: readonly boolean[],
  format: (item: Item, position: number) => Part,
  around = neighbors,
): Part[] {
  if (items.length <= (elementsMax * around) / neighbors) return items.map(format);
  const flagged = flags.flatMap((flag, i) => (flag ? [i] : [])).slice(0, 3);
  const centers = flagged.length === 0 ? [around] : flagged;
  const isShown = (position: number): boolean => centers.some((center) => Math.abs(center - position) <= around);
  return items.flatMap((item, i) => (isShown(i) ? [format(item, i)] : i === 0 || isShown(i - 1) ? ['…'] : []));
}

const spaced = (parts: readonly Part[]): Part[] => parts.flatMap((part, i) => (i === 0 ? [part] : [' ', part]));
