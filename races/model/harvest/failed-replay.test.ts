import { expect, test } from 'vitest';
import { errorIn, quoteReply } from './failed-replay.ts';

const accessLine = '10.0.0.1 - "POST /a HTTP/1.1" 500 Internal Server Error';
const traceback = (error) => ['Traceback (most recent call last):', '  File "a.py", line 1', '    raise Error', error];

test.each([
  [[...traceback('KeyError: 1'), '', ...traceback('Site.DoesNotExist: none')], 'Site.DoesNotExist: none'],
  [['Error: CAMPUS is not set', '    at a (a.js:1:1)', '    at b (b.js:1:1)'], 'Error: CAMPUS is not set'],
  [['Completed 500 Internal Server Error', 'KeyError (key not found):', 'app/a.rb:3'], 'KeyError (key not found):'],
  [['{"level":"error","msg":"no bucket"}'], '{"level":"error","msg":"no bucket"}'],
  [[...traceback(''), 'KeyError: 1'], 'KeyError: 1'],
  [['listening'], undefined],
])('the error in %j is %s', (log, error) => {
  expect(errorIn([...log, accessLine])).toBe(error);
});

test.each([
  [{ 'Content-Type': 'application/json' }, '{"detail":\n"bad hunter2"}', '{"detail": "bad ***"}'],
  [{ 'Content-Type': 'text/html' }, '<html><title>Forbidden</title>settings', 'Forbidden'],
  [{ Location: '/login' }, 'Found', 'Location: /login'],
  [{ 'Content-Type': 'image/png' }, 'PNG', undefined],
])('quotes a reply with %j', (headers, body, quote) => {
  const mask = (text) => text.replace('hunter2', '***');
  expect(quoteReply({ headers: Object.entries(headers), body }, mask)).toBe(quote);
});
