/** Every service that nodes can send requests to, by the id under which they find it. */
import { linKv } from './lin-kv.ts';
import { linTso } from './lin-tso.ts';
import { lwwKv } from './lww-kv.ts';
import { seqKv } from './seq-kv.ts';
import type { ProvidedService } from './service.ts';

/** Fresh ones, for one run. */
export const providedServices = (): ReadonlyMap<string, ProvidedService> =>
  new Map([
    ['lin-kv', linKv()],
    ['seq-kv', seqKv()],
    ['lww-kv', lwwKv()],
    ['lin-tso', linTso()],
  ]);
