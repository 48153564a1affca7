import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { NoAnswer } from '../../harness/systems/http-client.ts';
import type { ClientSetting, SystemClient } from '../../harness/systems/server-definition.ts';
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import type { Outcome, ServiceName } from '../../node-contract/service.ts';
import { SystemClients } from './system-clients.ts';

type Invoke = SystemClient['invoke'];

const endpoint = { node: 'n1', host: '127.0.0.1', ports: { 80: 8080 } };
const never: Invoke = () => new Promise(() => {});
const refused = Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' });

const op = (f: string, process = 0, value: Value = 1): Op => {
  return { index: 0, time: 0, process, type: 'invoke', f, key: 'x', value };
};

/** Returns clients that use `invoke`, along with records of their settings, closes, and signals. */
function clientsThat(invoke: Invoke, service: ServiceName = 'register') {
  const opened: ClientSetting[] = [];
  const closed: number[] = [];
  const signals: AbortSignal[] = [];
  const clients = new SystemClients({
    name: 'toy',
    service,
    open(setting) {
      opened.push(setting);
      return {
        invoke(given, signal) {
          signals.push(signal);
          return invoke(given, signal);
        },
        close: () => closed.push(setting.process),
      };
    },
    targetOptions: { reads: 'fast' },
    opTimeoutMs: 1000,
    isRead: (f) => f === 'read',
  });
  return { clients, opened, closed, signals };
}

const rejecting = (error: unknown): Invoke => {
  return () => Promise.reject(error);
};

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

describe('a client', () => {
  test('may report its exchanges, which are shortened', async () => {
    const exchanges = [{ request: 'GET x', reply: 'no '.repeat(1000) }];
    const { clients } = clientsThat(async () => ({ type: 'ok', value: 5, exchanges }));
    const completion = await clients.invoke(op('read'), endpoint);
    expect(completion.exchanges).toEqual([{ request: 'GET x', reply: `${'no '.repeat(333)}…` }]);
  });

  test('must give its exchanges as pairs of strings', async () => {
    const { clients } = clientsThat(async () => ({
      type: 'ok',
      value: 5,
      exchanges: [{ request: 'GET x', reply: 404 }],
    }));
    await expect(clients.invoke(op('read'), endpoint)).rejects.toThrow('an array of { request, reply }');
  });

  test("is opened at its process's first op and then reused", async () => {
    const { clients, opened, closed } = clientsThat(async () => ({ type: 'ok', value: 5 }));
    expect(opened).toEqual([]);
    expect(await clients.invoke(op('read'), endpoint)).toEqual({ process: 0, type: 'ok', value: 5 });
    await clients.invoke(op('write'), endpoint);
    await clients.invoke(op('write', 3), endpoint);
    const options = { reads: 'fast' };
    expect(opened).toEqual([
      { endpoint, process: 0, options },
      { endpoint, process: 3, options },
    ]);
    expect(closed).toEqual([]);
    clients.close();
    expect(closed).toEqual([0, 3]);
    expect(vi.getTimerCount()).toBe(0);
  });

  test('is replaced if its process moves to another node', async () => {
    const { clients, opened, closed } = clientsThat(async () => ({ type: 'ok', value: 5 }));
    const other = { ...endpoint, node: 'n9' };
    for (const each of [endpoint, other, other]) await clients.invoke(op('read'), each);
    expect(opened.map((setting) => setting.endpoint)).toEqual([endpoint, other]);
    expect(closed).toEqual([0]);
  });

  test('is closed after an info, but not after a fail', async () => {
    const outcomes: Outcome[] = [
      { type: 'fail', value: 1, error: 'no' },
      { type: 'info', value: 1, error: 'unsure' },
    ];
    const { clients, closed } = clientsThat(async () => outcomes.shift() as Outcome);
    expect(await clients.invoke(op('write'), endpoint)).toMatchObject({ type: 'fail', error: 'no' });
    expect(closed).toEqual([]);
    expect(await clients.invoke(op('write'), endpoint)).toMatchObject({ type: 'info', error: 'unsure' });
    expect(closed).toEqual([0]);
  });

  test.each([undefined, null, 'OK'])(
    'keeps the invocation value of an op without a result, even if it returns %j',
    async (value) => {
      const { clients } = clientsThat(async () => ({ type: 'ok', value }));
      expect(await clients.invoke(op('write'), endpoint)).toMatchObject({ type: 'ok', value: 1 });
      expect(await clients.invoke(op('cas', 0, [1, 2]), endpoint)).toMatchObject({ type: 'ok', value: [1, 2] });
    },
  );

  test('keeps the invocation value of an op that is not ok', async () => {
    const { clients } = clientsThat(async () => ({ type: 'fail', value: null }));
    expect(await clients.invoke(op('cas', 0, [1, 2]), endpoint)).toMatchObject({ type: 'fail', value: [1, 2] });
  });

  test.each([null, undefined, 'ok', { type: 'okay' }])('is rejected if it resolves with %j', async (answer) => {
    const { clients } = clientsThat(async () => answer as unknown as Outcome);
    await expect(clients.invoke(op('read'), endpoint)).rejects.toThrow(SpecError);
  });

  test('is rejected if it resolves a read with ok but no value', async () => {
    const { clients } = clientsThat(async () => ({ type: 'ok' }) as Outcome);
    await expect(clients.invoke(op('read'), endpoint)).rejects.toThrow(
      errorWith('invalid-definition', 'toy', 'read', "{ type: 'ok' }"),
    );
  });

  test.each<[string, string, () => unknown]>([
    ['is a promise', 'Promise', async () => ({})],
    ['is a rejected promise', 'Promise', () => Promise.reject(new Error('no connection'))],
    ['is undefined', 'invoke is', () => undefined],
    ['has no close method', 'close is', () => ({ invoke: never })],
  ])('is rejected if it %s', async (_, problem, open) => {
    const clients = new SystemClients({
      name: 'toy',
      service: 'register',
      open: open as () => SystemClient,
      targetOptions: {},
      opTimeoutMs: 1000,
      isRead: () => true,
    });
    await expect(clients.invoke(op('read'), endpoint)).rejects.toThrow(
      errorWith('invalid-definition', 'clients.register', 'toy', problem),
    );
  });
});

