/** Reads times in text, in the spellings that applications use. */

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
