/** Mutexes: locks that have at most one holder. A fencing token lets services reject a former holder. */

import { lockModel } from './lock.ts';
import type { Model, ModelOptions } from './model.ts';

/** Creates a lock model with `acquire` and `release` (or `lock` and `unlock`). Any process may release the lock. */
export function mutex(): Model {
  const summary = 'A lock that any process may release.';
  return lockModel({ name: 'mutex', summary, owned: false, fenced: false, holdsMax: 1 });
}

/** Creates a lock model in which only the holder may release. See `lockModel` for how a call's owner is determined. */
export function ownerMutex(): Model {
  const summary = 'A lock that only its holder may release.';
  return lockModel({ name: 'owner-mutex', summary, owned: true, fenced: false, holdsMax: 1 });
}

/**
 * Creates a lock model in which each acquire returns a token greater than all earlier ones, and only the holder may
 * release. See `lockModel` for how a call's owner is determined.
 */
export function fencedMutex(): Model {
  const summary = 'A lock that issues increasing fencing tokens and that only its holder may release.';
  return lockModel({ name: 'fenced-mutex', summary, owned: true, fenced: true, holdsMax: 1 });
}

export interface ReentrantOptions {
  /** The maximum reentrant hold count. Default: unlimited. Jepsen's Hazelcast tests use 2. */
  readonly holdsMax?: number;
}

/**
 * Creates a lock model in which the holder may acquire again, and must release once per acquire. See `lockModel` for
 * how a call's owner is determined. Throws a TypeError if `holdsMax` is less than 1.
 */
export function reentrantMutex(options: ModelOptions & ReentrantOptions = {}): Model {
  const summary = 'A lock that its holder may acquire again, and must release once per acquire.';
  return reentrant('reentrant-mutex', summary, false, options);
}

/**
 * Like `reentrantMutex`, but acquiring a free lock yields a greater token, and a reentrant acquire yields the same one.
 */
export function reentrantFencedMutex(options: ModelOptions & ReentrantOptions = {}): Model {
  const summary = 'A reentrant lock that issues a greater fencing token to each new holder.';
  return reentrant('reentrant-fenced-mutex', summary, true, options);
}

function reentrant(name: string, summary: string, fenced: boolean, options: ModelOptions & ReentrantOptions): Model {
  const { holdsMax = Number.POSITIVE_INFINITY } = options;
  if (!(holdsMax >= 1)) throw new TypeError(`holdsMax is ${holdsMax}; expected 1 or more`);
  return lockModel({ name, summary, owned: true, fenced, holdsMax, options });
}
