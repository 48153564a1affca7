/**
 * Maelstrom's kafka, which adds committed offsets to ftest's kafka workload. A consumer commits after each poll that
 * returns messages. Occasionally it drops its positions and resumes from the committed offsets that a node lists.
 */
import { committedOffsets } from '../../checkers/properties/committed-offsets.ts';
import { kafka } from '../../checkers/properties/kafka/kafka.ts';
import { isOffset, type Offset } from '../../checkers/properties/kafka/offsets.ts';
import { eachThread } from '../../harness/generators/combinators.ts';
import type { Context, Generator } from '../../harness/generators/generator.ts';
import { programRecoveryMs } from '../../harness/systems/program-system.ts';
import type { Workload } from '../../harness/test-parts.ts';
import type { Op, Process } from '../../history/op.ts';
import { entriesOf, type Value } from '../../history/value.ts';
import { consumed, finalPolls, kafkaParts, polledBy } from '../kafka.ts';
import { stream } from '../run-memory.ts';
import { withMaelstromDefaults } from './defaults.ts';

/** One in this many ops makes a consumer drop its positions. */
const opsPerAssignment = 20;

/** An op that a process must perform before it takes more from the generator. */
type Next =
  | { readonly f: 'commit'; readonly offsets: Readonly<Record<string, Value>> }
  | { readonly f: 'committed'; readonly keys: readonly string[] };

function committing(generator: Generator, next: ReadonlyMap<Process, Next>): Generator {
  return {
    op(context) {
      for (const thread of context.free) {
        const process = context.process(thread);
        const due = next.get(process);
        if (due === undefined) continue;
        const rest = new Map(next);
        rest.delete(process);
        const value = due.f === 'commit' ? due.offsets : due.keys;
        return [{ f: due.f, value, process }, committing(generator, rest)];
      }
      if (context.free.length > 0 && context.stream(stream).chance(1, opsPerAssignment)) {
        return [{ f: 'assign', value: [] }, this];
      }
      const emission = generator.op(context);
      return emission === null ? null : ([emission[0], committing(emission[1], next)] as typeof emission);
    },
    update(context, event) {
      const rest = generator.update(context, event);
      const due = event.type === 'ok' ? nextAfter(context, event) : undefined;
      if (due === undefined) return rest === generator ? this : committing(rest, next);
      return committing(rest, new Map(next).set(event.process, due));
    },
  };
}

function nextAfter(context: Context, event: Op): Next | undefined {
  const { positions } = consumed(context);
  const { f, process, value } = event;
  if (f === 'assign') {
    const keys = [...(positions.get(process)?.keys() ?? [])];
    positions.delete(process);
    return keys.length === 0 ? undefined : { f: 'committed', keys };
  }
  if (f === 'committed') {
    // A node may list the last committed offset or the next one. Resuming at it skips nothing in either case.
    const place = (entriesOf(value) ?? []).map(
      ([key, offset]) => [key as string, isOffset(offset) ? offset : 0] as const,
    );
    positions.set(process, new Map(place));
  }
  if (f !== 'poll' || polledBy(event).length === 0) return undefined;
  const last = polledBy(event).flatMap(([key, messages]) => {
    const end = (messages as readonly (readonly [Offset, Value])[]).at(-1);
    return end === undefined ? [] : [[key as string, end[0]] as const];
  });
  return last.length === 0 ? undefined : { f: 'commit', offsets: Object.fromEntries(last) };
}

export const maelstromKafkaWorkload: Workload = {
  name: 'kafka',
  summary: 'Sends messages to logs, polls them, and commits offsets. Checks that no message is lost or moved.',
  service: 'log',
  create({ spec }) {
    const { generator, probes, ...parts } = kafkaParts(withMaelstromDefaults(spec));
    return {
      ...parts,
      generator: committing(generator, new Map()),
      // Skip the send probe, because its extra log would appear in the replies of programs that return all logs.
      probes: probes.filter(({ f }) => f === 'poll'),
      // As in Maelstrom, a client of every node polls: a message is safe if any of them returns it.
      finalReads: eachThread(finalPolls(spec.nodes, programRecoveryMs)),
      checkers: [kafka({ oneReaderIsEnough: true }), committedOffsets],
    };
  },
};
