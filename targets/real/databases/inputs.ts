/** Finds the files from which a database is prepared, so that its cached data is rebuilt when they change. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { sha1Of } from '../../../harness/support/hashes.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import type { SqlDatabase } from '../../../harness/systems/databases.ts';
import { filesAt } from './files.ts';
import { schemaFilesOf } from './migrations/layouts.ts';

/** The files that a migration tool may read. */
const sourceFile =
  /\.(?:sql|prisma|[cm]?[jt]s|py|rb|go|rs|java|kt|cs|php|exs?|hcl|xml|toml|ini|lock|json|ya?ml|env|sh|[ct]sv|mod|sum|txt)$|^(?:Make|Rake|Gem|just)file$/i;

/** Those files and templates, without the reports that ftest and test runners write. */
const projectFile = new RegExp(
  `^(?!ftest\\.races\\.|junit|coverage).*(?:${sourceFile.source}|\\.(?:[jt]sx|erb|haml|slim|jinja2?|graphql|cfg)$)`,
  'i',
);

/** A suite writes to these folders, so its own run would otherwise make its harvest stale. */
const suiteOutput = /^(?:tmp|coverage|htmlcov)\//;

/** A new version of a library may bring other tables. */
const lockFiles = ['package-lock.json', 'pnpm-lock.yaml', 'yarn.lock', 'bun.lock'];

/** The hash of each file, which is valid while its size and time are. */
const hashes = new Map<string, { readonly stamp: string; readonly hash: string }>();

function hashOf(file: string): string {
  const { size, ctimeMs } = statSync(file, { throwIfNoEntry: false }) ?? {};
  const stamp = `${process.cwd()} ${size} ${ctimeMs}`;
  if (hashes.get(file)?.stamp !== stamp) {
    hashes.set(file, {
      stamp,
      hash: sha1Of(size ? readFileSync(file) : ''),
    });
  }
  return `${file} ${hashes.get(file)?.hash}`;
}

const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

/** Whether a path is the working directory or a folder above it. */
const containsProject = (path: string): boolean => !relative(resolve(path), '.').startsWith('..');

/** Returns the paths such as `../db` in a script or a configuration file. */
function outsidePathsIn(file: string): readonly string[] {
  const paths = readFileSync(file, 'utf8').match(/\.\.\/[\w./@-]+/g) ?? [];
  return paths.flatMap((path) => [path, join(dirname(file), path)]);
}

/** Guesses the files that a migration reads, for the runtimes that cannot see them. */
function likelyInputsOf(command: readonly string[], values: readonly string[], hasInputs: boolean): readonly string[] {
  const words = [...command, ...values].flatMap((word) => [word, ...word.split(/:\/\/|[\s=:,'"*]/)]);
  const project = hasInputs ? [] : filesAt('.', sourceFile);
  const scripts = [
    ...words.filter((word) => sourceFile.test(word)),
    ...project.filter((file) => /migrat|knexfile|^package\.json$/i.test(file)),
  ];
  const mentioned = hasInputs ? [] : scripts.filter(isFile).flatMap(outsidePathsIn);
  const paths = [...new Set([...words, ...mentioned, ...lockFiles])].filter(
    (path) => existsSync(path) && !containsProject(path),
  );
  // A variable such as HOME or PATH names folders that hold no migrations.
  const isRelevant = (path: string): boolean => !path.startsWith('/') || command.some((word) => word.includes(path));
  return [
    ...project,
    ...paths.filter(isRelevant).flatMap((path) => orUndefined(() => filesAt(path, sourceFile)) ?? []),
  ];
}

/** Changes with the code, the fixtures, and the dependencies of the project in the working directory. */
export const projectHash = (): string =>
  sha1Of(
    filesAt('.', projectFile)
      .filter((file) => !suiteOutput.test(file))
      .map(hashOf)
      .join('\n'),
  );

/** @param seesReads Whether the runtime itself tracks the files that `migrate` reads. */
export function inputsHashOf(
  { schema, migrate, inputs }: SqlDatabase,
  variables: Readonly<Record<string, string>> | undefined,
  seesReads: boolean,
): string {
  const values = Object.values(variables ?? {}).map(String);
  const files = [
    ...schemaFilesOf(schema).map(({ path }) => path),
    ...(inputs ?? []).flatMap((path) => filesAt(path, /./)),
    ...(migrate === undefined || seesReads ? [] : likelyInputsOf(migrate, values, inputs !== undefined)),
  ];
  return sha1Of(files.map(hashOf).join('\n'));
}
