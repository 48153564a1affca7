/**
 * Reads, writes, and compare-and-set on keyed registers, like jepsen.tests.linearizable-register. A group of clients on
 * different nodes works on one key for a while and then moves on. Written values are unique per key, and a cas expects
 * the value that its process last saw, so every stale read is detectable. `--values small` uses only five values.
 *
 * An op that a node reports as unsupported is not sent to it again. A store without cas gets writes instead, and a
 * read-only replica gets reads.
 */
import { linearizable } from '../checkers/linearizable/linearizable.ts';
import { casRegister } from '../checkers/models/register.ts';
import { SpecError } from '../harness/diagnostics/bad-input.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Generator, OpDraft } from '../harness/generators/generator.ts';
import { runMemory, stream } from '../harness/generators/run-memory.ts';
import { specOptions } from '../harness/options/spec-options.ts';
import type { Probe, Workload } from '../harness/parts/test-parts.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import type { Random } from '../harness/support/random.ts';
import type { Op, Process } from '../history/op.ts';
import { isUnsupported } from '../history/refusal.ts';
import type { Value } from '../history/value.ts';
import { independentObjects, oneObject, onlyKey, probeKey } from './independent-objects.ts';

const smallValueCount = 5;

const read: OpDraft = { f: 'read', value: null };

/** The value that a process last observed for its key. */
interface Observation {
  readonly process: Process;
  readonly value: Value;
}

type Kind = 'read' | 'write' | 'cas';

/** The ops that nodes reported as unsupported in each run, such as `cas n2`. */
const unsupported = runMemory(() => new Set<string>());

/**
 * Chooses a read with the probability that `--reads` sets, by default half. The rest are writes and cas in equal parts.
 */
function randomKind(random: Random, readPercent: number | undefined): Kind {
  if (readPercent === undefined) return (['read', 'read', 'write', 'cas'] as const)[random.below(4)]!;
  if (random.below(100) < readPercent) return 'read';
  return random.chance(1, 2) ? 'write' : 'cas';
}

/**
 * Returns an infinite generator for one key. A process that has observed no value yet writes instead of a cas.
 *
 * @param written the number of values written so far, which are 1, 2, and so on
 * @param observations the last observation of each thread, by its position in `context.threads`
 */
function distinctOps(
  readPercent: number | undefined,
  written: number,
  observations: readonly (Observation | undefined)[],
): Generator {
  return {
    op(context) {
      const { free } = context;
      if (free.length === 0) return ['pending', this];
      const random = context.stream(stream);
      const thread = free.length === 1 ? free[0]! : random.pick(free);
      const process = context.process(thread);
      const kind = randomKind(random, readPercent);
      const node = context.nodeIds[(thread as number) % context.nodeIds.length];
      const unsupportedOps = unsupported(context);
      if (kind === 'read' || unsupportedOps.has(`write ${node}`)) return [{ f: 'read', value: null, process }, this];
      const observation =
        kind === 'cas' && !unsupportedOps.has(`cas ${node}`)
          ? observations[context.threads.indexOf(thread)]
          : undefined;
      const value = written + 1;
      // An observation by an earlier process of this thread does not count.
      const isCas = observation !== undefined && observation.process === process;
      const op = isCas ? { f: 'cas', value: [observation.value, value], process } : { f: 'write', value, process };
      return [op, distinctOps(readPercent, value, observations)];
    },
    update(context, event) {
      if (isUnsupported(event.error)) unsupported(context).add(`${event.f} ${event.node}`);
      if (event.type !== 'ok') return this;
      const value = observedValue(event);
      const thread = context.thread(event.process);
      if (value === null || thread === undefined) return this;
      const next = observations.slice();
      next[context.threads.indexOf(thread)] = { process: event.process, value };
      return distinctOps(readPercent, written, next);
    },
  };
}

/** Returns a value that the key had at some point during a successful op. */
const observedValue = ({ f, value }: Op): Value => (f === 'cas' ? (value as readonly [Value, Value])[1] : value);

const smallOps = (readPercent: number | undefined): Generator =>
  each((context) => {
    const random = context.stream(stream);
    const kind = randomKind(random, readPercent);
    if (kind === 'read') return read;
    if (kind === 'write') return { f: 'write', value: random.below(smallValueCount) };
    return { f: 'cas', value: [random.below(smallValueCount), random.below(smallValueCount)] };
  });

function opsOf(spec: TestSpec): Generator {
  const { values, reads: readPercent } = specOptions(spec);
  if (readPercent === 100) throw SpecError.invalidValue('reads must be a percentage from 0 to 99, not 100');
  return values === 'small' ? smallOps(readPercent) : distinctOps(readPercent, 0, []);
}

/** Whether `--key-count 1` restricts the run to one register, for stores that have no more. */
function hasOneKey(spec: TestSpec): boolean {
  const { keyCount: count } = specOptions(spec);
  if (count === undefined || count === 1) return count === 1;
  throw SpecError.invalidValue(
    `the register workload supports only --key-count 1, got ${count}: omit it to use a sequence of keys`,
  );
}

/** @param first the lowest value that the probes write */
const probesOf = (key: Value, first: number): readonly Probe[] => [
  {
    f: 'write',
    generator: each((context) => ({ f: 'write', key, value: first + context.stream(stream).below(1_000_000_000) })),
  },
  { f: 'read', generator: each(() => ({ ...read, key })) },
];

export const registerWorkload: Workload = {
  name: 'register',
  summary: 'Reads, writes, and compare-and-sets independent registers. Checks linearizability.',
  service: 'register',
  checksAnyOps: true,
  create({ spec }) {
    const ops = opsOf(spec);
    const isSingleKey = hasOneKey(spec);
    return {
      ...(isSingleKey ? oneObject({ spec, ops, read }) : independentObjects({ spec, ops, read })),
      // With one key, the probes write values above those of the load.
      probes: isSingleKey ? probesOf(onlyKey, 1_000_000_000) : probesOf(probeKey, 0),
      checkers: [linearizable({ model: casRegister() })],
    };
  },
};
