import { expect, test } from 'vitest';
import { matchesRoute } from './routes.ts';

test.each([
  ['POST /webhooks/stripe', 'POST', '/webhooks/stripe/?attempt=2', true],
  ['POST /webhooks/stripe', 'GET', '/webhooks/stripe', false],
  ['POST /webhooks/stripe', 'POST', '/webhooks/stripe/settings', false],
  ['/hooks/*', 'PUT', '/hooks/a/b', true],
  ['/hooks/*', 'POST', '/api/hooks/a', false],
  ['POST /hooks/:id', 'POST', '/hooks/7', true],
  ['POST /hooks/:id', 'POST', '/hooks/7/test', false],
  ['/ipn.php', 'POST', '/ipn-php', false],
  ['/', 'POST', '/', true],
])('%s against %s %s is %s', (pattern, method, path, expected) => {
  expect(matchesRoute(pattern, { role: 'app', port: 80, method, path, headers: [], body: '' })).toBe(expected);
});
