/**
 * Estimates from its text what a statement reads and writes. The estimate chooses where to hold a request. A verdict depends
 * only on the data.
 */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { ProgramStep } from '../recording/program-steps.ts';
import { siteNamesOf } from '../recording/site-names.ts';
import { maskSecrets } from '../secrets/secrets.ts';
import { isQuotedName, tokensOf } from '../sql/sql-tokens.ts';
import { type DatabaseProtocol, isSqlProtocol, type SqlProtocol } from '../systems/databases.ts';
import { keyPatternOf } from './names.ts';

export type Protocol = DatabaseProtocol | 'http';

export interface Access {
  /** The text without its values. That of a commit includes the transaction's last write. */
  readonly site: string;
  /** Tables, patterns of keys, functions, and other services. A commit writes what its transaction has written. */
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  /** Identifies the explicit transaction within the run. */
  readonly transaction?: number | undefined;
  /** Whether it makes writes visible and permanent. */
  readonly commits: boolean;
}

type Resources = Pick<Access, 'reads' | 'writes'>;

const harmlessFunction =
  /^(?:pg_(?!.*advisory|notify).*|jsonb?_.*|current_.*|now|version|set_config|nextval|currval|lastval|unnest|generate_series|exists|count|cast|coalesce)$/;
const harmlessFunctionOfMysql =
  /^(?:last_insert_id|found_rows|row_count|database|schema|user|connection_id|uuid|sleep|\w+_timestamp|convert_tz)$/;
const endsTableList =
  /^(?:where|group|order|limit|having|union|except|intersect|returning|set|select|for|lock|duplicate|window|[();])$/;

