import { describe, expect, test } from 'vitest';
import { readHar } from './read-har.ts';
import { originsOf, select } from './selection.ts';
import { entry, harText, json, page } from './testing/entries.ts';
import { formatEntry, formatHar } from './write-har.ts';

const entriesOf = (entries, creator?) => readHar(harText(entries, creator), 'a.har').entries;

const posted = (postData, creator?) =>
  entriesOf([{ request: { method: 'POST', url: 'https://shop.test/', postData } }], creator)[0].request;

describe('reading', () => {
  test('drops pseudo-headers, and splits the headers that a browser has joined', () => {
    const [{ request, response }] = entriesOf([
      entry(
        'GET /',
        { headers: { ':authority': 'shop.test', accept: '*/*' } },
        { headers: { 'set-cookie': 'a=1\nb=2' } },
      ),
    ]);
    expect(request.headers).toEqual([['accept', '*/*']]);
    expect(response.headers.map(([, value]) => value)).toEqual(['a=1', 'b=2']);
  });

  test('takes cookies and redirects from their own fields if the headers lack them', () => {
    const cookies = [{ name: 'sid', value: '1' }];
    const [{ request, response }] = entriesOf([
      { request: { method: 'GET', url: 'https://shop.test/', cookies }, response: { cookies, redirectURL: '/a' } },
    ]);
    expect(Object.fromEntries(request.headers)).toEqual({ cookie: 'sid=1' });
    expect(Object.fromEntries(response.headers)).toEqual({ 'set-cookie': 'sid=1', location: '/a' });
  });

  test('restores a body from text, Base64, or parameters', () => {
    const mimeType = 'application/x-www-form-urlencoded';
    expect(posted({ text: 'é' }).body).toBe('\xc3\xa9');
    expect(posted({ text: '/wA=', encoding: 'base64' }).body).toBe('\xff\x00');
    expect(posted({ mimeType, params: [{ name: 'a', value: 'b&c' }] }).body).toBe('a=b%26c');
    expect(posted({ mimeType, params: [{ name: 'a', value: 'b%26c' }] }, 'WebInspector').body).toBe('a=b%26c');
  });

  test('restores a multipart form from its parameters', async () => {
    const params = [
      { name: 'title', value: 'é' },
      { name: 'file', value: 'text', fileName: 'a.txt', contentType: 'text/plain' },
    ];
    const { headers, body } = posted({ mimeType: 'multipart/form-data', params });
    const parts = await new Response(Buffer.from(body, 'latin1'), { headers }).formData();
    expect([parts.get('title'), parts.get('file').name]).toEqual(['é', 'a.txt']);
  });

  test('restores what ftest has written', () => {
    const message = { headers: [['content-type', 'application/octet-stream']], body: '\xff\x00' };
    const [request, response] = [
      { ...message, role: 'api', method: 'PUT' },
      { ...message, status: 201 },
    ];
    const line = formatEntry({
      url: new URL('http://localhost/a'),
      request,
      response,
      startedAt: '',
      durationMs: 1,
    });
    expect(readHar(formatHar([line], '1'), 'a.har').entries).toMatchObject([
      { role: 'api', request: message, response },
    ]);
  });

  test.for([
    ['', 'is empty'],
    ['<html>', 'does not start with {'],
    ['{"log":{"entries":[{"request":"secret', 'incomplete'],
    ['{"log":\n{"a":"secret",}}', 'line 2'],
    ['{"info":{},"item":[]}', 'Postman'],
    ['[]', 'log.entries'],
    ['{"log":{"entries":[{"request":{"method":"GET"}}]}}', 'log.entries[0].request.url is missing'],
    [harText([{ request: { method: 'PUT', url: 'http://a/', postData: { _file: 'a' } } }]), 'not beside'],
  ])('refuses %j', ([text, mention]) => {
    expect(() => readHar(text, 'a.har')).toThrow(mention);
    expect(() => readHar(text, 'a.har')).not.toThrow('secret');
  });
});

describe('the selection', () => {
  const entries = entriesOf([
    entry('GET /', {}, page('')),
    entry('GET https://api.shop.test/logo', {}, { headers: { 'content-type': 'image/png' } }),
    entry('GET https://api.shop.test/app.js', {}, { status: 304 }),
    entry('GET https://api.shop.test/files/a.png', {}, json({})),
    entry('GET https://api.shop.test/cancelled', {}, { status: 0 }),
    entry('GET wss://api.shop.test/live', {}, { status: 101 }),
    entry('OPTIONS https://api.shop.test/orders'),
    entry('POST https://api.shop.test/orders'),
    entry('POST https://analytics.test/collect'),
    entry('POST https://analytics.test/collect'),
  ]);

  test('keeps only the requests that the application has answered', () => {
    const selection = select(entries, originsOf(entries, 'a.har'));
    expect(selection.entries.map(({ url }) => url.pathname)).toEqual(['/files/a.png', '/orders']);
    expect(selection).toMatchObject({ streams: [{ method: 'GET' }], otherOrigins: ['https://analytics.test'] });
  });

  test('takes the origins and roles that the user names', () => {
    expect(originsOf(entries, 'a.har', ['shop.test', 'api=https://api.shop.test/'])).toEqual({
      'https://shop.test': '',
      'https://api.shop.test': 'api',
    });
    expect(() => originsOf(entries, 'a.har', ['other.test'])).toThrow('https://shop.test');
  });

  test('refuses a recording without requests', () => {
    expect(() => originsOf([], 'a.har')).toThrow('no requests');
  });
});
