/** Decodes version 3 of PostgreSQL's protocol (https://www.postgresql.org/docs/current/protocol-message-formats.html). */

import { statementText } from '../../application/credentials/sql-secrets.ts';
import type {
  ExactValue,
  ResultRows,
  StatementError,
  StatementResult,
  TransactionState,
} from '../../harness/recording/decoded-request.ts';
import { cachedByText } from '../../harness/support/text-cache.ts';
import { type Consume, type Decoder, type Exchanges, exactValueOf, valueText } from './decoder.ts';
import { matchedSql } from './matched-text.ts';
import { binaryText, exactBinaryOf, integerOf, integerTypes } from './postgres-values.ts';
import { rowsKeptMax, rowsShownMax, rowsText, unnamed } from './result-text.ts';

/** The codes of the requests for TLS and for GSSAPI. */
const encryptionCodes = [80_877_103, 80_877_104];

/** The type bytes of the messages that matter here. The two directions use the same letters for different messages. */
const frontend = { query: 'Q', parse: 'P', bind: 'B', describe: 'D', execute: 'E', sync: 'S' } as const;
const backend = {
  backendKeyData: 'K',
  parseComplete: '1',
  noData: 'n',
  notification: 'A',
  rowDescription: 'T',
  parameterDescription: 't',
  dataRow: 'D',
  commandComplete: 'C',
  emptyQueryResponse: 'I',
  portalSuspended: 's',
  errorResponse: 'E',
  readyForQuery: 'Z',
} as const;

/** By the status in ReadyForQuery. */
export const transactionStates: Readonly<Record<string, TransactionState>> = { I: 'idle', T: 'open', E: 'failed' };

/** The types of the fields of an ErrorResponse. */
const errorFields = { message: 'M', code: 'C' };

/** By SQLSTATE. An exclusion constraint also rejects duplicates. */
const errorKinds: Readonly<Record<string, StatementError['kind']>> = {
  '23505': 'duplicate',
  '23P01': 'duplicate',
  '40001': 'conflict',
  '40P01': 'conflict',
  '55P03': 'lock-timeout',
  '25P02': 'skipped',
};

const skipped: StatementResult = { error: { code: '', kind: 'skipped' } };

/** Adds the tag of a CommandComplete, such as `INSERT 0 1`, to the result of the query's earlier commands. */
function withTag(result: StatementResult, tag: string): StatementResult {
  if (tag === 'ROLLBACK') return { ...result, isRolledBack: true };
  const [, count] = /^(?:INSERT \d+|UPDATE|DELETE|MERGE) (\d+)$/.exec(tag) ?? [];
  return count === undefined ? result : { ...result, affectedRows: (result.affectedRows ?? 0) + Number(count) };
}

/** Whether the first bytes of a connection are a start-up message or a request for encryption. */
export const isPostgres = (bytes: Buffer): boolean =>
  bytes.length >= 8 &&
  bytes.readInt32BE(0) === bytes.length &&
  (bytes.readInt16BE(4) === 3 || encryptionCodes.includes(bytes.readInt32BE(4)));

const stringsOf = (body: Buffer): string[] => body.toString('utf8').split('\0');

/** A column or a parameter. `type` is an OID. */
interface Field {
  readonly type: number;
  readonly name?: string;
  readonly isBinary?: boolean;
}

/** A statement that is ready to run. */
interface Portal {
  readonly sql: string;
  readonly text: string;
  readonly parameters?: readonly ExactValue[];
  /** Set if `sql` is only the name of a cursor. */
  readonly isCursor?: true;
  /** Absent for a simple query, whose description has the formats. */
  readonly resultFormats?: Formats;
}

/** Whether each value is binary. A single entry applies to all. */
type Formats = readonly boolean[];

/** A Parse or a Describe that awaits its answer. `batch` is the number of earlier syncs and simple queries. */
interface Inquiry {
  readonly sql: string;
  readonly batch: number;
}

