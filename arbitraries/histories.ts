/** Generates arbitrary and malformed histories for fuzzing parsers and checkers. */
import fc from 'fast-check';
import type { History } from '../history/history.ts';
import { encodeOp } from '../history/jsonl.ts';
import { unbiasedArray } from './lists.ts';
import { chance, delay, endings, historyOf, intervalsOf, type OpContents, type OpTiming } from './timeline.ts';
import { trickyStrings, values } from './values.ts';

/** Options for `histories` and `malformedHistories`. */
export interface HistoryOptions {
  /** The maximum number of ops. Defaults to 12. */
  readonly opsMax?: number;
  /** The number of concurrent clients. Defaults to 4. */
  readonly clients?: number;
  /** The op names (`f`) to choose from. Defaults to `read`, `write`, `cas`, `txn`, and arbitrary strings. */
  readonly fs?: readonly string[];
}

const waitMax = 4;
const durationMax = 10;

interface Plan extends OpTiming {
  readonly contents: OpContents;
}

/**
 * Generates well-formed histories of meaningless ops. Each client has at most one op in flight, a completion has the
 * same `f` and key as its invocation, and a crashed process never reappears. Values, keys, and errors are arbitrary,
 * and results are unrelated to requests.
 *
 * Shrinks toward a few sequential ops with small values. Linear in the number of ops.
 */
export function histories(options: HistoryOptions = {}): fc.Arbitrary<History> {
  const { opsMax = 12, clients = 4, fs } = options;
  const f =
    fs === undefined
      ? fc.oneof(fc.constantFrom('read', 'write', 'cas', 'txn'), nonEmptyStrings)
      : fc.constantFrom(...fs);
  const plan: fc.Arbitrary<Plan> = fc.record({
    client: fc.nat({ max: clients - 1 }),
    wait: delay(waitMax),
    duration: delay(durationMax),
    ending: endings(20),
    contents: fc
      .record({
        f,
        hasKey: fc.boolean(),
        key: values(),
        input: values(),
        fails: chance(30),
        result: values(),
        error: values(),
      })
      .map(({ hasKey, key, result, fails, error, ...contents }): OpContents => {
        const completion = fails
          ? ({ type: 'fail', value: contents.input, error } as const)
          : ({ type: 'ok', value: result } as const);
        return hasKey ? { ...contents, key, completion } : { ...contents, completion };
      }),
  });
  return unbiasedArray(plan, opsMax).map((plans) =>
    historyOf(
      plans,
      intervalsOf(plans, clients),
      plans.map(({ contents }) => contents),
    ),
  );
}

const nonEmptyStrings = trickyStrings().filter((each) => each !== '');

/**
 * Generates JSON Lines text that a history parser must reject. One line is truncated, has trailing characters, repeats
 * a field, lacks its `type`, or has an invalid field value. Shrinks like `histories`, and toward the kinds of damage
 * listed first.
 */
export function malformedHistories(options: HistoryOptions = {}): fc.Arbitrary<string> {
  const damage = fc.record({
    kind: fc.constantFrom(...Object.keys(damages)) as fc.Arbitrary<keyof typeof damages>,
    line: fc.nat({ max: 0xffff }),
    offset: fc.nat({ max: 0xffff }),
  });
  return fc
    .tuple(
      histories(options).filter(({ length }) => length > 0),
      damage,
    )
    .map(([history, { kind, line, offset }]) => {
      const lines = [...history.ops()].map((op) => encodeOp(op));
      const index = line % lines.length;
      return `${lines.with(index, damages[kind](lines[index]!, offset)).join('\n')}\n`;
    });
}

const damages = {
  cut: (line: string, offset: number) => line.slice(0, 1 + (offset % (line.length - 1))),
  'something behind it': (line: string, offset: number) => `${line}${['}', ' x', '"'][offset % 3]}`,
  'field twice': (line: string) => line.replace('"process":', '"process":0,"process":'),
  'no type': (line: string) => line.replace(/"type":"\w+",/, ''),
  'impossible value': (line: string, offset: number) =>
    offset % 2 === 0 ? line.replace(/"process":\d+/, '"process":0.5') : line.replace(/"type":"\w+"/, '"type":"okay"'),
} as const satisfies Readonly<Record<string, (line: string, offset: number) => string>>;
