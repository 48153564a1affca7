/** The workloads that have their own property checkers, mostly from Jepsen. See checkers/properties. */
import type { Checker } from '../checkers/checker.ts';
import { boundedStaleness } from '../checkers/linearizable/bounded-staleness.ts';
import { bank } from '../checkers/properties/bank.ts';
import { causalFs } from '../checkers/properties/causal/accesses.ts';
import { causal } from '../checkers/properties/causal/causal.ts';
import { counter } from '../checkers/properties/counter.ts';
import { finalReads } from '../checkers/properties/final-reads.ts';
import { classicCheckers } from '../checkers/properties/index.ts';
import { lockOwnership } from '../checkers/properties/lock-ownership.ts';
import { checkSetFull } from '../checkers/properties/set-full.ts';
import { fsOf } from '../history/invoked-fs.ts';
import { staleMsMax } from '../node-contract/services/cache.ts';
import type { JudgedWorkload } from './judge.ts';
import type { PropertyOptions } from './options.ts';

/**
 * A property workload. Its name can differ from its checker's, for example to avoid a clash with an object or model.
 */
interface Classic {
  readonly name: string;
  readonly checker: string;
  /** Creates the checker, if it takes options or is not the one that `checker` names. */
  readonly create?: (options: PropertyOptions) => Checker;
  readonly summary: string;
  readonly fs: readonly string[];
  /** The phrase that follows "checked for" in reports. */
  readonly property: string;
  /** Set if the checker ignores real-time order. */
  readonly timeless?: true;
}

const checkerCalled = (name: string): Checker => classicCheckers.get(name)!;

/** Jepsen has two tests named monotonic. The ops determine which one applies. */
const rowsOrCounters: Checker = {
  name: 'monotonic',
  check: (history) => checkerCalled(fsOf(history).includes('inc') ? 'growing-counters' : 'monotonic').check(history),
};

/** Maelstrom's g-set and broadcast: no element is lost, and the final reads of all nodes agree. */
const replicatedSet: Checker = {
  name: 'set-full',
  check(recorded) {
    const history = recorded.renamed(new Map([['broadcast', 'add']]));
    const elements = checkSetFull(history, { allowDuplicates: true });
    if (elements.valid === false) return elements;
    const final = finalReads.check(history);
    if (final.valid === true || final.untested === true) return elements;
    // The reason of `final` already names the readers that the note does.
    const { note: _, ...counts } = elements;
    return { ...counts, ...final };
  },
};

