/** Recognizes the tool that a folder of migrations belongs to, and lists the files that it would apply. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { readSqlFile } from '../../../../application/sql/sql-statements.ts';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import type { PostgresDatabase } from '../../../../harness/systems/databases.ts';
import { filesAt, paddedNumbers, sortedBy } from '../files.ts';
import { flyway } from './flyway.ts';
import { inVersionOrder, type Layout, type MigrationFolder, refusal, refuseAny } from './layout.ts';
import { orderByPath } from './numbered.ts';

const named = (files: readonly string[], name: RegExp): readonly string[] =>
  files.filter((file) => name.test(basename(file)));

const postgrator: Layout = {
  tool: 'Postgrator',
  recognizes: ({ sqlFiles }) => named(sqlFiles, /^\d+\.do\./).length > 0,
  order({ files, sqlFiles }) {
    refuseAny(named(files, /^\d+\.do\.(?:.*\.)?[cm]?js$/), 'it is not SQL');
    refuseAny(
      named(sqlFiles, /^(?!\d+\.(?:un)?do\.)/),
      "the other files have Postgrator's names, and this one does not",
    );
    return inVersionOrder(named(sqlFiles, /^\d+\.do\./), (file) => paddedNumbers(basename(file).replace(/\..*/, '')));
  },
};

/** Each migration is a script, which may load a file from the folder `sqls` beside it. */
const dbMigrate: Layout = {
  tool: 'db-migrate',
  recognizes: ({ sqlFiles }) =>
    named(sqlFiles, /^\d{14}-.*-up\.sql$/).some((file) => basename(dirname(file)) === 'sqls'),
  order({ sqlFiles }) {
    refuseAny(
      named(sqlFiles, /(?<!-up|-down)\.sql$/),
      "the other files have db-migrate's names, and this one does not",
    );
    const ups = named(sqlFiles, /-up\.sql$/);
    const sqls = ups.map((file) => dirname(file)).reduce((a, b) => (b.length < a.length ? b : a));
    refuseAny(
      ups.filter((file) => dirname(file) !== sqls),
      'it is in another scope of db-migrate',
    );
    const scripts = named(readdirSync(dirname(sqls)), /^\d+-.*\.(?:c?js|ts)$/).toSorted();
    if (scripts.length === 0) return ups;
    return [...new Set(scripts.map((script) => sqlOfScript(join(dirname(sqls), script))))];
  },
};

function sqlOfScript(script: string): string {
  const file = join(dirname(script), 'sqls', basename(script).replace(/\.\w+$/, '-up.sql'));
  if (!existsSync(file)) throw refusal(script, 'it has no SQL file');
  return file;
}

const drizzleJournal = 'meta/_journal.json';

const drizzle: Layout = {
  tool: 'Drizzle',
  recognizes: ({ path }) => existsSync(join(path, drizzleJournal)),
  order({ path }) {
    const journal = join(path, drizzleJournal);
    const files = orUndefined(
      (): string[] =>
        JSON.parse(readSqlFile(journal)).entries.map(({ tag }: { tag: string }) => join(path, `${tag}.sql`)),
      'any',
    );
    if (files === undefined) throw refusal(journal, 'it is not JSON with a list of entries');
    refuseAny(
      files.filter((file) => !existsSync(file)),
      `${journal} lists it, but it does not exist`,
    );
    return files;
  },
};

/** Prisma compares the names of the folders as text, so `10_b` comes before `2_a`. */
const prisma: Layout = {
  tool: 'Prisma',
  recognizes: ({ path }) => existsSync(join(path, 'migration_lock.toml')),
  order: ({ path, sqlFiles }) =>
    sortedBy(
      sqlFiles.filter((file) => /^[^\\/]+[\\/]migration\.sql$/.test(relative(path, file))),
      dirname,
    ),
};

