import { createServer } from 'node:http';
import { expect, test } from 'vitest';
import { simulate } from '../../hosting/simulate.ts';
import { canBeShared } from './fetch.ts';

const dispatcherKey = Symbol.for('undici.globalDispatcher.1');

const asClient = (work, sharesClientFetch = true) =>
  simulate(1, async (world) => {
    world.sharesClientFetch = sharesClientFetch;
    return work(world);
  });

test.runIf(canBeShared)('runs that share fetch repeat exactly, even after one has ended during a request', async () => {
  const run = () =>
    asClient(async (world) => {
      const server = createServer(({ url, socket }, response) => url === '/' && response.end(`${socket.remotePort}`));
      await new Promise((resolve) => server.listen(3000, resolve));
      fetch('http://127.0.0.1:3000/unanswered').catch(() => {});
      const response = await fetch('http://127.0.0.1:3000/');
      return { text: await response.text(), now: world.now, type: response.constructor };
    });
  const first = await run();
  expect(first.text).toMatch(/^\d+$/);
  expect(await run()).toEqual(first);
  expect(await asClient(() => Response, false)).not.toBe(first.type);
});

test.runIf(canBeShared)('a change to its classes ends with the run', async () => {
  await asClient(() => {
    Headers.prototype.get = () => 'changed';
  });
  expect(await asClient(() => new Headers({ a: 'b' }).get('a'))).toBe('b');
});

test.runIf(canBeShared)('a run can replace the dispatcher, and the next gets a new copy', async () => {
  const { message, type } = await asClient(async () => {
    globalThis[dispatcherKey] = {
      dispatch() {
        throw new Error('replaced');
      },
    };
    return { message: await fetch('http://127.0.0.1:3000/').catch(({ cause }) => cause.message), type: Response };
  });
  expect(message).toBe('replaced');
  expect(await asClient(() => Response)).not.toBe(type);
});
