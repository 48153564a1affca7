/** What the clients of all services share: a session with their own server, and what a failure makes of an op. */
import type { ClientSetting, Endpoint, SystemClient } from '../../../harness/systems/container-system.ts';
import { reachPort } from '../../../harness/systems/reach.ts';
import type { Outcome, ServiceOp } from '../../../protocol/service.ts';
import { Refused, Session } from './session.ts';

export const clientPort = 2181;

/** What an op is carried out with. */
export interface Call {
  readonly session: Session;
  readonly options: Readonly<Record<string, string>>;
}

/** Carries an op out. A rejection with a Refused is `fail`, any other `info`, or of a read `fail`. */
export type CarryOut = (op: ServiceOp, call: Call) => Promise<Outcome>;

export const placeOf = (endpoint: Endpoint) => reachPort(endpoint, clientPort);

export const clientThat =
  (carryOut: CarryOut) =>
  ({ endpoint, options }: ClientSetting): SystemClient => {
    let session: Session | undefined;
    const failed = (error: unknown): Outcome => ({ type: 'fail', error: (error as Error).message });
    return {
      async invoke(op, signal) {
        if (session?.isOpen !== true) {
          try {
            session = await Session.open(placeOf(endpoint));
          } catch (error) {
            return failed(error);
          }
          // Nobody waits any more, and the client has been closed.
          if (signal.aborted) {
            session.close();
            return failed(signal.reason);
          }
        }
        try {
          return await carryOut(op, { session, options });
        } catch (error) {
          if (error instanceof Refused) return failed(error);
          throw error;
        }
      },
      close: () => session?.close(),
    };
  };

/** The path of an object, under the root. */
export const pathOf = (kind: string, key: unknown = null): string => `/${kind}-${nameOf(key)}`;

/** A value as a part of a path. */
export const nameOf = (value: unknown): string => encodeURIComponent(JSON.stringify(value));

/** As the option `reads` says: of what the server knows, or of what its leader knew when it was asked. */
export async function beforeRead(path: string, { session, options }: Call): Promise<void> {
  if (options.reads === 'sync') await session.sync(path);
}
