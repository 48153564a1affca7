/** The connection handling that the clients of several servers share. */
import { SpecError } from '../../harness/spec.ts';
import type { SystemClient } from '../../harness/systems/container-system.ts';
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
  execute: (op: ServiceOp, connection: Connection, disconnect: () => void) => Promise<Outcome>,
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
      return execute(op, connection, disconnect);
    },
    close: disconnect,
  };
}
