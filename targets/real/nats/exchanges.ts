/** Records the requests of a connection and their replies, including those that the JetStream library makes. */

import type { Msg, NatsConnection, Payload } from '@nats-io/transport-node';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import type { ClientExchange } from '../../../node-contract/service.ts';

/** These long fields of the API's replies would hide the state of a consumer. */
const omittedFields = ['type', 'stream_name', 'name', 'created', 'config', 'ts'];
/** No outcome depends on the reply to this. */
const cleanUpSubject = '$JS.API.CONSUMER.DELETE.';
const apiReplyStart = '{"type":"io.nats.';

const textOf = (payload: Payload = ''): string =>
  typeof payload === 'string' ? payload : Buffer.from(payload).toString();

function withoutSettings(body: string): string {
  const reply: unknown = body.startsWith(apiReplyStart) ? orUndefined(() => JSON.parse(body)) : undefined;
  if (reply === undefined) return body;
  const fields = Object.entries(reply as object).filter(([name]) => !omittedFields.includes(name));
  return `{…${JSON.stringify(Object.fromEntries(fields)).slice(1)}`;
}

/** The reply subject of a delivered message has its delivery count and its sequence numbers. */
function describeMessage({ headers, data, reply }: Msg): string {
  const status = headers?.code ? `${headers.code} ${headers.description}` : '';
  return [status, withoutSettings(textOf(data)), reply && `(reply to ${reply})`].filter(Boolean).join(' ');
}

/** Reports each request when it ends. The caller gets the library's own promise, so the order of events does not change. */
export function withExchangesReported(
  connection: NatsConnection,
  report: (exchange: ClientExchange) => void,
): NatsConnection {
  const send = connection.request.bind(connection);
  connection.request = (subject, payload, options) => {
    if (subject.startsWith(cleanUpSubject)) return send(subject, payload, options);
    const headers = [...(options?.headers ?? [])].map(([name, values]) => `${name}: ${values.join(', ')}`);
    const request = [subject, ...headers, textOf(payload)].join(' ').trim();
    const replying = send(subject, payload, options);
    replying.then(
      (message) => report({ request, reply: describeMessage(message) }),
      (error: Error) => report({ request, reply: `no reply (${error.message})` }),
    );
    return replying;
  };
  return connection;
}
