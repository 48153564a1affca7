/**
 * Clients on different nodes concurrently read and write keys that keep siblings. Each write carries the context of the
 * client's last read, which may be outdated by then. Some writes are blind.
 */
import { siblings } from '../checkers/properties/siblings.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Generator, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Process } from '../history/op.ts';
import type { Value } from '../history/value.ts';
import { independentObjects, probeKey } from './independent-objects.ts';

const read: OpDraft = { f: 'read', value: null };

const freshValue = freshNumbers();

/** The last read of a process. */
interface Observation {
  readonly process: Process;
  readonly result: { readonly values: Value; readonly context: Value };
}

/** Returns an infinite generator. `observations` holds each thread's last read, by its position in `context.threads`. */
const ops = (observations: readonly (Observation | undefined)[]): Generator => ({
  op(context) {
    const { free } = context;
    if (free.length === 0) return ['pending', ops(observations)];
    const random = context.stream(stream);
    const thread = random.pick(free);
    const process = context.process(thread);
    if (random.chance(1, 2)) return [{ f: 'read', value: null, process }, ops(observations)];
    const observation = random.chance(1, 16) ? undefined : observations[context.threads.indexOf(thread)];
    // A read by an earlier process of this thread does not count.
    const readContext =
      observation?.process === process
        ? { seen: observation.result.values, context: observation.result.context }
        : { seen: [] };
    return [{ f: 'write', value: { value: freshValue(context), ...readContext }, process }, ops(observations)];
  },
  update(context, event) {
    const thread = event.f === 'read' && event.type === 'ok' ? context.thread(event.process) : undefined;
    if (thread === undefined) return this;
    const next = observations.slice();
    next[context.threads.indexOf(thread)] = { process: event.process, result: event.value as Observation['result'] };
    return ops(next);
  },
});

export const siblingsWorkload: Workload = {
  name: 'siblings',
  summary:
    'Reads and writes keys that keep concurrent writes as siblings. Checks that a value disappears only if a later write had seen it.',
  service: 'siblings',
  create: ({ spec }) => ({
    ...independentObjects({ spec, ops: ops([]), read }),
    probes: [
      {
        f: 'write',
        generator: each((context) => ({ f: 'write', key: probeKey, value: { value: freshValue(context), seen: [] } })),
      },
      { f: 'read', generator: each(() => ({ ...read, key: probeKey })) },
    ],
    checkers: [siblings],
  }),
};
