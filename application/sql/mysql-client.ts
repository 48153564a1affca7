/** Connections to MySQL and MariaDB, for ftest's own queries. */
import { connect } from 'node:net';
import type { ConnectionOptions, ResultSetHeader } from 'mysql2/promise';
import { isError } from '../../harness/diagnostics/any-realm.ts';
import { packageLoader } from '../../harness/systems/peer-packages.ts';

export interface MysqlClient {
  /** Runs one or more statements, and resolves with the rows of the last. Each `?` stands for one of the values. */
  // biome-ignore lint/suspicious/noExplicitAny: the columns depend on the query.
  rowsOf<Row = Record<string, any>>(sql: string, values?: readonly unknown[]): Promise<Row[]>;
  /** Resolves with the session's flags, such as SERVER_STATUS_IN_TRANS. */
  statusFlags(): Promise<number>;
  close(): void;
}

export const loadMysql = async () => (await packageLoader.load(() => import('mysql2/promise'))).default;

/** Opens a connection that lasts until it is closed, or until `signal` aborts. */
export async function connectMysql(
  url: string,
  signal?: AbortSignal,
  options: ConnectionOptions = {},
): Promise<MysqlClient> {
  const { createConnection } = await loadMysql();
  const { hostname, port, username, password, pathname } = new URL(url);
  signal?.throwIfAborted();
  // mysql2 cannot abort a handshake, and its `destroy` leaves a pending query waiting.
  const stream = connect({ host: hostname, port: Number(port), noDelay: true }).on('error', () => {});
  const abort = (): void => void stream.destroy();
  signal?.addEventListener('abort', abort);
  stream.on('close', () => signal?.removeEventListener('abort', abort));
  const connection = await createConnection({
    stream,
    user: decodeURIComponent(username),
    password: decodeURIComponent(password),
    database: decodeURIComponent(pathname.slice(1)),
    connectTimeout: 0,
    multipleStatements: true,
    supportBigNumbers: true,
    timezone: 'Z',
    // Compiling a parser for each result would cost more than it saves.
    disableEval: true,
    flags: ['-LOCAL_FILES'],
    ...options,
  }).catch((error) => {
    abort();
    throw error;
  });
  // A pending query is rejected separately.
  connection.on('error', () => {});
  return {
    async rowsOf<Row>(sql: string, values: readonly unknown[] = []): Promise<Row[]> {
      const [result, fields] = await connection.query(sql, values.length === 0 ? undefined : [...values]);
      // With several statements, each has an array of fields, or none.
      const hasSeveral = fields !== undefined && (fields[0] === undefined || Array.isArray(fields[0]));
      const last = hasSeveral ? (result as unknown[]).at(-1) : result;
      return Array.isArray(last) ? last : [];
    },
    statusFlags: async () => (await connection.query<ResultSetHeader>('DO 0'))[0].serverStatus,
    close: () => void connection.end().catch(abort),
  };
}

/** Connects, does the work, and disconnects. Aborting `signal` breaks the connection. */
export async function usingMysql<Result>(
  url: string,
  work: (client: MysqlClient) => Promise<Result>,
  signal?: AbortSignal,
  options?: ConnectionOptions,
): Promise<Result> {
  const client = await connectMysql(url, signal, options);
  try {
    return await work(client);
  } finally {
    client.close();
  }
}

/** Returns the number of an error that the server sent, or undefined for any other error. */
export const mysqlErrorNumberOf = (error: unknown): number | undefined =>
  isError(error) && 'sqlMessage' in error && 'errno' in error ? Number(error.errno) : undefined;

/** Resolves with false if the server answers with an error. */
export const isAccepted = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    (error) => (mysqlErrorNumberOf(error) === undefined ? Promise.reject(error) : false),
  );

/** The types of binary columns hold text, UUIDs, and other bytes. This returns a form that can be compared and shown. */
export function textOfBytes(bytes: Buffer): string {
  const text = bytes.toString('utf8');
  if (!/[^\P{C}\s]|\ufffd/u.test(text)) return text;
  const hex = bytes.toString('hex');
  return bytes.length === 16 ? hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-') : `0x${hex}`;
}

/** With these options, rows are plain JSON, and their values are exact. */
export const exactValues: ConnectionOptions = {
  dateStrings: true,
  jsonStrings: true,
  typeCast(field, next) {
    const value = field.type === 'GEOMETRY' ? field.buffer() : next();
    return Buffer.isBuffer(value) ? textOfBytes(value) : value;
  },
};
