import { early } from './cycle-b.mjs';

export const fromB = early;

export function hoisted() {
  return 'hoisted';
}
