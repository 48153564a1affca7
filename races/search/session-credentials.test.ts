import { expect, test } from 'vitest';
import { withCredentials } from './session-credentials.ts';

test('a cookie that a reply only renews is not a new credential', () => {
  const id = 'f3a9c1d27be84065';
  const requestWith = (...headers) => ({ request: { headers }, values: { 'reply cookie visit': id }, statements: [] });
  const requests = withCredentials([requestWith(), requestWith(['Cookie', `visit=${id}`])]);
  expect(requests.map(({ credentials }) => credentials.length)).toEqual([1, 0]);
});
