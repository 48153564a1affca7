/** Tells a request with which a test resets the application's data from one that saves a whole list. */

import { type HttpRequest, textOf } from '../../application/http/http-messages.ts';
import type { Statement } from '../model/trial.ts';
import type { Change } from '../serial/outcome.ts';

const wordsOf = (text: string): readonly string[] => text.match(/[\p{L}\p{N}]+/gu) ?? [];

/** The rows that `TRUNCATE` removes are not among a request's changes. */
export const truncates = (statements: readonly Statement[]): boolean =>
  statements.some(({ empties }) => empties === 'truncate');

/** Whether a request empties several tables, and stores nothing from its own body. */
export function deletesAllData(
  { body }: HttpRequest,
  statements: readonly Statement[],
  changes: readonly Change[],
): boolean {
  if (new Set(statements.flatMap(({ empties, writes }) => (empties === 'delete' ? writes : []))).size < 2) return false;
  const sent = new Set(wordsOf(textOf(body)));
  const stored = changes.flatMap(({ after = {} }) => Object.values(after));
  return !stored.some((value) => wordsOf(JSON.stringify(value)).some((word) => sent.has(word)));
}
