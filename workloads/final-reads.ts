/**
 * What has become of everything is read by several clients, thread i of which talks to node i mod n: so they are on
 * different nodes.
 */
import { eachThread } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import type { TestSpec } from '../harness/spec.ts';
import { isUnsupported } from '../history/refusal.ts';

const readersMax = 3;
const triesMax = 3;
const againNs = 200e6;

export interface NumberedReads {
  /** The numbers of the first read, and of the one after the last, known when the reads begin. */
  range(context: Context): readonly [first: number, end: number];
  read(number: number, context: Context): OpDraft;
}

/** The reads in order, by each of up to three clients. */
export function finalReads({ concurrency, nodes }: TestSpec, reads: NumberedReads): Generator {
  return eachThread(retried(readsFrom(undefined, Math.min(readersMax, concurrency, nodes), reads)));
}

function readsFrom(next: number | undefined, readers: number, reads: NumberedReads): Generator {
  return {
    op(context) {
      const thread = context.threads[0];
      const [first, end] = reads.range(context);
      const number = next ?? first;
      if (typeof thread !== 'number' || thread >= readers || number >= end) return null;
      return [reads.read(number, context), readsFrom(number + 1, readers, reads)];
    },
    update() {
      return this;
    },
  };
}

/**
 * The reads of one thread, of which each that fails at once is tried up to three times: a connection may have died unnoticed.
 * Not so one that has timed out, which would leave no time for the others.
 */
export function retried(reads: Generator): Generator {
  return {
    op(context) {
      const emission = reads.op(context);
      if (emission === null) return null;
      const [read, rest] = emission;
      return read === 'pending' ? [read, retried(rest)] : [read, awaited(read, 1, rest)];
    },
    update() {
      return this;
    },
  };
}

/** @param againAt when it is to be tried again; left out while it is under way */
function awaited(read: OpDraft, tries: number, rest: Generator, againAt?: number): Generator {
  return {
    op(context) {
      if (againAt === undefined) return ['pending', this];
      return [{ ...read, time: Math.max(againAt, context.time) }, awaited(read, tries + 1, rest)];
    },
    update(_context, { type, error, time }) {
      if (type === 'invoke') return this;
      const isOver = type === 'ok' || tries === triesMax || error === 'timeout' || isUnsupported(error);
      return isOver ? retried(rest) : awaited(read, tries, rest, time + againNs);
    },
  };
}
