import { expect, onTestFinished, test, vi } from 'vitest';
import { onInterrupt } from './interrupt.ts';

function interrupted() {
  vi.useFakeTimers();
  const exit = vi.spyOn(process, 'exit').mockImplementation(() => {});
  const { release } = onInterrupt(() => {});
  const send = process.listeners('SIGTERM').at(-1);
  onTestFinished(() => {
    release();
    exit.mockRestore();
    vi.useRealTimers();
  });
  send('SIGTERM');
  return { exit, release, send };
}

test('a further signal exits only after a second', async () => {
  const { exit, send } = interrupted();
  await vi.advanceTimersByTimeAsync(900);
  for (const signal of ['SIGINT', 'SIGTERM']) send(signal);
  await vi.advanceTimersByTimeAsync(200);
  send('SIGHUP');
  expect(exit).not.toHaveBeenCalled();
  send('SIGINT');
  expect(exit).toHaveBeenCalledWith(130);
});

test('a repeated signal is ignored even if the work has ended', async () => {
  const { release, send } = interrupted();
  release();
  expect(process.listeners('SIGTERM')).toContain(send);
  await vi.advanceTimersByTimeAsync(1100);
  expect(process.listeners('SIGTERM')).not.toContain(send);
});
