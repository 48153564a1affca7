import type { Endpoint } from '../../harness/systems/container-system.ts';
import { HttpClient } from '../../harness/systems/http-client.ts';

/** Sends a GET on a new connection, and resolves with the response's JSON, whatever its status. */
export async function getJson<Answer>(
  endpoint: Endpoint,
  port: number,
  path: string,
  signal: AbortSignal,
): Promise<Answer> {
  const http = new HttpClient(endpoint, port);
  return (await http.send('GET', path, undefined, signal).finally(() => http.close())).json as Answer;
}
