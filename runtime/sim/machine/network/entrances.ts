/** An entrance lets programs reach a database at any address, with any login, and with TLS. */

import type { Machine } from '../incarnation.ts';

export interface DatabaseEntrance {
  /** The port at which the database really listens. */
  readonly port: number;
  /** The ids of the machines that have connected. */
  readonly clients: ReadonlySet<string>;
  answersAt(port: number | string): boolean;
  /** Notes a new connection, and returns the rewriter of its login. */
  admit(client: Machine, hasOwnAddress: boolean): LoginRewriter;
}

export interface LoginRewriter {
  /** Set once the rest of the connection passes unchanged. */
  readonly isDone: boolean;
  fromClient(bytes: Buffer): Buffer;
  fromServer?(bytes: Buffer): void;
}

export const machinesWithEntranceOf = (): Machine[] => [];
