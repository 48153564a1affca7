/** Maelstrom's txn-list-append and txn-rw-register, checked against the models in `--consistency-models`. */

import type { Checker } from '../../checkers/checker.ts';
import { interleavedWrites } from '../../checkers/properties/interleaved-writes.ts';
import { modelNames } from '../../checkers/transactional/consistency-models.ts';
import { listAppend } from '../../checkers/transactional/list-append.ts';
import { rwRegister } from '../../checkers/transactional/rw-register.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { each } from '../../harness/generators/combinators.ts';
import { specOptions, withOptions } from '../../harness/options/spec-options.ts';
import type { Workload } from '../../harness/parts/test-parts.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { transactionParts } from '../key-pool.ts';
import { withMaelstromDefaults } from './defaults.ts';

function modelsOf(spec: TestSpec): readonly string[] {
  const names = specOptions(spec).consistencyModels ?? ['strict-serializable'];
  for (const name of names) {
    if (!modelNames.includes(name)) throw SpecError.unknownName(unknownName('consistency model', name, modelNames));
  }
  return names;
}

/** Each key is twice as likely as the one before, so a pool of more keys would never use the extra ones. */
const exponentialKeysMax = 32;

function withUsableKeys(spec: TestSpec): TestSpec {
  const { keyCount = 0, keyDist = 'exponential' } = specOptions(spec);
  if (keyDist !== 'exponential' || keyCount <= exponentialKeysMax) return spec;
  return withOptions(spec, { keyCount: exponentialKeysMax });
}

const transactionWorkload = (
  name: string,
  write: string,
  summary: string,
  checkers: (consistencyModels: readonly string[]) => readonly Checker[],
): Workload => ({
  name,
  summary,
  service: 'txn',
  create({ spec }) {
    const probe = each(() => ({ f: 'txn', value: [['r', 0, null]] }));
    return {
      generator: transactionParts(write, withUsableKeys(withMaelstromDefaults(spec))).generator,
      probes: [{ f: 'txn', generator: probe }],
      checkers: checkers(modelsOf(spec)),
    };
  },
});

export const txnListAppendWorkload = transactionWorkload(
  'txn-list-append',
  'append',
  'Runs transactions that append to and read lists. Checks the models in --consistency-models.',
  (consistencyModels) => [listAppend({ consistencyModels })],
);

export const txnRwRegisterWorkload = transactionWorkload(
  'txn-rw-register',
  'w',
  'Runs transactions that write and read registers. Checks the models in --consistency-models.',
  (consistencyModels) => [rwRegister({ consistencyModels }), interleavedWrites],
);
