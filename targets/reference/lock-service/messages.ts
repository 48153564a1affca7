/** The messages that the lock service adds to those of Multi-Paxos. */
import type { Scalar } from '../../shared/machines/requests.ts';
import type { PaxosBody } from '../paxos/messages.ts';

/** Sent by the master before it modifies a file. The acknowledgement echoes the id `change`. */
export type Invalidate = { readonly type: 'invalidate'; readonly key: Scalar; readonly change: number };

/** Confirms that the client has dropped the file from its cache. */
export type Invalidated = { readonly type: 'invalidated'; readonly key: Scalar; readonly change: number };

export type LockServiceBody = PaxosBody | Invalidate | Invalidated;
