/** Assertions on the verdict of a run that explain themselves when they fail. */
import { expect } from 'vitest';
import type { Results } from '../../harness/results/results.ts';

/** Lists the checkers that did not pass, each with its reason. Pass it to `expect` as the message. */
export const reasonsOf = ({ checkers = {} }: Partial<Pick<Results, 'checkers'>>): string =>
  Object.entries(checkers)
    .filter(([, { valid }]) => valid !== true)
    .map(([name, verdict]) => `${name} is ${verdict.valid}: ${verdict.reason ?? JSON.stringify(verdict)}\n`)
    .join('');

export function expectValid(results: Pick<Results, 'valid' | 'checkers'>): void {
  expect(results.valid, reasonsOf(results)).toBe(true);
}
