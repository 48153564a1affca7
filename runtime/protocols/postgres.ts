/** Decodes version 3 of PostgreSQL's protocol (https://www.postgresql.org/docs/current/protocol-message-formats.html). */

import { isCredentialName, secretMask } from '../../harness/secrets/secrets.ts';
import { statementText } from '../../harness/secrets/sql-secrets.ts';
import { type Consume, type Decoder, type Exchanges, valueText } from './decoder.ts';

const sslRequestCode = 80_877_103;
const rowsShownMax = 3;

/** The type bytes of the messages that matter here. The two directions use the same letters for different messages. */
const frontend = { query: 'Q', parse: 'P', bind: 'B', execute: 'E', sync: 'S' } as const;
const backend = {
  backendKeyData: 'K',
  rowDescription: 'T',
  parameterDescription: 't',
  dataRow: 'D',
  commandComplete: 'C',
  emptyQueryResponse: 'I',
  portalSuspended: 's',
  errorResponse: 'E',
  readyForQuery: 'Z',
} as const;

/** The status in ReadyForQuery outside a transaction. */
const idleStatus = 'I';
/** The type of the field of an ErrorResponse that has its message. */
const messageField = 'M';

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

/** Matches the messages of one connection with its statements. */
class PostgresSession {
  readonly #exchanges: Exchanges;
  /** The SQL of each prepared statement, and the text of each portal with its parameters, by name. */
  readonly #statements = new Map<string, string>();
  readonly #portals = new Map<string, string>();
  /** The descriptions of each SQL text. */
  readonly #columns = new Map<string, Field[]>();
  readonly #parameters = new Map<string, Field[]>();
  /** The messages that await a response, and the SQL of those that are not syncs. */
  readonly #pending: ('query' | 'execute' | 'sync')[] = [];
  readonly #running: string[] = [];
  #latestSql = '';
  #rows: string[] = [];
  #results: string[] = [];

  constructor(exchanges: Exchanges) {
    this.#exchanges = exchanges;
  }

  fromFrontend(type: string, body: Buffer): void {
    switch (type) {
      case frontend.query:
        this.#latestSql = stringsOf(body)[0] ?? '';
        this.#begin('query', statementText(this.#latestSql));
        break;
      case frontend.parse:
        this.#parse(body);
        break;
      case frontend.bind:
        this.#bind(body);
        break;
      case frontend.execute:
        this.#begin('execute', this.#portals.get(stringsOf(body)[0] ?? '') as string);
        break;
      case frontend.sync:
        this.#pending.push('sync');
    }
  }

  fromBackend(type: string, body: Buffer): void {
    // A driver may have a prepared statement described only once, before it runs.
    const sql = this.#running[0] ?? this.#latestSql;
    switch (type) {
      case backend.backendKeyData:
        this.#exchanges.servedBy(body.readInt32BE(0));
        break;
      case backend.rowDescription:
        this.#columns.set(sql, columnsOf(body));
        break;
      case backend.parameterDescription:
        this.#parameters.set(sql, parametersOf(body));
        break;
      case backend.dataRow:
        this.#addRow(body, sql);
        break;
      case backend.commandComplete:
      case backend.emptyQueryResponse:
      case backend.portalSuspended:
        this.#complete(this.#rows.join(' ') || stringsOf(body)[0]?.replace(/^SELECT 0$/, 'no rows') || 'ok', false);
        break;
      case backend.errorResponse:
        this.#complete(`error: ${errorMessageOf(body)}`, true);
        break;
      case backend.readyForQuery:
        this.#becomeReady(body.toString('latin1'));
    }
  }

  #parse(body: Buffer): void {
    const [name = '', sql = ''] = stringsOf(body);
    this.#statements.set(name, sql);
    this.#latestSql = sql;
    // Drivers such as psycopg state the types, instead of asking the server for them.
    const stated = parametersOf(body.subarray(body.indexOf(0, body.indexOf(0) + 1) + 1));
    if (stated.some((field) => field.type !== 0)) this.#parameters.set(sql, stated);
  }

  #bind(body: Buffer): void {
    const [portal = '', statement = ''] = stringsOf(body);
    const formatsAt = Buffer.byteLength(portal + statement) + 2;
    const sql = this.#statements.get(statement) ?? statement;
    const values = valuesAt(body, formatsAt + 2 + 2 * body.readUInt16BE(formatsAt), this.#parameters.get(sql));
    this.#portals.set(portal, statementText(sql, values));
    this.#latestSql = this.#statements.get(statement) ?? '';
  }

  #begin(kind: 'query' | 'execute', text: string): void {
    this.#exchanges.request(text);
    this.#running.push(this.#latestSql);
    this.#pending.push(kind);
  }

  #addRow(body: Buffer, sql: string): void {
    if (this.#rows.length < rowsShownMax) this.#rows.push(`(${valuesAt(body, 0, this.#columns.get(sql)).join(', ')})`);
    else if (this.#rows.length === rowsShownMax) this.#rows.push('…');
  }

  /** Records the result of one command. A simple query may have several. */
  #complete(result: string, isError: boolean): void {
    this.#results.push(result);
    this.#rows = [];
    const [current, next] = this.#pending;
    // A sync commits the last statement, which can still fail then, as with a deferred constraint.
    if (current !== 'execute' || (next === 'sync' && !isError)) return;
    this.#pending.shift();
    this.#respond();
  }

  /** Ends everything up to the simple query or the sync that the server has now answered. */
  #becomeReady(status: string): void {
    let kind = this.#pending.shift();
    for (; kind === 'execute'; kind = this.#pending.shift()) this.#respond();
    if (kind === 'query') this.#respond();
    this.#results = [];
    this.#exchanges.ready(status !== idleStatus);
  }

  #respond(): void {
    this.#running.shift();
    this.#exchanges.respond(this.#results.join('; ') || 'skipped after an error');
    this.#results = [];
  }
}

const errorMessageOf = (body: Buffer): string | undefined =>
  stringsOf(body)
    .find((field) => field.startsWith(messageField))
    ?.slice(1);

export function postgresDecoder(exchanges: Exchanges): Decoder {
  const session = new PostgresSession(exchanges);
  const request = typed((type, body) => session.fromFrontend(type, body));
  const response = typed((type, body) => session.fromBackend(type, body));
  let awaitsSslAnswer = false;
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
