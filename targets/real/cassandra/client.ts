/** Clients of Cassandra: the node of each is the coordinator of all its ops. */

import { SpecError } from '../../../harness/spec.ts';
import type { ClientSetting, SystemClient } from '../../../harness/systems/container-system.ts';
import type { Outcome, ServiceOp } from '../../../protocol/service.ts';
import { type Connection, connect, type Level } from './connection.ts';
import type { CarryOut } from './rows.ts';

/** As the driver has it. */
interface DriverError {
  readonly name: string;
  readonly code?: number;
  /** The level that was not reached. */
  readonly consistencies?: number;
}

/** Of the native protocol. */
const unavailable = 0x1000;
const serial = 8;

/**
 * Whether an error in answer to a write says that no replica has it. A coordinator counts the replicas that it takes to be
 * alive before it sends anything. In a lightweight transaction it counts once more for the commit, at the commit's level,
 * when the value has been chosen already. Timeouts and overload may come after some replicas were written to.
 *
 * @see `performWrite`, `doPaxos`, and `commitPaxos` of org.apache.cassandra.service.StorageProxy, 5.0.9
 */
export const isRefused = ({ name, code, consistencies }: DriverError, level: Level): boolean =>
  name === 'ResponseError' && code === unavailable && (level !== 'serial' || consistencies === serial);

class CoordinatorClient implements SystemClient {
  readonly #carryOut: CarryOut;
  readonly #setting: ClientSetting;
  #connection: Promise<Connection> | undefined;

  constructor(carryOut: CarryOut, setting: ClientSetting) {
    this.#carryOut = carryOut;
    this.#setting = setting;
  }

  async invoke(op: ServiceOp, signal: AbortSignal): Promise<Outcome> {
    const { endpoint, options } = this.#setting;
    const level = (options.consistency ?? 'SERIAL').toLowerCase() as Level;
    let mayHaveHappened = false;
    try {
      this.#connection ??= connect(endpoint, options.timestamps);
      const connection = await this.#connection;
      signal.throwIfAborted();
      mayHaveHappened = op.f !== 'read';
      return await this.#carryOut(op, connection, level);
    } catch (thrown) {
      if (thrown instanceof SpecError) throw thrown;
      const error = thrown as Error;
      // The driver would wait longer and longer before it connects again.
      if (error.name !== 'ResponseError') this.close();
      // It puts stacks into messages.
      const [words = ''] = error.message.split('\n');
      return { type: mayHaveHappened && !isRefused(error, level) ? 'info' : 'fail', error: words };
    }
  }

  close(): void {
    this.#connection?.then(({ close }) => close()).catch(() => {});
    this.#connection = undefined;
  }
}

export const clientThat =
  (carryOut: CarryOut) =>
  (setting: ClientSetting): SystemClient =>
    new CoordinatorClient(carryOut, setting);
