/**
 * Clients repeatedly acquire and release locks with fencing tokens.
 *
 * A lock client outlives its process: after a crash, the next process releases the lock in that client's name. It then
 * switches to a new client name, because a crashed release may take effect at any later time and must not free a lock
 * that the same client has acquired since.
 *
 * Two checkers apply: one for definite overlaps between holders, and one for linearizability against a fenced mutex.
 */

import { linearizable } from '../checkers/linearizable/linearizable.ts';
import { fencedMutex } from '../checkers/models/mutex.ts';
import { lockOwnership } from '../checkers/properties/lock-ownership.ts';
import { each, eachThread } from '../harness/generators/combinators.ts';
import type { Generator, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Op } from '../history/op.ts';
import { independentOps } from './independent-objects.ts';

const lockOp = (f: string, client: string): OpDraft => ({ f, value: { client } });

/**
 * The state of one thread. Its next action is to acquire, to release, to `let-go` of a lock that it may hold after a
 * crash, or to `rescue` the lock. A rescue follows repeated refusals and releases the lock in the name of an earlier
 * client, whose crashed acquire may have taken effect late.
 */
interface ThreadState {
  readonly action: 'acquire' | 'release' | 'let-go' | 'rescue';
  /** The number of the thread's current client, from 0. */
  readonly client: number;
  /** The number of consecutive refused acquires. */
  readonly refusalCount: number;
}

/** The number of refusals before each rescue. */
const refusalsPerRescue = 4;

const initialState: ThreadState = { action: 'acquire', client: 0, refusalCount: 0 };

function threadOps(state: ThreadState): Generator {
  const { action, client, refusalCount } = state;
  const f = action === 'acquire' ? 'acquire' : 'release';
  // Rescues cycle through the earlier clients.
  const name = action === 'rescue' ? (refusalCount / refusalsPerRescue) % client : client;
  return {
    op(context) {
      const [thread] = context.free;
      return thread === undefined ? ['pending', this] : [lockOp(f, `${thread}.${name}`), this];
    },
    update(_context, event) {
      return event.type === 'invoke' ? this : threadOps(nextState(state, event));
    },
  };
}

function nextState({ action, client, refusalCount }: ThreadState, { type }: Op): ThreadState {
  if (action === 'rescue') return { action: 'acquire', client, refusalCount };
  if (type === 'info') return { action: 'let-go', client, refusalCount: 0 };
  if (action === 'let-go') return { action: 'acquire', client: client + 1, refusalCount: 0 };
  // After a failed release, the client may still hold the lock.
  if (action === 'release') return { action: type === 'fail' ? 'let-go' : 'acquire', client, refusalCount: 0 };
  if (type === 'ok') return { action: 'release', client, refusalCount: 0 };
  const isRescue = client > 0 && (refusalCount + 1) % refusalsPerRescue === 0;
  return { action: isRescue ? 'rescue' : 'acquire', client, refusalCount: refusalCount + 1 };
}

const lockOfProbe = freshNumbers();

export const lockWorkload: Workload = {
  name: 'lock',
  summary: 'Acquires and releases locks. Checks mutual exclusion and that fencing tokens increase.',
  service: 'lock',
  keepsToNode: true,
  checksAnyOps: true,
  create({ spec }) {
    return {
      generator: independentOps(spec, eachThread(threadOps(initialState))),
      // Each probe uses a fresh lock, because a crashed probe may hold an earlier one.
      probes: [
        {
          f: 'acquire',
          generator: each((context) => {
            const lock = lockOfProbe(context);
            return { ...lockOp('acquire', `probe ${lock}`), key: `recovery ${lock}` };
          }),
        },
      ],
      checkers: [lockOwnership({ fenced: true }), linearizable({ model: fencedMutex() })],
    };
  },
};
