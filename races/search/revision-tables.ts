/**
 * Recognizes the tables that only record the revisions of other rows, from the rows that a run has written. A second payment also
 * refers to a changed row, so a reference alone is not evidence.
 */

import { isDeepStrictEqual } from 'node:util';
import { resourcesOf } from '../../application/statements/access.ts';
import { groupBy } from '../../checkers/group-by.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import type { Json } from '../../history/value.ts';
import type { Change, Row } from '../serial/outcome.ts';
import type { Suspect } from './comparison.ts';

/** The time is cubic in the number of changed rows. */
const changesMax = 200;

function keyOf({ key = '' }: Change): readonly Json[] {
  const parts: unknown = orUndefined(() => JSON.parse(key));
  return Array.isArray(parts) ? parts : [];
}

const rowOf = ({ before, after }: Change): Row => after ?? before ?? {};

const isTime = (value: Json): boolean => typeof value === 'string' && /^\d{4}-\d\d-\d\d[T ]\d\d:/.test(value);

const isContent = (value: Json): boolean => value !== null && !isTime(value);

const contentOf = (change: Change): readonly Json[] => Object.values(rowOf(change)).filter(isContent);

/** Whether a row has every value of the original under the same name, except for nulls and times. */
const isCopyOf = (original: Row | undefined, row: Row): boolean =>
  original !== undefined &&
  Object.entries(original).every(([column, value]) => !isContent(value) || isDeepStrictEqual(row[column], value));

/** Whether a row copies the subject, before or after its change, and has further columns. */
function isSnapshotOf(subject: Change, change: Change): boolean {
  const [row, own, key] = [rowOf(change), rowOf(subject), keyOf(subject)];
  const columns = Object.keys(own);
  const shared = columns.filter((column) => column in row);
  return (
    shared.length > Math.max(1, columns.length / 2) &&
    Object.keys(row).length > shared.length &&
    // Two sequences may have reached the same number.
    !isDeepStrictEqual(keyOf(change), key) &&
    key.length > 0 &&
    (isCopyOf(subject.before, row) || isCopyOf(subject.after, row))
  );
}

/** Whether a row consists of the keys of the subject and of a row that has only a time. */
function isLink(subject: Change, stamp: Change, change: Change): boolean {
  const isBare = isDeepStrictEqual(contentOf(stamp), keyOf(stamp)) && Object.values(rowOf(stamp)).some(isTime);
  const keys = [...keyOf(subject), ...keyOf(stamp)];
  return isBare && keyOf(subject).length > 0 && isDeepStrictEqual(contentOf(change).toSorted(), keys.toSorted());
}

/**
 * Whether a snapshot's key consists of the keys of the subject and of a row that does not refer to the subject. A snapshot's own
 * serial number would not be evidence, because the sequences of a test often have the same values.
 */
function isStampOf(subject: Change, snapshot: Change, stamp: Change): boolean {
  const keys = [...keyOf(subject), ...keyOf(stamp)];
  const refersToSubject = contentOf(stamp).some(
    (value) => !keyOf(stamp).includes(value) && isDeepStrictEqual([value], keyOf(subject)),
  );
  return !refersToSubject && isDeepStrictEqual(keyOf(snapshot).toSorted(), keys.toSorted());
}

/** Returns the differing tables whose new rows are all revisions of rows that do not differ, or the stamps of such revisions. */
export function revisionTablesOf({ run, differences }: Suspect): readonly string[] {
  if (run.changes.length > changesMax) return [];
  const differs = ({ table }: Change): boolean => differences.some((each) => each.table === table);
  const inserted = run.changes.filter((change) => differs(change) && change.before === undefined);
  const { reads } = resourcesOf(run.statements);
  const unread = inserted.filter(({ table }) => !reads.includes(table));
  const revisions = new Set<Change>();
  for (const subject of run.changes.filter((change) => !differs(change))) {
    for (const change of inserted) {
      const isSnapshot = isSnapshotOf(subject, change);
      const stamps = unread.filter((stamp) =>
        isSnapshot ? isStampOf(subject, change, stamp) : unread.includes(change) && isLink(subject, stamp, change),
      );
      if (isSnapshot || stamps.length > 0) for (const each of [change, ...stamps]) revisions.add(each);
    }
  }
  return [...groupBy(inserted, ({ table }) => table)].flatMap(([table, rows]) =>
    rows.every((row) => revisions.has(row)) ? table : [],
  );
}
