/** Finds the patterns of the keys that a Redis command uses. */

import { type Footprint, withoutResources } from '../../application/statements/footprint.ts';
import { controlsOf } from '../../application/statements/transaction-control.ts';
import type { RedisRequest } from '../../harness/recording/decoded-request.ts';
import { siteNamesOf } from '../../harness/recording/site-names.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import { truncate } from '../../history/display.ts';
import { isId, uuidPattern } from '../values/ids.ts';

const withoutKey =
  /^(?:ping|info|select|client|hello|auth|config|command|script|quit|time|multi|exec|discard|unwatch|scan)$/;
const reading =
  /^(?!zrem|set)(?:[hm]{0,2}get(?:all|range|bit)?|h?exists|p?ttl|type|watch|h?keys|hvals|.*len|.card|.*range(?:by\w+)?|lindex|lpos|s\w*members?|zm?score|z\w*rank|.*count|.scan|xread|xpending|xinfo|.*_ro)$/;
const withOnlyKeys = /^(?:del|unlink|mget|exists|watch)$/;
/** A script may use keys that it has not declared. */
const script = /^(?:eval|fcall)/;
const mixingKeysWithValues = /move|poplpush|store|^xread|^rename|^mset|^copy$|^bitop$|mpop$/;

/** Since version 7, Sidekiq stores metrics for each minute, in keys that are named after the time. */
export const sidekiqMetrics = /^j\|\d{6,8}\b|^(?:h\|)?[A-Z][\w:]*-\d\d?-\d\d?:\d\d?$/;

const patternLengthMax = 120;

export function redisFootprintOf(request: RedisRequest, database: string): Footprint {
  const command = request.command.toLowerCase();
  if (withoutKey.test(command)) return withoutResources(controlsOf(request)[0]?.action ?? 'other');
  if (command === 'flushdb' || command === 'flushall')
    return { verb: 'truncate', reads: [], writes: [`${database} *`], empties: 'truncate' };
  const keys = request.parameters.slice(0, withOnlyKeys.test(command) ? undefined : 1);
  const mayUseAnyKey = script.test(command) || mixingKeysWithValues.test(command);
  const patterns = mayUseAnyKey ? ['*'] : keys.map((key) => (typeof key === 'string' ? keyPatternOf(key) : '*'));
  const resources = [...new Set(patterns)].map((pattern) => `${database} ${pattern}`);
  if (reading.test(command)) return { verb: 'select', reads: resources, writes: [] };
  const verb = script.test(command) ? 'call' : /^(?:del|unlink|getdel)$/.test(command) ? 'delete' : 'update';
  return { verb, reads: [], writes: resources };
}

/** Takes the text that holds match, because finding files depend on the result. */
export function redisSiteOf(text: string): string {
  const [name = '', key = ''] = maskSecrets(text).split(' ', 2);
  if (withoutKey.test(name.toLowerCase())) return name;
  return /^eval/i.test(name) ? siteNamesOf({ text })[0] : `${name} ${keyPatternOf(key)}`;
}

/** Returns a pattern such as `session:*`. */
export function keyPatternOf(key: string): string {
  if (sidekiqMetrics.test(key)) return 'j|*';
  const parts = key.replace(new RegExp(uuidPattern, 'gi'), '*').split(/([:/.])/);
  return truncate(parts.map((part) => (isId(part) ? '*' : part)).join(''), patternLengthMax);
}
