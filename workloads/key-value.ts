/**
 * Workloads for a store that may offer only a write and a read. Most ops contend for one *shared key*, which reveals stale reads. The
 * other writes each get a key of their own, so that no later write can hide their loss. At the end, every node is asked for the keys.
 * With `overwrites`, some writes replace the value of an old key, which a faulty compaction may bring back. All written values are unique.
 */
import type { Checker } from '../checkers/checker.ts';
import { linearizable } from '../checkers/linearizable/linearizable.ts';
import { casRegister } from '../checkers/models/register.ts';
import { durable } from '../checkers/properties/durable.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Context, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, runMemory, stream } from '../harness/generators/run-memory.ts';
import { specOptions } from '../harness/options/spec-options.ts';
import type { Setting, Workload, WorkloadParts } from '../harness/parts/test-parts.ts';
import type { Op } from '../history/op.ts';
import { isUnexpectedReply, isUnsupported } from '../history/refusal.ts';
import type { Value } from '../history/value.ts';
import { readsOnEveryNode } from './reads-on-every-node.ts';

/** This bounds the cost of checking one key. */
const opsPerSharedKey = 100;
/** The final reads cover the latest keys, and an even sample of the earlier ones. */
const finalKeysMax = 600;
const unconfirmedKeysMax = 20;

const freshNumber = freshNumbers();

/** The keys of one run. It changes only in response to recorded ops. */
class Keys {
  shared = 0;
  /** The value that the shared key had in the latest successful op. */
  sharedValue: Value = null;
  hasCas = true;
  /** The keys that have an acknowledged write, oldest first. */
  readonly written: Value[] = [];
  readonly deleted = new Set<Value>();
  readonly #isWritten = new Set<Value>();
  /** The keys of the writes with an unexpected reply since the last acknowledged one. The recovery checker needs their values. */
  readonly #unconfirmed = new Set<Value>();
  #sharedOps = 0;

  record(context: Context, { type, f, key = null, value, error }: Op): void {
    if (f === 'cas' && isUnsupported(error)) this.hasCas = false;
    if (f === 'write' && value === null) this.deleted.add(key);
    if (f === 'write' && type === 'ok') this.#unconfirmed.clear();
    if (f === 'write' && isUnexpectedReply(error) && !this.#isWritten.has(key)) this.#unconfirmed.add(key);
    if (type === 'ok' && f === 'write' && !this.#isWritten.has(key)) {
      this.#isWritten.add(key);
      this.written.push(key);
    }
    if (key !== this.shared) return;
    if (type === 'ok') this.sharedValue = f === 'cas' ? (value as readonly [Value, Value])[1] : value;
    if (type !== 'invoke' || ++this.#sharedOps % opsPerSharedKey !== 0) return;
    this.shared = freshNumber(context);
    this.sharedValue = null;
  }

  forFinalReads(): readonly Value[] {
    const half = finalKeysMax / 2;
    const earlierCount = this.written.length - half;
    const step = Math.ceil(earlierCount / half);
    const sample = this.written.filter((_, index) => index >= earlierCount || index % step === 0);
    return [...sample, ...[...this.#unconfirmed].slice(-unconfirmedKeysMax)];
  }

  /** Prefers a key that exists, because a client recognizes a value more reliably than its absence. */
  forProbe(): Value {
    return this.written.find((key) => !this.deleted.has(key)) ?? 0;
  }
}

const keysOf = runMemory(() => new Keys());

const readOf = (key: Value): OpDraft => ({ f: 'read', key, value: null });

function writeOfNewKey(context: Context): OpDraft {
  const number = freshNumber(context);
  return { f: 'write', key: number, value: number };
}

interface Mix {
  readonly readPercent: number;
  readonly overwritePercent: number;
  readonly canDelete: boolean;
}

function nextOp(context: Context, { readPercent, overwritePercent, canDelete }: Mix): OpDraft {
  const random = context.stream(stream);
  const { shared, sharedValue, hasCas, written, deleted } = keysOf(context);
  const earlier = written.length === 0 ? shared : random.pick(written);
  if (random.below(100) < readPercent) return readOf(random.chance(1, 5) ? earlier : shared);
  // Deletes are not unique, so they would make the shared key costly to check.
  const isOld = earlier !== shared && !deleted.has(earlier);
  if (canDelete && isOld && random.chance(1, 8)) {
    const key = random.chance(1, 4) ? freshNumber(context) : earlier;
    return { f: 'write', key, value: null };
  }
  if (isOld && overwritePercent > 0 && random.below(100) < overwritePercent)
    return { f: 'write', key: earlier, value: freshNumber(context) };
  if (random.chance(1, 2)) return writeOfNewKey(context);
  const value = freshNumber(context);
  const isCas = hasCas && sharedValue !== null && random.chance(1, 2);
  return isCas ? { f: 'cas', key: shared, value: [sharedValue, value] } : { f: 'write', key: shared, value };
}

function partsOf({ spec, canDelete = false }: Setting, usualReadPercent: number, checkers: Checker[]): WorkloadParts {
  const { reads: readPercent = usualReadPercent, overwrites: overwritePercent = 0 } = specOptions(spec);
  return {
    generator: each((context) => nextOp(context, { readPercent, overwritePercent, canDelete })),
    watch: (context, event) => keysOf(context).record(context, event),
    // The read comes first, because a write would hide that a new leader cannot serve reads by itself.
    probes: [
      { f: 'read', generator: each((context) => readOf(keysOf(context).forProbe())) },
      { f: 'write', generator: each(writeOfNewKey) },
    ],
    finalReads: readsOnEveryNode((context) => keysOf(context).forFinalReads().map(readOf)),
    checkers,
    finalCheckers: [durable],
  };
}

export const keyValueWorkload: Workload = {
  name: 'key-value',
  summary: 'Reads and writes shared and new keys. Checks linearizability, and that no write is lost.',
  service: 'register',
  lastingOp: 'write',
  onRequest: true,
  create: (setting) => partsOf(setting, 50, [durable, linearizable({ model: casRegister() })]),
};

export const durableWorkload: Workload = {
  name: 'durable',
  summary: 'Like key-value, but allows stale reads. Checks that no write is lost, and that replicas converge.',
  service: 'register',
  lastingOp: 'write',
  onRequest: true,
  create: (setting) => partsOf(setting, 10, [durable]),
};
