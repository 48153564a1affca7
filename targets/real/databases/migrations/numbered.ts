/** Orders files by their paths, as golang-migrate, goose, sqlx, Diesel, and node-pg-migrate name them. */
import { basename, dirname, relative } from 'node:path';
import { paddedNumbers, sortedBy } from '../files.ts';
import { type MigrationFolder, refusal, refuseAny } from './layout.ts';

const undoFolder = /(?:^|[\\/])(?:down|undo|rollback|revert)s?[\\/]/i;
const undoName = /(?:^|\.)(?:down|undo|rollback|revert)\.sql$/i;
/** The word may also be part of a description, as in `add_cool_down.sql`. */
const undoWord = /[._-](?:down|undo|rollback|revert)(?=[._-])/i;
const upWord = /[._-](?:up|do)(?=\.sql$)/i;

const migrationInCode = /^\d+[_-].*(?<!_test|\.(?:test|spec|d))\.(?:[cm]?[jt]s|go|py|rb)$/;

const numberOf = (file: string): string | undefined => /^v?\d+(?:[._-]\d+)*/i.exec(basename(file))?.[0];

const hasSameNumber = (a: string, b: string): boolean => dirname(a) === dirname(b) && numberOf(a) === numberOf(b);

/** Throws a SpecError if the names leave it open. */
function isUndo(file: string, { path, sqlFiles }: MigrationFolder): boolean {
  const name = basename(file);
  if (undoFolder.test(relative(path, file)) || undoName.test(name)) return true;
  if (!undoWord.test(name) || upWord.test(name)) return false;

  const siblings = sqlFiles.filter((other) => other !== file && hasSameNumber(other, file));
  const counterparts = [...name.matchAll(new RegExp(undoWord, 'gi'))].flatMap(({ 0: word, index }) =>
    ['', `${word[0]}up`, `${word[0]}do`].map((up) =>
      (name.slice(0, index) + up + name.slice(index + word.length)).toLowerCase(),
    ),
  );
  if (siblings.some((other) => counterparts.includes(basename(other).toLowerCase()))) return true;
  if (!/[_-](?:down|undo|rollback|revert)\.sql$/i.test(name)) return false;

  const stem = name.slice(0, -'.sql'.length);
  const hasOwnNumber = numberOf(file) !== undefined && siblings.every((other) => basename(other).startsWith(stem));
  const hasDescription = !/^[\d._-]+[a-z]+$/i.test(stem);
  if (hasOwnNumber && hasDescription) return false;
  throw refusal(file, 'its name does not show whether it undoes another migration');
}

function sortKeyOf(path: string, hasEpochTimes: boolean): string {
  // Diesel has written its dates both with and without dashes.
  let key = path.replace(/^(\d{4})-(\d\d)-(\d\d)-(?=\d{6})/, '$1$2$3');
  // node-pg-migrate compares its two formats as times.
  const utcTime = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(\d{3})(?!\d)/;
  if (hasEpochTimes)
    key = key.replace(utcTime, (time) => String(Date.parse(time.replace(utcTime, '$1-$2-$3T$4:$5:$6.$7Z'))));
  // The version 1.1 follows the version 1, whatever separates that from its description.
  return paddedNumbers(key.replace(/(?<=\d)\.(?=\d)/g, '~'));
}

export function orderByPath(folder: MigrationFolder): readonly string[] {
  const { path, files, sqlFiles } = folder;
  const isStep = (file: string): boolean =>
    sqlFiles.some((other) => dirname(other) === dirname(file)) && !sqlFiles.some((other) => hasSameNumber(other, file));
  refuseAny(
    files.filter((file) => migrationInCode.test(basename(file)) && isStep(file)),
    'it is not SQL',
  );
  const hasEpochTimes = sqlFiles.some((file) => /^\d{13}_/.test(basename(file)));
  return sortedBy(
    sqlFiles.filter((file) => !isUndo(file, folder)),
    (file) => sortKeyOf(relative(path, file), hasEpochTimes),
  );
}
