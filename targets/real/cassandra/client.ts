/** Cassandra clients. Each client uses its own node as the coordinator of all its ops. */

import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import type { ClientSetting, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { type Connection, connect, type Level } from './connection.ts';
import type { ExecuteOp } from './rows.ts';

/** The relevant fields of the driver's errors. */
interface DriverError {
  readonly name: string;
  readonly code?: number;
  /** The consistency level that could not be reached. */
  readonly consistencies?: number;
}

/** Codes from the native protocol. */
const unavailable = 0x1000;
const serial = 8;

/**
 * Whether an error proves that no replica has the write.
 *
 * A coordinator counts the live replicas before it sends anything, so Unavailable is normally definite. A lightweight
 * transaction counts them again for the commit, at the commit's consistency level, and by then the value has already
 * been chosen. Timeouts and overload errors can occur after some replicas have applied the write.
 *
 * @see `performWrite`, `doPaxos`, and `commitPaxos` in org.apache.cassandra.service.StorageProxy, 5.0.9
 */
export const isRefused = ({ name, code, consistencies }: DriverError, level: Level): boolean =>
  name === 'ResponseError' && code === unavailable && (level !== 'serial' || consistencies === serial);

export const clientFactory =
  (perform: ExecuteOp) =>
  (setting: ClientSetting): SystemClient => {
    let connecting: Promise<Connection> | undefined;

    async function invoke(op: ServiceOp, signal: AbortSignal): Promise<Outcome> {
      const { endpoint, options } = setting;
      const level = (options.consistency ?? 'SERIAL').toLowerCase() as Level;
      let mayHaveApplied = false;
      try {
        connecting ??= connect(endpoint, options.timestamps);
        const connection = await connecting;
        signal.throwIfAborted();
        mayHaveApplied = op.f !== 'read';
        return await perform(op, connection, level);
      } catch (thrown) {
        if (thrown instanceof SpecError) throw thrown;
        const error = thrown as Error;
        // Use a new connection next time, because the driver's own reconnection backs off.
        if (error.name !== 'ResponseError') close();
        // The driver includes stack traces in its messages.
        const [firstLine = ''] = error.message.split('\n');
        return { type: mayHaveApplied && !isRefused(error, level) ? 'info' : 'fail', error: firstLine };
      }
    }

    function close(): void {
      connecting?.then((connection) => connection.close()).catch(() => {});
      connecting = undefined;
    }

    return { invoke, close };
  };
