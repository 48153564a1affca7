/** Orders files by their paths, as golang-migrate, goose, sqlx, Diesel, and node-pg-migrate name them. */

import { basename, dirname, relative } from 'node:path';
import { groupBy } from '../../../../checkers/group-by.ts';
import { paddedNumbers, sortedBy } from '../files.ts';
import { type MigrationFolder, refusal, refuseAny } from './layout.ts';

const undoFolder = /(?:^|[\\/])(?:down|undo|rollback|revert)s?[\\/]/i;
const undoName = /(?:^|\.)(?:down|undo|rollback|revert)\.sql$/i;
/** The word may also be part of a description, as in `add_cool_down.sql`. */
const undoWord = /[._-](?:down|undo|rollback|revert)(?=[._-])/i;
/** `U2_a.sql` is an undo script if Flyway has been configured for such names. */
const undoPrefix = /^(?:(?:down|undo|rollback|revert)[._-]v?|u)\d/i;
const undoAfterNumber = /^v?[\d._-]+(?:down|undo|rollback|revert)[._-]/i;
const upWord = /[._-](?:up|do)(?=\.sql$)/i;

const migrationInCode = /^\d+[_-].*(?<!_test|\.(?:test|spec|d))\.(?:[cm]?[jt]s|go|py|rb)$/;

const numberOf = (file: string): string | undefined => /^v?\d+(?:[._-]\d+)*/i.exec(basename(file))?.[0];

/** Is equal for the files of one folder that have the same number. */
const stepOf = (file: string): string => `${dirname(file)}/${numberOf(file)}`;

/** Decides by the names of the SQL files of the same step. Throws a SpecError if they leave it open. */
function isUndo(file: string, path: string, filesOfStep: readonly string[] = []): boolean {
  const name = basename(file);
  if (undoFolder.test(relative(path, file)) || undoName.test(name)) return true;
  if (undoPrefix.test(name)) throw mayBeUndo(file);
  if (!undoWord.test(name) || upWord.test(name)) return false;

  const siblings = filesOfStep.filter((other) => other !== file);
  const counterparts = [...name.matchAll(new RegExp(undoWord, 'gi'))].flatMap(({ 0: word, index }) =>
    ['', `${word[0]}up`, `${word[0]}do`].map((up) =>
      (name.slice(0, index) + up + name.slice(index + word.length)).toLowerCase(),
    ),
  );
  if (siblings.some((other) => counterparts.includes(basename(other).toLowerCase()))) return true;
  if (undoAfterNumber.test(name) && siblings.some((other) => !undoAfterNumber.test(basename(other))))
    throw mayBeUndo(file);
  if (!/[_-](?:down|undo|rollback|revert)\.sql$/i.test(name)) return false;

  const stem = name.slice(0, -'.sql'.length);
  const hasOwnNumber = numberOf(file) !== undefined && siblings.every((other) => basename(other).startsWith(stem));
  const hasDescription = !/^[\d._-]+[a-z]+$/i.test(stem);
  if (hasOwnNumber && hasDescription) return false;
  throw mayBeUndo(file);
}

const mayBeUndo = (file: string): Error => refusal(file, 'its name does not show whether it undoes another migration');

function sortKeyOf(path: string, hasEpochTimes: boolean): string {
  // Diesel has written its dates both with and without dashes.
  let key = path.replace(/^(\d{4})-(\d\d)-(\d\d)-(?=\d{6})/, '$1$2$3');
  // node-pg-migrate compares its two formats as times.
  const utcTime = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(\d{3})(?!\d)/;
  if (hasEpochTimes)
    key = key.replace(utcTime, (time) => String(Date.parse(time.replace(utcTime, '$1-$2-$3T$4:$5:$6.$7Z'))));
  // Before a double underscore, single ones separate the parts of a version.
  key = key.replace(/\d+(?:_\d+)+(?=__)/, (version) => version.replaceAll('_', '.'));
  // The version 1.1 follows the version 1, whatever separates that from its description.
  return paddedNumbers(key.replace(/(?<=\d)\.(?=\d)/g, '~'));
}

export function orderByPath(folder: MigrationFolder): readonly string[] {
  const { path, files, sqlFiles } = folder;
  const steps = groupBy(sqlFiles, stepOf);
  const sqlFolders = new Set(sqlFiles.map((file) => dirname(file)));
  const isStep = (file: string): boolean => sqlFolders.has(dirname(file)) && !steps.has(stepOf(file));
  refuseAny(
    files.filter((file) => migrationInCode.test(basename(file)) && isStep(file)),
    'it is not SQL',
  );
  const hasEpochTimes = sqlFiles.some((file) => /^\d{13}_/.test(basename(file)));
  return sortedBy(
    sqlFiles.filter((file) => !isUndo(file, path, steps.get(stepOf(file)))),
    (file) => sortKeyOf(relative(path, file), hasEpochTimes),
  );
}
