import { expect, test } from 'vitest';
import { framesFromTags, notableFrames } from './calling-frames.ts';

test.each([
  ["SELECT 1 /*controller='shop.views.pay',route='%%5Epay%%24'*/", [{ name: 'shop.views.pay' }]],
  ["SELECT $1 /*file='src%2Fpay.go%3A41',route='%2Fpay'*/ [7]", [{ location: 'src/pay.go:41', name: '/pay' }]],
  [
    "/*controller:orders,action:pay,line:app/order.rb:3:in `pay'*/ SELECT 1",
    [{ location: 'app/order.rb:3', name: 'orders#pay' }],
  ],
  ["SELECT '/*controller:text*/' /* a remark */", []],
])('reads the tags of %s', (statement, frames) => expect(framesFromTags(statement)).toEqual(frames));

const stack = (text) =>
  text.split(' ').map((location) => ({ location, ...(!location.startsWith('own') && { isLibrary: true }) }));
const notable = (one, other) =>
  notableFrames(stack(one), [stack(other)])
    .map(({ location }) => location)
    .join(' ');

test('shows the function in which the paths of two statements part', () => {
  expect(notable('find:1 a:1 b:1 service:10 router:1 own:1', 'save:1 service:20 router:1 own:1')).toBe(
    'find:1 b:1 service:10',
  );
  expect(notable('save:1 service:20 router:1 own:1', 'find:1 service:10 router:1 own:1')).toBe('save:1 service:20');
});

test("prefers the application's frames to those of its libraries", () => {
  expect(notable('queue:1 ownRepository:1 ownService:10 router:1', 'ownService:20 router:1')).toBe(
    'ownRepository:1 ownService:10',
  );
});
