import { expect, test } from 'vitest';
import { seeds, sized } from '../../dev/testing/cases.ts';
import { randomStream } from '../../harness/support/random.ts';
import { parseHistory } from '../../history/read.ts';
import { etcdStore } from '../models/etcd/etcd.ts';
import { multiRegister } from '../models/multi-register.ts';
import { etcdText, multiRegisterText } from '../testing/timeout-histories.ts';
import { checkLinearizable } from './linearizable.ts';

test.each([
  ['etcd', etcdText, etcdStore()],
  ['multi-register', multiRegisterText, multiRegister()],
])('a correct %s history with scattered timeouts needs a bounded budget per op', (_, text, model) => {
  const ops = sized(5000, 20_000);
  for (const seed of seeds(1).slice(0, 20)) {
    const random = randomStream(seed, 'timeouts');
    const history = parseHistory(text(ops, (limit) => random.below(limit)));
    expect(checkLinearizable(history, { model, budget: 100 * ops }).valid).toBe(true);
  }
});
