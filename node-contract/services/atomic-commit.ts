/**
 * Atomic commitment. A client starts a transaction on which all nodes vote, and later asks individual nodes for their
 * vote and the decision. The op's key identifies the transaction.
 */
import type { Json } from '../message.ts';
import type { Service } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';

export const atomicCommit: Service = {
  name: 'atomic-commit',
  summary: 'Transactions that either all nodes commit or none does.',
  rpcs: [
    {
      request: '{"type": "transact", "txn": t, "against": ["n2"]}',
      reply: '{"type": "transact_ok"}',
      summary:
        'Starts the transaction t, a unique number or string. It commits if all nodes vote yes, and the nodes in `against` vote no. Returns error 14 if it was aborted, or 11 if it was aborted because a node did not reply.',
    },
    {
      request: '{"type": "inspect", "txn": t}',
      reply: '{"type": "inspect_ok", "vote": "yes", "decision": "commit"}',
      summary:
        "Returns this node's vote (yes or no) and the decision (commit or abort). Either is null if the node does not know it.",
    },
  ],
  isRead: (f) => f === 'inspect',
  request(op, msgId) {
    const txn = op.key;
    if (op.f === 'inspect') return { type: 'inspect', txn, msg_id: msgId };
    if (op.f !== 'transact')
      throw new RangeError(`the atomic-commit service supports transact and inspect, not ${op.f}`);
    return { type: 'transact', txn, against: op.value, msg_id: msgId };
  },
  outcome(op, reply) {
    if (op.f === 'transact') return acknowledgement(op, reply, 'transact_ok');
    const { vote, decision } = reply as { readonly vote?: Json; readonly decision?: Json };
    if (reply.type === 'inspect_ok' && vote !== undefined && decision !== undefined) {
      return { type: 'ok', value: { vote, decision } };
    }
    return failure(op, reply, true, 'inspect_ok with vote and decision, or an error');
  },
};
