/** The types of option values. Each one parses the text of a flag and validates the value of a library field. */
import type { LatencyLimit } from '../../checkers/properties/thresholds.ts';
import { nearMatches, orList } from '../../harness/diagnostics/did-you-mean.ts';
import { SpecError } from '../diagnostics/bad-input.ts';

export interface ValueType<Value> {
  /** The type of the library field, with its unit, for errors and the reference page. */
  readonly name: string;
  /**
   * Parses text, or throws a SpecError that names the option by `label`. If an option is repeated, `previous` is its
   * value so far.
   */
  parse(text: string, label: string, previous?: Value): Value;
  /** The text that parses to this value, or undefined if the value has the wrong JavaScript type. */
  format(value: unknown): string | undefined;
}

/** A type whose values are text in the library, but have a structure. */
export interface StructuredType<Structure> extends ValueType<string> {
  structureOf(value: string): Structure;
}

export type Decoded<Type> =
  Type extends StructuredType<infer Structure> ? Structure : Type extends ValueType<infer Value> ? Value : never;

/** Parses text into the form that the harness uses. */
export function decode<Value>(type: ValueType<Value> | StructuredType<unknown>, text: string, label: string): unknown {
  return 'structureOf' in type ? type.structureOf(type.parse(text, label)) : type.parse(text, label);
}

function refuse(label: string, expected: string, text: string): never {
  throw SpecError.invalidValue(`${label} expects ${expected}, got ${JSON.stringify(text)}`);
}

const formatText = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);
const formatNumber = (value: unknown): string | undefined => (typeof value === 'number' ? String(value) : undefined);
const formatEither = (value: unknown): string | undefined => formatText(value) ?? formatNumber(value);

const decimal = (text: string): number =>
  /^(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.test(text) ? Number(text) : Number.NaN;

export const text: ValueType<string> = { name: 'string', parse: (input) => input, format: formatText };

/** A comma-separated list that stays text. Repeating the option extends it. */
export const joined: ValueType<string> = {
  ...text,
  parse: (input, _, previous) => (previous === undefined ? input : `${previous},${input}`),
};

/** A comma-separated list, or an EDN vector of keywords as Maelstrom's users write it. */
export const keywords: StructuredType<readonly string[]> = {
  ...text,
  parse: (input, label, previous) => joined.parse(input.replaceAll(/[\s:[\]]/g, ''), label, previous),
  structureOf: (value) => value.split(','),
};

/** A flag without a value. Schedule files spell it `true`. */
export const flag: ValueType<boolean> = {
  name: 'boolean',
  parse: (input, label) => input === 'true' || (input !== 'false' && refuse(label, 'true', input)),
  format: (value) => (typeof value === 'boolean' ? String(value) : undefined),
};

export const integer = (description: string, min: number, max: number): ValueType<number> => ({
  name: 'integer',
  parse(input, label) {
    const value = /^\d+$/.test(input) ? Number(input) : Number.NaN;
    return value >= min && value <= max
      ? value
      : refuse(label, `${description}: a whole number from ${min} to ${max}`, input);
  },
  format: formatNumber,
});

export const numberBetween = (description: string, min: number, max: number): ValueType<number> => ({
  name: 'number',
  parse: (input, label) =>
    decimal(input) >= min && decimal(input) <= max
      ? decimal(input)
      : refuse(label, `${description}: a number from ${min} to ${max}`, input),
  format: formatNumber,
});

export const positiveNumber = (description: string, max: number): ValueType<number> => ({
  name: 'number',
  parse: (input, label) =>
    decimal(input) > 0 && decimal(input) <= max
      ? decimal(input)
      : refuse(label, `${description}: a number above 0 and up to ${max}`, input),
  format: formatNumber,
});

const msPerUnit: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000 };

/** Whole milliseconds. As text it is in seconds, unless it has a unit: `500ms`, `60s`, `5m`, `1h`. */
export const duration = (secondsMax: number): ValueType<number> => ({
  name: 'milliseconds',
  parse(input, label) {
    const [, number = '', unit = 's'] = /^(\d+\.?\d*|\.\d+)(ms|s|m|min|h)?$/.exec(input) ?? [];
    const ms = Math.round(Number(number) * msPerUnit[unit]!);
    if (ms >= 1 && ms <= secondsMax * 1000) return ms;
    if (label.endsWith('Ms'))
      throw SpecError.invalidValue(`${label} expects milliseconds from 1 to ${secondsMax * 1000}`);
    return refuse(label, `seconds: a number from 0.001 to ${secondsMax}, or a time such as 500ms or 5m`, input);
  },
  format: (value) => (typeof value === 'number' ? String(value / 1000) : undefined),
});

/** The certificates of `--tls` are valid in these years. */
export const isSupportedInstant = (timeMs: number): boolean =>
  timeMs >= Date.UTC(2001, 0) && timeMs < Date.UTC(2099, 0);

/** Rounds up to whole seconds, and leaves out the time at midnight. */
export const formatInstant = (timeMs: number): string =>
  new Date(1000 * Math.ceil(timeMs / 1000)).toISOString().replace('.000', '').replace('T00:00:00Z', '');

/** A date in ISO 8601. A time needs its zone, so that it means the same on every machine. */
export const instant: ValueType<string> = {
  ...text,
  parse(input, label) {
    const [, day = ''] = /^(\d{4}-\d\d-\d\d)(?:T\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d))?$/.exec(input) ?? [];
    const isValid = isSupportedInstant(Date.parse(input)) && new Date(day).toJSON()?.startsWith(day);
    return isValid ? input : refuse(label, 'a date from 2001 to 2098, such as 2026-03-31 or 2026-03-31T09:30Z', input);
  },
};

