/**
 * Code shared by the ZooKeeper clients: a session with the client's own node, and the mapping from errors to outcomes.
 */

import { type Reachable, reachPort } from '../../../harness/systems/reach.ts';
import type { ClientSetting, Endpoint, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { failed, reconnectingClient } from '../connections.ts';
import { isRefused, Refused, Session } from './session.ts';

export const clientPort = 2181;

/** The context in which an op executes. */
export interface OpContext {
  readonly session: Session;
  readonly address: Reachable;
  /** Aborted when the harness stops waiting for the op. */
  readonly signal: AbortSignal;
  readonly options: Readonly<Record<string, string>>;
}

/** Executes an op. A `Refused` becomes `fail`. Any other rejection becomes `info`, or `fail` for a read. */
export type ExecuteOp = (op: ServiceOp, context: OpContext) => Promise<Outcome>;

export const addressOf = (endpoint: Endpoint) => reachPort(endpoint, clientPort);

export const clientFactory =
  (perform: ExecuteOp) =>
  ({ endpoint, options }: ClientSetting): SystemClient =>
    reconnectingClient(
      {
        open: () => Session.open(addressOf(endpoint)),
        isOpen: ({ isOpen }) => isOpen,
        close: (session) => session.close(),
      },
      (op, session, _disconnect, signal) =>
        perform(op, { session, address: addressOf(endpoint), signal, options }).catch((error) => {
          if (error instanceof Refused) return failed(error);
          throw error;
        }),
    );

/** Returns the path of an object's znode, directly under the root. */
export const pathOf = (kind: string, key: unknown = null): string => `/${kind}-${nameOf(key)}`;

/** Encodes a value as a path segment. */
export const nameOf = (value: unknown): string => encodeURIComponent(JSON.stringify(value));

/** Writes a znode, creating it if necessary. That brings the server up to date with all earlier writes. */
export async function catchUpByWrite(path: string, { session }: OpContext): Promise<void> {
  if (await isRefused('noNode', session.set(path, ''))) await isRefused('nodeExists', session.create(path));
}

/** With `reads=sync`, makes the server catch up with its leader. Otherwise the read sees the server's local state. */
export async function beforeRead(path: string, { session, options }: OpContext): Promise<void> {
  if (options.reads === 'sync') await session.sync(path);
}