describe('a rejection', () => {
  test('is info for a write and fail for a read, with the error and its cause', async () => {
    const error = new TypeError('fetch failed', { cause: new Error('read ECONNRESET') });
    const { clients, closed } = clientsThat(rejecting(error));
    const words = 'fetch failed: read ECONNRESET';
    expect(await clients.invoke(op('write'), endpoint)).toMatchObject({ type: 'info', error: words });
    expect(closed).toEqual([0]);
    expect(await clients.invoke(op('read'), endpoint)).toMatchObject({ type: 'fail', error: words });
  });

  test('is fail only if the HttpClient sent nothing for this op', async () => {
    const unsent: Invoke = (_, signal) => Promise.reject(new NoAnswer('connect ECONNREFUSED', false, signal));
    expect(await clientsThat(unsent).clients.invoke(op('write'), endpoint)).toMatchObject({ type: 'fail' });
    for (const error of [
      new NoAnswer('read ECONNRESET', true),
      new NoAnswer('connect ECONNREFUSED', false),
      new NoAnswer('of another op', false, new AbortController().signal),
    ]) {
      expect(await clientsThat(rejecting(error)).clients.invoke(op('write'), endpoint)).toMatchObject({ type: 'info' });
    }
  });

  test.each([refused, new TypeError('fetch failed', { cause: refused })])(
    "is info even for a refused connection, which may not have been the op's first request: %s",
    async (error) => {
      const { clients } = clientsThat(rejecting(error));
      const ending = await clients.invoke(op('write'), endpoint);
      expect(ending).toMatchObject({ type: 'info', error: expect.stringContaining('ECONNREFUSED') });
      expect(await clients.invoke(op('read'), endpoint)).toMatchObject({ type: 'fail' });
    },
  );

  test('includes a synchronous throw, and is fail if the client cannot be opened', async () => {
    const { clients } = clientsThat(() => {
      throw new Error('a mistake');
    });
    expect(await clients.invoke(op('write'), endpoint)).toMatchObject({ type: 'info', error: 'a mistake' });
    const unopened = new SystemClients({
      name: 'toy',
      service: 'register',
      open() {
        throw refused;
      },
      targetOptions: {},
      opTimeoutMs: 1000,
      isRead: () => false,
    });
    expect(await unopened.invoke(op('write'), endpoint)).toMatchObject({ type: 'fail', error: 'connect ECONNREFUSED' });
  });
});

describe('an unanswered op', () => {
  test('times out as info, or as fail for a read, and its client is closed', async () => {
    const { clients, closed, signals, opened } = clientsThat(never);
    const write = clients.invoke(op('write'), endpoint);
    await vi.advanceTimersByTimeAsync(999);
    expect(signals[0]?.aborted).toBe(false);
    await vi.advanceTimersByTimeAsync(1);
    expect(await write).toMatchObject({ type: 'info', error: 'timeout' });
    expect([signals[0]?.aborted, closed]).toEqual([true, [0]]);
    const read = clients.invoke(op('read'), endpoint);
    await vi.advanceTimersByTimeAsync(1000);
    expect(await read).toMatchObject({ type: 'fail', error: 'timeout' });
    expect([opened.length, closed]).toEqual([2, [0, 0]]);
  });

  test('is abandoned when its process invokes another op, which gets a new client', async () => {
    const { clients, opened, closed, signals } = clientsThat((given) =>
      given.f === 'read' ? never(given, new AbortController().signal) : Promise.resolve({ type: 'ok', value: 2 }),
    );
    const read = clients.invoke(op('read'), endpoint);
    expect(await clients.invoke(op('write'), endpoint)).toMatchObject({ type: 'ok', value: 1 });
    expect(await read).toMatchObject({ type: 'fail', error: 'timeout' });
    expect([opened.length, closed, signals[0]?.aborted]).toEqual([2, [0], true]);
    await clients.invoke(op('write'), endpoint);
    expect(opened).toHaveLength(2);
  });

  test('ends with the run, even if closing its client throws', async () => {
    const clients = new SystemClients({
      name: 'toy',
      service: 'register',
      open: () => ({
        invoke: never,
        close() {
          throw new Error('cannot close');
        },
      }),
      targetOptions: {},
      opTimeoutMs: 1000,
      isRead: () => false,
    });
    const write = clients.invoke(op('write'), endpoint);
    clients.close();
    expect(await write).toMatchObject({ type: 'info' });
    expect(vi.getTimerCount()).toBe(0);
  });
});
