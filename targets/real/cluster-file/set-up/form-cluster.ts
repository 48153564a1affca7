/** Sends the requests that turn started nodes into a cluster. */
import type { Endpoint } from '../../../../harness/systems/server-definition.ts';
import { database as mysqlDatabase } from '../../galera/connection.ts';
import { describeReply } from '../replies/reply-reader.ts';
import type { Request } from '../requests.ts';
import { textPattern } from '../text-pattern.ts';
import { type Exchange, type Exchanges, patiently, succeeded } from './exchanges.ts';

export const formingKeys = ['init', 'add', 'join', 'setUp'] as const;

const timeoutMs = 15_000;

/** Splits `REQUEST => TEXT`. */
export function splitExpectation(text: string): { readonly line: string; readonly expected: RegExp | undefined } {
  const [, line = text, expected] = /^(.*) => (.+)$/s.exec(text.trim()) ?? [];
  return { line, expected: expected === undefined ? undefined : textPattern(expected) };
}

/** Returns the exchanges that succeeded. */
export async function formCluster(exchanges: Exchanges): Promise<readonly Exchange[]> {
  const { settings, endpoints, kind } = exchanges.requests;
  const done: Exchange[] = [];
  const send = async (
    name: (typeof formingKeys)[number],
    nodes: readonly Endpoint[],
    about?: Endpoint,
  ): Promise<void> => {
    for (const line of [settings[name] ?? []].flat())
      done.push(await patiently(() => sendToAny(exchanges, nodes, { name, line, ...(about && { about }) })));
  };
  await send('init', endpoints.slice(0, 1));
  for (const [index, joiner] of endpoints.entries()) {
    if (index === 0) continue;
    await send('add', endpoints.slice(0, index), joiner);
    await send('join', [joiner]);
  }
  if (kind === 'mysql' && settings.database === undefined) {
    const line = `CREATE DATABASE IF NOT EXISTS ${mysqlDatabase}`;
    await patiently(() => sendToAny(exchanges, endpoints, { name: 'database', line }));
    // New connections select the database.
    exchanges.close();
  }
  await send('setUp', endpoints);
  return done;
}

/** Tries the nodes in order. Rejects with a SetUpFailed if none accepts the request. */
export async function sendToAny(
  exchanges: Exchanges,
  nodes: readonly Endpoint[],
  request: Request,
  advice = `Correct ${exchanges.name(request.name)}. If such a reply means success, append " => " and its text to the line.`,
): Promise<Exchange> {
  const { line, expected } = splitExpectation(request.line);
  const failed: Exchange[] = [];
  for (const node of nodes) {
    const exchange = await exchanges.send(node, { ...request, line }, timeoutMs);
    if (expected?.test(describeReply(exchange.fields.reply)) ?? succeeded(exchange)) return exchange;
    failed.push(exchange);
  }
  throw exchanges.failure('a set-up request failed', failed, advice);
}
