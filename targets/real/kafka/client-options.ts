/** Client options for any broker that implements Kafka's protocol. */
import type { TargetOption } from '../../../node-contract/system.ts';

export const acks: TargetOption = {
  name: 'acks',
  values: ['all', '1'],
  summary: 'Whether all in-sync replicas or only the leader must have a message before it is acknowledged.',
};

export const isolationLevel: TargetOption = {
  name: 'isolation.level',
  values: ['read_committed', 'read_uncommitted'],
  summary: 'Whether polls exclude the messages of open and aborted transactions.',
};
