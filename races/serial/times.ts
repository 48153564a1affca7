/** Reads times in text, and compares those that follow the clock by their distance from it. */

import type { RunContext } from './outcome.ts';

const [secondMs, minuteMs, dayMs] = [1000, 60_000, 86_400_000];

const isoTime =
  /\d{4}[-/]\d\d[-/]\d\d[T _]\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?(?:Z|[+-]\d\d(?::?\d\d)?(?![\d:]))?(?![\d:]|\s?[AP]M)/;
const compactTime = /(?<!\d)20\d\d-?[01]\d-?[0-3]\d[T_ -]?[0-2]\d-?[0-5]\d(?:-?[0-5]\d(?:\.\d+|\d{3}|\d{6})?)?(?!\d)/;
const unixTime = /(?<![\da-z])[12]\d{9}(?:\d{3}){0,3}(?:\.\d+)?(?![\da-z])/;
/** In any other spelling, the date stays a part of the text. */
const timeOfDay = /(?<!\d)[0-2]?\d:[0-5]\d(?::[0-5]\d(?:\.\d+)?)?(?:\s?[AP]M)?(?![\d:])/;

/** Matches text that may be a time. It has no groups. */
export const timePattern = [isoTime, compactTime, unixTime, timeOfDay].map(({ source }) => source).join('|');

const wholeTime = new RegExp(`^(?:${timePattern})$`);

export const isTime = (value: unknown): boolean => typeof value !== 'object' && wholeTime.test(String(value));

const dateAndTime = /^(\d{4})\D?(\d\d)\D?(\d\d)\D?(\d\d)\D?(\d\d)(?:[:-]?(\d\d)[.,]?(\d*))?/;
const wholeUnixTime = new RegExp(`^${unixTime.source}$`);

/** Reads a match of `timePattern`. A time of day belongs to the day of `nowMs`. */
export function msOfTime(text: string, nowMs: number): number {
  if (wholeUnixTime.test(text)) return secondMs * Number(`${text.slice(0, 10)}.${text.slice(10).replace('.', '')}`);
  const [zone = '', sign, zoneHours = 0, zoneMinutes = 0] =
    (text.includes(':') && /([+-])(\d\d):?(\d\d)?$/.exec(text)) || [];
  const date = dateAndTime.exec(text.slice(0, text.length - zone.length));
  if (date === null) return nowMs - (nowMs % dayMs) + msOfDay(text);
  const [year = 0, month = 1, ...rest] = date.slice(1, 7).map((part = '0') => Number(part));
  const zoneMs = (sign === '-' ? -1 : 1) * (60 * Number(zoneHours) + Number(zoneMinutes)) * minuteMs;
  return Date.UTC(year, month - 1, ...rest) + secondMs * Number(`0.${date[7] ?? ''}`) - zoneMs;
}

function msOfDay(text: string): number {
  const [written = 0, minutes = 0, seconds = 0] = text.split(':').map(Number.parseFloat);
  const hours = /m$/i.test(text) ? (written % 12) + (/pm$/i.test(text) ? 12 : 0) : written;
  return (60 * hours + minutes) * minuteMs + seconds * secondMs;
}

/** The least and the greatest distance that a time may have had from the clock when it was computed. */
export type Offset = readonly [minMs: number, maxMs: number];

/** A time this shortly before the test may have been written during the boot. */
const bootMsMax = 2 * minuteMs;

/** Two runs may differ by this much in the time since an earlier request of the test. */
const driftMsMax = 10_000;

/** The application may have read the clock at any point of the requests, and may have rounded it. */
export function offsetOf(timeMs: number, { startMs, sentMs = startMs, endMs }: RunContext): Offset {
  const roundingMs = timeMs % minuteMs === 0 ? minuteMs : secondMs;
  const maxMs = timeMs - Math.max(startMs, sentMs - driftMsMax) + roundingMs;
  return [timeMs - endMs - roundingMs, timeMs + roundingMs > startMs - bootMsMax ? Math.max(0, maxMs) : maxMs];
}

/** Numbers the offsets, by their lower bounds, so that those that overlap get the same number. */
export function groupsOf(offsets: readonly Offset[]): ReadonlyMap<number, number> {
  const groups = new Map<number, number>();
  let [group, reachedMs] = [0, -Infinity];
  for (const [minMs, maxMs] of offsets.toSorted(([a], [b]) => a - b)) {
    if (minMs > reachedMs) group++;
    reachedMs = Math.max(reachedMs, maxMs);
    groups.set(minMs, group);
  }
  return groups;
}