/** Times separated by commas, each written like a `duration`. */
export const times: StructuredType<readonly number[]> = {
  ...text,
  parse(input, label, previous) {
    const seconds = input.split(',').map((each) => duration(86_400).parse(each.trim(), label) / 1000);
    return joined.parse(seconds.join(','), label, previous);
  },
  structureOf: (value) => value.split(',').map((each) => Math.round(1000 * Number(each))),
};

export const percent: ValueType<number> = {
  name: 'number',
  parse(input, label) {
    const value = decimal(input.replace(/%$/, ''));
    return value > 0 && value <= 100 ? value : refuse(label, 'a percentage above 0, up to 100', input);
  },
  format: formatNumber,
};

function parseLatencyLimits(input: string, label: string): readonly LatencyLimit[] {
  return input.split(',').map((each) => {
    const [, percentile = '100', time] = /^(?:p(\d{1,2}(?:\.\d+)?)|max)=(.+)$/.exec(each) ?? [];
    if (time === undefined || Number(percentile) === 0) {
      return refuse(label, 'limits such as p99=200ms or max=2s, separated by commas', input);
    }
    return { percentile: Number(percentile), msMax: duration(3600).parse(time, label) };
  });
}

/** Limits such as `p99=200ms,max=2s`, normalized to milliseconds: `p99=200ms,max=2000ms`. */
export const latencyLimits: StructuredType<readonly LatencyLimit[]> = {
  ...text,
  parse(input, label, previous) {
    const limits = parseLatencyLimits(input, label).map(
      ({ percentile, msMax }) => `${percentile === 100 ? 'max' : `p${percentile}`}=${msMax}ms`,
    );
    return joined.parse(limits.join(','), label, previous);
  },
  structureOf: (value) => parseLatencyLimits(value, ''),
};

/** A number of clients, or a number per node such as `2n`. */
export const concurrency: ValueType<number | `${number}n`> = {
  name: "integer, or a string such as '2n'",
  parse(input, label) {
    if (/^(?:[1-9]\d{0,3}|10000)$/.test(input)) return Number(input);
    if (/^[1-9]\d{0,3}n$/.test(input)) return input as `${number}n`;
    return refuse(label, 'a number of clients from 1 to 10000, or one per node such as 2n', input);
  },
  format: formatEither,
};

/** Comma-separated names, each kept once. Repeating the option adds to them. */
export const names: ValueType<readonly string[]> = {
  name: 'array of strings',
  parse(input, label, previous = []) {
    const list = input.split(',').map((name) => name.trim());
    if (list.includes('')) refuse(label, 'names separated by commas', input);
    return [...new Set([...previous, ...list])];
  },
  format: (value) =>
    Array.isArray(value) && value.every((name) => typeof name === 'string') ? value.join(',') : formatText(value),
};

/** A processor has four hardware breakpoints. */
export const codeAddresses: ValueType<readonly string[]> = {
  ...names,
  parse(input, label, previous) {
    const list = names.parse(input, label, previous);
    const isValid = list.length <= 4 && list.every((each) => /^0x[\da-f]{1,12}$/i.test(each));
    return isValid ? list : refuse(label, 'up to four addresses such as 0x401136, separated by commas', input);
  },
};

/** Like `names`, but keeps duplicates so that they can be reported. */
export const nodeNames: ValueType<readonly string[]> = {
  ...names,
  parse: (input, _, previous = []) => [...previous, ...input.split(',').map((name) => name.trim())],
};

/** The nodes of a program, as a count or a list of names. */
export const programNodes = (max: number): ValueType<number | readonly string[]> => ({
  name: 'integer, or an array of strings',
  parse: (input, label) =>
    /^\d+$/.test(input) ? integer('nodes, or their names', 1, max).parse(input, label) : nodeNames.parse(input, label),
  format: (value) => formatNumber(value) ?? names.format(value),
});

/** Some of these words, separated by commas. */
export const someOf = <const Word extends string>(words: readonly Word[]): ValueType<readonly Word[]> => ({
  ...names,
  parse: (input, label, previous) => names.parse(input, label, previous).map((name) => oneOf(words).parse(name, label)),
});

export const oneOf = <const Word extends string>(words: readonly Word[]): ValueType<Word> => ({
  name: orList(words.map((word) => `'${word}'`)),
  parse(input, label) {
    const word = words.find((each) => each === input);
    if (word !== undefined) return word;
    const near = nearMatches(input, words);
    const suggestion = near.length === 0 ? '' : `: did you mean ${orList(near)}?`;
    throw SpecError.invalidValue(`${label} expects ${orList(words)}, got ${JSON.stringify(input)}${suggestion}`);
  },
  format: formatText,
});

export const availability: ValueType<number | 'total'> = {
  name: "number, or 'total'",
  parse: (input, label) =>
    input === 'total' ? input : numberBetween('total, or a fraction of all ops', 0, 1).parse(input, label),
  format: formatEither,
};

/** One of several parts of the runs, such as `2/4`. */
export const shard: ValueType<`${number}/${number}`> = {
  name: "string, such as '2/4'",
  parse(input, label) {
    const [, number = 0, of = 0] = (/^(\d{1,4})\/(\d{1,4})$/.exec(input) ?? []).map(Number);
    return number >= 1 && number <= of
      ? `${number}/${of}`
      : refuse(label, 'a part from 1/N to N/N, such as 2/4', input);
  },
  format: formatText,
};
