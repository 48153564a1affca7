/**
 * Clients on different nodes append to a file concurrently while others read it. Each file is used only for a while,
 * because every read returns all of it.
 */
import { prefix } from '../checkers/properties/prefix.ts';
import { freshNumbers } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { updatesAndReads } from './independent-objects.ts';

const freshRecord = freshNumbers();

export const fileWorkload: Workload = {
  name: 'file',
  summary:
    'Appends to files and reads them. Checks that each read is a prefix of the file and includes all acknowledged appends.',
  service: 'file',
  checksAnyOps: true,
  create: ({ spec }) => ({ ...updatesAndReads(spec, 'append', freshRecord), checkers: [prefix] }),
};
