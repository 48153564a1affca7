/** The connection handling that the clients of several servers share. */

import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import type { ClientSetting, Endpoint, SystemClient } from '../../harness/systems/server-definition.ts';
import type { Outcome, ServiceOp } from '../../node-contract/service.ts';

interface Connector<Connection> {
  /** Connects, or rejects without having sent an op. */
  open(): Promise<Connection>;
  isOpen(connection: Connection): boolean;
  close(connection: Connection): void;
}

/** The outcome of an op that certainly had no effect. */
export const failed = (error: unknown): Outcome => ({ type: 'fail', error: (error as Error).message ?? String(error) });

/**
 * Returns a client that connects whenever it has no open connection. An op that gets none fails. `execute` may call
 * `disconnect`, so that the next op connects again.
 */
export function reconnectingClient<Connection>(
  { open, isOpen, close }: Connector<Connection>,
  execute: (op: ServiceOp, connection: Connection, disconnect: () => void, signal: AbortSignal) => Promise<Outcome>,
): SystemClient {
  let connection: Connection | undefined;
  const disconnect = (): void => {
    if (connection !== undefined) close(connection);
    connection = undefined;
  };
  return {
    async invoke(op, signal) {
      try {
        if (connection === undefined || !isOpen(connection)) {
          disconnect();
          connection = await open();
        }
        // The op may have timed out while connecting, in which case the client has been closed.
        signal.throwIfAborted();
      } catch (error) {
        if (error instanceof SpecError) throw error;
        disconnect();
        return failed(error);
      }
      return execute(op, connection, disconnect, signal);
    },
    close: disconnect,
  };
}

/** Holds a client's connections for two kinds of ops, such as reads (true) and writes (false). */
export function connectionPair<Open>(open: (kind: boolean) => Promise<Open>, close: (connection: Open) => void) {
  const connections = new Map<boolean, Open>();
  let isClosed = false;

  async function connect(kind: boolean): Promise<Open> {
    const connection = await open(kind);
    connections.set(kind, connection);
    if (!isClosed) return connection;
    disconnect(kind);
    throw new Error('the client is closed');
  }

  function disconnect(kind: boolean): void {
    if (connections.has(kind)) close(connections.get(kind)!);
    connections.delete(kind);
  }

  function closeBoth(): void {
    isClosed = true;
    for (const kind of connections.keys()) disconnect(kind);
  }

  return { connections, connect, disconnect, close: closeBoth };
}

/** Returns all endpoints, starting with that of the client's own node. */
export const ownNodeFirst = ({
  endpoint,
  endpoints,
}: Pick<ClientSetting, 'endpoint' | 'endpoints'>): readonly Endpoint[] => [
  endpoint,
  ...endpoints.filter(({ node }) => node !== endpoint.node),
];

/**
 * Tries each endpoint in turn, and resolves with the first result that is not undefined. Otherwise rejects with the last
 * error, or with `failure` if there was none. A `SpecError` ends the search.
 */
export async function tryEach<Result>(
  endpoints: readonly Endpoint[],
  failure: string,
  attempt: (endpoint: Endpoint) => Promise<Result | undefined>,
): Promise<Result> {
  let reason: unknown = new Error(failure);
  for (const endpoint of endpoints) {
    try {
      const result = await attempt(endpoint);
      if (result !== undefined) return result;
    } catch (error) {
      if (error instanceof SpecError) throw error;
      reason = error;
    }
  }
  throw reason;
}

/** Runs `work` on a connection and closes it afterwards, even on failure. */
export async function using<Connection extends { close(): void }, Result>(
  connecting: Connection | Promise<Connection>,
  work: (connection: Connection) => Promise<Result>,
): Promise<Result> {
  const connection = await connecting;
  return work(connection).finally(() => connection.close());
}

/** Like `using`, but also closes the connection when `signal` aborts, which ends the wait for an unresponsive server. */
export const usingUntil = <Connection extends { close(): void }, Result>(
  signal: AbortSignal,
  connecting: Connection | Promise<Connection>,
  work: (connection: Connection) => Promise<Result>,
): Promise<Result> =>
  using(connecting, async (connection) => {
    signal.throwIfAborted();
    const close = (): void => void connection.close();
    signal.addEventListener('abort', close);
    return work(connection).finally(() => signal.removeEventListener('abort', close));
  });
