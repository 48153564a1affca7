import { describe, expect, test } from 'vitest';
import { headerOf } from '../../../application/http/http-messages.ts';
import { Gaps } from '../gaps.ts';
import { HarReplay } from './har-replay.ts';
import { readHar } from './read-har.ts';
import { entry, form, harText, json, page, redirect } from './testing/entries.ts';

/** Takes rows of a request line, a request, its recorded reply, and its reply in the replay. */
async function replay(rows, creator?) {
  const har = readHar(
    harText(
      rows.map((row) => entry(...row.slice(0, 3))),
      creator,
    ),
    'a.har',
  );
  const [sent, gaps] = [[], new Gaps()];
  const send = async (request) => {
    const { status = 200, headers = {}, body = '' } = rows[sent.push(request) - 1][3] ?? {};
    return { status, headers: Object.entries(headers), body };
  };
  const target = { originOf: () => 'http://localhost:80', send, stopped: new AbortController().signal };
  const source = { kind: 'har', file: 'a.har', digest: '', origins: { 'https://shop.test': '' } };
  const failure = await new HarReplay(har, source, target).run(gaps);
  return { sent, last: sent.at(-1), gaps: gaps.all, failure };
}

const setting = (cookie) => ({ headers: { 'set-cookie': `${cookie}; Path=/` } });
const sending = (cookie) => ({ headers: { cookie } });
const uuid = (digit) => `${digit.repeat(8)}-0000-4000-8000-000000000000`;

describe('ids', () => {
  test('a short id is replaced only in the fields of its kind', async () => {
    const { last } = await replay([
      ['POST /orders', {}, json({ id: 7, total: 3 }), json({ id: 1, total: 4 })],
      ['POST /categories', {}, redirect('/categories/7'), redirect('/categories/2')],
      ['POST /orders/7/products/7?category=7', json({ orderId: 7, category_ids: ['7'], quantity: 7, total: 3 })],
    ]);
    expect(last.path).toBe('/orders/1/products/7?category=2');
    expect(JSON.parse(last.body)).toEqual({ orderId: 1, category_ids: ['2'], quantity: 7, total: 3 });
  });

  test('a field that does not name a kind gets the id that was created last', async () => {
    const { last } = await replay([
      ['POST /carts', {}, json({ data: { id: 7 } }), json({ data: { id: 1 } })],
      ['POST /pay/7.json', form('parent_id=7&n=7')],
    ]);
    expect(last).toMatchObject({ path: '/pay/1.json', body: 'parent_id=1&n=7' });
  });

  test('ids are not replaced twice, and large numbers keep their digits', async () => {
    const { last } = await replay([
      ['POST /orders', {}, json({ id: 1 }), json({ id: 2 })],
      ['POST /orders', {}, json({ id: 2 }), json({ id: 3 })],
      ['POST /orders/merge', { body: '{"order_ids": [1, 2], "n": 90071992547409931}' }],
    ]);
    expect(last.body).toBe('{"order_ids": [2, 3], "n": 90071992547409931}');
  });

  test('a new row is recognized in a list with another order', async () => {
    const list = (...digits) => json(digits.map((digit) => ({ id: uuid(digit) })));
    const { last } = await replay([
      ['GET /notes', {}, list('1'), list('a')],
      ['GET /notes', {}, list('1', '2'), list('b', 'a')],
      [`DELETE /notes/${uuid('2')}?after=${uuid('1')}`],
    ]);
    expect(last.path).toBe(`/notes/${uuid('b')}?after=${uuid('a')}`);
  });

  test('links and options count, even if the recorded database had more rows', async () => {
    const links = (ids) => ids.map((id) => `<a href="/?action=edit&amp;task_id=${id}">`).join('');
    const options = (id) => `<select name="owner"><option value="${id}">Ann</option></select>`;
    const part = (value) => `--b\r\nContent-Disposition: form-data; name="owner"\r\n\r\n${value}\r\n--b--`;
    const { last } = await replay([
      ['GET /', {}, page(links([40, 41, 42]) + options(9)), page(links([1]) + options(2))],
      ['POST /?task_id=42', { headers: { 'content-type': 'multipart/form-data; boundary=b' }, body: part(9) }],
    ]);
    expect(last).toMatchObject({ path: '/?task_id=1', body: part(2) });
  });
});

