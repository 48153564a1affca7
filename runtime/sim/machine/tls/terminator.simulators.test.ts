import { Duplex } from 'node:stream';
import { connect } from 'node:tls';
import { expect, test } from 'vitest';
import { authorityPem } from './authority.ts';
import { TlsTerminator } from './terminator.ts';

/** Sends a text with OpenSSL, one byte at a time. Resolves with its echo, or with the terminator's problem. */
function echo(options) {
  const terminator = new TlsTerminator('api.example.com');
  return new Promise((resolve, reject) => {
    const socket = new Duplex({
      read() {},
      write(bytes, _, done) {
        const data = Buffer.concat([...bytes].map((byte) => terminator.fromClient(Buffer.of(byte))));
        if (terminator.problem) resolve(terminator.problem);
        const answer = Buffer.concat([terminator.takeOwnRecords(), terminator.toClient(data)]);
        setImmediate(() => socket.push(answer));
        done();
      },
    });
    const client = connect({ socket, servername: 'api.example.com', ca: authorityPem(), ...options });
    client
      .on('error', reject)
      .on('data', (data) => resolve(String(data)))
      .write('hello');
  });
}

test.each(['X25519', 'P-256', 'P-384', 'P-521'])('OpenSSL accepts the handshake with %s', async (ecdhCurve) => {
  expect(await echo({ ecdhCurve })).toBe('hello');
});

test('an older version of TLS is refused by name', async () => {
  expect(await echo({ maxVersion: 'TLSv1.2' })).toContain('does not speak TLS 1.3');
});
