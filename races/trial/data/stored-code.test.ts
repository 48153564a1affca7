import { expect, test } from 'vitest';
import { StoredCode } from './stored-code.ts';

const code = new StoredCode([
  { name: 'users', code: 'touch', runs: 'on-write' },
  { name: 'touch', code: 'BEGIN NEW.updated_at = now(); RETURN NEW; END', runs: 'on-use' },
  { name: 'Order Items', code: 'billing.total', runs: 'on-write' },
  { name: 'total', code: 'UPDATE orders SET total = (SELECT sum(price) FROM "Order Items")', runs: 'on-use' },
]);

test.each([
  ['INSERT INTO users (name) VALUES ($1) RETURNING id', false],
  ['INSERT INTO users VALUES ($1) ON CONFLICT (id) DO UPDATE SET n = n + 1', false],
  ['INSERT INTO users VALUES ($1) ON DUPLICATE KEY UPDATE n = n + 1', false],
  ['UPDATE"users" SET "name" = $1 WHERE "users"."id" = $2', false],
  ['UPDATE `users` SET name = replace(name, $1, $2) WHERE `id` IN ($3)', false],
  ['DELETE FROM users WHERE id = $1', false],
  ['UPDATE "users" SET is_default = (id = $1) WHERE is_default OR id = $1', true],
  ['UPDATE users SET n = plans.n FROM plans WHERE users.id = $1', true],
  ['UPDATE users, plans SET users.n = plans.n WHERE users.id = $1', true],
  ['INSERT INTO "Order Items" VALUES ($1)', true],
  ['EXECUTE prepared', true],
  ['SELECT total()', true],
  ['DO $$ BEGIN SELECT n INTO seen FROM users; UPDATE users SET n = seen WHERE id = $1; END $$', true],
  ['BEGIN; DELETE FROM users WHERE id = $1; INSERT INTO users VALUES ($2); COMMIT', true],
])('%s can race with itself: %s', (sql, expected) => {
  const { mayWrite, hasSeveralSteps, searchesRows } = code.expand(sql);
  expect(mayWrite).toBe(true);
  expect(hasSeveralSteps || searchesRows).toBe(expected);
});

test('only a write starts the triggers of its table', () => {
  expect(code.expand('SELECT "update" FROM "Order Items" FOR UPDATE').mayWrite).toBe(false);
  expect(code.expand('DELETE FROM "Order Items"').named(['users', 'shop.orders'])).toEqual(['shop.orders']);
});