const formatsAt = (body: Buffer, at: number): Formats =>
  Array.from({ length: body.readUInt16BE(at) }, (_, i) => body.readUInt16BE(at + 2 + 2 * i) === 1);

const isBinaryAt = (formats: Formats, index: number): boolean => formats[formats.length === 1 ? 0 : index] === true;

const fieldText = (value: Buffer | null, isBinary: boolean, type = 0): string =>
  value === null ? 'NULL' : isBinary ? binaryText(value, type) : valueText(value);

/** Returns a parameter as holds match it. Stored schedules depend on this guess at the format. */
function matchedText(value: Buffer | null, type = 0): string {
  const isInteger = integerTypes.includes(type) && value?.some((byte) => byte < 32 || byte > 126);
  return value && isInteger ? String(integerOf(value)) : fieldText(value, false);
}

/** Reads a count and that many values, as in a row or the parameters of a statement. */
function valuesAt(body: Buffer, offset: number): readonly [values: readonly (Buffer | null)[], end: number] {
  let at = offset + 2;
  const values = Array.from({ length: body.readUInt16BE(offset) }, () => {
    const length = body.readInt32BE(at);
    at += 4 + Math.max(0, length);
    return length < 0 ? null : body.subarray(at - length, at);
  });
  return [values, at];
}

/** Reads a description of rows, as Latin-1 and without its count. Each name is followed by 18 bytes, which include the type and the format. */
const columnsOf = cachedByText((description): Field[] =>
  [...description.matchAll(/([^\0]*)\0.{6}(.{4}).{7}(.)/gs)].map(([, name, type, format]) => ({
    type: Buffer.from(type!, 'latin1').readInt32BE(),
    name: Buffer.from(name!, 'latin1').toString(),
    isBinary: format !== '\0',
  })),
);

const parametersOf = (body: Buffer): Field[] =>
  Array.from({ length: body.readUInt16BE() }, (_, i) => ({ type: body.readInt32BE(2 + 4 * i) }));

/** The first rows of a result, which are decoded only as far as they are shown. */
interface RawRows {
  readonly columns: readonly Field[];
  readonly formats: Formats | undefined;
  readonly bodies: Buffer[];
  count: number;
}

