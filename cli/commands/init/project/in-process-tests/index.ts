/** Finds tests that call the application in their own process, which `races --harvest` can record. */
import type { ProjectFiles } from '../files.ts';
import type { Language, LanguageName } from '../language.ts';
import { nodejsTestsOf } from './nodejs.ts';
import { pythonTestsOf } from './python.ts';
import { railsTestsOf } from './rails.ts';

/** Returns the shell command that runs those tests, or undefined if the project has none. */
type Finder = (files: ProjectFiles, language: Language) => string | undefined;

/** The languages that have an adapter. */
const finders: Readonly<Partial<Record<LanguageName, Finder>>> = {
  'Node.js': nodejsTestsOf,
  Python: pythonTestsOf,
  Ruby: railsTestsOf,
};

export const inProcessTestsOf: Finder = (files, language) => finders[language.name]?.(files, language);
