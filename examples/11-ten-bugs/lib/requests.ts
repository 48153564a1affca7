import { setTimeout as sleep } from 'node:timers/promises';

/** Resolves with the body of a successful response, or with undefined if its status is an error. */
export async function send(method: string, url: string): Promise<unknown> {
  const response = await fetch(url, { method, signal: AbortSignal.timeout(5000) });
  return response.ok ? response.json() : undefined;
}

/** Starts `work` for the ids from 1 to `count`, `gapMs` apart. Resolves with the results that are not undefined. */
export async function forIds<Result>(count: number, gapMs: number, work: (id: number) => Promise<Result | undefined>) {
  const started = Array.from({ length: count }, (_, index) => sleep(index * gapMs).then(() => work(index + 1)));
  return (await Promise.all(started)).filter((result) => result !== undefined);
}
