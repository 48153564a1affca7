import { expect, test } from 'vitest';
import { portsNamedIn } from './database-ports.ts';

test("a database's further ports come from its URLs, its variable, and mappings to its usual port", () => {
  const settings = `A=postgresql+asyncpg://ann:1234@db:6543/shop B=postgres://ann:2345@10.0.0.7:5432 PGPORT=5544
    ports: ["127.0.0.1:5433:5432", "8080:80", "99999:5432"] C=rediss://cache:6380`;
  expect(portsNamedIn(settings, 'postgres')).toEqual([6543, 5432, 5544, 5433]);
  expect(portsNamedIn(settings, 'redis')).toEqual([6380]);
});

test('a mapping may take its port from a variable', () => {
  const mapping = (name) => `ports: ["\${${name}}:5432"]`;
  expect(portsNamedIn(`SHOP__PORT=5455\n${mapping('SHOP__PORT')} ${mapping('UNSET')}`, 'postgres')).toEqual([5455]);
});