/** Reads a name that may have a schema, and returns it with the token after it. */
function nameAt(
  spellings: readonly string[],
  start: number,
  protocol: SqlProtocol,
): readonly [name: string, next: string | undefined] {
  let at = start;
  while (/^(?:only|table|lateral|ignore|low_priority)$/i.test(spellings[at] ?? '')) at++;
  // MySQL keeps the case of a table's name, and its schema is usually the connection's database.
  if (protocol === 'mysql' && spellings[at + 1] === '.') at += 2;
  const tokens = spellings
    .slice(at, at + 4)
    .map((text) => (isQuotedName(text) || protocol === 'mysql' ? text : text.toLowerCase()));
  const length = tokens[1] === '.' ? 3 : 1;
  const name = tokens.slice(0, length).join('').replace(/["`]/g, '');
  return [/^[\p{L}_]/u.test(name) ? name.replace(/^public\./, '') : '', tokens[length]];
}

function sqlResourcesOf(sql: string, protocol: SqlProtocol): Resources {
  const spellings = tokensOf(sql).map(({ text }) => text);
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

const redisWithoutKey =
  /^(?:ping|info|select|client|hello|auth|config|command|script|quit|time|multi|exec|discard|unwatch|scan)$/;
const redisRead =
  /^(?:[hm]{0,2}get(?:all|range|bit)?|h?exists|p?ttl|type|watch|h?keys|hvals|.*len|.card|.*range(?:by\w+)?|lindex|lpos|s\w*members?|zm?score|z\w*rank|.*count|.scan|xread|xpending|xinfo|.*_ro)$/;

function redisAccessOf(text: string, database: string): Resources & Pick<Access, 'site'> {
  const [name = '', ...values] = maskSecrets(text).split(' ');
  const command = name.toLowerCase();
  if (redisWithoutKey.test(command)) return { site: name, reads: [], writes: [] };
  const isScript = command.startsWith('eval');
  const site = isScript ? siteNamesOf({ text })[0] : `${name} ${keyPatternOf(values[0] ?? '')}`;
  const hasOnlyKeys = /^(?:del|unlink|mget|exists|watch)$/.test(command);
  // Scripts, and commands that mix several keys with values, count as using any key.
  const keys =
    isScript || /move|poplpush|store|^xread|^rename|^mset/.test(command)
      ? ['*']
      : values.slice(0, hasOnlyKeys ? undefined : 1).map(keyPatternOf);
  const resources = [...new Set(keys)].map((key) => `${database} ${key}`);
  const isRead = redisRead.test(command) && !/^(?:zrem|set)/.test(command);
  return isRead ? { site, reads: resources, writes: [] } : { site, reads: [], writes: resources };
}

interface OpenTransaction {
  readonly number: number;
  readonly writes: Set<string>;
  lastWrite?: string;
}

const beginning = /^(?:begin|start transaction|multi)\b/i;
const ending = /(?:^|; ?)(?:(commit|end|exec)|rollback|abort|discard)(?: transaction| work)?[; ]*$/i;

/** In MySQL, this commits an open transaction. */
const enablesAutocommit = /^set\s+(?:session\s+|@@)?autocommit\s*=\s*(?:1|on|true)\b/i;

/** Whether a site is that of a commit or a rollback. */
export const endsTransaction = (site: string): boolean => ending.test(site.replace(/^(\w+) after .*/s, '$1'));

/** Follows the transactions on all connections of a run. */
export class AccessReader {
  readonly #open = new Map<string, OpenTransaction>();
  readonly #resourcesOfSql = new Map<string, Resources>();
  #transactions = 0;

  /**
   * @param receiver The name of the database or service.
   * @param isInTransaction Whether the statement is known to be in a transaction, which in MySQL needs no BEGIN.
   */
  read(protocol: Protocol, receiver: string, connection: string, text: string, isInTransaction = false): Access {
    const { site, reads, writes } = this.#describe(protocol, receiver, text);
    const beginsImplicitly = isInTransaction && !this.#open.has(connection) && reads.length + writes.length > 0;
    if (beginsImplicitly || beginning.test(site))
      this.#open.set(connection, { number: ++this.#transactions, writes: new Set() });
    const open = this.#open.get(connection);
    if (open === undefined) return { site, reads, writes, commits: writes.length > 0 };
    for (const resource of writes) open.writes.add(resource);
    if (writes.length > 0) open.lastWrite = site;
    const access = { site, reads, writes, transaction: open.number, commits: false };
    const [end, commit] = ending.exec(enablesAutocommit.test(text) ? 'COMMIT' : site) ?? [];
    if (end !== undefined) this.#open.delete(connection);
    if (commit === undefined || open.lastWrite === undefined) return access;
    return { ...access, site: `${commit} after ${open.lastWrite}`, writes: [...open.writes], commits: true };
  }

  /** Returns undefined unless the step is a statement. */
  readStep({ kind, protocol, from, to = '', connection, text, transaction }: ProgramStep): Access | undefined {
    if (kind !== 'request' || protocol === undefined || protocol === 'mqtt') return undefined;
    return this.read(protocol, to, `${from} ${connection}`, text, protocol === 'mysql' && transaction !== undefined);
  }

  #describe(protocol: Protocol, receiver: string, text: string): Resources & Pick<Access, 'site'> {
    if (protocol === 'redis') return redisAccessOf(text, receiver);
    const [site, whole = site] = siteNamesOf({ text });
    if (isSqlProtocol(protocol))
      return {
        site,
        ...getOrInsert(this.#resourcesOfSql, `${protocol} ${site}`, () => sqlResourcesOf(whole, protocol)),
      };
    return /^(?:GET|HEAD) /.test(text)
      ? { site, reads: [receiver], writes: [] }
      : { site, reads: [], writes: [receiver] };
  }
}

const covers = (resource: string, other: string): boolean =>
  resource === other || (resource.endsWith(' *') && other.startsWith(resource.slice(0, -1)));

export const overlaps = (some: readonly string[], others: readonly string[]): boolean =>
  some.some((one) => others.some((other) => covers(one, other) || covers(other, one)));

/** Whether the order of the two may matter. */
export const conflicts = (a: Resources, b: Resources): boolean =>
  overlaps(a.writes, b.writes) || overlaps(a.writes, b.reads) || overlaps(a.reads, b.writes);

export const resourcesOf = (all: readonly Resources[]): Resources => ({
  reads: [...new Set(all.flatMap(({ reads }) => reads))],
  writes: [...new Set(all.flatMap(({ writes }) => writes))],
});

/** Returns the access as if it only read these tables. */
export function withoutWritesTo<Each extends Access>(access: Each, tables: readonly string[]): Each {
  const writes = access.writes.filter((table) => !tables.includes(table));
  if (writes.length === access.writes.length) return access;
  return {
    ...access,
    reads: [...access.reads, ...access.writes],
    writes,
    commits: access.commits && writes.length > 0,
  };
}
