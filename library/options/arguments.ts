/** Readers of the values of options: each takes the text as typed, and gives the value or refuses it in one sentence. */

import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { nearMatches, orList } from '../../harness/diagnostics/did-you-mean.ts';
import { seedMax } from '../../harness/spec.ts';

function refuse(option: string, expected: string, text: string): never {
  throw new BadInput(`${option} expects ${expected}, got ${JSON.stringify(text)}`);
}

/** A reader of whole numbers in [min, max], both included. */
export function wholeNumber(option: string, what: string, min: number, max: number): (text: string) => number {
  const expected = `${what}: a whole number from ${min} to ${max}`;
  return (text) => {
    const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
    return value >= min && value <= max ? value : refuse(option, expected, text);
  };
}

/** A reader of decimal numbers above 0 and up to `max`. */
export function positiveNumber(option: string, what: string, max: number): (text: string) => number {
  const expected = `${what}: a number above 0 and up to ${max}`;
  return (text) => {
    const value = /^(?:\d+\.?\d*|\.\d+)$/.test(text) ? Number(text) : Number.NaN;
    return value > 0 && value <= max ? value : refuse(option, expected, text);
  };
}

const msOfUnit: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000 };

/** A reader of a time in seconds, or with its unit (`500ms`, `60s`, `5m`, `1h`), that gives whole milliseconds from 1. */
export function milliseconds(option: string, maxSeconds: number): (text: string) => number {
  const expected = `seconds: a number from 0.001 to ${maxSeconds}, or a time such as 500ms or 5m`;
  return (text) => {
    const [, number = '', unit = 's'] = /^(\d+\.?\d*|\.\d+)(ms|s|m|min|h)?$/.exec(text) ?? [];
    const ms = Math.round(Number(number) * msOfUnit[unit]!);
    return ms >= 1 && ms <= maxSeconds * 1000 ? ms : refuse(option, expected, text);
  };
}

/** A reader of percentages above 0. */
export function percent(option: string): (text: string) => number {
  return (text) => {
    const value = Number(/^(\d+\.?\d*|\.\d+)%?$/.exec(text)?.[1] ?? Number.NaN);
    return value > 0 && value <= 100 ? value : refuse(option, 'a percentage above 0, up to 100', text);
  };
}

/** A reader of limits for latencies, such as `p99=200ms,max=2s`, that gives them in milliseconds: `p99=200ms,max=2000ms`. */
export function latencyLimits(option: string): (text: string, before?: string) => string {
  return (text, before) => {
    const limits = text.split(',').map((each) => {
      const [, quantile = '', time = ''] = /^(p\d{1,2}(?:\.\d+)?|max)=(.+)$/.exec(each) ?? [];
      if (quantile === '' || quantile === 'p0') {
        return refuse(option, 'limits such as p99=200ms or max=2s, separated by commas', text);
      }
      return `${quantile}=${milliseconds(option, 3600)(time)}ms`;
    });
    return [...(before === undefined ? [] : [before]), ...limits].join(',');
  };
}

/** Clients: a number, or a number per node, written `2n`. */
export interface Concurrency {
  readonly count: number;
  readonly perNode: boolean;
}

export function concurrency(text: string): Concurrency {
  const match = /^([1-9]\d{0,3})(n?)$/.exec(text);
  if (match === null)
    return refuse('--concurrency', 'a number of clients from 1 to 9999, or one per node such as 2n', text);
  return { count: Number(match[1]), perNode: match[2] === 'n' };
}

/** A reader of names separated by commas, each kept once. An option given again adds to its names. */
export function names(option: string): (text: string, previous?: readonly string[]) => readonly string[] {
  return (text, previous = []) => {
    const list = text.split(',').map((name) => name.trim());
    if (list.includes('')) refuse(option, 'names separated by commas', text);
    return [...new Set([...previous, ...list])];
  };
}

/** A reader of a list that stays text. An option given again adds to it. */
export const joined = (text: string, previous?: string): string =>
  previous === undefined ? text : `${previous},${text}`;

/** A reader that takes one of these words. */
export const oneOf =
  <Word extends string>(option: string, words: readonly Word[]) =>
  (text: string): Word =>
    words.find((each) => each === text) ?? refuseWord(option, words, text);

function refuseWord(option: string, words: readonly string[], text: string): never {
  const near = nearMatches(text, words);
  const meant = near.length === 0 ? '' : `: did you mean ${orList(near)}?`;
  throw new BadInput(`${option} expects ${orList(words)}, got ${JSON.stringify(text)}${meant}`);
}

/** One of several parts. */
export interface Shard {
  /** From 1. */
  readonly number: number;
  readonly of: number;
}

export function shard(text: string): Shard {
  const [, number = 0, of = 0] = (/^(\d{1,4})\/(\d{1,4})$/.exec(text) ?? []).map(Number);
  return number >= 1 && number <= of ? { number, of } : refuse('--shard', 'a part from 1/N to N/N, such as 2/4', text);
}

export const seed = wholeNumber('--seed', 'a seed', 0, seedMax);

export const port = wholeNumber('--port', 'a port', 1, 65_535);

/** Runs of one command. */
export const runsMax = 1e9;

/** The seeds first, first + 1, …: refused where they would pass the largest seed. */
export function checkSeedRange(first: number, runs: number): void {
  if (first + runs - 1 > seedMax) {
    throw new BadInput(
      `--runs ${runs} from --seed ${first} passes the largest seed, ${seedMax}: begin at ${seedMax - runs + 1} or below`,
    );
  }
}
