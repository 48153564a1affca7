import { describe, expect, test } from 'vitest';
import { randomStream } from '../../harness/support/random.ts';
import { providedServices } from './index.ts';

/** Creates a service and returns a function that sends it a request from any node. */
function asked(name: string, seed = 1) {
  const service = providedServices().get(name)!;
  const random = randomStream(seed, name);
  let id = 0;
  return (client: string, request: object) => {
    const { in_reply_to, ...answer } = service.answer(client, { ...request, msg_id: ++id } as never, random);
    expect(in_reply_to).toBe(id);
    return answer as { readonly type: string; readonly value?: unknown; readonly code?: number };
  };
}

const read = { type: 'read', key: 'k' };
const write = (value: unknown) => ({ type: 'write', key: 'k', value });
const cas = (from: unknown, to: unknown, more = {}) => ({ type: 'cas', key: 'k', from, to, ...more });

describe.each(['lin-kv', 'seq-kv', 'lww-kv'])('%s', (name) => {
  test("returns Maelstrom's error codes and supports create_if_not_exists", () => {
    const ask = asked(name);
    expect(ask('n1', read)).toMatchObject({ type: 'error', code: 20 });
    expect(ask('n1', cas(1, 2))).toMatchObject({ type: 'error', code: 20 });
    expect(ask('n1', cas(1, 2, { create_if_not_exists: true }))).toEqual({ type: 'cas_ok' });
    expect(ask('n1', { type: 'delete', key: 'k' })).toMatchObject({ type: 'error', code: 10 });
  });
});

test('lin-kv compares JSON values structurally', () => {
  const ask = asked('lin-kv');
  ask('n1', write({ a: 1, b: [2, null] }));
  expect(ask('n2', cas({ b: [2, null], a: 2 }, 0))).toMatchObject({ code: 22 });
  expect(ask('n2', cas({ b: [2, null], a: 1 }, 0))).toEqual({ type: 'cas_ok' });
  expect(ask('n1', read)).toEqual({ type: 'read_ok', value: 0 });
  expect(ask('n1', { type: 'read', key: '"k"' })).toMatchObject({ code: 20 });
});

test('seq-kv returns stale values, but guarantees monotonic reads and read-your-writes', () => {
  const ask = asked('seq-kv');
  let last = 0;
  let stale = 0;
  for (let value = 1; value <= 200; value++) {
    ask('n1', write(value));
    expect(ask('n1', read).value).toBe(value);
    const seen = (ask('n2', read).value ?? 0) as number;
    expect(seen).toBeGreaterThanOrEqual(last);
    expect(seen).toBeGreaterThan(value - 32);
    if (seen < value) stale++;
    last = seen;
  }
  expect(stale).toBeGreaterThan(50);
});

test('seq-kv applies writes to the latest state', () => {
  const ask = asked('seq-kv');
  ask('n1', write(0));
  for (let value = 1; value <= 100; value++) {
    expect(ask('n1', cas(value - 1, value))).toEqual({ type: 'cas_ok' });
    // Another client may still see an old value, but its cas is checked against the latest one and fails.
    ask(`m${value}`, cas(value - 5, -1));
    expect(ask('n1', read).value).toBe(value);
  }
});

test('lww-kv returns stale values after acknowledged writes, and its replicas converge', () => {
  const ask = asked('lww-kv');
  const seen = new Set<unknown>();
  for (let i = 0; i < 20; i++) {
    ask('n1', write(i));
    seen.add(ask('n1', read).value === i);
  }
  expect(seen).toEqual(new Set([true, false]));
  for (let i = 0; i < 200; i++) ask('n1', read);
  expect(new Set(Array.from({ length: 50 }, () => ask('n1', read).value)).size).toBe(1);
});

test('lin-tso counts up from 0', () => {
  const ask = asked('lin-tso');
  expect([ask('n1', { type: 'ts' }), ask('n2', { type: 'ts' })]).toEqual([
    { type: 'ts_ok', ts: 0 },
    { type: 'ts_ok', ts: 1 },
  ]);
});
