/** Chooses the active profiles of a Spring application, so that it uses ftest's database and keeps its other settings. */
import { posix } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import type { ProjectFiles } from './files.ts';
import { anyServerName, type SqlServer } from './sql-servers.ts';

const databaseProfile = new RegExp(`^(?:${anyServerName}|h2|hsql|derby|sqlite|oracle|mssql|sqlserver)`, 'i');

/** Returns the value of `SPRING_PROFILES_ACTIVE`, or undefined if the project has no profile for the server. */
export function springProfilesFor(files: ProjectFiles, { names }: SqlServer): string | undefined {
  const path = files.find(new RegExp(`/application-(?:${names})\\.`));
  if (path === undefined) return undefined;
  const own = posix.parse(path).name.replace('application-', '');
  const profiles = activeProfilesOf(files).map((name) => (databaseProfile.test(name) ? own : name));
  // The last profile wins, so a new one overrides a database that another profile sets.
  return [...new Set([...profiles, own])].join(',');
}

function activeProfilesOf(files: ProjectFiles): readonly string[] {
  const settings = new Map(
    files.matching(/(?:^|\/)application\.(?:properties|ya?ml)$/).flatMap((path) => settingsIn(path, files.text(path))),
  );
  const declared = /^[^#\n]*\bSPRING_PROFILES_ACTIVE *[=:] *["']?([\w, -]+)/m;
  const list =
    settings.get('spring.profiles.active') ??
    files.capture(files.find(/^(?:(?:docker-)?compose\.ya?ml|Dockerfile|\.env\.example)$/, declared), declared) ??
    settings.get('spring.profiles.default') ??
    '';
  // `${NAME:default}` is a variable, and Maven replaces `@name@`.
  const profiles = list.replace(/\$\{[^:}]*:?([^}]*)\}/g, '$1').split(',');
  return profiles.map((name) => name.trim()).filter((name) => /^[\w.-]+$/.test(name));
}

type Setting = readonly [key: string, value: string];

function settingsIn(path: string, text: string): readonly Setting[] {
  if (path.endsWith('.properties'))
    return [...text.matchAll(/^[ \t]*([\w.-]+)[ \t]*[=:](.*)/gm)].map(([, key, value]) => [key!, value!]);
  // Later documents apply only to some profiles.
  const [first] = parseAllDocuments(text, { logLevel: 'silent' });
  return orUndefined(() => flattened(first?.toJS(), []), 'any') ?? [];
}

function flattened(value: unknown, keys: readonly string[]): readonly Setting[] {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    return [[keys.join('.'), String(value ?? '')]];
  return Object.entries(value).flatMap(([key, each]) => flattened(each, [...keys, key]));
}
