/** Elle's rw-register. A read reveals only one version of a register, so the version order must be inferred. */
import { rwRegister } from '../checkers/transactional/rw-register.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { transactionParts } from './key-pool.ts';

export const rwRegisterWorkload: Workload = {
  name: 'rw-register',
  summary: 'Runs transactions that write and read registers. Checks strict serializability, as Elle does.',
  service: 'txn',
  checksAnyOps: true,
  create: ({ spec }) => ({
    ...transactionParts('w', spec),
    checkers: [rwRegister({ consistencyModels: ['strict-serializable'] })],
  }),
};