describe('credentials', () => {
  test('each user keeps a session of their own', async () => {
    const { sent } = await replay([
      ['POST /login', {}, setting('sid=a'), setting('sid=x')],
      ['POST /login', {}, setting('sid=b'), setting('sid=y')],
      ['GET /', sending('sid=a; theme=dark')],
      ['GET /', sending('sid=b')],
    ]);
    expect(sent.map((each) => headerOf(each, 'cookie'))).toEqual([undefined, undefined, 'sid=x; theme=dark', 'sid=y']);
  });

  test('a new cookie replaces one from before the recording', async () => {
    const { last } = await replay([
      ['GET /', sending('sid=old'), {}, setting('sid=new')],
      ['GET /', sending('sid=old')],
    ]);
    expect(headerOf(last, 'cookie')).toBe('sid=new');
  });

  test('tokens come from JSON, inputs, meta tags, scripts, and cookies', async () => {
    const pageWith = (n) =>
      page(
        `<input name="_token" value="input&#43;token${n}"><meta name="csrf-token" content="meta0token${n}"><script>key = "script0token${n}"</script>`,
        setting(`XSRF-TOKEN=cookie0token${n}%3D`).headers,
      );
    const requestWith = (n) =>
      form(`_token=input%2Btoken${n}&k=script0token${n}`, {
        authorization: `Bearer json0000token${n}`,
        'x-csrf-token': `meta0token${n}`,
        'x-xsrf-token': `cookie0token${n}=`,
      });
    const { last } = await replay([
      ['POST /login', {}, json({ jwt: 'json0000token1' }), json({ jwt: 'json0000token2' })],
      ['GET /', {}, pageWith(1), pageWith(2)],
      ['POST /a', requestWith(1)],
    ]);
    expect({ ...last, headers: Object.fromEntries(last.headers) }).toMatchObject(requestWith(2));
  });

  test('a file without cookies and pages works if it has its log-in', async () => {
    const current = page('<input name="csrf" value="input0token2">', setting('csrftoken=cookie0token2').headers);
    const { last } = await replay([
      ['GET /login', {}, page(''), current],
      ['POST /login', form('csrf=input0token1', { 'x-csrftoken': 'cookie0token1' })],
    ]);
    expect({ ...last, headers: Object.fromEntries(last.headers) }).toMatchObject(
      form('csrf=input0token2', { 'x-csrftoken': 'cookie0token2', Cookie: 'csrftoken=cookie0token2' }),
    );
  });
});

test('nothing in a request names the recorded host, or lets the application use a cache', async () => {
  const origin = 'https://shop.test';
  const headers = { host: 'shop.test', origin, referer: `${origin}/a`, 'if-none-match': '"1"' };
  const { last, gaps } = await replay([[`GET /?next=${encodeURIComponent(origin)}`, { headers }, { status: 304 }]]);
  expect(JSON.stringify(last)).not.toMatch(/shop\.test|if-none-match/);
  expect(headerOf(last, 'referer')).toBe('http://localhost:80/a');
  expect(gaps).toEqual([]);
});

describe('a request that behaves differently', () => {
  const denied = { status: 401 };

  test('is a gap, and a failure only if most writes are', async () => {
    const { gaps, failure } = await replay([
      ['POST /a'],
      ['POST /orders/7', sending('a=1'), redirect('/orders/7'), redirect('/users/sign_in')],
    ]);
    const subjects = ['POST /orders/:id was redirected to /sign_in instead of /orders'];
    expect(gaps).toMatchObject([{ code: 'recorded-status', subjects }, { code: 'lost-write' }]);
    expect(failure).toBeUndefined();
  });

  test.for([
    ['with sensitive data', [['POST /a', {}, {}, denied]]],
    ['sanitizer has replaced authorization', [['POST /a', { headers: { authorization: 'REDACTED' } }, {}, denied]]],
    ['issues the sid', [['POST /a', sending('sid=1'), {}, denied]]],
    ['need that user', [['POST /login', form('password=secret'), {}, denied]]],
    ['lacks the body of POST /a', [['POST /a', { headers: { 'content-length': '9' } }, {}, { status: 400 }]]],
  ])('is explained with %j', async ([mention, rows]) => {
    const { gaps, failure } = await replay(rows, 'WebInspector');
    expect(failure).toContain(mention);
    expect(gaps[0].reason).toContain(mention);
  });
});
