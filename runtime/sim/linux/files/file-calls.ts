/**
 * The system calls that change or sync files. The kernel executes each change, and the disk model then repeats it.
 * Without disk faults, the supervisor forwards only syncs, synchronous writes, allocations, renames, removals, truncations, and
 * unusual flags.
 */
import type { CallHandlers } from '../program.ts';
import { nameCalls } from './name-calls.ts';
import { syncCalls } from './sync-calls.ts';
import { writeCalls } from './write-calls.ts';

export const fileCalls: CallHandlers = { ...nameCalls, ...writeCalls, ...syncCalls };
