/** Finds the addresses in the files of the npm package `config`, whose variable NODE_CONFIG overrides any of its settings. */
import { parse } from 'yaml';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import type { ProjectFiles } from './files.ts';

export interface Setting {
  /** The keys that lead to the value. */
  readonly path: readonly string[];
  readonly value: string;
}

/** Lists the default settings, except those in a section for tests. Files of code are not evaluated. */
export function nodeConfigOf(files: ProjectFiles): readonly Setting[] {
  const text = files.text(files.firstOf('config/default.json', 'config/default.yml', 'config/default.yaml'));
  return orUndefined(() => settingsIn(parse(text, { logLevel: 'error' }), [])) ?? [];
}

function settingsIn(value: unknown, path: readonly string[]): readonly Setting[] {
  if (Array.isArray(value) || path.includes('test')) return [];
  if (typeof value !== 'object' || value === null) return [{ path, value: String(value ?? '') }];
  // A client assumes the usual port if only the host is given, but a temporary database has another one.
  const complete = 'host' in value ? { port: '', ...value } : value;
  return Object.entries(complete).flatMap(([key, inner]) => settingsIn(inner, [...path, key]));
}
