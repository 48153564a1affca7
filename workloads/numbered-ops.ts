/** A generator of ops that are derived from consecutive numbers. */
import type { Generator, OpDraft } from '../harness/generators/generator.ts';

/** Generates `opOf(first)`, `opOf(first + 1)`, and so on, without end. */
export const numberedOps = (first: number, opOf: (number: number) => OpDraft): Generator => ({
  op(context) {
    return context.free.length === 0 ? ['pending', this] : [opOf(first), numberedOps(first + 1, opOf)];
  },
  update() {
    return this;
  },
});
