import { expect, test } from 'vitest';
import { specOptions } from '../../harness/options/spec-options.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { FormationExperiment } from './formation.ts';

const space = {
  base: defaultSpec('store', 'key-value', 1, 3),
  fixed: new Set(),
  nemeses: ['partition', 'kill'],
  isReplicated: true,
  hasPrimaries: true,
};

/** Runs the experiment on a model of a cluster. */
function experimentOn({ formsAfterMs = 0, takeoverMs = 500, hasLeader = true }, changes = {}) {
  const experiment = new FormationExperiment(
    () => ({ ...space, ...changes }),
    (spec) => spec,
  );
  const faults = [];
  for (let { job } = experiment; job !== undefined; { job } = experiment) {
    const [fault] = job.spec.schedule.faults;
    const survives =
      (specOptions(job.spec).formationMs ?? 0) >= formsAfterMs && job.spec.timeLimitMs > takeoverMs + 1000;
    const takeover = { lostNode: 'n1', ...(survives && { afterMs: takeoverMs }) };
    faults.push(fault);
    experiment.record(job, hasLeader || !fault.includes('leader') ? { takeover } : {});
  }
  return { result: experiment.result, gaps: experiment.gaps, faults };
}

test('a cluster that survives at once needs one run, and no wait', () => {
  expect(experimentOn({})).toEqual({
    result: { survivesAfterMs: 0, takeoverMs: 500, lostNode: 'leader', formationMs: 0 },
    gaps: [],
    faults: ['at 1 s kill leader'],
  });
});

test.each([
  [0, 30_000, 0],
  [1, 500, 2000],
  [3000, 500, 4000],
  [8000, 10_000, 8000],
  [10_000, 500, 16_000],
  [30_000, 30_000, 32_000],
])('one that forms in %i ms and takes over in %i ms survives after %i ms', (formsAfterMs, takeoverMs, expected) => {
  const { result, faults } = experimentOn({ formsAfterMs, takeoverMs });
  expect(result).toEqual({ survivesAfterMs: expected, takeoverMs, lostNode: 'leader', formationMs: 1.5 * expected });
  expect(faults.length).toBeLessThanOrEqual(5);
});

test('one that never survives limits the headline after two runs', () => {
  const { result, gaps, faults } = experimentOn({ formsAfterMs: Number.POSITIVE_INFINITY });
  expect([result, faults.length]).toEqual([undefined, 2]);
  expect(gaps).toMatchObject([{ code: 'no-failover', caveat: 'the cluster never failed over' }]);
});

test.each([
  [{ hasLeader: false }, {}, ['at 1 s kill leader', 'at 1 s kill n1']],
  [{}, { hasPrimaries: false }, ['at 1 s kill n1']],
  [{}, { nemeses: ['partition'] }, ['at 1 s isolate leader']],
  [{}, { nemeses: ['clock'] }, []],
  [{}, { isReplicated: false }, []],
])('the fault fits the cluster %j and the space %j', (cluster, changes, expected) => {
  expect(experimentOn(cluster, changes).faults).toEqual(expected);
});

test('an experiment that ends in an error is a gap', () => {
  const experiment = new FormationExperiment(
    () => space,
    (spec) => spec,
  );
  experiment.record(experiment.job, { abort: { reason: 'n2 did not start' } });
  expect(experiment.job).toBeUndefined();
  expect(experiment.gaps).toMatchObject([{ code: 'formation-inconclusive', example: 'n2 did not start' }]);
});
