import { maskCredentials } from '../secrets/secrets.ts';
import type { CallingFrame, DecodedRequest, ResultRows, StatementResult } from './decoded-request.ts';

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
  /** Identifies the connection, which for a SQL server is the session. */
  readonly connection?: number;
  /** Numbers the explicit transactions of the connection. */
  readonly transaction?: number | undefined;
  readonly sentNs: number;
  /** When the server was first seen to wait for a lock on behalf of this statement. */
  readonly lockWaitNs?: number;
  /** The user's own text, which is not escaped. */
  readonly text: string;
  /** Other texts of a file operation, such as the one with the program's own paths. Triggers match these too. */
  readonly spellings?: readonly string[] | undefined;
  /** An HTTP request's text with its compressed or chunked body decoded. Stored schedules depend on `text`. */
  readonly decodedText?: string | undefined;
  /** The exact content of a request. It must not be shown or stored. */
  readonly decoded?: DecodedRequest | undefined;
  /** The outcome that a database has reported. */
  readonly result?: StatementResult | undefined;
  /** The lines of code that issued the step, if they are known. */
  readonly site?: string | undefined;
  /** Empty unless they are certain. */
  readonly frames?: readonly CallingFrame[] | undefined;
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
  /** The rows of that response, in which credentials are not masked. */
  readonly rows?: ResultRows | undefined;
  /** The protocol of a request. */
  readonly protocol?: 'postgres' | 'mysql' | 'redis' | 'http' | 'mqtt';
  /** Set if the receiver read the message or the response in pieces that divide a character of UTF-8. */
  readonly isSplitInCharacter?: boolean;
  /** Set if an experiment has made the request or its response wait. */
  readonly isDelayed?: boolean;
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

const lossNotes: Readonly<Record<string, string>> = {
  request: 'this response never arrived',
  message: 'never arrived',
  file: 'not durable when the power failed',
};

/** Returns a phrase that says what the network or the disk did to a step, if that is worth knowing. */
export function noteOf({ kind, isLost, isSplitInCharacter }: ProgramStep): string | undefined {
  if (isLost) return lossNotes[kind];
  return isSplitInCharacter ? 'arrived in two reads, which divide a UTF-8 character' : undefined;
}
