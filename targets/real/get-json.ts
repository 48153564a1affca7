import { HttpClient } from '../../harness/systems/http-client.ts';
import type { Endpoint } from '../../harness/systems/server-definition.ts';

/** The client of each series of polls. All polls of a series go to the same port of the same node. */
const pollers = new WeakMap<AbortSignal, HttpClient>();

function pollerOf(endpoint: Endpoint, port: number, polling: AbortSignal): HttpClient {
  const known = pollers.get(polling);
  if (known !== undefined) return known;
  const http = new HttpClient(endpoint, port);
  pollers.set(polling, http);
  polling.addEventListener('abort', () => http.close());
  return http;
}

/**
 * Sends a GET, and resolves with the response's JSON, whatever its status.
 *
 * @param polling The argument of a target's `status`. Without it, each request has a new connection.
 */
export async function getJson<Answer>(
  endpoint: Endpoint,
  port: number,
  path: string,
  signal: AbortSignal,
  polling?: AbortSignal,
): Promise<Answer> {
  const http = polling === undefined ? new HttpClient(endpoint, port) : pollerOf(endpoint, port, polling);
  try {
    return (await http.send('GET', path, undefined, signal)).json as Answer;
  } finally {
    if (polling === undefined) http.close();
  }
}
