import type { Stats } from 'node:fs';

interface Options {
  readonly stats?: Stats;
}

export function failing(_options: Options = {}): Error {
  const message: string = 'typed';
  return new Error(message);
}
