/**
 * Clients of systems whose own client library exists only on the JVM. That library runs in a node, behind Gateway.java, so
 * that faults concern it too. Which errors are definite is decided there.
 */
import type { ClientSetting, Endpoint, SystemClient } from '../../../harness/systems/container-system.ts';
import { HttpClient } from '../../../harness/systems/http-client.ts';
import type { ServiceOp } from '../../../protocol/service.ts';

export const gatewayPort = 8000;

/** The op has not happened and will not. */
const refused = 409;

export function openGateway({ endpoint }: Pick<ClientSetting, 'endpoint'>): SystemClient {
  const http = new HttpClient(endpoint, gatewayPort);
  return {
    async invoke({ f, key = null, value }, signal) {
      const { status, json, text } = await http.send('POST', `/${f}`, { key, value }, signal);
      if (status === 200) return { type: 'ok', value: json };
      if (status === refused) return { type: 'fail', error: json };
      throw new Error(String(json ?? text));
    },
    close: () => http.close(),
  };
}

/** One op outside of the history. Rejects unless it succeeds. */
export async function askGateway<Answer>(
  endpoint: Endpoint,
  f: string,
  signal: AbortSignal,
  about: Omit<ServiceOp, 'f'> = { value: null },
): Promise<Answer> {
  const client = openGateway({ endpoint });
  const { type, value, error } = await client.invoke({ f, ...about }, signal).finally(() => client.close());
  if (type !== 'ok') throw new Error(String(error));
  return value as Answer;
}
