import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Gate, Gates } from './gates.ts';

const int32 = (value) => Buffer.from(Int32Array.of(value).buffer).reverse().toString('latin1');
const message = (type, body = '') => `${type}${int32(4 + body.length)}${body}`;
const startUp = `${int32(8)}\0\x03\0\0`;
const sslRequest = int32(8) + int32(80_877_103);
const query = (sql) => message('Q', `${sql}\0`);
const parse = (name, sql) => message('P', `${name}\0${sql}\0\0\0`);
const execute = (name, value) =>
  message('B', `\0${name}\0\0\0\0\x01${int32(value.length)}${value}\0\0`) + message('E', '\0\0\0\0\0');
const sync = message('S');
const command = (...words) => `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
const post = (path, body) => `POST ${path} HTTP/1.1\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
const chunkedHead = 'PUT /b HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n';

function connect(reportsAnswers = false, digestsResponses = false) {
  const seen = { events: [], timers: [], received: '', isReset: false };
  const gates = new Gates({ reportsAnswers, digestsResponses, report: (event) => seen.events.push(event) });
  const gate = new Gate(
    gates,
    { from: 'app', to: 'db' },
    {
      isOpen: () => true,
      forward: (bytes) => (seen.received += bytes.toString('latin1')),
      resume() {},
      reset: () => (seen.isReset = true),
      after: (_, work) => seen.timers.push(work),
    },
  );
  const send = (text) => gate.fromClient(Buffer.from(text, 'latin1'));
  const decide = (decision = 'pass') => gates.decide(seen.events.at(-1), decision);
  return { gates, gate, seen, send, decide };
}

const protocols = {
  PostgreSQL: {
    earlier: [sslRequest, startUp, parse('s1', 'SELECT $1') + sync],
    requests: {
      BEGIN: query('BEGIN'),
      'SELECT $1 [7]': execute('s1', '7'),
      'UPDATE t SET a = $1 [x]': parse('', 'UPDATE t SET a = $1') + execute('', 'x') + sync,
      'COPY t FROM STDIN': query('COPY t FROM STDIN') + message('d', query('COMMIT')) + message('c'),
      COMMIT: query('COMMIT'),
    },
  },
  Redis: {
    earlier: [command('PING')],
    requests: { MULTI: command('MULTI'), 'SET a *1\r\n': command('SET', 'a', '*1\r\n'), EXEC: command('EXEC') },
  },
  HTTP: {
    earlier: [post('/', 'x')],
    requests: {
      'POST /a GET / HTTP/1.1': post('/a', 'GET / HTTP/1.1'),
      'PUT /b one': `${chunkedHead}3\r\none\r\n3\r\ntwo\r\n0\r\nTrailer: 1\r\n\r\n`,
      'PUT /c': 'PUT /c HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\nab',
      'GET /d': 'GET /d HTTP/1.1\r\n\r\n',
    },
  },
};

test.each(Object.keys(protocols))('stops exactly before each request of %s, however the bytes are split', (name) => {
  const { earlier, requests } = protocols[name];
  const writes = Object.values(requests);
  const check = (sizes) => {
    const { gates, gate, seen, send, decide } = connect();
    const stops = [];
    const sendInPieces = (text) => {
      for (let at = 0, i = 0; at < text.length; at += sizes[i++ % sizes.length]) {
        send(text.slice(at, at + sizes[i % sizes.length]));
        for (; gate.isWaiting; decide()) stops.push([seen.events.at(-1).text, seen.received]);
      }
    };
    earlier.forEach(sendInPieces);
    void gates.watch();
    sendInPieces(writes.join(''));
    expect(stops).toEqual(Object.keys(requests).map((text, i) => [text, [...earlier, ...writes.slice(0, i)].join('')]));
    expect(seen.received).toBe([...earlier, ...writes].join(''));
  };
  fc.assert(fc.property(fc.array(fc.integer({ min: 1, max: 60 }), { minLength: 1 }), check), {
    examples: [[[1]], [[1000]]],
  });
});

