/** The message of a scenario's error for people. The history has it on one line, which stored runs depend on. */

import { AssertionError } from 'node:assert';
import { inspect, stripVTControlCharacters } from 'node:util';
import { maskCode } from '../../harness/secrets/code-secrets.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import { truncate } from '../../history/display.ts';
import { describeError } from '../with-timeout.ts';
import { CommandFailed, StillFailing } from './errors.ts';

const lengthMax = 8000;

/** The first line is prose, in which a word such as `password:` need not precede a secret. The others often quote data. */
export function wholeMessageOf(error: unknown): string {
  const text = maskSecrets(stripVTControlCharacters(withDiff(error))).trim();
  return truncate(text.replace(/\n.*/s, maskCode), lengthMax);
}

function withOutput({ message, output }: CommandFailed): string {
  if (output.length === 0) return `${message}, without output`;
  // A test runner prints its summary last.
  const tail = output.join('\n').slice(message.length + 100 - lengthMax);
  return `${message}. Its output ends with:\n${tail}`;
}

function withDiff(error: unknown): string {
  if (error instanceof CommandFailed) return withOutput(error);
  if (!(error instanceof StillFailing)) return `${describeError(error).trim()}${diffOf(error)}`;
  const last = withDiff(error.lastError);
  const ending = error.message.slice(describeError(error.lastError).trim().length).trim();
  return last.includes('\n') ? `${last}\n${ending}` : error.message;
}

/** Vitest and Chai abbreviate the values in a message, and leave the diff to their reporters. */
function diffOf(error: unknown): string {
  const { showDiff, operator, actual, expected } = (error ?? {}) as Record<string, unknown>;
  if (showDiff !== true || operator !== 'deepStrictEqual' || typeof actual !== 'object') return '';
  // A diff would mark the values that a matcher such as `expect.any` accepts.
  if (inspect(expected, { depth: 10, customInspect: false }).includes('asymmetricMatcher'))
    return `\nactual: ${inspect(actual, { depth: 10 })}`;
  return new AssertionError({ actual, expected, operator }).message.replace(/^.*/, '').trimEnd();
}
