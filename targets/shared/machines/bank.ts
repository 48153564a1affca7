/** Bank accounts: `transfer {from, to, amount}`, and `read`, which returns all balances. Overdrafts are rejected. */
import type { Json } from '../../../node-contract/message.ts';
import { bankAccounts, bankTotal } from '../../../node-contract/services/bank.ts';
import { errorReply, type StateMachine } from './machine.ts';
import { classifierOf, isScalar, isWhole } from './requests.ts';

/** Balances by account. Keys are strings, as in a JSON object, so 0 and "0" are the same account. */
type Balances = Map<string, number>;

function initialBalances(): Balances {
  const each = Math.floor(bankTotal / bankAccounts);
  const extra = bankTotal % bankAccounts;
  return new Map(Array.from({ length: bankAccounts }, (_, i) => [String(i), i < extra ? each + 1 : each]));
}

export const bankMachine: StateMachine<Balances> = {
  name: 'bank',
  init: initialBalances,
  classify: classifierOf({
    transfer: {
      kind: 'command',
      fields: { from: isScalar, to: isScalar, amount: (value) => isWhole(value) && value >= 0 },
      needs: 'from, to, and amount, a whole number from 0 up',
    },
    read: { kind: 'query', fields: {} },
  }),
  apply(balances, { from, to, amount }) {
    const [source, destination] = [String(from), String(to)];
    const balance = balances.get(source);
    if (balance === undefined || !balances.has(destination)) {
      return errorReply('keyDoesNotExist', `there is no account ${balance === undefined ? source : destination}`);
    }
    const transferred = amount as number;
    if (balance < transferred)
      return errorReply('preconditionFailed', `account ${source} has ${balance}, less than ${transferred}`);
    balances.set(source, balance - transferred);
    balances.set(destination, balances.get(destination)! + transferred);
    return { type: 'transfer_ok' };
  },
  query: (balances) => ({ type: 'read_ok', value: Object.fromEntries(balances) }),
  snapshot: (balances) => [...balances] as Json,
  restore: (snapshot) => new Map(snapshot as readonly (readonly [string, number])[]),
};