const classics: readonly Classic[] = [
  {
    name: 'final-set',
    checker: 'set',
    summary: 'A set with a final read, which must contain every added element and nothing unexpected.',
    fs: ['add', 'read'],
    property: 'lost elements',
  },
  {
    name: 'set-full',
    checker: 'set-full',
    summary:
      'A set that is read throughout the test. Reports lost, stale, and never-read elements, and their latencies.',
    fs: ['add', 'read'],
    property: 'lost elements',
  },
  {
    name: 'g-set',
    checker: 'set-full',
    create: () => replicatedSet,
    summary: "Maelstrom's grow-only set: every node eventually has every added element.",
    fs: ['add', 'read'],
    property: 'lost elements',
  },
  {
    name: 'broadcast',
    checker: 'set-full',
    create: () => replicatedSet,
    summary: "Maelstrom's broadcast: every node eventually has every message.",
    fs: ['broadcast', 'read'],
    property: 'lost messages',
  },
  {
    name: 'g-counter',
    checker: 'eventual-counter',
    summary: "Maelstrom's grow-only counter: every node eventually reads the correct sum.",
    fs: ['add', 'read'],
    property: 'the sum in final reads',
  },
  {
    name: 'pn-counter',
    checker: 'eventual-counter',
    summary: "Maelstrom's increment/decrement counter: every node eventually reads the correct sum.",
    fs: ['add', 'read'],
    property: 'the sum in final reads',
  },
  {
    name: 'total-queue',
    checker: 'total-queue',
    summary: 'A queue that is drained at the end: every enqueued element is dequeued, in any order.',
    fs: ['enqueue', 'dequeue', 'drain'],
    property: 'lost elements',
  },
  {
    name: 'unique-ids',
    checker: 'unique-ids',
    summary: 'No two calls return the same id.',
    fs: ['generate'],
    property: 'duplicate ids',
    timeless: true,
  },
  {
    name: 'counter-bounds',
    checker: 'counter',
    create: counter,
    summary: 'Every counter read is between the smallest and largest sum possible at that time.',
    fs: ['add', 'read'],
    property: 'reads out of bounds',
  },
  {
    name: 'bank',
    checker: 'bank',
    create: bank,
    summary: 'Transfers between accounts: every read shows the same total balance.',
    fs: ['transfer', 'read'],
    property: 'a constant total',
    timeless: true,
  },
  {
    name: 'long-fork',
    checker: 'long-fork',
    summary: 'All reads agree on the order of any two writes. Parallel snapshot isolation can violate this.',
    fs: ['txn', 'read', 'write'],
    property: 'forks',
    timeless: true,
  },
  {
    name: 'monotonic',
    checker: 'monotonic',
    create: () => rowsOrCounters,
    summary: 'Row values increase in timestamp order, or per-key counters never decrease.',
    fs: ['add', 'read', 'inc'],
    property: 'rows out of order',
  },
  {
    name: 'sequential-inserts',
    checker: 'sequential',
    summary: "Each client's inserts become visible in the order it made them.",
    fs: ['write', 'read'],
    property: 'inserts out of order',
  },
  {
    name: 'causal',
    checker: 'causal',
    create: causal,
    summary: 'Causal consistency of registers, across keys and clients.',
    fs: causalFs,
    property: 'causal consistency',
    timeless: true,
  },
  {
    name: 'causal-reverse',
    checker: 'causal-reverse',
    summary: 'A read that sees a write also sees every write acknowledged before that write began.',
    fs: ['write', 'read'],
    property: 'writes seen without earlier ones',
  },
  {
    name: 'write-skew',
    checker: 'write-skew',
    summary: "If two transactions each find no row and insert one, at most one commits (Adya's G2).",
    fs: ['insert'],
    property: 'G2',
    timeless: true,
  },
  {
    name: 'kafka',
    checker: 'kafka',
    summary: 'A Kafka-style log. Detects lost writes, skipped or reordered offsets, and gaps in polls.',
    fs: ['send', 'poll', 'txn', 'assign', 'subscribe', 'crash', 'debug-topic-partitions'],
    property: 'a consistent log',
  },
  {
    name: 'lock-ownership',
    checker: 'lock-ownership',
    create: lockOwnership,
    summary: 'No two clients hold a lock at the same time, and fencing tokens increase.',
    fs: ['acquire', 'release', 'lock', 'unlock'],
    property: 'two holders at once',
  },
  {
    name: 'exclusion-by-sequencer',
    checker: 'exclusion-by-sequencer',
    summary: 'A resource that checks lock sequencers rejects writes from superseded holders.',
    fs: ['acquire', 'store', 'use', 'release'],
    property: 'writes by former holders',
  },
  {
    name: 'exclusion-by-lease',
    checker: 'exclusion-by-lease',
    summary: 'No client acts on its lease after the lock has been granted to another client.',
    fs: ['acquire', 'store', 'use', 'release'],
    property: 'leases of former holders',
  },
  {
    name: 'atomic-commit',
    checker: 'atomic-commitment',
    summary: 'Each transaction commits on all of its nodes or on none.',
    fs: ['transact', 'inspect'],
    property: 'atomic commitment',
  },
  {
    name: 'consensus',
    checker: 'consensus',
    summary: 'For each key, one of the proposed values is decided and the decision never changes.',
    fs: ['propose', 'learn', 'read'],
    property: 'consensus',
  },
  {
    name: 'jobs',
    checker: 'exactly-once-result',
    summary: 'Each distributed job has the same result as on a single machine, and it never changes.',
    fs: ['submit', 'result'],
    property: 'exactly-once results',
  },
  {
    name: 'siblings',
    checker: 'siblings',
    summary: 'Concurrent writes are kept as siblings. Final reads return every write that no other write had seen.',
    fs: ['write', 'read'],
    property: 'lost siblings',
  },
  {
    name: 'watch',
    checker: 'watch',
    summary: "Watches deliver every change once and in order. Also reads the watch test of Jepsen's etcd suite.",
    fs: ['change', 'watch', 'poll', 'write', 'final-watch'],
    property: 'ordered and complete events',
  },
  {
    name: 'file',
    checker: 'prefix',
    summary: 'Every read returns a prefix of the file that includes all acknowledged records.',
    fs: ['append', 'read'],
    property: 'prefixes of one file',
  },
  {
    name: 'cache',
    checker: 'bounded-staleness',
    create: () => boundedStaleness({ staleMsMax }),
    summary: `No read returns a value that was overwritten more than ${staleMsMax / 1000} s earlier.`,
    fs: ['read', 'write'],
    property: 'bounded staleness',
  },
  {
    name: 'processed-once',
    checker: 'processed-once',
    summary: 'The transactions of a consumer group process every message exactly once.',
    fs: ['send', 'poll', 'txn', 'assign', 'subscribe'],
    property: 'messages processed once',
  },
  {
    name: 'availability',
    checker: 'availability',
    summary:
      'Reports the fraction of ops that succeeded, overall and between nemesis ops. Accepts any ops and is never invalid.',
    fs: [],
    property: 'availability',
  },
  {
    name: 'perf',
    checker: 'perf',
    summary: 'Reports throughput and latency, overall and per time window. Accepts any ops and is never invalid.',
    fs: [],
    property: 'rates and latencies',
  },
];

export const classicWorkloads: readonly JudgedWorkload[] = classics.map((classic) => ({
  name: classic.name,
  kind: 'classic',
  summary: classic.summary,
  fs: classic.fs,
  models: [],
  judge: (_, { objects, properties }) => ({
    workload: classic.name,
    model: null,
    property: classic.property,
    breach: 'is invalid',
    realTime: classic.timeless !== true,
    fs: classic.fs,
    check: (history) =>
      (classic.create?.({ ...objects, ...properties }) ?? checkerCalled(classic.checker)).check(history),
    ruledOut: () => ({ anomalies: [`not-${classic.name}`], not: [], alsoNot: [] }),
  }),
}));
