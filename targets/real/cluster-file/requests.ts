/** Sends the request lines of a cluster file to the nodes of one run. */

import { resolve } from 'node:path';
import { getOrInsert } from '../../../checkers/group-by.ts';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import type { ClientExchange } from '../../../node-contract/service.ts';
import { type ClientKind, parseClientLine } from './client-line.ts';
import { fill, type ListedNode, type Scope, scopeOf, type Values } from './placeholders.ts';
import { type Fields, fieldsOf } from './replies/fields.ts';
import { describeReply } from './replies/reply-reader.ts';
import type { ClientSettings } from './settings.ts';
import type { Key, Source } from './source.ts';
import { textPattern } from './text-pattern.ts';
import { commandTransport } from './transports/command.ts';
import { isCurlLine } from './transports/curl.ts';
import { grpcTransport } from './transports/grpc.ts';
import { httpTransport, portInCurlLine } from './transports/http.ts';
import { lineTransport } from './transports/line.ts';
import { respTransport } from './transports/resp.ts';
import { sqlTransport } from './transports/sql.ts';
import { type Connection, mainAddressOf, type Transport } from './transports/transport.ts';

export interface Request {
  /** The key of the file that has the line. */
  readonly name: Key;
  readonly line: string;
  /** Placeholders besides those of the node, such as `key`. */
  readonly values?: Values;
  /** The node that the placeholders describe. Default: the one that gets the request. */
  readonly about?: Endpoint;
}

/** The connections of one client to one node. */
export interface Link {
  /** Rejects like `Connection.send`, and as soon as the signal aborts. */
  send(request: Request, signal: AbortSignal): Promise<Fields>;
  close(): void;
}

export class Requests {
  readonly settings: ClientSettings;
  readonly source: Source;
  /** The nodes that clients call. */
  readonly endpoints: readonly Endpoint[];
  readonly kind: ClientKind;
  readonly #transports: Readonly<Record<ClientKind, Transport>>;
  readonly #nodes: readonly ListedNode[];
  readonly options: Values;
  #count = 0;

  /** @param others the nodes of further roles */
  constructor(
    { settings, source }: Pick<Requests, 'settings' | 'source'>,
    endpoints: readonly Endpoint[],
    others: readonly Endpoint[],
    options: Values,
  ) {
    this.settings = settings;
    this.source = source;
    this.endpoints = endpoints;
    this.kind = source.at('client', () => parseClientLine(settings.client)).kind;
    this.#nodes = [
      ...endpoints.map((each) => listed(each, undefined)),
      ...others.map((each) => listed(each, each.role)),
    ];
    this.options = options;
    const { end, proto = [] } = settings;
    // A README's curl lines may use a port that Docker publishes.
    const pastedKeys = this.kind === 'command' ? [] : (['write', 'read'] as const);
    const pastedPorts = pastedKeys.map((key) => source.at(key, () => portInCurlLine(settings[key] ?? '')));
    const clientPorts = [...pastedPorts.map(Number), ...endpoints.map((each) => declaredPortOf(each) ?? 0)];
    this.#transports = {
      http: httpTransport(clientPorts),
      resp: respTransport(settings),
      line: lineTransport(end === undefined ? undefined : source.at('end', () => textPattern(end))),
      grpc: grpcTransport([proto].flat().map((path) => resolve(source.folder, path))),
      postgres: sqlTransport('postgres', settings),
      mysql: sqlTransport('mysql', settings),
      command: commandTransport(source.folder),
    };
  }

  /** Throws a SpecError that names the line if the request is malformed. */
  check(request: Request): void {
    const scope = this.#scopeOf(request, this.endpoints[0]!);
    this.source.at(request.name, () => this.#transportOf(request).check(request.line, scope));
  }

  isCommand(request: Request): boolean {
    return this.#transportOf(request) === this.#transports.command;
  }

  describe(request: Request, endpoint: Endpoint): string {
    return fill(request.line, this.#scopeOf(request, endpoint)).trim();
  }

  /** @param onReply receives each request that gets a reply */
  open(endpoint: Endpoint, onReply?: (request: Request, exchange: ClientExchange) => void): Link {
    const connections = new Map<Transport, Connection>();
    const close = (): void => {
      for (const connection of connections.values()) connection.close();
      connections.clear();
    };
    const send = async (request: Request, signal: AbortSignal): Promise<Fields> => {
      signal.throwIfAborted();
      const transport = this.#transportOf(request);
      const connection = getOrInsert(connections, transport, () => transport.open(endpoint));
      this.#count++;
      try {
        const scope = this.#scopeOf(request, endpoint);
        const reply = await untilAborted(connection.send(request.line, scope, signal), signal);
        onReply?.(request, { request: fill(request.line, scope).trim(), reply: describeReply(reply) });
        return fieldsOf(reply, request.values?.key);
      } catch (error) {
        close();
        if (error instanceof SpecError) this.source.refuse(request.name, error.message);
        throw error;
      }
    };
    return { send, close };
  }

  /** Sends one request on a connection of its own. */
  sendOnce(request: Request, endpoint: Endpoint, signal: AbortSignal): Promise<Fields> {
    const link = this.open(endpoint);
    return link.send(request, signal).finally(link.close);
  }

  #transportOf({ line }: Request): Transport {
    if (isCurlLine(line) && this.kind !== 'command') return this.#transports.http;
    return this.#transports[line.startsWith('$ ') ? 'command' : this.kind];
  }

  #scopeOf({ values, about }: Request, endpoint: Endpoint): Scope {
    const further = { here: this.source.folder, unique: `${this.#count}`, ...this.options, ...values };
    // A load balancer is not among the nodes.
    const nodes = this.#nodes.some(({ id }) => id === endpoint.node) ? this.#nodes : [listed(endpoint, undefined)];
    return scopeOf((about ?? endpoint).node, nodes, further);
  }
}

/** Returns the node's client port on the cluster's network. */
function declaredPortOf(endpoint: Endpoint): number | undefined {
  const { port } = mainAddressOf(endpoint);
  return Object.keys(endpoint.ports)
    .map(Number)
    .find((declared) => endpoint.ports[declared] === port);
}

const listed = (endpoint: Endpoint, role: string | undefined): ListedNode => ({
  id: endpoint.node,
  role,
  ip: endpoint.inside ?? endpoint.host,
  port: declaredPortOf(endpoint),
});

const untilAborted = <Result>(work: Promise<Result>, signal: AbortSignal): Promise<Result> =>
  new Promise((resolve, reject) => {
    const abort = (): void => reject(new Error('timeout'));
    signal.addEventListener('abort', abort, { once: true });
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
