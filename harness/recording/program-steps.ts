import { maskCredentials } from '../secrets/secrets.ts';

/**
 * Something that a program did: a request such as a SQL statement, a one-way message, a file operation, or a log line.
 * Times are nanoseconds since the load began.
 *
 * @internal
 */
export interface ProgramStep {
  readonly kind: 'request' | 'message' | 'file' | 'log' | 'hold';
  /** The verb for the effect of a hold on the request in `text`: `holds`, `releases`, or `discards`. */
  readonly action?: string;
  readonly from: string;
  /** The receiver of a request or a message. */
  readonly to?: string;
  /** Identifies the connection, which for PostgreSQL is the session. */
  readonly connection?: number;
  /** Numbers the explicit transactions of the connection. */
  readonly transaction?: number | undefined;
  readonly sentNs: number;
  /** When the server was first seen to wait for a lock on behalf of this statement. */
  readonly lockWaitNs?: number;
  /** The user's own text, which is not escaped. */
  readonly text: string;
  /** A request's text with its binary, compressed, or chunked data decoded. Stored schedules depend on `text`. */
  readonly decodedText?: string | undefined;
  /** The lines of code that issued the step, if they are known. */
  readonly site?: string | undefined;
  /** Identifies the moment at which the user's line issued the step. It is the same in every replay. */
  readonly issue?: string | undefined;
  /** The history index of the op that the program was serving, if that is known. */
  readonly op?: number | undefined;
  /** The number of the scenario's request that the program was serving. */
  readonly call?: number | undefined;
  /** Set if a library may have sent the request for another caller than the one that `site`, `op`, and `call` name. */
  readonly isGuessed?: boolean | undefined;
  /** The result of a file operation, or the response to a request. Absent if the server never answered. */
  readonly response?: { readonly text: string; readonly sentNs: number };
  /** Set if the message or the response never arrived, or if the write was not durable when the power failed. */
  readonly isLost?: boolean;
}

/** The name of the log that lists the requests between the nodes of a real-time run. */
export const requestLog = 'ftest-proxy';

/** Masks a step's text and puts it on one line. A long text loses its middle, because parameters are at the end. */
export function shortened(text: string, lengthMax: number): string {
  const characters = [...maskCredentials(text).replace(/\s+/g, ' ').trim()];
  if (characters.length > lengthMax)
    characters.splice(Math.ceil(lengthMax / 2), characters.length - lengthMax + 1, '…');
  return characters.join('');
}
