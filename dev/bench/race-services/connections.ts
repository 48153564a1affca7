/** One interface to the drivers of the three databases. Each driver is loaded on demand, because every run starts the application. */

import type { DatabaseName } from './service.ts';

export type Parameter = string | Buffer;

export interface Connection {
  /**
   * Sends SQL with a `?` for each parameter, or a Redis command. Resolves with the first column of a query, the number of
   * rows that a statement wrote, or the items of a Redis reply. The last of several statements counts.
   */
  send(statement: string, ...parameters: readonly Parameter[]): Promise<readonly (string | null)[]>;
  close(): unknown;
}

function textOf(value: unknown): string | null {
  if (value === null) return null;
  return Buffer.isBuffer(value) ? value.toString('latin1') : String(value);
}

const byteaOid = 17;

const connectors: Record<DatabaseName, (url: string) => Promise<Connection>> = {
  async postgres(connectionString) {
    const { default: pg } = await import('pg');
    const getTypeParser = (oid: number) => (oid === byteaOid ? pg.types.getTypeParser(oid) : String);
    const client = new pg.Client({ connectionString, types: { getTypeParser }, options: '-c timezone=UTC' });
    await client.connect();
    return {
      async send(statement, ...values) {
        let count = 0;
        const text = statement.replaceAll('?', () => `$${++count}`);
        const { command, rows, rowCount } = [await client.query({ text, values: [...values], rowMode: 'array' })]
          .flat()
          .at(-1)!;
        return command === 'SELECT' ? rows.map(([value]) => textOf(value)) : [String(rowCount)];
      },
      close: () => client.end(),
    };
  },

  async mysql(uri) {
    const { createConnection } = await import('mysql2/promise');
    const exact = { dateStrings: true, supportBigNumbers: true, jsonStrings: true };
    const client = await createConnection({ uri, multipleStatements: true, ...exact });
    return {
      async send(statement, ...values) {
        const [result] = await (values.length > 0 ? client.execute(statement, [...values]) : client.query(statement));
        if (!Array.isArray(result)) return [String(result.affectedRows)];
        // A procedure, or a string with several statements, has a list of results.
        const rows = (result as object[]).findLast(Array.isArray) ?? result;
        return rows.map((row) => textOf(Object.values(row)[0]));
      },
      close: () => client.end(),
    };
  },

  async redis(url) {
    const { Redis } = await import('ioredis');
    const client = new Redis(url, { lazyConnect: true, retryStrategy: () => null });
    // The promises of the commands report errors.
    await client.on('error', () => {}).connect();
    return {
      send: async (command, ...values) => [await client.callBuffer(command, ...values)].flat().map(textOf),
      close: () => client.disconnect(),
    };
  },
};

/** Gives each request a connection of its own. */
export class Connections {
  readonly #connect: () => Promise<Connection>;
  readonly #idle: Connection[] = [];

  constructor(database: DatabaseName, url: string) {
    this.#connect = () => connectors[database](url);
  }

  async use<Result>(work: (connection: Connection) => Promise<Result>): Promise<Result> {
    const connection = this.#idle.pop() ?? (await this.#connect());
    try {
      return await work(connection);
    } finally {
      this.#idle.push(connection);
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#idle.splice(0).map((connection) => connection.close()));
  }
}
