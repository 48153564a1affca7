import { describe, expect, test } from 'vitest';
import { Gate, Gates } from '../../holds/gates.ts';
import { Conversation } from '../conversation.ts';

const bytesOf = (...parts) =>
  Buffer.concat(parts.flat(9).map((part) => Buffer.from(typeof part === 'number' ? [part] : part)));
const int = (value, size) => Buffer.from(BigInt64Array.of(BigInt(value)).buffer, 0, size);
const string = (text) => [text.length, text];

function packet(...parts) {
  const payload = bytesOf(parts);
  const packets = [];
  for (let at = 0; at <= payload.length; at += 0xff_ffff) {
    const part = payload.subarray(at, at + 0xff_ffff);
    packets.push(int(part.length, 3), 0, part);
  }
  return bytesOf(packets);
}

const flags = { ssl: 1 << 11, compress: 1 << 5, deprecateEof: 1 << 24, attributes: 1 << 27 };
const [autocommit, inTransaction, moreResults] = [2, 1, 8];
const types = { tiny: 1, longLong: 8, double: 5, dateTime: 12, string: 253 };

const ok = (status = autocommit, affected = 0, info = '') => packet(0, affected, 0, int(status, 2), 0, 0, info);
const error = (message) => packet(0xff, int(1213, 2), '#40001', message);
const query = (sql) => packet(3, sql);
const column = (name, type = types.string) =>
  packet(['def', 'app', 't', 't', name, name].map(string), 12, int(45, 2), int(9, 4), type, Buffer.alloc(5));

/** Returns the writes of a login. They alternate between the server and the client, as do those of all tests. */
function login(client, { server = client, mariadb = 0 } = {}) {
  const halves = [int(server & 0xffff, 2), 45, int(autocommit, 2), int(server >> 16, 2)];
  return [
    packet(10, '10.11.1\0', int(7, 4), 'scramble', 0, halves, 21, Buffer.alloc(6), int(mariadb, 4)),
    packet(int(client, 4), int(0, 4), 45, Buffer.alloc(19), int(mariadb, 4), 'root\0'),
    // The server asks for another method of authentication. The answer looks like a query.
    packet(0xfe, 'mysql_native_password\0'),
    query('the password'),
    ok(),
  ];
}

function record(writes, pieceBytes = Number.POSITIVE_INFINITY) {
  const steps = [];
  const conversation = new Conversation(writes[0], (_, kind, text) => steps[steps.push({ kind, text }) - 1], true);
  for (const [i, write] of writes.entries()) {
    const bytes = bytesOf(write);
    for (let at = 0; at < bytes.length; at += pieceBytes)
      conversation.sent(i % 2 === 0 ? 'fromServer' : 'fromClient', bytes.subarray(at, at + pieceBytes), 0);
  }
  return steps;
}

const exchangesOf = (steps) => steps.map(({ text, response }) => `${text} => ${response?.text}`);

