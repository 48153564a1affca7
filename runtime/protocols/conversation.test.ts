import { brotliCompressSync, gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { registerSecret } from '../../harness/secrets/secrets.ts';
import { Conversation } from './conversation.ts';

/** Records alternating writes of a client and a server, each in pieces of a size, and returns the steps. */
function record(writes, pieceBytes, { isLastRead = true, nsPerWrite = 0 } = {}) {
  const steps = [];
  const add = (_, kind, text) => steps[steps.push({ kind, text }) - 1];
  const conversation = new Conversation(Buffer.from(writes[0], 'latin1'), add);
  for (const [i, write] of writes.entries()) {
    const [bytes, side] = [Buffer.from(write, 'latin1'), i % 2 === 0 ? 'fromClient' : 'fromServer'];
    for (let at = 0; at < bytes.length; at += pieceBytes)
      conversation.sent(side, bytes.subarray(at, at + pieceBytes), i * nsPerWrite);
    if (isLastRead || i < writes.length - 1) conversation.wasRead(side, bytes.length);
  }
  return steps;
}

const exchangesOf = (steps) => steps.map(({ text, response }) => `${text} => ${response?.text}`);

const int32 = (value) => Buffer.from(Int32Array.of(value).buffer).reverse().toString('latin1');
const message = (type, body = '') => `${type}${int32(4 + body.length)}${body}`;
const values = (...all) =>
  `\0${String.fromCharCode(all.length)}${all.map((each) => (each === null ? int32(-1) : int32(each.length) + each)).join('')}`;
const execute = (sql, ...parameters) =>
  message('P', `\0${sql}\0\0\0`) + message('B', `\0\0\0\0${values(...parameters)}\0\0`) + message('E', '\0\0\0\0\0');
const [startUp, ready, sync] = [`${int32(8)}\0\x03\0\0`, message('Z', 'I'), message('S')];

test.each([1, 7, 1000])('decodes statements of PostgreSQL from pieces of %i bytes', (pieceBytes) => {
  const writes = [
    ...[startUp, ready],
    message('Q', 'BEGIN; SELECT 1\0'),
    message('C', 'BEGIN\0') + message('D', values('1')) + message('C', 'SELECT 1\0') + ready,
    execute('UPDATE t SET a = $1, b = $2', 'x', null) + execute('SELECT $1', '\0\x01') + sync,
    message('E', 'SERROR\0Mdeadlock detected\0\0') + ready,
    execute('COMMIT') + sync,
  ];
  expect(exchangesOf(record(writes, pieceBytes))).toEqual([
    'BEGIN; SELECT 1 => BEGIN; (1)',
    'UPDATE t SET a = $1, b = $2 [x, NULL] => error: deadlock detected',
    'SELECT $1 [(2 bytes)] => skipped after an error',
    'COMMIT => undefined',
  ]);
});

test('shows the error of a statement that fails when the sync commits it', () => {
  const failure = message('C', 'INSERT 0 1\0') + message('E', 'SERROR\0Mduplicate key\0\0') + ready;
  expect(exchangesOf(record([startUp, ready, execute('INSERT') + sync, failure], 1000))).toEqual([
    'INSERT => INSERT 0 1; error: duplicate key',
  ]);
});

test('masks the parameters, literals, and results of columns that hold credentials', () => {
  const columns = `\0\x02${['name', 'api_key'].map((name) => name + '\0'.repeat(19)).join('')}`;
  const writes = [
    ...[startUp, ready],
    execute(`INSERT INTO u (name, "passwordHash") VALUES (f(1, $1), $2), ('b,', 'x')`, 'a', 'x') + sync,
    message('T', columns) + message('D', values('a', 'x')) + message('C', 'INSERT 0 2\0') + ready,
    execute('UPDATE u SET password = $2 WHERE name = $1', 'a', 'x'),
  ];
  expect(exchangesOf(record(writes, 1000))).toEqual([
    `INSERT INTO u (name, "passwordHash") VALUES (f(1, $1), $2), ('b,', ***) [a, ***] => (name=a, ***)`,
    'UPDATE u SET password = $2 WHERE name = $1 [a, ***] => undefined',
  ]);
});

const prepare = (name, sql) => message('P', `${name}\0${sql}\0\0\0`) + message('D', `S${name}\0`);
const description = (name, type) =>
  message('1') +
  message('t', `\0\x01${int32(type)}`) +
  message('T', `\0\x01${name}${'\0'.repeat(7)}${int32(type)}${'\0'.repeat(8)}`);

test('decodes binary values by the descriptions of pipelined statements, and keeps the text that holds match', () => {
  const bind = message('B', `\0a\0\0\x01\0\x01${values('ihce')}\0\x01\0\x01`);
  const writes = [
    ...[startUp, ready, prepare('a', 'SELECT -$1') + prepare('b', 'SELECT $1') + sync],
    description('n', 23) + description('other', 25) + ready,
    bind + message('E', '\0\0\0\0\0') + sync,
    message('D', values(int32(-7))) + message('D', values(int32(8))) + message('C', 'SELECT 2\0') + ready,
  ];
  expect(record(writes, 1000)).toMatchObject([
    { text: 'SELECT -$1 [ihce]', decoded: { parameters: ['1768448869'] }, response: { text: '(n=-7) (8)' } },
  ]);
});

test('shows an error at Parse, a notification, and an error of an idle session as messages', () => {
  const writes = [
    ...[int32(8) + int32(80_877_104), 'N', startUp, ready],
    prepare('a', 'SELECT $1') + prepare('b', 'SELECT x') + sync,
    description('n', 23) + message('E', 'Mno column x\0\0') + ready,
    '',
    message('A', `${int32(1)}jobs\0new\0`) + message('E', 'Mterminating\0\0'),
  ];
  expect(record(writes, 1000).map(({ kind, text }) => `${kind} ${text}`)).toEqual([
    'message error: no column x, while preparing SELECT x',
    'message notification on jobs new',
    'message error: terminating',
  ]);
});

test('decodes binary integers by the types that the client states', () => {
  const parse = message('P', `\0SELECT $1\0\0\x01${int32(21)}`);
  const bind = message('B', `\0\0\0\x01\0\x01${values('\0Z')}\0\0`);
  const writes = [startUp, ready, parse + bind + message('E', '\0\0\0\0\0') + sync, message('C', 'SELECT 0\0') + ready];
  expect(exchangesOf(record(writes, 1000))).toEqual(['SELECT $1 [90] => no rows']);
});

test('joins an HTTP head with a body that is written later', () => {
  const head = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n';
  const post = 'POST /a HTTP/1.1\r\nIdempotency-Key: k\r\nContent-Length: 30\r\n\r\n';
  const writes = ['HEAD / HTTP/1.1\r\n\r\n', head, post + 'x'.repeat(30), `${head}ok`];
  expect(exchangesOf(record(writes, 19))).toEqual([
    'HEAD / => 200',
    `POST /a [Idempotency-Key: k] ${'x'.repeat(30)} => 200 ok`,
  ]);
});

test('separates pipelined HTTP requests and responses that have no body', () => {
  const requests = 'GET /a HTTP/1.1\r\n\r\nGET /b HTTP/1.1\r\nCookie: c\r\n\r\n';
  const responses = 'HTTP/1.1 204 No Content\r\n\r\nHTTP/1.1 404 Not Found\r\n\r\n';
  expect(exchangesOf(record([requests, responses], 1000))).toEqual(['GET /a => 204', 'GET /b => 404']);
});

const command = (...words) => `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;

test.each([1, 1000])('decodes pipelined commands of Redis from pieces of %i bytes, without passwords', (pieceBytes) => {
  const requests = [command('AUTH', 'hunter2'), command('MGET', 'a', 'b'), command('INCR', 'a')];
  const writes = [requests.join(''), '+OK\r\n*2\r\n$4\r\nx\r\ny\r\n$-1\r\n-ERR not a number\r\n'];
  expect(exchangesOf(record(writes, pieceBytes))).toEqual([
    'AUTH => OK',
    'MGET a b => x\r\ny nil',
    'INCR a => error: ERR not a number',
  ]);
});

test('shows the writes that a Redis replica receives as messages, and not as responses', () => {
  const writes = [
    command('PSYNC', '?', '-1'),
    '$EOF:ab\r\n',
    command('REPLCONF', 'ACK', '0'),
    command('SET', 'a', '1'),
  ];
  expect(record(writes, 1000)).toMatchObject([{ kind: 'message' }, { kind: 'message', text: 'SET\r\na\r\n1\r\n' }]);
});

test.each([1, 1000])('decodes packets of MQTT from pieces of %i bytes, without passwords', (pieceBytes) => {
  const writes = ['\x10\x10\0\x04MQTT\x04hunter234', '\x20\x02\0\0', '\x34\x07\0\x01q\0\x09hi', '\x50\x02\0\x09'];
  const texts = record(writes, pieceBytes).map(({ text }) => text);
  expect(texts).toEqual(['CONNECT', 'CONNACK', 'PUBLISH id 9 with QoS 2 to q: hi', 'PUBREC id 9']);
});

test('shows the words in the messages of an unknown protocol', () => {
  expect(record(['\0\x01seat\x02\x03taken'], 1000)).toMatchObject([{ kind: 'message', text: '(13 bytes) seat taken' }]);
});

test('shows HTTP bodies without headers, and marks a response that never arrived', () => {
  const writes = [
    'POST /charge HTTP/1.1\r\nCookie: a\r\nContent-Length: 11\r\n\r\n{"cents":5}',
    'HTTP/1.1 201 Created\r\n\r\n2\r\nok\r\n0\r\n\r\n',
  ];
  const steps = record(writes, 1000, { isLastRead: false });
  expect(steps).toMatchObject([{ text: 'POST /charge {"cents":5}', response: { text: '201 ok' }, isLost: true }]);
  expect(record(writes, 1000)[0].isLost).toBe(false);
});

test('masks a secret that the limit on length would cut', () => {
  registerSecret('correct-horse-battery');
  const [{ text }] = record([command('SET', `${'x'.repeat(190)}correct-horse-battery`)], 1000);
  expect(text).not.toContain('correct');
});

const chunk = (data) => `${data.length.toString(16)}\r\n${data}\r\n`;
const chunked = 'Transfer-Encoding: chunked\r\n\r\n';

test.each([
  ['gzip', gzipSync],
  ['br', brotliCompressSync],
])('decompresses bodies with %s', (encoding, compress) => {
  const body = compress(`a=1&password=hush&b=${'2'.repeat(40)}`).toString('latin1');
  const header = `Content-Encoding: ${encoding}\r\n`;
  const writes = [
    `POST / HTTP/1.1\r\n${header}Content-Length: ${body.length}\r\n\r\n${body}`,
    `HTTP/1.1 200 OK\r\n${header}${chunked}${chunk(body.slice(0, 10))}${chunk(body.slice(10))}0\r\nTrailer: 1\r\n\r\n`,
  ];
  const plain = `a=1&password=***&b=${'2'.repeat(40)}`;
  expect(record(writes, 19)).toMatchObject([
    { text: `POST / (${body.length} bytes)`, decodedText: `POST / ${plain}`, response: { text: `200 ${plain}` } },
  ]);
});

test('joins chunks, unless they are sent later', () => {
  const get = 'GET / HTTP/1.1\r\n\r\n';
  const writes = [
    get,
    `HTTP/1.1 200 OK\r\n${chunked}${chunk('a')}`,
    '',
    chunk('b') + chunk(''),
    get,
    'HTTP/1.1 204\r\n\r\n',
  ];
  expect(exchangesOf(record(writes, 1000))).toEqual(['GET / => 200 ab', 'GET / => 204']);
  expect(exchangesOf(record(writes, 1000, { nsPerWrite: 1e9 }))).toEqual([
    'GET / => 200 a',
    'b => undefined',
    'GET / => 204',
  ]);
});

test.each(['*', '>'])('shows the commands of a subscriber whose messages have the type %s', (type) => {
  const confirm = (verb, channel, count) => `${type}3${command(verb, channel).slice(2)}:${count}\r\n`;
  const writes = [
    command('SUBSCRIBE', 'a', 'b') + command('PING'),
    `${confirm('subscribe', 'a', 1)}${confirm('subscribe', 'b', 2)}${type}${command('message', 'a', 'hi').slice(1)}+PONG\r\n`,
    command('UNSUBSCRIBE') + command('SUBSCRIBE', 'c') + command('SMEMBERS', 's'),
    `${confirm('unsubscribe', 'a', 1)}${confirm('unsubscribe', 'b', 0)}-NOPERM\r\n${command('message', 'x')}`,
  ];
  expect(exchangesOf(record(writes, 3))).toEqual([
    'PING => PONG',
    'message a hi => undefined',
    'SMEMBERS s => message x',
    'error: NOPERM => undefined',
  ]);
});

test('pairs the replies of Redis despite skipped ones and attributes', () => {
  const commands = [
    'CLIENT REPLY SKIP',
    'SET k 7',
    'INCR k',
    'CLIENT REPLY OFF',
    'DEL a',
    'DEL b',
    'CLIENT REPLY ON',
    'MGET k',
  ];
  const attribute = '|1\r\n+ttl\r\n:3\r\n';
  const writes = [
    commands.map((each) => command(...each.split(' '))).join(''),
    `${attribute}:8\r\n+OK\r\n*1\r\n${attribute}:8\r\n`,
  ];
  const answered = exchangesOf(record(writes, 1)).filter((line) => !line.endsWith('(no reply was requested)'));
  expect(answered).toEqual(['INCR k => 8', 'CLIENT REPLY ON => OK', 'MGET k => 8']);
});

test('reports the outcomes of PostgreSQL by their codes, in any language', () => {
  const writes = [
    ...[startUp, ready],
    ...[message('Q', 'UPDATE t SET a = 1\0'), message('C', 'UPDATE 2\0') + message('Z', 'T')],
    ...[execute('INSERT') + sync, message('E', 'SFEHLER\0C23505\0Mdoppelter Wert\0\0') + message('Z', 'E')],
    ...[message('Q', 'COMMIT\0'), message('C', 'ROLLBACK\0') + ready],
  ];
  expect(record(writes, 7).map(({ decoded, result }) => [decoded.state, result])).toEqual([
    ['idle', { affectedRows: 2 }],
    ['open', { error: { code: '23505', kind: 'duplicate' } }],
    ['failed', { isRolledBack: true }],
  ]);
});
