import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import type { InvariantMonitor } from '../../../node-contract/system.ts';
import { invariants } from './invariants.ts';
import type { View } from './messages.ts';
import type { PrimaryBackupDescription } from './primary-backup.ts';

const nodeIds = ['n1', 'n2', 'n3'];

const viewOf = (number: number, primary: string, ...backups: string[]): View => ({
  number,
  term: number,
  primary,
  backups,
});

/** Returns a fake node whose entries all have the same term. */
const node = (state: Partial<PrimaryBackupDescription>): PrimaryBackupDescription => {
  const { term = 1, lastIndex = 0 } = state;
  return {
    role: state.primary === true ? 'primary' : 'backup',
    primary: false,
    term,
    isSynchronous: true,
    view: viewOf(1, 'n1', 'n2'),
    commitIndex: 0,
    lastApplied: 0,
    firstIndex: 1,
    lastIndex,
    snapshotIndex: 0,
    revision: 0,
    termAt: (index) => (index === 0 ? 0 : index <= lastIndex ? term : undefined),
    entryAt: () => undefined,
    ...state,
  };
};

function watch(invariant: string): (...nodes: readonly (PrimaryBackupDescription | undefined)[]) => string | undefined {
  const monitor = invariants
    .find(({ name }) => name === invariant)
    ?.monitor(nodeIds) as InvariantMonitor<PrimaryBackupDescription>;
  return (...nodes) => nodes.map((_, i) => monitor.observe(i, nodes)).find((reason) => reason !== undefined);
}

describe('one view per number', () => {
  test('detects different backups for one view number, even at different times', () => {
    const observe = watch('one-view-per-number');
    expect(observe(node({ view: viewOf(2, 'n1', 'n2') }), node({ view: viewOf(2, 'n1', 'n2') }))).toBeUndefined();
    expect(observe(undefined, node({ view: viewOf(3, 'n2') }), node({ view: viewOf(2, 'n1', 'n3') }))).toEqual(
      mentioning('view 2', 'n1 with n2', 'n1 with n3'),
    );
  });
});

describe('backups have all', () => {
  const primary = node({ primary: true, lastIndex: 5, commitIndex: 4 });

  test('detects a backup that lacks an acknowledged entry, and ignores nodes outside the view', () => {
    expect(watch('backups-have-all')(primary, node({ lastIndex: 4 }), node({}))).toBeUndefined();
    expect(watch('backups-have-all')(primary, node({ lastIndex: 3 }), node({}))).toEqual(
      mentioning('n1', 'entry 4', 'term 1', 'n2'),
    );
  });

  test('detects a backup that loses entries in a restart', () => {
    const observe = watch('backups-have-all');
    expect(observe(primary, node({ lastIndex: 4 }))).toBeUndefined();
    expect(observe(primary, undefined)).toBeUndefined();
    expect(observe(undefined, node({ lastIndex: 2 }))).toEqual(mentioning('entry 4', 'term 1', 'n2'));
  });

  test('detects a lagging node that joins the view, even without new writes', () => {
    const observe = watch('backups-have-all');
    expect(observe(primary, node({ lastIndex: 4 }), node({ lastIndex: 1 }))).toBeUndefined();
    const joined = { ...primary, view: viewOf(2, 'n1', 'n2', 'n3') };
    expect(observe(joined, node({ lastIndex: 4 }), node({ lastIndex: 1 }))).toEqual(mentioning('n3'));
  });

  test('counts entries in a snapshot, and applies only to synchronous replication', () => {
    expect(watch('backups-have-all')(primary, node({ snapshotIndex: 4 }))).toBeUndefined();
    expect(watch('backups-have-all')({ ...primary, isSynchronous: false }, node({}))).toBeUndefined();
  });
});
