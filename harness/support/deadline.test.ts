import { setImmediate as turn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test, vi } from 'vitest';
import { withDeadline } from './deadline.ts';

test('the deadline fires even after garbage collection', async () => {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc');
  const signal = withDeadline(new AbortController().signal, 100);
  await turn();
  collectGarbage();
  await vi.waitFor(() => expect(signal.reason?.name).toBe('TimeoutError'), 60_000);
});

test.each([60_000, Number.POSITIVE_INFINITY])('the given signal aborts before a deadline of %d ms', (ms) => {
  const controller = new AbortController();
  const signal = withDeadline(controller.signal, ms);
  controller.abort('enough');
  expect(signal.reason).toBe('enough');
});
