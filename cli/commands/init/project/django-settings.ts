/** Chooses among the modules of a Django project's package `settings`. */
import { posix } from 'node:path';
import type { ProjectFiles } from './files.ts';

const moduleOf = (path: string): string => path.replace(/\.py$/, '').replaceAll('/', '.');

const fileNamed = (files: ProjectFiles, ...names: readonly string[]): string | undefined =>
  names.map((name) => files.find(new RegExp(`^(?:\\w+/)?settings/${name}\\.py$`))).find(Boolean);

/** Returns the default of manage.py, or the settings for development if it has none, or one that only a deployment creates. */
export function serverSettingsOf(files: ProjectFiles): string | undefined {
  if (!files.has('manage.py')) return undefined;
  if (!files.text('manage.py').includes('DJANGO_SETTINGS_MODULE')) {
    const path = fileNamed(files, 'development', 'dev', 'local', 'base');
    return path && moduleOf(path);
  }
  const named = files.capture('manage.py', /DJANGO_SETTINGS_MODULE['"],\s*['"]([\w.]+)/);
  const stem = named?.replaceAll('.', '/');
  const isMissing = stem !== undefined && files.firstOf(`${stem}.py`, `${stem}/__init__.py`) === undefined;
  const sibling = isMissing
    ? files.firstOf(...['development', 'dev'].map((name) => `${posix.dirname(stem)}/${name}.py`))
    : undefined;
  return sibling === undefined ? named : moduleOf(sibling);
}

/** Returns the settings for tests, unless they select SQLite, which the server must not use. */
export function testSettingsOf(files: ProjectFiles, manage: string): string | undefined {
  const path = fileNamed(files, 'tests?', 'testing');
  return path === undefined || posix.dirname(manage) !== '.' || /sqlite/i.test(files.text(path))
    ? undefined
    : moduleOf(path);
}