/** Leaves out subfolders and files without a number, which the remaining tools ignore. */
function numberedPartOf({ path, files }: MigrationFolder): MigrationFolder {
  const numbered = files.filter((file) => /^\d[^\\/]*$/.test(relative(path, file)));
  return { path, files: numbered, sqlFiles: named(numbered, /\.sql$/) };
}

/** ftest only infers the tool, so it must not silently drop a file, which may hold the data that a test needs. */
function onlyNumbered(folder: MigrationFolder): MigrationFolder {
  const numbered = numberedPartOf(folder);
  const applied = new Set(numbered.sqlFiles);
  refuseAny(
    folder.sqlFiles.filter((file) => !applied.has(file)),
    "the other files' tool would ignore it, because it has no number or is in a subfolder",
  );
  return numbered;
}

/** Reads only the first and the last migration, because this happens before every run. */
function hasMarker(folder: MigrationFolder, marker: RegExp): boolean {
  const { sqlFiles } = numberedPartOf(folder);
  return [sqlFiles.at(-1), sqlFiles[0]].every((file) => file !== undefined && marker.test(readFileSync(file, 'utf8')));
}

const dbmate: Layout = {
  tool: 'dbmate',
  hasSections: true,
  recognizes: (folder) => hasMarker(folder, /--\s*migrate:up/),
  order: (folder) => onlyNumbered(folder).sqlFiles.toSorted(),
};

const goose: Layout = {
  tool: 'goose',
  hasSections: true,
  recognizes: (folder) => hasMarker(folder, /--\s*\+goose up/i),
  order: (folder) => orderByPath(onlyNumbered(folder)),
};

const golangMigrate: Layout = {
  tool: 'golang-migrate',
  recognizes(folder) {
    const { sqlFiles } = numberedPartOf(folder);
    return sqlFiles.length > 0 && sqlFiles.every((file) => /^\d+_.*\.(?:up|down)\.sql$/.test(basename(file)));
  },
  order: (folder) => orderByPath(onlyNumbered(folder)),
};

const layouts = [drizzle, prisma, flyway, postgrator, dbMigrate, golangMigrate, dbmate, goose];

/** Sqitch and Liquibase keep the order in a file, in a language of their own. */
function refusePlans({ path, files }: MigrationFolder): void {
  const above = basename(path) === 'deploy' ? [join(path, '../sqitch.plan')].filter(existsSync) : [];
  refuseAny([...named(files, /^sqitch\.plan$/), ...above], "ftest does not read Sqitch's plans");
  const changelogs = named(files, /(?:changelog|master).*\.(?:xml|ya?ml|json)$/i);
  refuseAny(
    changelogs.filter((file) => readSqlFile(file).includes('databaseChangeLog')),
    "ftest does not read Liquibase's changelogs",
  );
}

export interface SchemaFile {
  readonly path: string;
  /** Whether the file was found in a folder, rather than named by the user. */
  readonly isMigration: boolean;
  /** Undefined if the folder is ordered by path. */
  readonly layout?: Layout | undefined;
}

function schemaFilesAt(path: string): readonly SchemaFile[] {
  // Hidden files include the lock files of editors and the metadata of macOS.
  const files = filesAt(path, /^[^.]/);
  if (!statSync(path).isDirectory()) return [{ path, isMigration: false }];
  const folder = { path, files, sqlFiles: named(files, /\.sql$/i) };
  refusePlans(folder);
  const layout = layouts.find((each) => each.recognizes(folder));
  const ordered = layout?.order(folder) ?? orderByPath(folder);
  if (ordered.length === 0) throw SpecError.fileAccess(`the schema folder ${path} has no SQL files to apply`);
  return ordered.map((file) => ({ path: file, isMigration: true, layout }));
}

/** Returns the files to apply, in order. Throws a SpecError that names a file if ftest cannot do what its tool would. */
export const schemaFilesOf = (schema: PostgresDatabase['schema'] = []): readonly SchemaFile[] =>
  [schema].flat().flatMap(schemaFilesAt);
