/**
 * Recognizes the statements that begin and end transactions. A hold must know a commit before the server has seen it, so the
 * server's report is not enough. Their first words identify these statements, so ordinary runs need not load the parser.
 */

import type { DecodedRequest } from '../../harness/recording/decoded-request.ts';
import { leadingWordsOf, splitQuery } from '../sql/sql-tokens.ts';

export type TransactionEnd = 'commit' | 'rollback';

export interface TransactionControl {
  readonly action: 'begin' | TransactionEnd;
  /** The word with which the site of a plain commit starts. Finding files depend on it. */
  readonly word?: string;
}

const wordsMax = 8;

const begin: TransactionControl = { action: 'begin' };

const endings = new Map<string, TransactionEnd>([
  ['commit', 'commit'],
  ['end', 'commit'],
  ['rollback', 'rollback'],
  ['abort', 'rollback'],
]);

const xaActions = new Map<string, TransactionControl['action']>([
  ['start', 'begin'],
  ['begin', 'begin'],
  ['commit', 'commit'],
  ['rollback', 'rollback'],
]);

const redisActions = new Map<string, TransactionControl['action']>([
  ['multi', 'begin'],
  ['exec', 'commit'],
  ['discard', 'rollback'],
]);

const firstWords = new Set(['begin', 'start', 'xa', 'set', ...endings.keys()]);

/** In MySQL, this commits the transaction of a session that was without autocommit. */
const enablesAutocommit = /^(?:@@)?(?:(?:session|local)\.?)?autocommit:?=(?:1|on|true)/;

/** Takes a single SQL statement. */
export function controlsOfStatement(sql: string): readonly TransactionControl[] {
  const [word = ''] = leadingWordsOf(sql, 1);
  const first = word.toLowerCase();
  if (!firstWords.has(first)) return [];
  const [, ...rest] = leadingWordsOf(sql.toLowerCase(), wordsMax);
  // MariaDB's BEGIN NOT ATOMIC starts a block of code.
  if (first === 'begin') return rest.includes('atomic') ? [] : [begin];
  if (first === 'start') return rest[0] === 'transaction' ? [begin] : [];
  if (first === 'set') return enablesAutocommit.test(rest.join('')) ? [{ action: 'commit', word: 'COMMIT' }] : [];
  const action = first === 'xa' ? xaActions.get(rest[0] ?? '') : endings.get(first);
  const options = rest.filter((each) => each !== 'work' && each !== 'transaction');
  if (action === undefined || options[0] === 'to' || options[0] === 'prepared') return [];
  if (options.length === 0) return [{ action, word }];
  return options[1] === 'chain' ? [{ action }, begin] : [{ action }];
}

/** Returns the beginnings and ends of transactions in a request, in order. */
export function controlsOf(request: DecodedRequest | undefined): readonly TransactionControl[] {
  if (request === undefined || request.protocol === 'http') return [];
  if ('sql' in request) return splitQuery(request.sql).flatMap(controlsOfStatement);
  const action = redisActions.get(request.command.toLowerCase());
  return action === undefined ? [] : [{ action, word: request.command }];
}
