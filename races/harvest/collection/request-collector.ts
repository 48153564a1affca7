/**
 * Joins the adapters' events with the statements of their processes. The data before a request's first write is the data before
 * the request, so a request that only reads costs nothing.
 */

import type { HttpRequest } from '../../../application/http/http-messages.ts';
import { AccessReader, resourcesOf } from '../../../application/statements/access.ts';
import { getOrInsert } from '../../../checkers/group-by.ts';
import { isSqlProtocol } from '../../../harness/systems/databases.ts';
import type { GatedRequest } from '../../../runtime/holds/gates.ts';
import { copiers } from '../../harvest/copies/copiers.ts';
import { VariableCounts } from '../../harvest/suite-variables.ts';
import { candidateOf, type SuiteStatement, tablesWritten } from '../../model/harvest/candidate.ts';
import { CaseChooser } from '../../model/harvest/case-chooser.ts';
import { isOfSessions } from '../../model/harvest/deviation.ts';
import { type DataCopy, harvestLimits, type Omission } from '../../model/harvest/harvest.ts';
import { lookupsOf } from '../../model/lookups.ts';
import { requestNameOf } from '../../model/names.ts';
import type { AdapterLogs, BeginEvent, EndEvent, VariablesEvent } from './adapter-logs.ts';
import { ServerObserver } from './server-observer.ts';
import { type SqlSchema, sqliteRequestOf } from './sqlite-requests.ts';
import type { SuiteConnection } from './suite-connection.ts';
import type { TemporaryDatabase } from './temporary-databases.ts';

type Message = Omit<HttpRequest, 'role' | 'port'>;

interface OpenRequest {
  readonly begin: BeginEvent;
  /** A wall time. */
  readonly timeMs: number;
  readonly seenAtMs: number;
  /** Its SQL statements that use data. */
  readonly accesses: SuiteStatement[];
  /** Present from its first write. */
  copied?: Promise<void>;
  data?: DataCopy | Omission;
}

/** The requests that one process has in progress, by their ids. */
type OpenRequests = Map<number, OpenRequest>;

/** A request that an earlier test has left open for this long no longer overlaps later ones. */
const abandonedAfterMs = 10_000;
const recentConnectionsMax = 200;

/** These describe the test's connection, or a body that is now sent whole. */
const transportHeader = /^(?:connection|keep-alive|transfer-encoding|content-length|expect|upgrade)$/i;

export class RequestCollector {
  readonly chooser = new CaseChooser();
  readonly advice = new Set<string>();
  readonly sqlitePlaces = new Set<string>();
  /** The variables of the writing requests. */
  readonly variables = new VariableCounts();
  readonly server: ServerObserver;
  requestCount = 0;
  usesSqlite = false;
  #usesSqlServer = false;
  readonly #schemas: readonly SqlSchema[];
  readonly #environments = new Map<number, VariablesEvent['values']>();
  readonly #logs: AdapterLogs;
  readonly #databases: readonly TemporaryDatabase[];
  /** The only tests whose requests are kept. Default: all. */
  readonly #tests: readonly string[] | undefined;
  readonly #processes = new Map<number, OpenRequests>();
  /** The connection that was used last comes last. */
  readonly #recent = new Set<SuiteConnection>();
  readonly #reader = new AccessReader();
  /** Resolves once the chooser has got the requests that have ended, in their order. */
  #concluded = Promise.resolve();

  constructor(
    logs: AdapterLogs,
    databases: readonly TemporaryDatabase[],
    schemas: readonly SqlSchema[],
    tests?: readonly string[],
  ) {
    this.server = new ServerObserver(databases, schemas);
    this.#schemas = schemas;
    this.#tests = tests;
    this.#logs = logs;
    this.#databases = databases;
  }

