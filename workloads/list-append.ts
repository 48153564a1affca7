/**
 * Elle's list-append. A read reveals the order of all earlier appends to its list, so nearly every dependency between
 * transactions can be inferred.
 */
import { listAppend } from '../checkers/transactional/list-append.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { transactionParts } from './key-pool.ts';

export const listAppendWorkload: Workload = {
  name: 'list-append',
  summary: 'Runs transactions that append to and read lists. Checks strict serializability, as Elle does.',
  service: 'txn',
  checksAnyOps: true,
  create: ({ spec }) => ({
    ...transactionParts('append', spec),
    checkers: [listAppend({ consistencyModels: ['strict-serializable'] })],
  }),
};
