/** Long histories with one planted anomaly, which the dependency graph alone often does not reveal. */

import { describe, expect, test } from 'vitest';
import { isThorough, seeds } from '../../../dev/testing/cases.ts';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { casesIf } from '../../../dev/testing/outside.ts';
import { randomStream } from '../../../harness/support/random.ts';
import { implies } from '../consistency-models.ts';
import { checkRwRegister } from '../rw-register.ts';
import { execute, listedBySession, listedByTime, plantedAnomalies } from '../testing/planted-anomalies.ts';

const models = [
  'read-atomic',
  'causal-cerone',
  'strong-session-causal',
  'update-atomic',
  'parallel-snapshot-isolation',
  'prefix',
  'snapshot-isolation',
  'strong-session-snapshot-isolation',
  'serializable',
  'strong-session-serializable',
];

function executionOf(anomaly, transactions, seed, lag = 0) {
  const random = randomStream(seed, `${anomaly} ${transactions}`);
  const pick = (...items) => items[random.below(items.length)];
  const shape = { sessions: pick(5, 20, 50), keys: pick(50, 1000, 10_000), microOps: pick(4, 10) };
  return execute({ ...shape, transactions, anomaly, lag }, (limit) => random.below(limit));
}

const sizes = [400, ...casesIf(isThorough, 'at more sizes and under every model', () => [1500, 5000])];

test('an anomaly is never valid under a model that forbids it, and the history without it is valid', () => {
  const counts = {};
  const wrong = [];
  for (const [anomaly, [weakest]] of Object.entries(plantedAnomalies)) {
    for (const transactions of sizes) {
      for (const seed of seeds(1)) {
        const lag = weakest !== 'serializable' && seed % 2 === 0 ? 10 : 0;
        const execution = executionOf(anomaly, transactions, seed, lag);
        const forbidding = models.filter((one) => implies(one, weakest) && (lag === 0 || !implies(one, 'PL-3')));
        for (const list of [listedBySession, listedByTime]) {
          for (const version of ['faulty', 'correct']) {
            const history = list(execution, version);
            for (const model of isThorough ? forbidding : [forbidding.at(-2), forbidding.at(-1)]) {
              const { valid } = checkRwRegister(history, { consistencyModels: [model] });
              const outcome = `${version}, ${list.name}: ${valid}`;
              counts[outcome] = (counts[outcome] ?? 0) + 1;
              if ((valid === true) !== (version === 'correct'))
                wrong.push([anomaly, transactions, seed, model, outcome]);
            }
          }
        }
      }
    }
  }
  if (isThorough) console.log(counts);
  expect(wrong).toEqual([]);
  if (!isThorough) expect(Object.keys(counts).join()).not.toContain('unknown');
});

describe('with too small a budget', () => {
  const check = (anomaly, model, budget = 1) =>
    checkRwRegister(listedBySession(executionOf(anomaly, 400, 2), 'faulty'), { consistencyModels: [model], budget });

  test('the verdict is unknown, and names the weaker model that was proven', () => {
    expect(check('long fork', 'strong-session-snapshot-isolation')).toMatchObject({
      valid: 'unknown',
      proven: 'strong-session-causal',
      reason: mentioning('budget of 1 ', 'strong-session-causal'),
    });
    expect(check('long fork', 'snapshot-isolation')).toMatchObject({ valid: 'unknown', proven: 'causal-cerone' });
  });

  test.each(['snapshot-isolation', 'repeatable-read', 'consistent-view', 'strong-session-serializable'])(
    'a violation of causal consistency still refutes %s',
    (model) => expect(check('crossed halves', model).valid).toBe(false),
  );
});

test('a history that violates only session order is serializable', () => {
  const history = listedBySession(executionOf('stale session', 400, 1), 'faulty');
  expect(checkRwRegister(history, { consistencyModels: ['serializable'] })).toMatchObject({ proof: 'order' });
});
