/** Helpers that derive the guarantees of other SQL servers from PostgreSQL's at the same isolation level. */

import { damagesSyncedData, faultsWhere } from '../../../harness/fault.ts';
import type { Guarantee } from '../../../node-contract/system.ts';
import { durable, type Terms } from '../guarantees.ts';

/** The conditions for servers that order transactions by their nodes' clocks. */
export const whileClocksAgree: Terms = {
  under: faultsWhere((fault) => !damagesSyncedData(fault) && fault.family !== 'clock'),
  except: `clock skew, and ${durable.except}`,
};

/** Withdraws the guarantees for `properties`, with `except` as the reason. */
export const without = (
  promises: readonly Guarantee[],
  properties: readonly string[],
  except: string,
): readonly Guarantee[] =>
  promises.map((promise) =>
    properties.includes(promise.property) ? { property: promise.property, under: 'never', except } : promise,
  );

/** Weakens guarantees to InnoDB's repeatable read, which permits lost updates, unlike snapshot isolation. */
export const withLostUpdates = (promises: readonly Guarantee[]): readonly Guarantee[] =>
  without(
    promises,
    ['list-append', 'rw-register', 'bank'],
    'SELECT reads a snapshot, but UPDATE overwrites later commits (lost update)',
  ).map((promise, i) => {
    const still = promises[i]?.still;
    return still === undefined ? promise : { ...promise, still: { ...still, model: 'read-committed' } };
  });
