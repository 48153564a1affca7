/**
 * Maelstrom's kafka, which adds committed offsets to ftest's kafka workload. A consumer commits after each poll that
 * returns messages. Occasionally it drops its positions and resumes from the committed offsets that a node lists.
 */
import { committedOffsets } from '../../checkers/properties/committed-offsets.ts';
import { kafka } from '../../checkers/properties/kafka/kafka.ts';
import { isOffset, type Offset } from '../../checkers/properties/kafka/offsets.ts';
import { eachThread } from '../../harness/generators/combinators.ts';
import type { Context, Generator } from '../../harness/generators/generator.ts';
import { stream } from '../../harness/generators/run-memory.ts';
import type { Workload } from '../../harness/parts/test-parts.ts';
import { programRecoveryMs } from '../../harness/systems/program-system.ts';
import type { Op, Process } from '../../history/op.ts';
import { entriesOf, type Value } from '../../history/value.ts';
import { finalPolls, kafkaParts, logProgress, polledBy } from '../kafka.ts';
import { withMaelstromDefaults } from './defaults.ts';

/** One in this many ops makes a consumer drop its positions. */
const opsPerAssignment = 20;

/** An op that a process must perform before it takes more from the generator. */
type FollowUp =
  | { readonly f: 'commit'; readonly offsets: Readonly<Record<string, Value>> }
  | { readonly f: 'committed'; readonly keys: readonly string[] };

function withCommits(generator: Generator, followUps: ReadonlyMap<Process, FollowUp>): Generator {
  return {
    op(context) {
      for (const thread of context.free) {
        const process = context.process(thread);
        const followUp = followUps.get(process);
        if (followUp === undefined) continue;
        const rest = new Map(followUps);
        rest.delete(process);
        const value = followUp.f === 'commit' ? followUp.offsets : followUp.keys;
        return [{ f: followUp.f, value, process }, withCommits(generator, rest)];
      }
      if (context.free.length > 0 && context.stream(stream).chance(1, opsPerAssignment)) {
        return [{ f: 'assign', value: [] }, this];
      }
      const emission = generator.op(context);
      return emission === null ? null : ([emission[0], withCommits(emission[1], followUps)] as typeof emission);
    },
    update(context, event) {
      const rest = generator.update(context, event);
      const followUp = event.type === 'ok' ? followUpOf(context, event) : undefined;
      if (followUp === undefined) return rest === generator ? this : withCommits(rest, followUps);
      return withCommits(rest, new Map(followUps).set(event.process, followUp));
    },
  };
}

function followUpOf(context: Context, event: Op): FollowUp | undefined {
  const { positions } = logProgress(context);
  const { f, process, value } = event;
  if (f === 'assign') {
    const keys = [...(positions.get(process)?.keys() ?? [])];
    positions.delete(process);
    return keys.length === 0 ? undefined : { f: 'committed', keys };
  }
  if (f === 'committed') {
    // A node may list the last committed offset or the next one. Resuming at it skips nothing in either case.
    const offsets = (entriesOf(value) ?? []).map(
      ([key, offset]) => [key as string, isOffset(offset) ? offset : 0] as const,
    );
    positions.set(process, new Map(offsets));
  }
  if (f !== 'poll' || polledBy(event).length === 0) return undefined;
  const lastOffsets = polledBy(event).flatMap(([key, messages]) => {
    const end = (messages as readonly (readonly [Offset, Value])[]).at(-1);
    return end === undefined ? [] : [[key as string, end[0]] as const];
  });
  return lastOffsets.length === 0 ? undefined : { f: 'commit', offsets: Object.fromEntries(lastOffsets) };
}

export const maelstromKafkaWorkload: Workload = {
  name: 'kafka',
  summary: 'Sends messages to logs, polls them, and commits offsets. Checks that no message is lost or moved.',
  service: 'log',
  create({ spec }) {
    const { generator, probes, ...parts } = kafkaParts(withMaelstromDefaults(spec));
    return {
      ...parts,
      generator: withCommits(generator, new Map()),
      // Skip the send probe, because its extra log would appear in the replies of programs that return all logs.
      probes: probes.filter(({ f }) => f === 'poll'),
      // As in Maelstrom, a client of every node polls: a message is safe if any of them returns it.
      finalReads: eachThread(finalPolls(spec.nodes, programRecoveryMs)),
      checkers: [kafka({ oneReaderIsEnough: true }), committedOffsets],
    };
  },
};