  /** Resolves once the statement may pass. */
  async noteStatement(connection: SuiteConnection, statement: GatedRequest): Promise<void> {
    this.catchUp();
    // A request that has written to SQLite gets its copy of the other databases after its end.
    await Promise.all([this.usesSqlite && this.#concluded, this.#attribute(connection, statement)]);
  }

  async #attribute(connection: SuiteConnection, statement: GatedRequest): Promise<void> {
    this.#recent.delete(connection);
    this.#recent.add(connection);
    if (this.#recent.size > recentConnectionsMax) this.#recent.delete([...this.#recent][0]!);
    const sender = [...this.#processes].find(([id, { size }]) => size > 0 && connection.belongsTo(id));
    if (sender === undefined) return;
    const [processId, open] = sender;
    const { name, protocol } = connection.database;
    // Each statement is read alone, because the test's transaction is not that of the request.
    const access = { ...this.#reader.readAlone(name, statement), decoded: statement.decoded };
    this.#usesSqlServer ||= isSqlProtocol(protocol);
    const requests = [...open.values()];
    for (const request of isSqlProtocol(protocol) ? requests : []) request.accesses.push(access);
    if (access.writes.length === 0) return;
    for (const request of requests) {
      if (requests.length > 1) request.data = 'overlap';
      request.copied ??= requests.length > 1 ? Promise.resolve() : this.#copyData(request, processId);
    }
    await Promise.all(requests.map(({ copied }) => copied));
  }

  /** Reads the remaining events. */
  async finish(): Promise<void> {
    this.catchUp();
    await this.#concluded;
  }

  /** Reads the events so far. */
  catchUp(): void {
    for (const [processId, event] of this.#logs.read()) {
      const requests = getOrInsert(this.#processes, processId, (): OpenRequests => new Map());
      if (event.event === 'advice') this.advice.add(event.text);
      else if (event.event === 'sqlite') this.sqlitePlaces.add(event.place);
      else if (event.event === 'variables') this.#environments.set(processId, event.values);
      else if (event.event === 'application') this.server.noteApplication(processId, event.application);
      else if (event.event === 'schema') this.server.noteDefinitions(processId, event.sql);
      else if (event.event === 'end') this.#end(event, processId, requests);
      else if (this.#tests?.includes(event.test ?? '') ?? true) this.#begin(event, requests);
    }
  }

  #begin(begin: BeginEvent, requests: OpenRequests): void {
    this.requestCount++;
    const seenAtMs = performance.now();
    for (const [id, other] of requests)
      if (other.begin.test !== begin.test && seenAtMs - other.seenAtMs > abandonedAfterMs) requests.delete(id);
    requests.set(begin.id, { begin, timeMs: begin.timeMs ?? Date.now(), seenAtMs, accesses: [] });
  }

  #end(end: EndEvent, processId: number, requests: OpenRequests): void {
    const request = requests.get(end.id);
    requests.delete(end.id);
    if (request === undefined) return;
    this.#addSqlite(request, end, processId);
    if (tablesWritten(request.accesses).every(isOfSessions)) this.#noteReader(request, end);
    if (request.copied !== undefined) {
      this.variables.add(this.#environments.get(processId) ?? {});
      this.server.noteWritingRequest(processId);
    }
    this.#concluded = Promise.all([this.#concluded, request.copied]).then(() =>
      this.#conclude(request, end, processId),
    );
  }

  #addSqlite(request: OpenRequest, { sqlite = [] }: EndEvent, processId: number): void {
    const found = sqliteRequestOf(sqlite, this.#schemas, this.#usesSqlServer);
    request.accesses.push(...(found?.accesses ?? []));
    if (found?.data === undefined) return;
    const { database, data } = found;
    this.usesSqlite = true;
    const others = this.#databases.filter(({ name }) => name !== database);
    const copied = request.copied ?? this.#concluded.then(() => this.#copyData(request, processId, others));
    request.copied = copied.then(async () => {
      if (typeof request.data === 'object')
        request.data = typeof data === 'string' ? data : { ...request.data, [database]: data };
      if (typeof data === 'object') await this.server.noteData(processId, { [database]: data }, () => undefined);
    });
  }

  #noteReader({ begin, accesses }: OpenRequest, end: EndEvent): void {
    const request = messageOf(begin, end);
    const route = routeOf(request, end.route);
    const { reads } = resourcesOf(accesses);
    const isUseful = end.status < 300 && reads.length > 0 && request.body.length <= harvestLimits.readerBodyBytes;
    if (isUseful && this.chooser.wantsReader(route))
      this.chooser.addReader(route, { request, reads, lookups: lookupsOf(request, accesses) });
  }

  async #copyData(request: OpenRequest, processId: number, databases = this.#databases): Promise<void> {
    const connectionTo = (name: string): SuiteConnection | undefined =>
      [...this.#recent].findLast((each) => each.database.name === name && each.belongsTo(processId));
    const copies = databases.map(async ({ name, protocol, url }) => {
      const connection = connectionTo(name);
      const { read } = copiers[protocol];
      return [name, await (connection?.lend((query) => read(connection.url, query)) ?? read(url))] as const;
    });
    const results = await Promise.allSettled(copies);
    const entries = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
    request.data ??= entries.length === copies.length ? Object.fromEntries(entries) : 'unreadable';
    await this.server.noteData(processId, Object.fromEntries(entries), (name) => connectionTo(name)?.url);
  }

  #conclude(
    { begin, timeMs, accesses, copied, data = 'unreadable' }: OpenRequest,
    end: EndEvent,
    processId: number,
  ): void {
    const { test, mocks = [] } = begin;
    const context = { ...begin.context, ...end.context };
    const message = messageOf(begin, end);
    const route = routeOf(message, end.route);
    const writes = tablesWritten(accesses);
    const request = { ...message, test: test ?? '', route, context, mocks, status: end.status, writes, timeMs };
    this.chooser.observe(processId, request, accesses);
    // A GET that has failed in its test has usually written only to a log of errors.
    if (copied === undefined || (end.status >= 500 && begin.method === 'GET')) return;
    const sizeBytes = JSON.stringify(data).length + message.body.length;
    if (end.status >= 500) this.chooser.omit(route, 'failed');
    else if (typeof data === 'string') this.chooser.omit(route, data);
    else if (
      sizeBytes > harvestLimits.caseBytes ||
      message.body.length > harvestLimits.bodyBytes ||
      hasLargeTable(data)
    )
      this.chooser.omit(route, 'size');
    else this.chooser.add(processId, candidateOf({ request, data, sizeBytes }, accesses));
  }
}

const messageOf = ({ method, path, headers }: BeginEvent, { body }: EndEvent): Message => ({
  method,
  path,
  headers: headers.filter(([name]) => !transportHeader.test(name)),
  body: Buffer.from(body ?? '', 'base64').toString('latin1'),
});

const hasLargeTable = (data: DataCopy): boolean =>
  Object.values(data).some(({ tables }) => tables.some(({ rows }) => rows.length > harvestLimits.rowsOfTable));

/** One pattern may serve several GraphQL operations or actions, and each of those counts as a route. */
function routeOf(message: Message, pattern: EndEvent['route']): string {
  const name = requestNameOf({ ...message, role: '', port: 0 });
  const [first, , ...actions] = name.split(' ');
  return !pattern || first !== message.method ? name : [first, pattern, ...actions].join(' ');
}
