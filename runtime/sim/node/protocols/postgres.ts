/** Decodes version 3 of PostgreSQL's protocol (https://www.postgresql.org/docs/current/protocol-message-formats.html). */
import { type Consume, type Decoder, type Exchanges, valueText } from './decoder.ts';

const sslRequestCode = 80_877_103;
const rowsShownMax = 3;

/** Whether the first bytes of a connection are a start-up message or a request for TLS. */
export const isPostgres = (bytes: Buffer): boolean =>
  bytes.length >= 8 &&
  bytes.readInt32BE(0) === bytes.length &&
  (bytes.readInt16BE(4) === 3 || bytes.readInt32BE(4) === sslRequestCode);

const stringsOf = (body: Buffer): string[] => body.toString('utf8').split('\0');

/** Reads a count and that many values, as in a row or the parameters of a statement. */
function valuesAt(body: Buffer, offset: number): string[] {
  let at = offset + 2;
  return Array.from({ length: body.readUInt16BE(offset) }, () => {
    const length = body.readInt32BE(at);
    at += 4 + Math.max(0, length);
    return length < 0 ? 'NULL' : valueText(body.subarray(at - length, at));
  });
}

/** Frames the messages that start with a type and a length. */
const typed =
  (handle: (type: string, body: Buffer) => void): Consume =>
  (bytes) => {
    const end = bytes.length < 5 ? Number.POSITIVE_INFINITY : 1 + bytes.readInt32BE(1);
    if (end > bytes.length) return 0;
    handle(bytes.toString('latin1', 0, 1), bytes.subarray(5, end));
    return end;
  };

export function postgresDecoder(exchanges: Exchanges): Decoder {
  const statements = new Map<string, string>();
  const portals = new Map<string, string>();
  /** Requests in flight: simple queries, executions, and syncs. */
  const pending: string[] = [];
  let rows: string[] = [];
  let results: string[] = [];
  let awaitsSslAnswer = false;

  const request = typed((type, body) => {
    const [name = '', second = ''] = stringsOf(body);
    if (type === 'P') statements.set(name, second);
    else if (type === 'B') {
      const formatsAt = Buffer.byteLength(name + second) + 2;
      const parameters = valuesAt(body, formatsAt + 2 + 2 * body.readUInt16BE(formatsAt));
      portals.set(name, `${statements.get(second)}${parameters.length === 0 ? '' : ` [${parameters.join(', ')}]`}`);
    } else if (type === 'Q' || type === 'E') exchanges.request(type === 'Q' ? name : (portals.get(name) as string));
    if ('QES'.includes(type)) pending.push(type);
  });

  const finish = (): void => {
    exchanges.respond(results.join('; ') || 'skipped after an error');
    results = [];
  };
  const response = typed((type, body) => {
    if (type === 'D' && rows.length <= rowsShownMax)
      rows.push(rows.length < rowsShownMax ? `(${valuesAt(body, 0).join(', ')})` : '…');
    // A command is complete, empty, suspended, or has failed.
    if ('CIsE'.includes(type)) {
      const fields = stringsOf(body);
      const message = `error: ${fields.find((field) => field.startsWith('M'))?.slice(1)}`;
      results.push(type === 'E' ? message : rows.join(' ') || fields[0]?.replace(/^SELECT 0$/, 'no rows') || 'ok');
      rows = [];
      if (pending[0] === 'E' && pending.shift()) finish();
    }
    if (type !== 'Z') return;
    // The server is ready again, after a simple query or a sync.
    for (
      let kind = pending.shift();
      kind !== undefined && kind !== 'S';
      kind = kind === 'Q' ? undefined : pending.shift()
    )
      finish();
    results = [];
  });

  return {
    fromClient(bytes) {
      // Only the first messages have no type, and their length starts with a zero byte.
      if (bytes[0] !== 0) return request(bytes);
      if (bytes.length < 8 || bytes.length < bytes.readInt32BE(0)) return 0;
      awaitsSslAnswer = bytes.readInt32BE(4) === sslRequestCode;
      return bytes.readInt32BE(0);
    },
    fromServer(bytes) {
      if (!awaitsSslAnswer) return response(bytes);
      awaitsSslAnswer = false;
      return 1;
    },
  };
}
