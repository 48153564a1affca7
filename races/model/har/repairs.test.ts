import { expect, test } from 'vitest';
import { setCookiesOf } from './cookies.ts';
import { readHar } from './read-har.ts';
import { entry, form, harText, json, redirect } from './testing/entries.ts';

const safari = 'WebKit Web Inspector';
const read = (entries, creator) => readHar(harText(entries, creator), 'a.har').entries;

test("Safari's joined cookies are split, but not at the comma of a date or a value", () => {
  const headers = { 'set-cookie': 'a=1,x=2; Expires=Wed, 21 Oct 2099 07:28:00 GMT, b=3; Secure, c=4' };
  const [{ response }] = read([entry('POST /login', {}, { headers })], safari);
  expect(Object.fromEntries(setCookiesOf(response))).toEqual({ a: '1,x=2', b: '3', c: '4' });
});

test('a write gets its body back from the end of its redirects, and explains only one such request', () => {
  const landing = entry('GET /c', form('n=1'));
  const entries = read(
    [entry('POST /a', {}, redirect('/b')), entry('GET /b', {}, redirect('c#top')), landing, landing],
    safari,
  );
  expect(entries.map(({ request }) => request.body)).toEqual(['n=1', '', '', '']);
  expect(entries.map(({ followsLostWrite }) => followsLostWrite === true)).toEqual([false, false, false, true]);
});

const ofPage = entry('POST /a', json(1), json({ id: 7 }));
const ofWorker = entry('POST /a', {}, { headers: { 'set-cookie': 'sid=1' } });

test.for([
  ['Playwright', ofPage, { ...ofWorker, _serviceWorkerRef: 'worker@1' }],
  ['Chrome', { ...ofPage, response: { ...ofPage.response, _fetchedViaServiceWorker: true } }, ofWorker],
])('in a file of %s, a request through a service worker counts once', ([, page, worker]) => {
  const merged = { request: { body: '1' }, response: { body: '{"id":7}', headers: [['set-cookie', 'sid=1']] } };
  expect(read([page, page, worker, worker])).toMatchObject([merged, merged]);
  expect(read([worker, page, worker, page])).toMatchObject([merged, merged]);
  const at = (each, minute) => ({ ...each, startedDateTime: `2026-01-01T00:0${minute}:00Z` });
  expect(read([at(page, 1), at(worker, 2)])).toHaveLength(2);
});
