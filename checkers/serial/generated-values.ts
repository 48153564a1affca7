/** Recognizes the values that an application generates, and that therefore differ between equivalent runs. */

/** The knowledge about the application's data that a comparison needs. */
export interface DataRules {
  /** The wall time at which the runs begin, give or take some minutes. */
  readonly nowMs: number;
  /** The places that are not compared: `TABLE` or `TABLE.COLUMN`, in which `*` stands for any text. */
  readonly ignored: readonly string[];
  /** The table whose integer primary key each `TABLE.COLUMN` holds, as that key itself or as a foreign key. */
  readonly idColumns: Readonly<Record<string, IdColumn>>;
  /** The paths whose values have differed between equivalent runs, each with the values that have not. */
  readonly generated: ReadonlyMap<string, ReadonlySet<string>>;
}

export interface IdColumn {
  readonly table: string;
  readonly isPrimaryKey: boolean;
}

/**
 * Just before the requests, each sequence is moved to its own part of this range. Its numbers can then be recognized anywhere,
 * even inside text or in a column without a foreign key.
 */
export const sequenceRange = { start: 730_000_000, perSequence: 10_000, sequences: 1000 };

/** A value without its generated parts. */
export interface Template {
  readonly text: string;
  /** The generated ids, in order. Two runs may use different ones, but each must stand for the same thing throughout. */
  readonly symbols: readonly string[];
}

export const uuidPattern = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i;
const sequenceNumber = /(?<![\da-z])73\d{7}(?![\da-z])/;
const isoTime = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d(?::?\d\d)?)?/;
/** The rest of a time in any other format is its day. */
const timeOfDay =
  /(?<![\d:])\d?\d:\d\d:\d\d(?:\.\d+)?(?= ?(?:GMT|UTC|[AP]M|[+-]\d{4}|\d{4}))|(?<=\d{4},? )\d?\d:\d\d:\d\d/;
const unixTime = /(?<![\w.])[12]\d{9}(?:\d{3}){0,3}(?:\.\d+)?(?!\w)/;
/** Two of these are equal if they are issued within one second, so they cannot be renamed. */
const jsonWebToken = /(?<![\w-])eyJ[\w-]+\.[\w-]+\.[\w-]*/;

const generatedPart = new RegExp(
  `(${uuidPattern.source}|${sequenceNumber.source})|(${isoTime.source})|(${unixTime.source})|${timeOfDay.source}|${jsonWebToken.source}`,
  'gi',
);

const dayMs = 86_400_000;
/** A number that is further from the present is more likely an amount than a time. */
const unixDistanceMsMax = 800 * dayMs;
/** Days begin this long before the runs, so that no usual lifetime, such as an hour or a week, ends near the start of one. */
const dayStartMs = 83 * 60_000;

function msOfIso(text: string): number {
  const zoned = /(?:Z|[+-]\d\d(?::?\d\d)?)$/i.test(text) ? text.replace(/[+-]\d\d$/, '$&:00') : `${text}Z`;
  return Date.parse(zoned.replace(' ', 'T'));
}

/** A time keeps only its day, so that a subscription that is extended once still differs from one that is extended twice. */
export function templateOf(value: string, nowMs: number): Template {
  const symbols: string[] = [];
  const day = (timeMs: number): string => `<day ${Math.floor((timeMs - nowMs + dayStartMs) / dayMs)}>`;
  const text = value.replace(generatedPart, (_, id?: string, iso?: string, unix?: string) => {
    if (iso !== undefined) return day(msOfIso(iso));
    if (unix !== undefined) {
      const timeMs = 1000 * Number(unix.slice(0, 10));
      return Math.abs(timeMs - nowMs) < unixDistanceMsMax ? day(timeMs) : unix;
    }
    if (id === undefined) return '<erased>';
    symbols.push(id.toLowerCase());
    return '<id>';
  });
  return { text, symbols };
}

/** Shorter values may be equal by chance. */
const symbolLengthMin = 8;

/** Returns the template of a value that is known to be generated. */
export const generatedTemplateOf = (value: string): Template => ({
  text: '<generated>',
  symbols: value.length < symbolLengthMin || /^-?\d+\.\d+$|^-?\d{1,11}$/.test(value) ? [] : [value],
});

/** Whether a text may be the name of a state, such as `pending` or `PaymentSettled`. */
export function isWords(text: string): boolean {
  const words = text.split(/[ _.-]+|(?<=[a-z])(?=[A-Z])/).filter(Boolean);
  return words.every((word) => /^[a-z]{1,14}$/i.test(word) && /[aeiouy]/i.test(word) && !/[^aeiouy]{5}/i.test(word));
}

/** Returns a test of whether a place matches one of the patterns, in which `*` stands for any text. */
export function matcherOf(patterns: readonly string[]): (place: string) => boolean {
  const sources = patterns.map((pattern) => pattern.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '.*'));
  const expression = new RegExp(`^(?:${sources.join('|')})$`, 's');
  return (place) => expression.test(place);
}
