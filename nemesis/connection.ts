/**
 * Faults in the calls between services, which expose retries that are not idempotent and connection pools that do not
 * recover. One fault of each nemesis is active at a time. It affects the links that `--between` names, or otherwise all
 * links of some random nodes, whichever end opened the connection.
 */

import { specOptions } from '../harness/options/spec-options.ts';
import type { Nemesis } from '../harness/parts/test-parts.ts';
import type { DisruptionName, Fault, Link } from '../harness/spec/fault.ts';
import type { Random } from '../harness/support/random.ts';
import { type Pair, pairsBetween, readLinkAims } from './aims.ts';
import { alternating } from './alternating.ts';
import { readFaultTargets } from './fault-targets.ts';
import { chooseMagnitude } from './magnitude.ts';

const commonTimeoutsMs = [500, 1000, 2000, 5000];

/** A request may take several round trips to reach the call that is retried, and the retry takes more. */
const roundTripsMin = 5;

const bothWays = (pairs: readonly Pair[]): readonly Link[] =>
  pairs.flatMap(([a, b]) => [
    { from: a, to: b },
    { from: b, to: a },
  ]);

/** The rate stays low enough that most handshakes and multi-step requests get as far as their writes. */
const choosePercent = (random: Random): number => random.between(5, 25);

interface ConnectionNemesisDefinition extends Pick<Nemesis, 'name' | 'summary'> {
  readonly begins: DisruptionName;
  /** @param lateMs A time just above the caller's timeout. */
  choose(random: Random, pairs: readonly Pair[], lateMs: number): Extract<Fault, { readonly links: readonly Link[] }>;
}

const connectionNemesis = ({ name, summary, begins, choose }: ConnectionNemesisDefinition): Nemesis =>
  alternating(begins, { name, summary, nodesMin: 2, onRequest: true }, (setting) => {
    const { spec, nodeIds } = setting;
    const aims = readLinkAims(setting, 'between');
    const anyNodes = readFaultTargets(setting, undefined);
    const { callerTimeoutMs } = specOptions(spec);
    const timeoutsMs = callerTimeoutMs === undefined ? commonTimeoutsMs : [callerTimeoutMs];
    return {
      canBegin: () => true,
      choose(random, view) {
        const { pairs, ...label } =
          aims.length > 0 ? random.pick(aims) : { pairs: pairsBetween(anyNodes.choose(random, view), nodeIds) };
        const lateMs = Math.ceil((random.pick(timeoutsMs) * random.between(105, 125)) / 100);
        const fault = { ...choose(random, pairs, lateMs), ...label };
        const silenceMs = fault.f === 'lose-response' ? fault.silenceMs : 0;
        return { fault, lastsMsMin: fault.f === 'delay' ? roundTripsMin * lateMs : silenceMs };
      },
    };
  });

export const connectionNemeses: readonly Nemesis[] = [
  connectionNemesis({
    name: 'lost-response',
    summary:
      'Delivers requests between servers, but loses 5% to 25% of the responses. The caller gets a reset, immediately or after its timeout.',
    begins: 'lose-response',
    choose: (random, pairs, lateMs) => ({
      f: 'lose-response',
      links: bothWays(pairs),
      percent: choosePercent(random),
      silenceMs: random.chance(1, 3) ? 0 : lateMs,
    }),
  }),
  connectionNemesis({
    name: 'reset',
    summary: 'Resets the open connections between servers, and then those of 5% to 25% of the requests.',
    begins: 'reset-connection',
    choose: (random, pairs) => ({ f: 'reset-connection', links: bothWays(pairs), percent: choosePercent(random) }),
  }),
  connectionNemesis({
    name: 'latency',
    summary: 'Makes round trips between nodes take just longer than --caller-timeout, or than 0.5, 1, 2, or 5 s.',
    begins: 'delay',
    // Only one direction is delayed, so that a round trip takes the delay once.
    choose: (_random, pairs, lateMs) => ({
      f: 'delay',
      links: pairs.map(([caller, callee]) => ({ from: callee, to: caller })),
      timeMs: lateMs,
      jitterMs: 0,
    }),
  }),
];

export const slowConnectionNemesis = connectionNemesis({
  name: 'slow-connection',
  summary: 'Delays one or some of the connections between servers by up to 4 s, so that the others overtake them.',
  begins: 'delay-connection',
  choose: (random, pairs) => ({
    f: 'delay-connection',
    links: bothWays(pairs),
    percent: random.pick([0, 0, 50, 100]),
    timeMs: 16 * chooseMagnitude(random, 8),
    gapMs: random.pick([0, 50]),
    seed: random.uint32(),
  }),
});
