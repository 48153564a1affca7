/** An SMTP server that accepts any credentials, and keeps all mail. */

import PostalMime from 'postal-mime';
import { SMTPServer, type SMTPServerDataStream, type SMTPServerSession } from 'smtp-server';
import { implicitTlsPorts, type StandInState } from '../../../../harness/systems/stand-ins.ts';

const messageBytesMax = 32 * 2 ** 20;

const refusal = (responseCode: number, message: string): Error => Object.assign(new Error(message), { responseCode });

/** The part of smtp-server's connections that STARTTLS uses. */
interface Connection {
  secure: boolean;
  send(code: number, text: string): void;
}

/** The simulated network decrypts what follows, so the server only has to agree. */
function agreeToTls(this: Connection, _command: unknown, done: () => void): void {
  this.secure = true;
  this.send(220, 'Ready to start TLS');
  done();
}

/** It never encrypts, so it needs no certificate. */
class PlainServer extends SMTPServer {
  override updateSecureContext(): void {}
}

export class Inbox {
  readonly #state: StandInState;
  readonly #log: (line: string) => void;

  constructor(state: StandInState, log: (line: string) => void) {
    this.#state = state;
    this.#log = log;
  }

  listen(port: number): void {
    const server = new PlainServer({
      name: this.#state.host,
      size: messageBytesMax,
      logger: false,
      authMethods: ['PLAIN', 'LOGIN', 'CRAM-MD5', 'XOAUTH2'],
      authOptional: true,
      allowInsecureAuth: true,
      disableReverseLookup: true,
      hideSTARTTLS: implicitTlsPorts.includes(port),
      onConnect(_session, done) {
        for (const connection of server.connections) Object.assign(connection, { handler_STARTTLS: agreeToTls });
        done();
      },
      onAuth: ({ username }, _session, done) => done(null, { user: username || 'anonymous' }),
      onData: (stream, session, done) => void this.#receive(stream, session).then(() => done(), done),
    });
    // Faults reset connections.
    server.on('error', () => {}).listen(port);
  }

  async #receive(stream: SMTPServerDataStream, { envelope: { mailFrom, rcptTo } }: SMTPServerSession): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of stream) if (!stream.sizeExceeded) chunks.push(chunk);
    if (stream.sizeExceeded) throw refusal(552, 'The message is too large');
    if (this.#state.refusal !== undefined) throw refusal(451, 'ftest injected a temporary failure');
    const { subject = '', text = '', html = '' } = await PostalMime.parse(Buffer.concat(chunks));
    const to = rcptTo.map(({ address }) => address);
    this.#state.mail.push({ from: mailFrom ? mailFrom.address : '', to, subject, text, html });
    this.#log(`mail to ${to.join(', ')}: ${subject}`);
  }
}
