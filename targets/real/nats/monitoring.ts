/** A server's view of the stream, from its monitoring port. */
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { getJson } from '../get-json.ts';
import { streamName } from './client.ts';

export const monitoringPort = 8222;

interface Stream {
  readonly cluster: { readonly leader?: string };
  /** The state of the queried node's replica. */
  readonly state: {
    readonly last_seq: number;
    readonly messages: number;
    readonly bytes: number;
    readonly last_ts: string;
  };
}

interface Account {
  readonly stream_detail?: readonly (Stream & { readonly name: string })[];
}

type Details = { readonly account_details?: readonly Account[] };

/** @see https://docs.nats.io/running-a-nats-service/nats_admin/monitoring */
export async function streamOf(endpoint: Endpoint, signal: AbortSignal, polling?: AbortSignal): Promise<Stream> {
  const details = await getJson<Details>(endpoint, monitoringPort, '/jsz?streams=true', signal, polling);
  const streams = (details.account_details ?? []).flatMap((account) => account.stream_detail ?? []);
  const stream = streams.find(({ name }) => name === streamName);
  if (stream === undefined) throw new Error(`${endpoint.node} has no stream`);
  return stream;
}
