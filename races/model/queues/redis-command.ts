/** Separates the keys of a Redis command from its values, for the commands that job queues use. */

import type { ExactValue, RedisRequest } from '../../../harness/recording/decoded-request.ts';
import { payloadText } from './payloads.ts';

export interface RedisCommand {
  /** In lower case. It is `eval` for all scripts. */
  readonly name: string;
  /** The keys or channels. */
  readonly keys: readonly string[];
  /** The parameters after them. */
  readonly values: readonly ExactValue[];
}

function keyRangeOf(name: string, parameters: readonly ExactValue[]): readonly [start: number, end: number] {
  if (name === 'eval') return [2, 2 + Number(parameters[1])];
  if (/^(?:del|unlink|mget|exists|watch|mset)$/.test(name)) return [0, parameters.length];
  if (/^b(?:[lr]pop|zpopm..)$/.test(name)) return [0, parameters.length - 1];
  if (/^(?:b?rpoplpush|b?lmove|smove|rename|copy)$/.test(name)) return [0, 2];
  return [0, 1];
}

export function redisCommandOf({ command, parameters }: RedisRequest): RedisCommand {
  const name = /^eval/i.test(command) ? 'eval' : command.toLowerCase();
  const [start, end] = keyRangeOf(name, parameters);
  return { name, keys: parameters.slice(start, end).map(payloadText).filter(Boolean), values: parameters.slice(end) };
}

export function isBlockingRead({ name, keys, values }: RedisCommand): boolean {
  if (name.startsWith('xread')) return [...keys, ...values].some((word) => /^block$/i.test(payloadText(word)));
  return /^b(?:[lr]pop|rpoplpush|lmove|[lz]mpop|zpopm..)$/.test(name);
}
