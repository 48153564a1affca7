/** A generator of ops that are derived from consecutive numbers. */
import type { Generator, OpDraft } from '../harness/generators/generator.ts';
import { ignoringEvents } from '../harness/generators/ops.ts';

/** Generates `opOf(first)`, `opOf(first + 1)`, and so on, without end. */
export const numberedOps = (first: number, opOf: (number: number) => OpDraft): Generator =>
  ignoringEvents((context, self) =>
    context.free.length === 0 ? ['pending', self] : [opOf(first), numberedOps(first + 1, opOf)],
  );
