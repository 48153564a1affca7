/** Generates linearizable histories from a sequential specification. */
import fc from 'fast-check';
import type { History } from '../history/history.ts';
import type { Value } from '../history/value.ts';
import { unbiasedArray } from './lists.ts';
import { type Asked, type ObjectName, type SequentialObject, sequentialObjects } from './objects.ts';
import {
  chance,
  chronologically,
  delay,
  type Ending,
  endings,
  historyOf,
  intervalsOf,
  type OpContents,
} from './timeline.ts';

/** Options for `objectHistories`. */
export interface ObjectOptions {
  /** The maximum number of ops. Defaults to 12. */
  readonly opsMax?: number;
  /** The number of concurrent clients. Defaults to 4. */
  readonly clients?: number;
  /** The number of independent objects, with keys counting from 0. Defaults to a single object without a key. */
  readonly keyCount?: number;
  /** The percentage of ops that fail spuriously, without being applied. Defaults to 5. */
  readonly failPercent?: number;
  /**
   * The percentage of ops that get no response. A quarter of those also have no completion in the history. Defaults to
   * 10.
   */
  readonly crashPercent?: number;
}

interface Plan {
  readonly client: number;
  readonly wait: number;
  readonly key: number;
  readonly input: Asked;
  readonly effectDelay: number;
  readonly responseDelay: number;
  readonly fails: boolean;
  readonly ending: Ending;
  readonly timeout: number;
  /** Extra ticks before the op takes effect, if it gets no response. */
  readonly lateTicks: number;
}

const opsMaxDefault = 12;
const delayMax = 6;
const waitMax = 4;
const timeoutMax = 8;
const lateTicksMax = 40;

/**
 * Generates linearizable histories (Herlihy and Wing 1990). Each op takes effect atomically between its invocation and
 * its completion. A crashed op (`info`, or no completion) takes effect at any later time, or never. An op that the
 * object refuses completes as `fail` with the error `precondition-failed`; a spurious failure has no error.
 *
 * Shrinks toward a few sequential ops and drops irrelevant crashes and failures. A shrunk history is still
 * linearizable. Calls `apply` at most once per op.
 *
 * @param object A built-in object, which has the same name as the model that checks it, or a custom specification.
 */
export function objectHistories<State>(
  object: ObjectName | SequentialObject<State>,
  options: ObjectOptions = {},
): fc.Arbitrary<History> {
  const specification = (typeof object === 'string' ? sequentialObjects[object] : object) as SequentialObject<unknown>;
  const clients = options.clients ?? 4;
  return unbiasedArray(planArbitrary(specification, options, clients), options.opsMax ?? opsMaxDefault).map(
    (allPlans) => execute(allPlans, specification, options, clients),
  );
}

function planArbitrary(
  { asks }: SequentialObject<unknown>,
  { keyCount = 1, failPercent = 5, crashPercent = 10 }: ObjectOptions,
  clients: number,
): fc.Arbitrary<Plan> {
  return fc.record({
    client: fc.nat({ max: clients - 1 }),
    wait: delay(waitMax),
    key: fc.nat({ max: keyCount - 1 }),
    input: asks,
    effectDelay: delay(delayMax),
    responseDelay: delay(delayMax),
    fails: chance(failPercent),
    ending: endings(crashPercent),
    timeout: fc.nat({ max: timeoutMax }),
    lateTicks: delay(lateTicksMax),
  });
}

type Completion = OpContents['completion'];

function execute(
  allPlans: readonly Plan[],
  object: SequentialObject<unknown>,
  { keyCount }: ObjectOptions,
  clients: number,
): History {
  const timings = allPlans.map((plan) => {
    const { ending, effectDelay, responseDelay, timeout } = plan;
    return { ...plan, duration: ending === 'answer' ? effectDelay + responseDelay : timeout };
  });
  const intervals = intervalsOf(timings, clients);
  const effects = allPlans.map(({ ending, effectDelay, lateTicks }, plan) => {
    return { tick: intervals[plan]!.invoked + effectDelay + (ending === 'answer' ? 0 : lateTicks), plan, part: 0 };
  });
  const states = new Map<number, unknown>();
  const completions: Completion[] = [];
  for (const { plan } of chronologically(effects)) {
    const { input, key, fails } = allPlans[plan]!;
    const state = states.has(key) ? states.get(key) : object.initial;
    const result = fails ? undefined : object.apply(state, input, intervals[plan]!.process);
    if (result !== undefined) states.set(key, result.state);
    completions[plan] = result === undefined ? failure(input.value, fails) : { type: 'ok', value: result.value };
  }
  return historyOf(
    timings,
    intervals,
    allPlans.map(({ input, key }, plan): OpContents => {
      const contents = { f: input.f, input: input.value, completion: completions[plan]! };
      return keyCount === undefined ? contents : { ...contents, key };
    }),
  );
}

const failure = (value: Value, fails: boolean): Completion =>
  fails ? { type: 'fail', value } : { type: 'fail', value, error: 'precondition-failed' };
