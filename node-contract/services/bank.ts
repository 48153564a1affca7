/** A bank in which clients transfer money and read all balances at once, as in Jepsen's tests/bank.clj. */
import type { Json } from '../message.ts';
import type { Service } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';

/** The number of accounts, which are numbered from 0. */
export const bankAccounts = 8;

/** The constant total of all balances. It starts evenly spread, with the remainder in the first accounts. */
export const bankTotal = 100;

export type Transfer = { readonly from: Json; readonly to: Json; readonly amount: number };

export const bank: Service = {
  name: 'bank',
  summary: `Transfers between ${bankAccounts} accounts whose balances always total ${bankTotal}.`,
  rpcs: [
    {
      request: '{"type": "transfer", "from": a, "to": b, "amount": n}',
      reply: '{"type": "transfer_ok"}',
      summary:
        'Transfers money. Returns error 20 if an account does not exist, or 22 if the source has insufficient funds.',
    },
    {
      request: '{"type": "read"}',
      reply: '{"type": "read_ok", "value": {"0": n, "1": m}}',
      summary: 'Returns the balances of all accounts.',
    },
  ],
  isRead: (f) => f === 'read',
  request(op, msgId) {
    if (op.f === 'read') return { type: 'read', msg_id: msgId };
    if (op.f !== 'transfer') throw new RangeError(`the bank service supports transfer and read, not ${op.f}`);
    const { from, to, amount } = op.value as Transfer;
    return { type: 'transfer', from, to, amount, msg_id: msgId };
  },
  outcome(op, reply) {
    if (op.f === 'transfer') return acknowledgement(op, reply, 'transfer_ok');
    const { value } = reply as { readonly value?: Json };
    if (reply.type === 'read_ok' && typeof value === 'object' && value !== null && !Array.isArray(value))
      return { type: 'ok', value };
    return failure(op, reply, true, 'read_ok with the balances by account or an error');
  },
};
