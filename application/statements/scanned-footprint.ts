/** Estimates the footprint of a statement from its keywords, if the parser cannot read it. */

import type { SqlProtocol } from '../../harness/recording/database-protocol.ts';
import type { Verb } from '../../harness/recording/decoded-request.ts';
import { isComment, tokensOf } from '../sql/sql-tokens.ts';
import { isHarmlessFunction } from './built-in-functions.ts';
import type { Footprint, Resources } from './footprint.ts';
import { nameAt } from './table-names.ts';

const wordsOf = (sql: string): readonly string[] => tokensOf(sql).flatMap(({ text }) => (isComment(text) ? [] : text));

const harmlessFunction =
  /^(?:pg_(?!.*advisory|notify).*|jsonb?_.*|current_.*|now|version|set_config|nextval|currval|lastval|unnest|generate_series|exists|count|cast|coalesce)$/;
const harmlessFunctionOfMysql =
  /^(?:last_insert_id|found_rows|row_count|database|schema|user|connection_id|uuid|sleep|\w+_timestamp|convert_tz)$/;
const endsTableList =
  /^(?:where|group|order|limit|having|union|except|intersect|returning|set|select|for|lock|duplicate|window|[();])$/;

/** The sites of commits in finding files depend on whether this finds a write, so that must not change. */
export function scanResources(sql: string, protocol: SqlProtocol): Resources {
  const spellings = wordsOf(sql);
  const tokens = spellings.map((text) => text.toLowerCase());
  if (tokens[0] === 'show') return { reads: [], writes: [] };
  const [reads, writes] = [new Set<string>(), new Set<string>()];
  const hasFrom = tokens.includes('from');
  let isInTableList = false;
  for (const [index, token] of tokens.entries()) {
    const previous = tokens[index - 1] ?? '';
    isInTableList =
      (token === 'from' && previous !== 'distinct' && tokens[index - 3] !== 'extract') ||
      (isInTableList && !endsTableList.test(token));
    const isWrite =
      ['into', 'truncate', 'copy'].includes(token) ||
      // MySQL's INSERT needs no INTO, and its DELETE may name tables before FROM.
      (index === 0 && ['insert', 'replace'].includes(token) && !tokens.includes('into')) ||
      (token === 'from' && (previous === 'delete' || (tokens[0] === 'delete' && tokens.indexOf('from') === index))) ||
      (token === 'update' && !['for', 'do', 'key', 'then', 'on'].includes(previous));
    const isRead =
      token === 'join' || token === 'straight_join' || (isInTableList && ['from', ',', 'using'].includes(token));
    const isCall = index === 0 && (token === 'call' || (token === 'select' && !hasFrom));
    const [name, next] = isWrite || isRead || isCall ? nameAt(spellings, index + 1, protocol) : [''];
    if (name === '') continue;
    const isHarmless = [harmlessFunction, harmlessFunctionOfMysql].some((names) => names.test(name.toLowerCase()));
    if (isWrite) writes.add(name);
    else if (next === '(' && !isHarmless) writes.add(`${name}()`);
    else if (next !== '(' && isRead) reads.add(name);
  }
  return { reads: [...reads], writes: [...writes] };
}

/** Returns the tables of a list with joins, by their names and aliases. */
function joinedTables(words: readonly string[], protocol: SqlProtocol): ReadonlyMap<string, string> {
  const tables = new Map<string, string>();
  let depth = 0;
  for (const [index, word] of words.entries()) {
    depth += Number(word === '(') - Number(word === ')');
    if (depth > 0 || !/^(?:update|from|join|straight_join|,)$/i.test(word)) continue;
    const [table, next = ''] = nameAt(words, index + 1, protocol);
    const [alias] = nameAt(words, words.indexOf(next, index + 1) + Number(/^as$/i.test(next)), protocol);
    if (table !== '') tables.set(table, table).set(alias, table);
  }
  return tables;
}

/** MySQL's UPDATE and DELETE may change any of the tables that they join. Returns undefined if there is only one. */
function resourcesOfJoin(
  words: readonly string[],
  verb: 'update' | 'delete',
  protocol: SqlProtocol,
): Resources | undefined {
  const keywords = words.map((word) => word.toLowerCase());
  const middle = keywords.indexOf(verb === 'update' ? 'set' : 'from');
  const end = keywords.indexOf('where', middle);
  const [head, tail] = [words.slice(0, middle), words.slice(middle, end < 0 ? undefined : end)];
  const [list, targets] = verb === 'update' ? [head, tail] : [tail, head];
  const tables = joinedTables(list, protocol);
  const all = [...new Set(tables.values())];
  const writes = targets.flatMap((word, i) => {
    const isTarget =
      (i === 1 || targets[i - 1] === ',') && (verb === 'delete' || [targets[i + 1], targets[i + 3]].includes('='));
    // A column without a table may belong to any.
    return isTarget ? (tables.get(nameAt([word], 0, protocol)[0]) ?? all) : [];
  });
  return all.length > 1 && writes.length > 0 ? { reads: all, writes: [...new Set(writes)] } : undefined;
}

const verbs = new Map<string, Verb>([
  ...(['select', 'insert', 'update', 'delete', 'merge', 'truncate', 'call'] as const).map(
    (verb) => [verb, verb] as const,
  ),
  ['replace', 'insert'],
  ['load', 'insert'],
]);

export function scannedFootprintOf(sql: string, protocol: SqlProtocol): Footprint {
  const words = wordsOf(sql);
  const verb = verbs.get(words[0]?.toLowerCase() ?? '') ?? 'other';
  const { reads, writes: found } = scanResources(sql, protocol);
  const joined = verb === 'update' || verb === 'delete' ? resourcesOfJoin(words, verb, protocol) : undefined;
  if (joined !== undefined) {
    const others = [...new Set([...joined.reads, ...reads])].filter((table) => !joined.writes.includes(table));
    return { verb, reads: others, writes: joined.writes };
  }
  const writes = found.filter((name) => !(name.endsWith('()') && isHarmlessFunction(name.slice(0, -2))));
  if (verb === 'call' && writes.length === 0) writes.push(`${nameAt(words, 1, protocol)[0]}()`);
  const isEmptying =
    verb === 'truncate' || (verb === 'delete' && !words.some((word) => /^(?:where|limit|join|using)$/i.test(word)));
  return {
    verb: verb === 'select' && writes.length > 0 ? 'call' : verb,
    reads,
    writes,
    ...(isEmptying && { empties: verb }),
  };
}
