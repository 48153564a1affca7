/** The decoders of application protocols, which describe requests and responses for traces. */

export interface Exchanges {
  /** Reports a request. */
  request(text: string): void;
  /** Reports the response to the oldest request that has none. It is ignored if there is no such request. */
  respond(text: string): void;
}

/** Consumes one message from the start of the bytes, and returns its length. Returns 0 if it is incomplete. */
export type Consume = (bytes: Buffer) => number;

export interface Decoder {
  readonly fromClient: Consume;
  readonly fromServer: Consume;
}

const valueLengthMax = 200;

/** Shows a value as text, or by its size if it is binary. */
export function valueText(bytes: Buffer): string {
  const text = bytes.toString('utf8', 0, valueLengthMax);
  if (text.includes('\0') || text.slice(0, -1).includes('\ufffd')) return `(${bytes.length} bytes)`;
  return bytes.length > valueLengthMax ? `${text}…` : text;
}

/** Only the first line of each write is read, because Node's HTTP sends a head in one write. */
export const httpDecoder = (exchanges: Exchanges): Decoder => ({
  fromClient(bytes) {
    const [, request] = /^([A-Z]{3,7} \S+) HTTP\/1/.exec(bytes.toString('latin1', 0, 2048)) ?? [];
    if (request !== undefined) exchanges.request(request);
    return bytes.length;
  },
  fromServer(bytes) {
    const [, status] = /^HTTP\/1\.\d ([2-5]\d\d)/.exec(bytes.toString('latin1', 0, 12)) ?? [];
    if (status !== undefined) exchanges.respond(status);
    return bytes.length;
  },
});
