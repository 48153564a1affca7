import { expect, test } from 'vitest';
import { specOptions } from '../../harness/options/spec-options.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { contextOf } from '../strategies/testing/context.ts';

test('one in eight runs with random faults begins before the cluster has formed, unless others will repeat it', () => {
  const base = defaultSpec('store', 'key-value', 1, 3);
  const { starts } = contextOf({ base, fixed: new Set() });
  starts.formationMs = 3000;
  const earlyRuns = (mayBootAlone) =>
    Array.from({ length: 16 }, (_, run) => starts.shared(base, run, mayBootAlone)).filter(
      (spec) => specOptions(spec).formationMs === undefined,
    );
  expect([earlyRuns(true).length, earlyRuns(false).length]).toEqual([2, 0]);
});
