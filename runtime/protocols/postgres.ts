/** Decodes version 3 of PostgreSQL's protocol (https://www.postgresql.org/docs/current/protocol-message-formats.html). */

import { isCredentialName, secretMask } from '../../harness/secrets.ts';
import { statementText } from '../../harness/sql-secrets.ts';
import { type Consume, type Decoder, type Exchanges, valueText } from './decoder.ts';

const sslRequestCode = 80_877_103;
const rowsShownMax = 3;

/** Whether the first bytes of a connection are a start-up message or a request for TLS. */
export const isPostgres = (bytes: Buffer): boolean =>
  bytes.length >= 8 &&
  bytes.readInt32BE(0) === bytes.length &&
  (bytes.readInt16BE(4) === 3 || bytes.readInt32BE(4) === sslRequestCode);

const stringsOf = (body: Buffer): string[] => body.toString('utf8').split('\0');

/** A column or a parameter. `type` is an OID. */
interface Field {
  readonly type: number;
  readonly isSecret?: boolean;
}

const integerTypes = [20, 21, 23];

function fieldText(value: Buffer, { type, isSecret }: Field = { type: 0 }): string {
  if (isSecret) return secretMask;
  // Drivers such as pgx and asyncpg use the binary format.
  const isBinaryInteger = integerTypes.includes(type) && value.some((byte) => byte < 32 || byte > 126);
  return isBinaryInteger
    ? String(BigInt.asIntN(8 * value.length, BigInt(`0x${value.toString('hex')}`)))
    : valueText(value);
}

/** Reads a count and that many values, as in a row or the parameters of a statement. */
function valuesAt(body: Buffer, offset: number, fields: readonly Field[] = []): string[] {
  let at = offset + 2;
  return Array.from({ length: body.readUInt16BE(offset) }, (_, i) => {
    const length = body.readInt32BE(at);
    at += 4 + Math.max(0, length);
    return length < 0 ? 'NULL' : fieldText(body.subarray(at - length, at), fields[i]);
  });
}

/** Reads a description of rows. Each name is followed by 18 bytes, which include the type. */
const columnsOf = (body: Buffer): Field[] =>
  [...body.toString('latin1', 2).matchAll(/([^\0]*)\0.{6}(.{4}).{8}/gs)].map(([, name, type]) => ({
    type: Buffer.from(type!, 'latin1').readInt32BE(),
    isSecret: isCredentialName(name!),
  }));

const parametersOf = (body: Buffer): Field[] =>
  Array.from({ length: body.readUInt16BE() }, (_, i) => ({ type: body.readInt32BE(2 + 4 * i) }));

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
  /** The SQL of the requests in flight. */
  const running: string[] = [];
  /** The server's descriptions of each SQL text. */
  const [columns, parameterFields] = [new Map<string, Field[]>(), new Map<string, Field[]>()];
  let latestSql = '';
  let rows: string[] = [];
  let results: string[] = [];
  let awaitsSslAnswer = false;

  const request = typed((type, body) => {
    const [name = '', second = ''] = stringsOf(body);
    if (type === 'P') {
      statements.set(name, second);
      // Drivers such as psycopg state the types, instead of asking the server for them.
      const stated = parametersOf(body.subarray(body.indexOf(0, body.indexOf(0) + 1) + 1));
      if (stated.some((field) => field.type !== 0)) parameterFields.set(second, stated);
    } else if (type === 'B') {
      const formatsAt = Buffer.byteLength(name + second) + 2;
      const sql = statements.get(second) ?? second;
      const parameters = valuesAt(body, formatsAt + 2 + 2 * body.readUInt16BE(formatsAt), parameterFields.get(sql));
      portals.set(name, statementText(sql, parameters));
    } else if (type === 'Q' || type === 'E')
      exchanges.request(type === 'Q' ? statementText(name) : (portals.get(name) as string));
    if ('PBQ'.includes(type)) latestSql = type === 'Q' ? name : (statements.get(type === 'P' ? name : second) ?? '');
    if ('QE'.includes(type)) running.push(latestSql);
    if ('QES'.includes(type)) pending.push(type);
  });

  const finish = (): void => {
    running.shift();
    exchanges.respond(results.join('; ') || 'skipped after an error');
    results = [];
  };
  const response = typed((type, body) => {
    // A driver may have a prepared statement described only once, before it runs.
    const sql = running[0] ?? latestSql;
    if (type === 'K') exchanges.servedBy(body.readInt32BE(0));
    else if (type === 'T') columns.set(sql, columnsOf(body));
    else if (type === 't') parameterFields.set(sql, parametersOf(body));
    else if (type === 'D' && rows.length <= rowsShownMax)
      rows.push(rows.length < rowsShownMax ? `(${valuesAt(body, 0, columns.get(sql)).join(', ')})` : '…');
    // A command is complete, empty, suspended, or has failed.
    if ('CIsE'.includes(type)) {
      const fields = stringsOf(body);
      const message = `error: ${fields.find((field) => field.startsWith('M'))?.slice(1)}`;
      results.push(type === 'E' ? message : rows.join(' ') || fields[0]?.replace(/^SELECT 0$/, 'no rows') || 'ok');
      rows = [];
      // A sync commits the last statement, which can still fail then, as with a deferred constraint.
      if (pending[0] === 'E' && (type === 'E' || pending[1] !== 'S') && pending.shift()) finish();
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
    exchanges.ready(body.toString('latin1') !== 'I');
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
