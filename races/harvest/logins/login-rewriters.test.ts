import { expect, test } from 'vitest';
import { chooseLogin } from './login-choice.ts';
import { loginRewriters } from './login-rewriters.ts';
import { cachingMethod, encodeLogin, nativeMethod, packetOf, proofOf, readLogin } from './mysql-handshake.ts';

const accounts = { users: ['root', 'reporter'], databases: ['app', 'archive'] };
const ofTarget = { user: 'root', database: 'app' };
const setting = { url: 'mysql://root:root@db/app', choose: (named) => chooseLogin(named, ofTarget, accounts, false) };

test("keeps the names that exist, except a database at an address that is not the target's", () => {
  const named = { user: 'reporter', database: 'archive' };
  expect(chooseLogin(named, ofTarget, accounts, false)).toEqual(named);
  expect(chooseLogin(named, ofTarget, accounts, true)).toEqual({ user: 'reporter', database: 'app' });
  expect(chooseLogin({ user: 'ann', database: 'shop' }, ofTarget, accounts, false)).toEqual(ofTarget);
});

test("rewrites only the login among a Redis client's first commands", () => {
  const rewrite = (text) => String(loginRewriters.redis(setting).fromClient(Buffer.from(text)));
  const ping = '*1\r\n$4\r\nPING\r\n';
  expect(rewrite(`*2\r\n$4\r\nauth\r\n$2\r\npw\r\n${ping}`)).toBe(
    `*3\r\n$4\r\nauth\r\n$7\r\ndefault\r\n$3\r\nany\r\n${ping}`,
  );
  for (const text of [ping, '*2\r\n$4\r\nAUTH\r\n$2\r\np', 'PING\r\n']) expect(rewrite(text)).toBe(text);
});

const nonce = Buffer.from('abcdefghijklmnopqrst');

function greeted() {
  const rewriter = loginRewriters.mysql(setting);
  const fields = ['\n8.4.0\0', 'id..', nonce.subarray(0, 8), Buffer.alloc(19), nonce.subarray(8), '\0'];
  rewriter.fromServer(packetOf(0, Buffer.concat(fields.map((field) => Buffer.from(field)))));
  return rewriter;
}

function loginOf(user, password, database) {
  const proof = proofOf({ method: nativeMethod, nonce }, password);
  return encodeLogin({ user, database, method: nativeMethod, proof, fixed: Buffer.alloc(32), attributes: Buffer.of() });
}

test('leaves a login to MySQL alone if it can succeed', () => {
  for (const login of [loginOf('root', 'root', 'app'), loginOf('reporter', 'own', 'archive')])
    expect(greeted().fromClient(login)).toBe(login);
});

test("answers MySQL's challenges as the superuser, even after a change of the method", () => {
  const rewriter = greeted();
  const sent = rewriter.fromClient(loginOf('ann', 'secret', 'shop'));
  expect(readLogin(sent.subarray(4))).toEqual(readLogin(loginOf('root', 'root', 'app').subarray(4)));
  rewriter.fromServer(packetOf(2, Buffer.from(`\xfe${cachingMethod}\0${nonce}\0`, 'latin1')));
  const proof = proofOf({ method: cachingMethod, nonce }, 'root');
  expect(rewriter.fromClient(packetOf(3, Buffer.alloc(32)))).toEqual(packetOf(3, proof));
  rewriter.fromServer(packetOf(4, Buffer.of(1, 3)));
  expect(rewriter.isDone).toBe(true);
});
