/**
 * Clients for systems whose client library runs only on the JVM. The library runs inside a node, behind Gateway.java,
 * so faults affect it too. The Java side decides which errors are definite.
 */

import { HttpClient } from '../../../harness/systems/http-client.ts';
import type { ClientSetting, Endpoint, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { ServiceOp } from '../../../node-contract/service.ts';

export const gatewayPort = 8000;

/** The HTTP status of a definite failure. */
const definiteFailureStatus = 409;

export function openGateway({ endpoint }: Pick<ClientSetting, 'endpoint'>): SystemClient {
  const http = new HttpClient(endpoint, gatewayPort);
  return {
    async invoke({ f, key = null, value }, signal) {
      const { status, json, text } = await http.send('POST', `/${f}`, { key, value }, signal);
      if (status === 200) return { type: 'ok', value: json };
      if (status === definiteFailureStatus) return { type: 'fail', error: json };
      throw new Error(String(json ?? text));
    },
    close: () => http.close(),
  };
}

/** Executes an op without recording it in the history. Rejects unless it succeeds. */
export async function callGateway<Answer>(
  endpoint: Endpoint,
  f: string,
  signal: AbortSignal,
  fields: Omit<ServiceOp, 'f'> = { value: null },
): Promise<Answer> {
  const client = openGateway({ endpoint });
  const { type, value, error } = await client.invoke({ f, ...fields }, signal).finally(() => client.close());
  if (type !== 'ok') throw new Error(String(error));
  return value as Answer;
}
