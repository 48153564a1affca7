/** Compares the checkers that apply to every run with their definitions, on generated runs. */
import { expect, test } from 'vitest';
import { seeds } from '../../dev/testing/cases.ts';
import { randomStream } from '../../harness/support/random.ts';
import { History } from '../../history/history.ts';
import { checkAvailability } from './availability.ts';
import { faultsHappened } from './faults.ts';
import { checkRecovery } from './recovery.ts';
import { checkStats } from './stats.ts';
import { checkThresholds } from './thresholds.ts';

const nodeIds = ['n0', 'n1', 'n2'];
const [healMs, endMs] = [600, 700];

/** One client per node, and a nemesis that kills and restarts nodes. Times are in milliseconds and never coincide. */
function generatedRun(random) {
  const okPercent = { read: random.pick([0, 50, 95, 100, 100]), write: random.pick([0, 50, 95, 100, 100]) };
  const ops = nodeIds.flatMap((node, thread) => {
    const own = [];
    for (let [startLine, process] = [1 + thread / 10, thread]; startLine < endMs; ) {
      const f = random.pick(['read', 'write']);
      const type = random.chance(okPercent[f], 100) ? 'ok' : random.pick(['fail', 'info']);
      const ended = startLine + random.between(1, 30);
      own.push({ thread, node, process, f, type, began: startLine, ended });
      startLine = ended + random.between(1, 20);
      if (type === 'info') process += nodeIds.length;
    }
    return own;
  });
  const kills = Array.from({ length: random.below(4) }, (_, i) => ({
    nodes: nodeIds.filter(() => random.chance(1, 3)),
    from: i * 150 + random.between(10, 50) + 0.5,
    to: i * 150 + random.between(60, 150) + 0.5,
  }));
  const nemesis = (ms, f, value) => ({ ms, process: 'nemesis', type: 'info', f, value });
  const lines = [
    ...ops.flatMap(({ process, node, f, type, began: startLine, ended }) => [
      { ms: startLine, process, node, f, type: 'invoke', value: null },
      { ms: ended, process, node, f, type, value: null, ...(type === 'ok' ? {} : { error: 'timeout' }) },
    ]),
    ...kills.flatMap(({ nodes, from, to }) =>
      [from, from, to, to].map((ms, i) => nemesis(ms, i < 2 ? 'kill' : 'start', { nodes })),
    ),
    nemesis(healMs - 0.4, 'phase', 'heal'),
    nemesis(healMs - 0.3, 'phase', 'recovery'),
  ];
  const history = History.from(
    lines.sort((a, b) => a.ms - b.ms).map((op) => ({ ...op, time: Math.round(op.ms * 1e6) })),
  );
  return { history, ops, load: ops.filter(({ began: startLine }) => startLine < healMs), kills };
}

const isOk = ({ type }) => type === 'ok';

/** Each returns the checker's verdict and the verdict by definition. */
const comparisons = {
  stats({ history, ops, load }) {
    const isUntested = (some) => some.length >= 10 && !some.some(isOk);
    const untested = ['read', 'write'].some((f) =>
      [ops, load].some((all) => isUntested(all.filter((op) => op.f === f))),
    );
    return [checkStats(history), untested ? 'unknown' : true];
  },
  faults: ({ history, kills }) => [
    faultsHappened(history, [{ name: 'kill', faults: ['kill', 'start'] }]),
    kills.some(({ nodes }) => nodes.length > 0) || 'unknown',
  ],
  recovery({ history, ops }, random) {
    const recoveryMs = random.between(20, 100);
    const hasRecovered = (node) =>
      ops.some((op) => op.node === node && isOk(op) && op.ended >= healMs && op.ended < healMs + recoveryMs);
    return [checkRecovery(history, { concurrency: 3, recoveryMs }), nodeIds.every(hasRecovered)];
  },
  thresholds({ history, load }, random) {
    const [okPercentMin, percentile, msMax] = [random.between(1, 80), random.between(1, 100), random.between(10, 30)];
    const ok = load.filter(isOk);
    const fast = ok.filter(({ began: startLine, ended }) => Math.round(ended - startLine) <= msMax);
    return [
      checkThresholds(history, { okPercentMin, latencies: [{ percentile, msMax }] }),
      100 * ok.length >= okPercentMin * load.length && 100 * fast.length >= percentile * ok.length,
    ];
  },
  'availability with a majority'({ history, ops, load, kills }, random) {
    const afterMs = random.between(20, 120) + 0.05;
    // A kill interrupts every node's majority. A restart interrupts only that of the nodes that had none.
    const isOwed = ({ node, began: startLine, ended }) =>
      kills.every(({ nodes, from, to }) => {
        const disturbedUntil = nodes.includes(node) || nodes.length > 1 ? to : from;
        return nodes.length === 0 || ended < from || startLine > disturbedUntil + afterMs;
      }) && startLine > 1 + afterMs;
    const isDenied = load.some((op) => isOwed(op) && !isOk(op));
    const verdict = checkAvailability(history, { nodeIds, majority: { afterMs } });
    expect(verdict.owed).toBe(load.filter(isOwed).length);
    return [verdict, isDenied ? false : ops.some(isOk) || 'unknown'];
  },
};

test.each(Object.keys(comparisons))('%s agrees with its definition', (name) => {
  let valid = 0;
  for (const seed of seeds(50)) {
    const random = randomStream(seed, name);
    const [verdict, expected] = comparisons[name](generatedRun(random), random);
    expect(verdict.valid, `seed ${seed}`).toBe(expected);
    if (expected === true) valid++;
  }
  expect(Math.min(valid, seeds(50).length - valid)).toBeGreaterThan(seeds(50).length / 20);
});
