/**
 * Workloads on independent objects, like jepsen.independent. A group of clients on different nodes works on one key for
 * a while and then moves to the next. The final reads cover the latest keys.
 */
import { concurrent, each, eachThread, ignoringEvents, limit, map } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import { runMemory, stream } from '../harness/generators/run-memory.ts';
import type { WorkloadParts } from '../harness/parts/test-parts.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import type { Value } from '../history/value.ts';
import { retried } from './final-reads.ts';

/** The maximum number of ops per key, which bounds the cost of checking it. */
const opsPerKey = 200;

/** The final reads cover this many of the latest keys, each on `finalReadsPerKey` nodes. */
const finalKeysMax = 64;
const finalReadsPerKey = 3;

export interface IndependentObjects {
  readonly spec: TestSpec;
  /** An infinite generator of ops for one key. */
  readonly ops: Generator;
  /** The op that reads a whole object. */
  readonly read: OpDraft;
}

/** Returns the load and the final reads for the keys 0, 1, 2, and so on. */
export function independentObjects({ spec, ops, read }: IndependentObjects): {
  readonly generator: Generator;
  readonly finalReads: Generator;
} {
  return {
    generator: keyByKey(spec, (key) => recordingKey(key, ops)),
    // Thread i talks to node i mod n, so these readers are on different nodes.
    finalReads: eachThread(retried(finalReadsFrom(0, Math.min(spec.concurrency, spec.nodes), read))),
  };
}

/** A key that only the probes use. */
export const probeKey = 'recovery';

/** Like `independentObjects`, with probes. Half of the ops are reads, and half are updates `f` of a value from `next`. */
export function updatesAndReads(
  spec: TestSpec,
  f: string,
  next: (context: Context) => Value,
): Omit<WorkloadParts, 'checkers'> {
  const update = (context: Context): OpDraft => ({ f, value: next(context) });
  const read: OpDraft = { f: 'read', value: null };
  const ops = each((context) => (context.stream(stream).chance(1, 2) ? update(context) : read));
  return {
    ...independentObjects({ spec, ops, read }),
    probes: [
      { f, generator: each((context) => ({ ...update(context), key: probeKey })) },
      { f: 'read', generator: each(() => ({ ...read, key: probeKey })) },
    ],
  };
}

/** The key of a workload with a single object. */
export const onlyKey = 0;

/** Like `independentObjects`, but all clients work on one object for the whole run. */
export const oneObject = ({ spec, ops, read }: IndependentObjects): ReturnType<typeof independentObjects> => ({
  generator: map((op) => ({ ...op, key: onlyKey }), recordingKey(onlyKey, ops)),
  finalReads: eachThread(retried(finalReadsFrom(0, Math.min(spec.concurrency, spec.nodes), read))),
});

/** Like `independentObjects`, but without final reads. */
export const independentOps = (spec: TestSpec, ops: Generator): Generator => keyByKey(spec, () => ops);

const keyByKey = (spec: TestSpec, opsOn: (key: Value) => Generator): Generator =>
  concurrent({
    threadsPerKey: threadsPerKey(spec),
    keys: (ordinal) => ordinal,
    generator: (key) => limit(opsPerKey, opsOn(key)),
  });

/** The latest keys of each run, oldest first. */
const startedKeys = runMemory((): Value[] => []);

/** Records the key when the generator emits its first op. */
function recordingKey(key: Value, generator: Generator): Generator {
  return {
    op(context) {
      const emission = generator.op(context);
      const keys = startedKeys(context);
      if (emission === null || emission[0] === 'pending' || keys.includes(key)) return emission;
      keys.push(key);
      if (keys.length > finalKeysMax) keys.shift();
      return emission;
    },
    update(context, event) {
      const next = generator.update(context, event);
      return next === generator ? this : recordingKey(key, next);
    },
  };
}

/**
 * Generates one thread's final reads, starting at `position` in the run's keys. Key i goes to readers i, i + 1, and so
 * on.
 */
function finalReadsFrom(position: number, readers: number, read: OpDraft): Generator {
  return ignoringEvents((context) => {
    const keys = startedKeys(context);
    const thread = context.threads[0];
    if (typeof thread !== 'number' || thread >= readers) return null;
    for (let i = position; i < keys.length; i++) {
      const readerOffset = (thread + readers - (i % readers)) % readers;
      if (readerOffset < finalReadsPerKey) return [{ ...read, key: keys[i]! }, finalReadsFrom(i + 1, readers, read)];
    }
    return null;
  });
}

/** Aims for one thread per node, clamped to 3 to 10, and rounds up so that the groups use all threads. */
function threadsPerKey({ concurrency, nodes }: TestSpec): number {
  const groups = Math.max(1, Math.floor(concurrency / Math.min(Math.max(nodes, 3), 10)));
  return Math.ceil(concurrency / groups);
}
