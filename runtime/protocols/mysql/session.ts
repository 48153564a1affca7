/**
 * Follows one connection to MySQL or MariaDB (https://dev.mysql.com/doc/dev/mysql-server/latest/PAGE_PROTOCOL.html). It needs
 * both directions from the start, because the server chooses the capabilities and the ids of prepared statements.
 */

import { statementText } from '../../../application/credentials/sql-secrets.ts';
import { inStandardNotation, parameterCountOf } from '../../../application/sql/mysql-syntax.ts';
import type { SqlRequest, TransactionState } from '../../../harness/recording/decoded-request.ts';
import { exactValueOf, type WireValue, wireText } from '../decoder.ts';
import { matchedSql } from '../matched-text.ts';
import type { MysqlQueryFormat } from '../side-query.ts';
import { type Payload, PayloadReader } from './packets.ts';
import { Parameters, queryIn } from './parameters.ts';
import { type Description, headers, Response, type ResponseFormat, type Stage, statusFlags } from './response.ts';

const capabilities = { compress: 1 << 5, ssl: 1 << 11, deprecateEof: 1 << 24, zstd: 1 << 26, queryAttributes: 1 << 27 };
/** MariaDB has further capabilities, in bytes that MySQL leaves zero. */
const cacheMetadata = 1 << 4;

const commands = {
  quit: 0x01,
  query: 0x03,
  fieldList: 0x04,
  statistics: 0x09,
  changeUser: 0x11,
  prepare: 0x16,
  execute: 0x17,
  sendLongData: 0x18,
  close: 0x19,
  reset: 0x1a,
  setOption: 0x1b,
  fetch: 0x1c,
  bulkExecute: 0xfa,
} as const;

const firstStages: Readonly<Record<number, Stage>> = {
  [commands.fieldList]: 'rows',
  [commands.fetch]: 'rows',
  [commands.statistics]: 'text',
  [commands.setOption]: 'text',
  [commands.prepare]: 'description',
};

/** MariaDB's drivers send an execution before they know the statement's id, and use this one instead. */
const latestStatement = 0xffff_ffff;

interface Prepared {
  readonly sql: string;
  readonly parameters: Parameters;
  description?: Description | undefined;
}

export interface Statement {
  /** Returns the SQL without its parameters. */
  sql(): string;
  /** Returns its content, and the text that holds match. Must be called at most once. */
  describe(): { readonly text: string; readonly decoded: SqlRequest };
  /** Whether its rows are in the binary protocol. */
  readonly isPrepared: boolean;
}

/** A command that awaits its response. */
interface Command {
  readonly code: number;
  readonly statement?: Statement;
  readonly prepared?: Prepared | undefined;
  response?: Response;
}

export interface SessionListener {
  /** Called when the client has sent all of a statement. */
  requested(statement: Statement): void;
  /** Called for each response to a statement, in order. */
  answered?(statement: Statement, response: Response): void;
  /** Called for an error that belongs to no statement. */
  failed?(message: string): void;
}

