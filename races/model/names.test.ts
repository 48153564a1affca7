import { expect, test } from 'vitest';
import { hasName, withoutRowNames } from './names.ts';

test.each([
  ['POST /<project>/members/<action>', ['lions', 'members'], 'POST /:name/members/add'],
  ['POST /<project>/members/add', [], 'POST /lions/members/add'],
  ['POST /lions/members/add', ['lions'], 'POST /lions/members/add'],
])('a request of %s that searches for %j is named %s', (route, searched, name) => {
  expect(withoutRowNames('POST /lions/members/add', route, searched)).toBe(name);
  expect(hasName({ method: 'POST', path: '/lions/members/add', headers: [], body: '' }, name)).toBe(true);
});