function decodeRows({ columns, formats, bodies, count }: RawRows, rowsMax = rowsKeptMax): ResultRows {
  const values = bodies.slice(0, rowsMax).map((body) =>
    valuesAt(body, 0)[0].map((value, i) => {
      const { type, isBinary = false } = columns[i] ?? {};
      return fieldText(value, formats ? isBinaryAt(formats, i) : isBinary, type);
    }),
  );
  return { columns: values[0]?.map((_, i) => columns[i]?.name ?? unnamed) ?? [], values, count };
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

/** Matches the messages of one connection with its statements. */
class PostgresSession {
  readonly #exchanges: Exchanges;
  /** The SQL of each prepared statement, and each portal, by name. */
  readonly #statements = new Map<string, string>();
  readonly #portals = new Map<string, Portal>();
  /** The descriptions of each SQL text. */
  readonly #columns = new Map<string, Field[]>();
  readonly #parameters = new Map<string, Field[]>();
  /** The messages that await a response, and the portals of those that are not syncs. */
  readonly #pending: ('query' | 'execute' | 'sync')[] = [];
  readonly #running: Portal[] = [];
  #parses: Inquiry[] = [];
  #describes: Inquiry[] = [];
  readonly #batches = { sent: 0, answered: 0 };
  #rows: RawRows | undefined;
  /** The rows of the current query's latest command that had any. */
  #completedRows: RawRows | undefined;
  #results: string[] = [];
  #result: StatementResult = {};
  /** Undefined from a request until the server has answered all. */
  #state: TransactionState | undefined;

  constructor(exchanges: Exchanges) {
    this.#exchanges = exchanges;
  }

  fromFrontend(type: string, body: Buffer): void {
    switch (type) {
      case frontend.query: {
        const [sql = ''] = stringsOf(body);
        this.#begin('query', { sql, text: matchedSql(sql) });
        this.#batches.sent++;
        break;
      }
      case frontend.describe:
        this.#describe(body);
        break;
      case frontend.parse:
        this.#parse(body);
        break;
      case frontend.bind:
        this.#bind(body);
        break;
      case frontend.execute: {
        const [name = ''] = stringsOf(body);
        // A cursor from DECLARE is a portal without a Bind.
        this.#begin('execute', this.#portals.get(name) ?? { sql: name, text: `FETCH ${name}`, isCursor: true });
        break;
      }
      case frontend.sync:
        this.#pending.push('sync');
        this.#batches.sent++;
    }
  }

  fromBackend(type: string, body: Buffer): void {
    // A driver may have a prepared statement described only once, before it runs.
    const described = this.#currentOf(this.#describes);
    const { sql = '' } = described ?? this.#running[0] ?? {};
    switch (type) {
      case backend.backendKeyData:
        this.#exchanges.servedBy(body.readInt32BE(0));
        break;
      case backend.parseComplete:
        this.#parses.shift();
        break;
      case backend.notification: {
        const [channel, payload = ''] = stringsOf(body.subarray(4));
        this.#exchanges.send(`notification on ${channel} ${valueText(Buffer.from(payload))}`.trimEnd());
        break;
      }
      case backend.rowDescription:
      case backend.noData:
        this.#columns.set(sql, columnsOf(body.toString('latin1', 2)));
        if (described !== undefined) this.#describes.shift();
        break;
      case backend.parameterDescription:
        this.#parameters.set(sql, parametersOf(body));
        break;
      case backend.dataRow:
        this.#addRow(body);
        break;
      case backend.commandComplete:
      case backend.emptyQueryResponse:
      case backend.portalSuspended:
        this.#result = withTag(this.#result, stringsOf(body)[0]!);
        this.#complete(
          (this.#rows && rowsText(decodeRows(this.#rows, rowsShownMax))) ||
            stringsOf(body)[0]?.replace(/^SELECT 0$/, 'no rows') ||
            'ok',
          false,
        );
        break;
      case backend.errorResponse:
        this.#fail(body);
        break;
      case backend.readyForQuery:
        this.#becomeReady(body.toString('latin1'));
    }
  }

  #parse(body: Buffer): void {
    const [name = '', sql = ''] = stringsOf(body);
    this.#statements.set(name, sql);
    this.#parses.push({ sql, batch: this.#batches.sent });
    // Drivers such as psycopg state the types, instead of asking the server for them.
    const stated = parametersOf(body.subarray(body.indexOf(0, body.indexOf(0) + 1) + 1));
    if (stated.some((field) => field.type !== 0)) this.#parameters.set(sql, stated);
  }

  #bind(body: Buffer): void {
    const [portal = '', statement = ''] = stringsOf(body);
    const start = Buffer.byteLength(portal + statement) + 2;
    const sql = this.#statements.get(statement) ?? statement;
    const fields = this.#parameters.get(sql) ?? [];
    const formats = formatsAt(body, start);
    const [values, end] = valuesAt(body, start + 2 + 2 * formats.length);
    const matched = values.map((value, i) => matchedText(value, fields[i]?.type));
    this.#portals.set(portal, {
      sql,
      text: matchedSql(sql, matched),
      parameters: values.map((value, i) =>
        value && isBinaryAt(formats, i) ? exactBinaryOf(value, fields[i]?.type ?? 0) : exactValueOf(value),
      ),
      resultFormats: formatsAt(body, end),
    });
  }

  #describe(body: Buffer): void {
    const [name = ''] = stringsOf(body.subarray(1));
    const isStatement = body.toString('latin1', 0, 1) === 'S';
    const sql = (isStatement ? this.#statements.get(name) : this.#portals.get(name)?.sql) ?? name;
    this.#describes.push({ sql, batch: this.#batches.sent });
  }

  /** Returns the oldest inquiry if the server has come to its batch. */
  #currentOf([oldest]: readonly Inquiry[]): Inquiry | undefined {
    return oldest?.batch === this.#batches.answered ? oldest : undefined;
  }

  #begin(kind: 'query' | 'execute', portal: Portal): void {
    const { text, sql, parameters = [], isCursor } = portal;
    this.#exchanges.request(text, { protocol: 'postgres', sql: isCursor ? text : sql, parameters, state: this.#state });
    this.#state = undefined;
    this.#running.push(portal);
    this.#pending.push(kind);
  }

  #addRow(body: Buffer): void {
    const { sql = '', resultFormats } = this.#running[0] ?? {};
    this.#rows ??= { columns: this.#columns.get(sql) ?? [], formats: resultFormats, bodies: [], count: 0 };
    if (++this.#rows.count <= rowsKeptMax) this.#rows.bodies.push(body);
  }

  /** An error outside a statement is a message. A request for the failed Parse would be a new I/O site. */
  #fail(body: Buffer): void {
    const error = `error: ${errorFieldOf(body, errorFields.message)}`;
    const code = errorFieldOf(body, errorFields.code) ?? '';
    this.#result = { error: { code, kind: errorKinds[code] ?? 'other' } };
    const parse = this.#currentOf(this.#parses);
    if (this.#pending[0] === 'query' || this.#pending[0] === 'execute') this.#complete(error, true);
    else this.#exchanges.send(parse === undefined ? error : `${error}, while preparing ${statementText(parse.sql)}`);
  }

  /** Records the result of one command. A simple query may have several. */
  #complete(result: string, isError: boolean): void {
    this.#results.push(result);
    this.#completedRows = isError ? undefined : (this.#rows ?? this.#completedRows);
    this.#rows = undefined;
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
    // The start-up also ends with this message. After an error, the server has skipped the rest of the batch.
    if (kind !== undefined) this.#batches.answered++;
    this.#parses = this.#parses.filter(({ batch }) => batch >= this.#batches.answered);
    this.#describes = this.#describes.filter(({ batch }) => batch >= this.#batches.answered);
    this.#results = [];
    this.#result = {};
    if (this.#running.length === 0) this.#state = transactionStates[status];
    this.#exchanges.ready(transactionStates[status] !== 'idle');
  }

  #respond(): void {
    this.#running.shift();
    const rows = this.#completedRows;
    if (this.#results.length === 0) this.#exchanges.respond('skipped after an error', skipped);
    else this.#exchanges.respond(this.#results.join('; '), this.#result, rows && (() => decodeRows(rows)));
    this.#completedRows = undefined;
    this.#results = [];
    this.#result = {};
  }
}

const errorFieldOf = (body: Buffer, type: string): string | undefined =>
  stringsOf(body)
    .find((field) => field.startsWith(type))
    ?.slice(1);

export function postgresDecoder(exchanges: Exchanges): Decoder {
  const session = new PostgresSession(exchanges);
  const request = typed((type, body) => session.fromFrontend(type, body));
  const response = typed((type, body) => session.fromBackend(type, body));
  let awaitsEncryptionAnswer = false;
  return {
    fromClient(bytes) {
      // Only the first messages have no type, and their length starts with a zero byte.
      if (bytes[0] !== 0) return request(bytes);
      if (bytes.length < 8 || bytes.length < bytes.readInt32BE(0)) return 0;
      awaitsEncryptionAnswer = encryptionCodes.includes(bytes.readInt32BE(4));
      return bytes.readInt32BE(0);
    },
    fromServer(bytes) {
      if (!awaitsEncryptionAnswer) return response(bytes);
      awaitsEncryptionAnswer = false;
      return 1;
    },
  };
}

const sslRequest = Buffer.from('0000000804d2162f', 'hex');

/** Whether a message asks for TLS. The server agrees with the byte `S`. */
export const isSslRequest = (bytes: Buffer): boolean => sslRequest.equals(bytes);
