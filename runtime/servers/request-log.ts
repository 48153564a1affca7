/** Describes the requests and statements that pass through a proxy, each in one line with its response. */
import type { Socket } from 'node:net';
import { registerCredentialsOf } from '../../application/credentials/credential-finder.ts';
import { shownTextOf } from '../../application/statements/shown-text.ts';
import { shortened } from '../../harness/recording/program-steps.ts';
import { plural } from '../../history/display.ts';
import { Conversation, type OpenStep, type Side } from '../protocols/conversation.ts';

/** A proxy stops decoding after this many requests, which bounds its cost and the size of the log. */
const requestsMax = 100_000;
/** A connection that has only repeated its recent requests this many times is polling, and further repeats are counted. */
const loopLengthMax = 6;
const slowMs = 100;

export class RequestLog {
  readonly #write: (link: string, line: string) => void;
  readonly #onCredentials: (values: readonly string[]) => void;
  #connections = 0;
  #requests = 0;

  /** @param onCredentials Gets the values that a line masks, so that another process can mask them too. */
  constructor(write: (link: string, line: string) => void, onCredentials = (_: readonly string[]): void => {}) {
    this.#onCredentials = onCredentials;
    this.#write = write;
  }

  /** @param isBroken Whether a fault keeps the proxy from forwarding responses on this connection. */
  watch(link: string, caller: Socket, callee: Socket, isBroken: () => boolean): void {
    const number = ++this.#connections;
    const write = withoutPolling((line) => this.#write(link, `#${number}: ${line}`));
    const pending: OpenStep[] = [];
    let conversation: Conversation | undefined;
    const report = (step: OpenStep): void => {
      const { sentNs, response } = step;
      const credentials = registerCredentialsOf([step]);
      if (credentials.length > 0) this.#onCredentials(credentials);
      const tookMs = Math.round(performance.now() - sentNs / 1e6);
      const result = response ? shortened(response.text, 80) : 'no response';
      const loss = isBroken() ? ` ✗ ftest ${response ? 'dropped this response' : 'broke the connection'}` : '';
      write(`${shortened(shownTextOf(step), 220)} → ${result}${tookMs < slowMs ? '' : `, after ${tookMs} ms`}${loss}`);
      if (++this.#requests === requestsMax) write(`this proxy logs nothing after ${plural(requestsMax, 'request')}`);
    };
    const decode = (side: Side) => (bytes: Buffer) => {
      if (this.#requests >= requestsMax) return;
      conversation ??= new Conversation(bytes, (_, kind, text) => {
        const step = { kind, from: link, text, sentNs: 1e6 * performance.now() };
        // The messages of an unknown protocol could reveal a login.
        if (kind === 'request') pending.push(step);
        return step;
      });
      conversation.sent(side, bytes, 0);
      conversation.wasRead(side, bytes.length);
      while (pending[0]?.response !== undefined) report(pending.shift()!);
    };
    caller.on('data', decode('fromClient'));
    callee.on('data', decode('fromServer')).on('close', () => {
      if (this.#requests < requestsMax) pending.splice(0).forEach(report);
    });
  }
}

function withoutPolling(write: (line: string) => void): (line: string) => void {
  let recent: readonly string[] = [];
  let repeats = 0;
  return (line) => {
    const isRepeat = recent.includes(line);
    if (!isRepeat && repeats > loopLengthMax) {
      if (repeats > loopLengthMax + 1) write(`(${plural(repeats - loopLengthMax - 1, 'repeated request')} omitted)`);
      // The last repeat often belongs to the new work, as a BEGIN does.
      write(`(earlier) ${recent.at(-1)}`);
    }
    repeats = isRepeat ? repeats + 1 : 0;
    recent = [...recent.slice(1 - loopLengthMax), line];
    if (repeats <= loopLengthMax) write(repeats < loopLengthMax ? line : `${line} (further repeats are omitted)`);
  };
}