describe.for([0, flags.deprecateEof])('with the capabilities %i', (capabilities) => {
  const eof = capabilities ? [] : packet(0xfe, 0, 0, int(autocommit, 2));
  const end = (status = autocommit) => packet(0xfe, 0, 0, int(status, 2), capabilities ? [0, 0] : []);
  const prepared = (id, columns, parameters) => [
    packet(0, int(id, 4), int(columns.length, 2), int(parameters, 2), 0, 0, 0),
    [Array(parameters).fill(column('?')), columns].map((list) => (list.length > 0 ? [list, eof] : [])),
  ];
  const execute = (id, ...rest) => packet(0x17, int(id, 4), 0, int(1, 4), rest);

  test.each([1, 7, 1000])('decodes the text protocol from pieces of %i bytes', (pieceBytes) => {
    const writes = [
      ...login(capabilities),
      query('SELECT name, api_key FROM t'),
      [packet(2), column('name'), column('api_key'), eof, packet(string(''), string('x')), packet(251, 251), end()],
      query('UPDATE t SET a = "x"'),
      ok(autocommit, 0, 'Rows matched: 1  Changed: 0  Warnings: 0'),
      query('CALL p()'),
      [packet(1), column('a'), eof, end(autocommit | moreResults), ok()],
      query('SELECT a FROM t'),
      [packet(1), column('a'), eof, packet(string('1')), error('Query execution was interrupted')],
      query("LOAD DATA LOCAL INFILE 'f' INTO TABLE t"),
      packet(0xfb, 'f'),
      [query('a line of the file'), packet()],
      [ok(), error('Connection was killed')],
    ];
    expect(exchangesOf(record(writes, pieceBytes))).toEqual([
      'SELECT name, api_key FROM t => (name=, ***) (NULL, NULL)',
      "UPDATE t SET a = 'x' => UPDATE 1, 0 changed",
      'CALL p() => no rows; ok',
      'SELECT a FROM t => error: Query execution was interrupted',
      "LOAD DATA LOCAL INFILE 'f' INTO TABLE t => ok",
      'error: Connection was killed => undefined',
    ]);
  });

  test('decodes prepared statements, whose types are sent only once', () => {
    const columns = [column('n', types.longLong), column('at', types.dateTime), column('none')];
    const row = packet(0, 1 << 4, int(-(2n ** 60n), 8), 7, int(2026, 2), 1, 2, 3, 4, 5);
    const writes = [
      ...login(capabilities),
      packet(0x16, 'SELECT * FROM t WHERE a = ? AND `password` = ? AND b = ?'),
      prepared(9, columns, 3),
      execute(9, 0b100, 1, [types.tiny, 0x80, types.string, 0, types.string, 0], 255, string('x')),
      [packet(3), columns, eof, row, end()],
      [packet(0x18, int(9, 4), int(2, 2), 'long'), execute(9, 0, 0, 1, string('x'))],
      [packet(3), columns, eof, end()],
      [packet(0x19, int(9, 4)), packet(0x16, 'SELEC')],
      error('syntax'),
    ];
    const sql = 'SELECT * FROM t WHERE a = $1 AND `password` = $2 AND b = $3';
    expect(exchangesOf(record(writes))).toEqual([
      `${sql} [255, ***, NULL] => (n=-1152921504606846976, at=2026-01-02 03:04:05, none=NULL)`,
      `${sql} [1, ***, long] => no rows`,
      'error: syntax, while preparing SELEC => undefined',
    ]);
  });

  test("follows MariaDB's pipelined execution, and its cached columns", () => {
    const writes = [
      ...login(capabilities, { mariadb: 1 << 4 }),
      [packet(0x16, 'SELECT ? AS a'), execute(-1, 0, 1, types.tiny, 0, 5)],
      [prepared(4, [column('a', types.tiny)], 1), packet(1, 0), eof, packet(0, 0, 5), end()],
    ];
    expect(exchangesOf(record(writes))).toEqual(['SELECT $1 AS a [5] => (a=5)']);
  });

  test('joins the packets of long payloads', () => {
    const long = Buffer.alloc(0xff_ffff + 10, 'a');
    const writes = [
      ...login(capabilities),
      query(bytesOf("SELECT '", long.subarray(20), "' AS long1")),
      [packet(1), column('a'), eof, packet(0xfe, int(long.length, 8), long), end()],
      query('COMMIT'),
      ok(),
    ];
    const [first, second] = record(writes, 65_536);
    expect([first.rows.count, second.text, second.response.text]).toEqual([1, 'COMMIT', 'COMMIT']);
  });
});

test('reads query attributes only if the server has them too', () => {
  const withAttribute = packet(3, 1, 1, 0, 1, types.string, 0, string('name'), string('value'), 'DO 1');
  expect(record([...login(flags.attributes), withAttribute])[0].text).toBe('DO 1');
  expect(record([...login(flags.attributes, { server: 0 }), query('DO 1')])[0].text).toBe('DO 1');
});

test('numbers transactions, which a deadlock ends, and which need no BEGIN without autocommit', () => {
  const exchanges = [
    ['BEGIN', ok(autocommit | inTransaction)],
    ['DELETE FROM t', error('Deadlock found when trying to get lock')],
    ['DELETE FROM t', ok()],
    ['SET autocommit = 0', ok(0)],
    ['DELETE FROM t', ok(inTransaction)],
    ['COMMIT', ok(0)],
    ['DELETE FROM t', []],
  ];
  const steps = record([...login(0), ...exchanges.flatMap(([sql, response]) => [query(sql), response])]);
  expect(steps.map(({ transaction }) => transaction)).toEqual([1, 1, undefined, 2, 2, 2, 3]);
});

test.each([
  [0, { type: 'request', text: 'DO 1' }],
  [flags.compress, { type: 'unreadable', isEncrypted: false }],
  [flags.ssl, { type: 'unreadable', isEncrypted: true }],
])('a gate lets the login pass, and then reports what follows with the capabilities %i', (capabilities, event) => {
  const [events, forwarded] = [[], []];
  const gates = new Gates({ reportsAnswers: true, report: (each) => events.push(each) });
  const gate = new Gate(gates, { from: 'app', to: 'db' }, { forward: (bytes) => forwarded.push(bytes) });
  const writes =
    capabilities === flags.ssl
      ? [...login(capabilities).slice(0, 2), [], [0x16, 3, 1]]
      : [...login(capabilities), query('DO 1')];
  for (const [i, write] of writes.entries()) gate[i % 2 === 0 ? 'fromServer' : 'fromClient'](bytesOf(write));
  expect(events).toMatchObject([event]);
  expect(bytesOf(forwarded).includes('DO 1')).toBe(capabilities === flags.compress);
});
