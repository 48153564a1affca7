/** Final reads by several clients. Thread i talks to node i mod n, so the first threads are on different nodes. */
import { eachThread, ignoringEvents } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import { isUnsupported } from '../history/refusal.ts';

const readersMax = 3;
const triesMax = 3;
const retryNs = 200e6;

export interface NumberedReads {
  /** Returns the half-open range of read numbers. It is called once the final reads have begun. */
  range(context: Context): readonly [first: number, end: number];
  read(number: number, context: Context): OpDraft;
}

/** Makes each of up to three clients perform all of the reads in order. */
export function finalReads({ concurrency, nodes }: TestSpec, reads: NumberedReads): Generator {
  return eachThread(retried(readsFrom(undefined, Math.min(readersMax, concurrency, nodes), reads)));
}

function readsFrom(next: number | undefined, readers: number, reads: NumberedReads): Generator {
  return ignoringEvents((context) => {
    const thread = context.threads[0];
    const [first, end] = reads.range(context);
    const number = next ?? first;
    if (typeof thread !== 'number' || thread >= readers || number >= end) return null;
    return [reads.read(number, context), readsFrom(number + 1, readers, reads)];
  });
}

/**
 * Tries each of one thread's reads up to three times, because a connection may have died unnoticed. A timeout is not
 * retried, since that would leave no time for the other reads.
 */
export function retried(reads: Generator): Generator {
  return ignoringEvents((context) => {
    const emission = reads.op(context);
    if (emission === null) return null;
    const [read, rest] = emission;
    return read === 'pending' ? [read, retried(rest)] : [read, awaitingRead(read, 1, rest)];
  });
}

/** @param retryAtNs the time of the retry, or undefined while the read is in flight */
function awaitingRead(read: OpDraft, tries: number, rest: Generator, retryAtNs?: number): Generator {
  return {
    op(context) {
      if (retryAtNs === undefined) return ['pending', this];
      return [{ ...read, time: Math.max(retryAtNs, context.time) }, awaitingRead(read, tries + 1, rest)];
    },
    update(_context, { type, error, time }) {
      if (type === 'invoke') return this;
      const isDone = type === 'ok' || tries === triesMax || error === 'timeout' || isUnsupported(error);
      return isDone ? retried(rest) : awaitingRead(read, tries, rest, time + retryNs);
    },
  };
}
