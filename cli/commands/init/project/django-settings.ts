/** Chooses among the modules of a Django project's package `settings`. */
import { posix } from 'node:path';
import type { ProjectFiles } from './files.ts';

const moduleOf = (path: string): string => path.replace(/\.py$/, '').replaceAll('/', '.');

const fileNamed = (files: ProjectFiles, ...names: readonly string[]): string | undefined =>
  names.map((name) => files.find(new RegExp(`^(?:\\w+/)?settings/${name}\\.py$`))).find(Boolean);

/** Returns the default of manage.py, or otherwise the settings for development. */
export function serverSettingsOf(files: ProjectFiles): string | undefined {
  if (!files.has('manage.py')) return undefined;
  if (files.text('manage.py').includes('DJANGO_SETTINGS_MODULE'))
    return files.capture('manage.py', /DJANGO_SETTINGS_MODULE['"],\s*['"]([\w.]+)/);
  const path = fileNamed(files, 'development', 'dev', 'local', 'base');
  return path && moduleOf(path);
}

/** Returns the settings for tests, unless they select SQLite, which the server must not use. */
export function testSettingsOf(files: ProjectFiles, manage: string): string | undefined {
  const path = fileNamed(files, 'tests?', 'testing');
  return path === undefined || posix.dirname(manage) !== '.' || /sqlite/i.test(files.text(path))
    ? undefined
    : moduleOf(path);
}
