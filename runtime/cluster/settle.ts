/** Waits until a third-party system reports that it has converged. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Settle } from '../../harness/generators/settling.ts';
import type { Completion } from '../../harness/run/interfaces.ts';
import type { Endpoint, ThirdPartySystem } from '../../harness/systems/server-definition.ts';
import type { Op } from '../../history/op.ts';
import { withTimeout } from '../with-timeout.ts';

const everyMs = 250;
const answerTimeoutMs = 5000;

/** Executes a `settle` op by polling until the system converges, the op's time limit expires, or the run ends. */
export async function settle(
  { process, value }: Op,
  hasSettled: (() => Promise<boolean>) | undefined,
  isOver: () => boolean,
): Promise<Completion> {
  const { withinMs } = value as unknown as Settle;
  const done = { process, type: 'info', value } as const;
  const endMs = performance.now() + withinMs;
  while (performance.now() < endMs && !isOver()) {
    if (await hasSettled?.()) return done;
    await sleep(everyMs);
  }
  return { ...done, error: `the system has not settled within ${withinMs / 1000} s` };
}

/** Wraps the system's `settled` callback, if it has one, so that an error or a timeout counts as false. */
export function settledOf(
  system: ThirdPartySystem,
  endpoints: readonly Endpoint[],
  options: Readonly<Record<string, string>>,
): (() => Promise<boolean>) | undefined {
  const settled = system.settled?.bind(system);
  if (settled === undefined) return undefined;
  return () => withTimeout(answerTimeoutMs, (signal) => settled(endpoints, signal, options)).catch(() => false);
}
