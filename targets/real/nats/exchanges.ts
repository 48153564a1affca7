/** Records the requests of a connection and their replies, including those that the JetStream library makes. */

import type { Msg, NatsConnection, Payload } from '@nats-io/transport-node';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import type { ClientExchange } from '../../../node-contract/service.ts';

/** The settings and times in the API's replies would hide the state of a consumer. */
const omittedField = /^(?:type|stream_name|config|created|last_active|(?:first_|last_)?ts)$/;
/** No outcome depends on the reply to this. */
const cleanUpSubject = '$JS.API.CONSUMER.DELETE.';
const apiReplyStart = '{"type":"io.nats.';

const textOf = (payload: Payload = ''): string =>
  typeof payload === 'string' ? payload : Buffer.from(payload).toString();

function withoutSettings(body: string): string {
  const reply: unknown = body.startsWith(apiReplyStart) ? orUndefined(() => JSON.parse(body)) : undefined;
  if (reply === undefined) return body;
  return `{…${JSON.stringify(reply, (name, value) => (omittedField.test(name) ? undefined : value)).slice(1)}`;
}

/** The reply subject of a delivered message has its delivery count and its sequence numbers. */
function describeMessage({ headers, data, reply }: Msg): string {
  const status = headers?.code ? `${headers.code} ${headers.description}` : '';
  return [status, withoutSettings(textOf(data)), reply && `(reply to ${reply})`].filter(Boolean).join(' ');
}

/** Adds each request, when it ends, to the exchanges of the op that sent it. The caller gets the library's own promise, so the order of events does not change. */
export function withExchangesRecorded(
  connection: NatsConnection,
  exchangesOfOp: () => ClientExchange[],
): NatsConnection {
  const send = connection.request.bind(connection);
  connection.request = (subject, payload, options) => {
    if (subject.startsWith(cleanUpSubject)) return send(subject, payload, options);
    const headers = [...(options?.headers ?? [])].map(([name, values]) => `${name}: ${values.join(', ')}`);
    const request = [subject, ...headers, textOf(payload)].join(' ').trim();
    const exchanges = exchangesOfOp();
    const replying = send(subject, payload, options);
    replying.then(
      (message) => exchanges.push({ request, reply: describeMessage(message) }),
      (error: Error) => exchanges.push({ request, reply: `no reply (${error.message})` }),
    );
    return replying;
  };
  return connection;
}
