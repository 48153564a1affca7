/**
 * Transactions, as in Maelstrom's txn-list-append and txn-rw-register workloads. A transaction is a list of the
 * micro-ops `["r", key, null]`, `["append", key, element]`, and `["w", key, value]`.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md#workload-txn-list-append
 */
import type { Json } from '../message.ts';
import type { Service } from '../service.ts';
import { failure } from './errors.ts';

export type MicroOp = readonly [f: string, key: Json, value: Json];

export const txn: Service = {
  name: 'txn',
  summary: 'Multi-key transactions of reads, writes, and list appends.',
  rpcs: [
    {
      request: '{"type": "txn", "txn": [["r", k, null], ["append", k, v], ["w", k, v]]}',
      reply: '{"type": "txn_ok", "txn": [["r", k, [v]], ["append", k, v], ["w", k, v]]}',
      summary:
        'Executes the micro-ops atomically and in order, and returns the results of the reads. An unwritten key reads as null. Returns error 14 or 30 if the transaction was aborted.',
    },
  ],
  isRead: () => false,
  request(op, msgId) {
    if (op.f !== 'txn') throw new RangeError(`the txn service supports txn, not ${op.f}`);
    return { type: 'txn', txn: op.value, msg_id: msgId };
  },
  outcome(op, reply) {
    const requested = op.value as readonly MicroOp[];
    if (reply.type === 'txn_ok') {
      const { txn: results } = reply as { readonly txn?: Json };
      if (Array.isArray(results) && results.length === requested.length && results.every(matchesRequest(requested))) {
        return { type: 'ok', value: results };
      }
    }
    const readOnly = requested.every(([f]) => f === 'r');
    return failure(op, reply, readOnly, 'txn_ok with the micro-ops that were asked for or an error');
  },
};

/** Whether a returned micro-op is a triple with the same function as the requested one at its position. */
const matchesRequest =
  (requested: readonly MicroOp[]) =>
  (microOp: unknown, index: number): boolean =>
    Array.isArray(microOp) && microOp.length === 3 && microOp[0] === requested[index]?.[0];
