/**
 * Bank transfers, as in Jepsen's tests/bank.clj. Half of the ops transfer 1 to 5 between two different accounts, and
 * half read all balances.
 */
import { bank } from '../checkers/properties/bank.ts';
import { each, eachThread, once } from '../harness/generators/combinators.ts';
import type { Context, OpDraft } from '../harness/generators/generator.ts';
import { stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { bankAccounts, bankTotal } from '../node-contract/services/bank.ts';

const amountMax = 5;

const read: OpDraft = { f: 'read', value: null };

function transfer(context: Context): OpDraft {
  const random = context.stream(stream);
  const from = random.below(bankAccounts);
  const to = (from + random.between(1, bankAccounts - 1)) % bankAccounts;
  return { f: 'transfer', value: { from, to, amount: random.between(1, amountMax) } };
}

const accounts = Array.from({ length: bankAccounts }, (_, account) => account);

export const bankWorkload: Workload = {
  name: 'bank',
  summary:
    'Transfers money between accounts and reads all balances. Checks that the total is constant and no balance is negative.',
  service: 'bank',
  checksAnyOps: true,
  create() {
    return {
      generator: each((context) => (context.stream(stream).chance(1, 2) ? transfer(context) : read)),
      probes: [
        // The amount is 0, so the probe never fails for lack of funds.
        { f: 'transfer', generator: each(() => ({ f: 'transfer', value: { from: 0, to: 1, amount: 0 } })) },
        { f: 'read', generator: each(() => read) },
      ],
      finalReads: eachThread(once(read)),
      checkers: [bank({ accounts, total: bankTotal, negativeBalances: false })],
    };
  },
};
