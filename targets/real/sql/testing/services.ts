/** Shared tests for the clients of SQL and document databases. */
import { expect, test } from 'vitest';
import { reachAmong } from '../../../../harness/systems/reach.ts';
import type { Endpoint, ServerDefinition } from '../../../../harness/systems/server-definition.ts';
import { freePorts } from '../../../../runtime/real/loopback/free-ports.ts';

export const never = new AbortController().signal;

/** Returns an endpoint that maps `port` to an unused loopback port. */
export async function freeEndpoint(port: number): Promise<Endpoint> {
  const [free] = (await freePorts(1)) as [number];
  return { node: 'n1', host: '127.0.0.1', ports: { [port]: free }, address: `127.0.0.1:${free}` };
}

/** Executes one op with a new client. */
export async function invoke(
  system: ServerDefinition,
  endpoint: Endpoint,
  service: string,
  f: string,
  value: unknown = null,
  key: unknown = 'x',
) {
  const endpoints = [endpoint];
  const setting = { endpoint, endpoints, reach: reachAmong(endpoints), options: {}, prefix: '', process: 0 };
  const client = system.clients[service]!(setting);
  try {
    return await client.invoke({ f, key, value }, never);
  } finally {
    client.close();
  }
}

/** Registers the shared tests. `endpointOf` is called only after the server has started. */
export function testServices(system: ServerDefinition, endpointOf: () => Endpoint): void {
  const ask = (service: string, f: string, value?: unknown, key?: unknown) =>
    invoke(system, endpointOf(), service, f, value, key);

  test('implement registers, sets, and counters', async () => {
    expect(await ask('register', 'read')).toEqual({ type: 'ok', value: null });
    expect(await ask('register', 'cas', [null, 1])).toMatchObject({ type: 'fail' });
    expect(await ask('register', 'write', 1)).toEqual({ type: 'ok' });
    expect(await ask('register', 'cas', [2, 3])).toEqual({ type: 'fail', error: 'precondition-failed' });
    expect(await ask('register', 'cas', [1, 1])).toEqual({ type: 'ok' });
    expect(await ask('register', 'read')).toEqual({ type: 'ok', value: 1 });

    for (const element of [1, 'a']) expect(await ask('set', 'add', element)).toEqual({ type: 'ok' });
    expect((await ask('set', 'read')).value).toEqual(expect.arrayContaining([1, 'a']));
    expect(await ask('set', 'read', null, 'X')).toEqual({ type: 'ok', value: [] });

    for (const delta of [5, -2]) expect(await ask('counter', 'add', delta)).toEqual({ type: 'ok' });
    expect(await ask('counter', 'read')).toEqual({ type: 'ok', value: 3 });
    expect(await ask('counter', 'read', null, 'X')).toEqual({ type: 'ok', value: 0 });
  });

  test('execute transactions on registers and lists', async () => {
    const read = (key: number, value: unknown = null) => ['r', key, value];
    const written = [
      ['append', 1, 7],
      ['append', 1, 'b\\'],
      ['w', 2, [9]],
    ];
    const { value } = await ask('txn', 'txn', [...written, read(1), read(2), read(3)]);
    expect(value).toEqual([...written, read(1, [7, 'b\\']), read(2, [9]), read(3)]);
    expect((await ask('txn', 'txn', [read(1)])).value).toEqual([read(1, [7, 'b\\'])]);
  });

  test.runIf(system.clients.rows)('insert rows by predicates, and look them up', async () => {
    expect(await ask('rows', 'insert', [1, [null, 1]])).toEqual({ type: 'ok' });
    expect(await ask('rows', 'insert', [1, [2, null]])).toEqual({ type: 'fail', error: 'precondition-failed' });
    expect(await ask('rows', 'insert', ['other', [1, null]])).toEqual({ type: 'ok' });

    const added = [(await ask('rows', 'add')).value, (await ask('rows', 'add')).value];
    expect(added).toMatchObject([{ val: 1 }, { val: 2 }]);
    expect((await ask('rows', 'read')).value).toEqual(added);

    expect(await ask('rows', 'write', [1, 0])).toEqual({ type: 'ok' });
    expect((await ask('rows', 'read', [1, [1, 0]])).value).toEqual([1, [null, 0]]);
  });

  test('transfer money only if the balance is sufficient', async () => {
    expect(await ask('bank', 'transfer', { from: 0, to: 7, amount: 5 })).toEqual({ type: 'ok' });
    expect(await ask('bank', 'transfer', { from: 0, to: 7, amount: 50 })).toMatchObject({ type: 'fail' });
    expect((await ask('bank', 'read')).value).toEqual({ 0: 8, 1: 13, 2: 13, 3: 13, 4: 12, 5: 12, 6: 12, 7: 17 });
  });
}
