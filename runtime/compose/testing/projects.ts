/** Builds resolved stacks without Compose. */
import { expect } from 'vitest';
import { rootsToCopy } from '../bind-mounts.ts';
import { containersOf } from '../stack.ts';

export const bind = (source, target, more = {}) => ({ type: 'bind', source, target, ...more });

export function stackOf(project, called = []) {
  const problems = [];
  const containers = containersOf(project, called, undefined, problems);
  expect(problems).toEqual([]);
  return { project: { name: 'shop', ...project }, containers, copied: rootsToCopy(project) };
}
