import { seedMax } from '../../harness/spec.ts';

/** A fresh seed from which `runs` seeds still fit. */
export function freshSeed(runs: number): number {
  return Math.floor(Math.random() * (seedMax - runs + 2));
}