test('forwards any bytes unchanged', () => {
  const valid = Object.values(protocols).flatMap(({ earlier, requests }) => [...earlier, ...Object.values(requests)]);
  const write = fc.oneof(fc.constantFrom(...valid), fc.string({ unit: 'binary-ascii' }));
  fc.assert(
    fc.property(fc.array(write), fc.nat(4), (writes, watchedFrom) => {
      const { gates, gate, seen, send, decide } = connect();
      for (const [i, text] of writes.entries()) {
        if (i === watchedFrom) void gates.watch();
        send(text);
        while (gate.isWaiting) decide();
      }
      gate.flush();
      expect(seen.received).toBe(writes.join(''));
    }),
  );
});

test('does not block a client that waits for the server in the middle of a request', () => {
  const { seen, send } = connect(true);
  send(chunkedHead);
  seen.timers.pop()();
  expect(seen.received).toBe(chunkedHead);
});

test.each([
  [['\x16\x03\x01'], true],
  [[sslRequest, '\x16\x03\x01'], true],
  [['PRI * HTTP/2.0\r\n'], false],
])('reports that it cannot read %j', (writes, isEncrypted) => {
  const { gates, seen, send } = connect();
  writes.forEach(send);
  void gates.watch();
  ['more', 'bytes'].forEach(send);
  expect(seen.events).toEqual([{ type: 'unreadable', from: 'app', to: 'db', isEncrypted }]);
});

test('pairs the answers of a pipeline with its requests', () => {
  const { gate, seen, send, decide } = connect(true);
  send(command('GET', 'a') + command('GET', 'b'));
  decide();
  decide();
  gate.readAnswers(Buffer.from(':1\r\n'));
  expect(seen.events.slice(2)).toEqual([{ type: 'answered', from: 'app', number: 1 }]);
});

test('a dropped request resets its connection', () => {
  const { seen, send, decide } = connect(true);
  send(command('GET', 'a'));
  decide('drop');
  expect(seen).toMatchObject({ received: '', isReset: true });
});

test("reports exact parameters, and PostgreSQL's transaction state unless a response is due", async () => {
  const { gates, gate, seen, send, decide } = connect();
  const respond = (text) => {
    for (const byte of text) gate.fromServer(Buffer.from(byte, 'latin1'));
  };
  const password = 'a, '.repeat(100);
  await gates.watch();
  const exchanges = [
    [sslRequest, 'N'],
    [startUp, message('Z', 'I')],
    [query('BEGIN'), message('D', message('Z', 'E')) + message('Z', 'T')],
    [parse('', 'UPDATE t SET password = $1') + execute('', password), ''],
    [execute('', '\xff') + sync, message('Z', 'E')],
    [query('COMMIT'), ''],
  ];
  for (const [request, response] of exchanges) {
    send(request);
    if (gate.isWaiting) decide();
    respond(response);
  }
  expect(seen.events.map(({ decoded }) => [decoded.state, ...decoded.parameters])).toEqual([
    ['idle'],
    ['open', password],
    [undefined, { sizeBytes: 1, hex: 'ff' }],
    ['failed'],
  ]);
});

test('a response has a digest that does not depend on its pieces, unless another statement was in flight', () => {
  const { gates, gate, send, decide } = connect(false, true);
  const ready = message('Z', 'I');
  const answer = (...pieces) => pieces.map((piece) => gate.fromServer(Buffer.from(piece, 'latin1')));
  const ask = () => {
    send(query('SELECT a FROM t'));
    decide();
  };
  send(startUp);
  answer(ready);
  void gates.watch();
  for (const pieces of [[message('D', 'x') + ready], [...(message('D', 'x') + ready)], [message('D', 'y'), ready]]) {
    ask();
    answer(...pieces);
  }
  ask();
  ask();
  answer(ready, ready);
  const [whole, split, other, ...pipelined] = gates.responseDigests.values();
  expect(split).toBe(whole);
  expect(other).not.toBe(whole);
  expect(pipelined).toEqual([]);
});
