/**
 * Estimates from its text what a statement reads and writes. The estimate chooses where to hold a request. A verdict depends
 * only on the data.
 */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { ProgramStep } from '../recording/program-steps.ts';
import { siteNamesOf } from '../recording/site-names.ts';
import { maskSecrets } from '../secrets/secrets.ts';
import { tokensOf } from '../sql/sql-tokens.ts';
import { keyPatternOf } from './names.ts';

export type Protocol = 'postgres' | 'redis' | 'http';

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
const endsTableList =
  /^(?:where|group|order|limit|having|union|except|intersect|returning|set|select|for|window|[();])$/;

/** Reads a name that may have a schema, and returns it with the token after it. */
function nameAt(tokens: readonly string[], start: number): readonly [name: string, next: string | undefined] {
  let at = start;
  while (['only', 'table', 'lateral'].includes(tokens[at] ?? '')) at++;
  const length = tokens[at + 1] === '.' ? 3 : 1;
  const name = tokens
    .slice(at, at + length)
    .join('')
    .replaceAll('"', '');
  return [/^[\p{L}_]/u.test(name) ? name.replace(/^public\./, '') : '', tokens[at + length]];
}

function sqlResourcesOf(sql: string): Resources {
  const tokens = tokensOf(sql).map(({ text }) => (text.startsWith('"') ? text : text.toLowerCase()));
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
      (token === 'from' && previous === 'delete') ||
      (token === 'update' && !['for', 'do', 'key', 'then'].includes(previous));
    const isRead = token === 'join' || (isInTableList && ['from', ',', 'using'].includes(token));
    const isCall = index === 0 && (token === 'call' || (token === 'select' && !hasFrom));
    const [name, next] = isWrite || isRead || isCall ? nameAt(tokens, index + 1) : [''];
    if (name === '') continue;
    if (isWrite) writes.add(name);
    else if (next === '(' && !harmlessFunction.test(name)) writes.add(`${name}()`);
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

/** Whether a site is that of a commit or a rollback. */
export const endsTransaction = (site: string): boolean => ending.test(site.replace(/^(\w+) after .*/s, '$1'));

/** Follows the transactions on all connections of a run. */
export class AccessReader {
  readonly #open = new Map<string, OpenTransaction>();
  readonly #resourcesOfSql = new Map<string, Resources>();
  #transactions = 0;

  /** @param receiver The name of the database or service. */
  read(protocol: Protocol, receiver: string, connection: string, text: string): Access {
    const { site, reads, writes } = this.#describe(protocol, receiver, text);
    if (beginning.test(site)) this.#open.set(connection, { number: ++this.#transactions, writes: new Set() });
    const open = this.#open.get(connection);
    if (open === undefined) return { site, reads, writes, commits: writes.length > 0 };
    for (const resource of writes) open.writes.add(resource);
    if (writes.length > 0) open.lastWrite = site;
    const access = { site, reads, writes, transaction: open.number, commits: false };
    const [end, commit] = ending.exec(site) ?? [];
    if (end !== undefined) this.#open.delete(connection);
    if (commit === undefined || open.lastWrite === undefined) return access;
    return { ...access, site: `${commit} after ${open.lastWrite}`, writes: [...open.writes], commits: true };
  }

  /** Returns undefined unless the step is a statement. */
  readStep({ kind, protocol, from, to = '', connection, text }: ProgramStep): Access | undefined {
    if (kind !== 'request' || protocol === undefined || protocol === 'mqtt') return undefined;
    return this.read(protocol, to, `${from} ${connection}`, text);
  }

  #describe(protocol: Protocol, receiver: string, text: string): Resources & Pick<Access, 'site'> {
    if (protocol === 'redis') return redisAccessOf(text, receiver);
    const [site, whole = site] = siteNamesOf({ text });
    if (protocol === 'postgres')
      return { site, ...getOrInsert(this.#resourcesOfSql, site, () => sqlResourcesOf(whole)) };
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