export class MysqlSession {
  /** `encrypted` and `compressed` connections are not read any further. */
  phase: 'greeting' | 'login' | 'authentication' | 'commands' | 'encrypted' | 'compressed' = 'greeting';
  /** The latest flags that the server has reported. */
  status = statusFlags.autocommit;
  readonly fromClient = new PayloadReader((payload) => this.#handleClient(payload));
  readonly fromServer = new PayloadReader((payload) => this.#handleServer(payload));
  readonly #listener: SessionListener;
  readonly #pending: Command[] = [];
  readonly #prepared = new Map<number, Prepared>();
  #capabilities = 0;
  #mariadbCapabilities = 0;

  constructor(listener: SessionListener) {
    this.#listener = listener;
  }

  /** Undefined while the server owes any response. */
  get idleState(): TransactionState | undefined {
    return this.phase === 'commands' && this.#pending.length === 0 ? this.#state : undefined;
  }

  get queryFormat(): MysqlQueryFormat {
    return {
      hasAttributes: (this.#capabilities & capabilities.queryAttributes) !== 0,
      omitsEof: this.#format.omitsEof,
    };
  }

  get #format(): ResponseFormat {
    return {
      omitsEof: (this.#capabilities & capabilities.deprecateEof) !== 0,
      cachesColumns: (this.#mariadbCapabilities & cacheMetadata) !== 0,
    };
  }

  #handleClient({ bytes }: Payload): void {
    const upload = this.#pending[0]?.response;
    if (this.phase === 'login') this.#logIn(bytes);
    // An empty packet ends the file.
    else if (upload?.awaitsFile) upload.awaitsFile = bytes.length > 0;
    else if (this.phase === 'commands') this.#handleCommand(bytes);
  }

  #logIn(bytes: Buffer): void {
    this.#capabilities &= bytes.readUInt32LE();
    this.#mariadbCapabilities &= bytes.readUInt32LE(28);
    this.phase = this.#capabilities & capabilities.ssl ? 'encrypted' : 'authentication';
  }

  #handleCommand(bytes: Buffer): void {
    const code = bytes[0]!;
    const { hasAttributes } = this.queryFormat;
    const id = bytes.length > 4 ? bytes.readUInt32LE(1) : 0;
    const prepared = this.#prepared.get(id);
    switch (code) {
      case commands.query: {
        const sql = (): string => inStandardNotation(queryIn(bytes, hasAttributes));
        this.#begin({ code, statement: this.#statementOf(sql, false) });
        break;
      }
      case commands.prepare: {
        const sql = bytes.toString('utf8', 1);
        const added = { sql: inStandardNotation(sql), parameters: new Parameters(parameterCountOf(sql)) };
        this.#prepared.set(latestStatement, added);
        this.#begin({ code, prepared: added });
        break;
      }
      case commands.execute:
      case commands.bulkExecute: {
        const { sql = `EXECUTE ${id}`, parameters } = prepared ?? {};
        const values = code === commands.execute ? parameters?.bind(bytes, hasAttributes) : undefined;
        const statement = this.#statementOf(() => sql, true, values);
        this.#begin({ code, statement, prepared });
        break;
      }
      case commands.sendLongData:
        prepared?.parameters.addLongData(bytes);
        break;
      case commands.close:
        this.#prepared.delete(id);
        break;
      case commands.changeUser:
        this.phase = 'authentication';
        break;
      case commands.quit:
        break;
      default:
        if (code === commands.reset) prepared?.parameters.reset();
        this.#begin({ code });
    }
  }

  get #state(): TransactionState | undefined {
    if (this.#pending.some(({ code }) => code !== commands.prepare)) return undefined;
    if (this.status & statusFlags.inTransaction) return 'open';
    return this.status & statusFlags.autocommit ? 'idle' : 'implicit';
  }

  #statementOf(readSql: () => string, isPrepared: boolean, readValues?: () => readonly WireValue[]): Statement {
    const state = this.#state;
    const describe: Statement['describe'] = () => {
      const [sql, values] = [readSql(), readValues?.() ?? []];
      return {
        text: matchedSql(sql, values.map(wireText)),
        decoded: { protocol: 'mysql', sql, parameters: values.map(exactValueOf), state },
      };
    };
    return { sql: readSql, describe, isPrepared };
  }

  #begin(command: Command): void {
    this.#pending.push(command);
    if (command.statement !== undefined) this.#listener.requested(command.statement);
  }

  #handleServer(payload: Payload): void {
    if (this.phase === 'greeting') this.#greet(payload.bytes);
    else if (this.phase === 'commands') this.#handleResponse(payload);
    // The other packets of an authentication depend on its method, but start with other bytes.
    else if (this.phase === 'authentication' && [headers.ok, headers.error].includes(payload.bytes[0]!)) {
      this.#handleResponse(payload);
      this.phase = this.#capabilities & (capabilities.compress | capabilities.zstd) ? 'compressed' : 'commands';
    }
  }

  #greet(bytes: Buffer): void {
    const afterVersion = bytes.subarray(bytes.indexOf(0) + 1);
    this.#capabilities = afterVersion.readUInt16LE(13) | (afterVersion.readUInt16LE(18) << 16);
    this.#mariadbCapabilities = afterVersion.readUInt32LE(27);
    this.phase = 'login';
  }

  #handleResponse(payload: Payload): void {
    // A server that ends the session sends an error without a command.
    const command: Command = this.#pending[0] ?? { code: commands.quit };
    const { code, statement, prepared } = command;
    command.response ??= new Response(this.#format, firstStages[code] ?? 'result', prepared?.description);
    const { response } = command;
    if (!response.add(payload)) return;
    this.#pending.shift();
    this.status = response.status ?? this.status;
    const last = response.results.at(-1);
    // An error has no flags.
    if (last?.type === 'error' && last.error.kind === 'conflict') this.status &= ~statusFlags.inTransaction;
    if (statement !== undefined) this.#listener.answered?.(statement, response);
    else if (last?.type === 'error')
      this.#listener.failed?.(last.message + (prepared ? `, while preparing ${statementText(prepared.sql)}` : ''));
    else if (prepared !== undefined && response.description !== undefined) {
      prepared.description = response.description;
      this.#prepared.set(response.description.id, prepared);
    }
  }
}
