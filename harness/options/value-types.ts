/** The types of option values. Each one parses the text of a flag and validates the value of a library field. */
import type { LatencyLimit } from '../../checkers/properties/thresholds.ts';
import { nearMatches, orList } from '../../harness/diagnostics/did-you-mean.ts';
import { SpecError } from '../../harness/spec.ts';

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

export const text: ValueType<string> = { name: 'string', parse: (given) => given, format: formatText };

/** A comma-separated list that stays text. Repeating the option extends it. */
export const joined: ValueType<string> = {
  ...text,
  parse: (given, _, previous) => (previous === undefined ? given : `${previous},${given}`),
};

/** A comma-separated list, or an EDN vector of keywords as Maelstrom's users write it. */
export const keywords: StructuredType<readonly string[]> = {
  ...text,
  parse: (given, label, previous) => joined.parse(given.replaceAll(/[\s:[\]]/g, ''), label, previous),
  structureOf: (value) => value.split(','),
};

/** A flag without a value. Schedule files spell it `true`. */
export const flag: ValueType<boolean> = {
  name: 'boolean',
  parse: (given, label) => given === 'true' || (given !== 'false' && refuse(label, 'true', given)),
  format: (value) => (typeof value === 'boolean' ? String(value) : undefined),
};

export const integer = (what: string, min: number, max: number): ValueType<number> => ({
  name: 'integer',
  parse(given, label) {
    const value = /^\d+$/.test(given) ? Number(given) : Number.NaN;
    return value >= min && value <= max ? value : refuse(label, `${what}: a whole number from ${min} to ${max}`, given);
  },
  format: formatNumber,
});

export const numberBetween = (what: string, min: number, max: number): ValueType<number> => ({
  name: 'number',
  parse: (given, label) =>
    decimal(given) >= min && decimal(given) <= max
      ? decimal(given)
      : refuse(label, `${what}: a number from ${min} to ${max}`, given),
  format: formatNumber,
});

export const positiveNumber = (what: string, max: number): ValueType<number> => ({
  name: 'number',
  parse: (given, label) =>
    decimal(given) > 0 && decimal(given) <= max
      ? decimal(given)
      : refuse(label, `${what}: a number above 0 and up to ${max}`, given),
  format: formatNumber,
});

const msPerUnit: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000 };

/** Whole milliseconds. As text it is in seconds, unless it has a unit: `500ms`, `60s`, `5m`, `1h`. */
export const duration = (secondsMax: number): ValueType<number> => ({
  name: 'milliseconds',
  parse(given, label) {
    const [, number = '', unit = 's'] = /^(\d+\.?\d*|\.\d+)(ms|s|m|min|h)?$/.exec(given) ?? [];
    const ms = Math.round(Number(number) * msPerUnit[unit]!);
    if (ms >= 1 && ms <= secondsMax * 1000) return ms;
    if (label.endsWith('Ms'))
      throw SpecError.invalidValue(`${label} expects milliseconds from 1 to ${secondsMax * 1000}`);
    return refuse(label, `seconds: a number from 0.001 to ${secondsMax}, or a time such as 500ms or 5m`, given);
  },
  format: (value) => (typeof value === 'number' ? String(value / 1000) : undefined),
});

export const percent: ValueType<number> = {
  name: 'number',
  parse(given, label) {
    const value = decimal(given.replace(/%$/, ''));
    return value > 0 && value <= 100 ? value : refuse(label, 'a percentage above 0, up to 100', given);
  },
  format: formatNumber,
};

function parseLatencyLimits(given: string, label: string): readonly LatencyLimit[] {
  return given.split(',').map((each) => {
    const [, percentile = '100', time] = /^(?:p(\d{1,2}(?:\.\d+)?)|max)=(.+)$/.exec(each) ?? [];
    if (time === undefined || Number(percentile) === 0) {
      return refuse(label, 'limits such as p99=200ms or max=2s, separated by commas', given);
    }
    return { percentile: Number(percentile), msMax: duration(3600).parse(time, label) };
  });
}

/** Limits such as `p99=200ms,max=2s`, normalized to milliseconds: `p99=200ms,max=2000ms`. */
export const latencyLimits: StructuredType<readonly LatencyLimit[]> = {
  ...text,
  parse(given, label, previous) {
    const limits = parseLatencyLimits(given, label).map(
      ({ percentile, msMax }) => `${percentile === 100 ? 'max' : `p${percentile}`}=${msMax}ms`,
    );
    return joined.parse(limits.join(','), label, previous);
  },
  structureOf: (value) => parseLatencyLimits(value, ''),
};

/** A number of clients, or a number per node such as `2n`. */
export const concurrency: ValueType<number | `${number}n`> = {
  name: "integer, or a string such as '2n'",
  parse(given, label) {
    if (/^(?:[1-9]\d{0,3}|10000)$/.test(given)) return Number(given);
    if (/^[1-9]\d{0,3}n$/.test(given)) return given as `${number}n`;
    return refuse(label, 'a number of clients from 1 to 10000, or one per node such as 2n', given);
  },
  format: formatEither,
};

/** Comma-separated names, each kept once. Repeating the option adds to them. */
export const names: ValueType<readonly string[]> = {
  name: 'array of strings',
  parse(given, label, previous = []) {
    const list = given.split(',').map((name) => name.trim());
    if (list.includes('')) refuse(label, 'names separated by commas', given);
    return [...new Set([...previous, ...list])];
  },
  format: (value) =>
    Array.isArray(value) && value.every((name) => typeof name === 'string') ? value.join(',') : formatText(value),
};

/** Like `names`, but keeps duplicates so that they can be reported. */
export const nodeNames: ValueType<readonly string[]> = {
  ...names,
  parse: (given, _, previous = []) => [...previous, ...given.split(',').map((name) => name.trim())],
};

/** The nodes of a program, as a count or a list of names. */
export const programNodes = (max: number): ValueType<number | readonly string[]> => ({
  name: 'integer, or an array of strings',
  parse: (given, label) =>
    /^\d+$/.test(given) ? integer('nodes, or their names', 1, max).parse(given, label) : nodeNames.parse(given, label),
  format: (value) => formatNumber(value) ?? names.format(value),
});

export const oneOf = <const Word extends string>(words: readonly Word[]): ValueType<Word> => ({
  name: orList(words.map((word) => `'${word}'`)),
  parse(given, label) {
    const word = words.find((each) => each === given);
    if (word !== undefined) return word;
    const near = nearMatches(given, words);
    const meant = near.length === 0 ? '' : `: did you mean ${orList(near)}?`;
    throw SpecError.invalidValue(`${label} expects ${orList(words)}, got ${JSON.stringify(given)}${meant}`);
  },
  format: formatText,
});

export const availability: ValueType<number | 'total'> = {
  name: "number, or 'total'",
  parse: (given, label) =>
    given === 'total' ? given : numberBetween('total, or a fraction of all ops', 0, 1).parse(given, label),
  format: formatEither,
};

/** One of several parts of the runs, such as `2/4`. */
export const shard: ValueType<`${number}/${number}`> = {
  name: "string, such as '2/4'",
  parse(given, label) {
    const [, number = 0, of = 0] = (/^(\d{1,4})\/(\d{1,4})$/.exec(given) ?? []).map(Number);
    return number >= 1 && number <= of
      ? `${number}/${of}`
      : refuse(label, 'a part from 1/N to N/N, such as 2/4', given);
  },
  format: formatText,
};
