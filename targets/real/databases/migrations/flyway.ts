/** Flyway's layout with its default settings. Subfolders do not affect the order. */

import { existsSync, readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { filesAt, paddedNumbers } from '../files.ts';
import { inVersionOrder, type Layout, type MigrationFolder, refusal, refuseAny } from './layout.ts';

/** The start of the name of a versioned, undo, or baseline migration. */
const versioned = /^[VUB](\d+(?:[._]\d+)*)(?:__|\.\w+$)/;
const repeatable = /^R__/;
const callback = /^((?:before|after)[A-Z][A-Za-z]*|createSchema)(?:__|\.\w+$)/;

/** The events of other commands and of failures, which a successful migration does not have. */
const unusedEvent = /Error|Clean|Undo|Baseline|Repair|Info|[cC]reateSchema/;
const eventsBefore = ['beforeValidate', 'afterValidate', 'beforeMigrate'];
const eventsAfter = ['afterMigrateApplied', 'afterMigrate'];
const eventsBetween = ['beforeEachMigrate', 'afterEachMigrate', 'afterVersioned', 'beforeRepeatables'];
const supportedEvents = [...eventsBefore, ...eventsBetween, ...eventsAfter];

const code = /\.(?:java|kt|scala|groovy|class|sh|bash|py|ps1|bat|cmd)$/;

const hasFlywayName = (file: string): boolean =>
  [versioned, repeatable, callback].some((pattern) => pattern.test(basename(file)));

const eventOf = (file: string): string | undefined => callback.exec(basename(file))?.[1];

/** The versions `1_0`, `1.0`, and `01` are equal. */
function versionOf(file: string): string {
  const [, version = ''] = versioned.exec(basename(file)) ?? [];
  return paddedNumbers(version.replaceAll('_', '.').replace(/(?:\.0+)+$/, ''));
}

const descriptionOf = (file: string): string => basename(file).slice(0, -'.sql'.length).replaceAll('_', ' ');

/** Returns the lines of a migration's own configuration file, without spaces and comments. */
function settingsOf(file: string): readonly string[] {
  const lines = existsSync(`${file}.conf`) ? readFileSync(`${file}.conf`, 'utf8').split('\n') : [];
  return lines.map((line) => line.replace(/\s|#.*/g, '')).filter(Boolean);
}

/** The migrations in each source folder. Listing a project's classes takes too long to repeat for every run. */
const classes = new Map<string, readonly string[]>();

/** Returns the migrations among the classes of the Maven or Gradle module whose resources include the path. */
function classesBeside(path: string): readonly string[] {
  const [, main] = /^(.*[\\/]src[\\/]main)[\\/]resources\b/.exec(resolve(path)) ?? [];
  return main === undefined
    ? []
    : getOrInsert(classes, main, () => filesAt(main, /^(?:V\d[\d_]*|R)__.*\.(?:java|kt|scala)$/));
}

function checkSupported({ path, files, sqlFiles }: MigrationFolder): void {
  refuseAny(
    [...files.filter((file) => code.test(file)), ...classesBeside(path)].filter(hasFlywayName),
    'it is not SQL',
  );
  for (const file of sqlFiles) {
    if (!hasFlywayName(file)) throw refusal(file, "the other files have Flyway's names, and this one does not");
    const event = eventOf(file);
    if (event !== undefined && !supportedEvents.includes(event) && !unusedEvent.test(event))
      throw refusal(file, `ftest does not run Flyway's callback ${event}`);
    const setting = settingsOf(file).find((line) => !/^(?:executeInTransaction|placeholderReplacement)=/.test(line));
    if (setting !== undefined) throw refusal(file, `its configuration file has ${setting}`);
  }
}

function order(folder: MigrationFolder): readonly string[] {
  checkSupported(folder);
  const withPrefix = (prefix: string): string[] => folder.sqlFiles.filter((file) => basename(file).startsWith(prefix));
  const callbacksOf = (event: string): readonly string[] =>
    inVersionOrder(
      folder.sqlFiles.filter((file) => eventOf(file) === event),
      descriptionOf,
    );
  const [beforeEach, afterEach] = [callbacksOf('beforeEachMigrate'), callbacksOf('afterEachMigrate')];
  const withCallbacks = (file: string): string[] => [...beforeEach, file, ...afterEach];

  // The latest baseline replaces all versions up to its own.
  const baseline = inVersionOrder(withPrefix('B'), versionOf).slice(-1);
  const versions = inVersionOrder(withPrefix('V'), versionOf).filter((file) =>
    baseline.every((start) => versionOf(file) > versionOf(start)),
  );
  const repeatables = inVersionOrder(withPrefix('R'), descriptionOf);
  return [
    ...eventsBefore.flatMap(callbacksOf),
    ...[...baseline, ...versions].flatMap(withCallbacks),
    ...callbacksOf('afterVersioned'),
    ...(repeatables.length > 0 ? callbacksOf('beforeRepeatables') : []),
    ...repeatables.flatMap(withCallbacks),
    ...eventsAfter.flatMap(callbacksOf),
  ];
}

export const flyway: Layout = {
  tool: 'Flyway',
  recognizes: ({ sqlFiles }) =>
    sqlFiles.some((file) => /^(?:[VB]\d[\d._]*|R)__/.test(basename(file))) || sqlFiles.every(hasFlywayName),
  order,
  checkStatement(file, text) {
    const [placeholder] = /\$\{[\w.:-]+\}/.exec(text) ?? [];
    if (placeholder !== undefined && !settingsOf(file).includes('placeholderReplacement=false'))
      throw refusal(file, `only Flyway knows the value of the placeholder ${placeholder}`);
    if (
      eventOf(file)?.startsWith('before') &&
      /^set\s+(?:session\s+|local\s+)?(?:role|search_path|schema)\b/i.test(text)
    )
      throw refusal(file, 'it changes the session for other files');
  },
};
