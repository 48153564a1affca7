/** Finds the environment variables that an application reads, and example values for them. */

import type { Declarations } from './declarations.ts';
import { capturesOf, type ProjectFiles } from './files.ts';
import type { Language } from './language.ts';
import { settingsFieldsIn } from './pydantic-settings.ts';
import { anyScheme } from './sql-servers.ts';

/** Example values by name. A value is empty if there is no example. */
export type Variables = ReadonlyMap<string, string>;

type Entry = readonly [name: string, value: string];

/** The capitalized words in a match are names of variables. */
const readPatterns = [
  // process.env.NAME
  /\benv\.\w+/g,
  // env['NAME'], os.getenv("NAME"), os.environ.get('NAME'), ENV.fetch('NAME'), and config('NAME')
  /(?:env\w*(?:\.\w+)?|\bconfig)[[(]\s*['"]\w+['"]/gi,
  // Nest's config.get('NAME'), and Viper's GetString("NAME")
  /\.(?:get(?:OrThrow)?(?:<\w+>)?|GetString)\(['"]\w+['"]/g,
  /\{[^{}]*\}\s*=\s*process\.env\b/g,
  // Go's struct tags, and Symfony's %env(NAME)%
  /\b(?:env|envconfig|mapstructure):"\w+|%env\([\w:]+/g,
  // PHP's constants for a database, which the user can then define with getenv
  /\bdefine\(\s*['"](?:\w+_)?DB_(?:HOST|PORT|USER|PASS|NAME|DRIVER)\w*['"]/g,
];

/** A name such as `SHOP_db__host` counts only if the code certainly reads it from the environment. */
const mixedCaseRead =
  /(?:\bprocess\.env\.|(?:[gG]etenv|LookupEnv|environ(?:\.get)?|\bENV|process\.env)[[(]['"])((?!npm_)[A-Za-z]\w*_\w+)/g;

/** A default such as `getenv('BROKER', 'redis://…')` shows what a variable means. Only its scheme is kept. */
const defaultUrl = new RegExp(
  String.raw`\b([A-Z][A-Z\d_]+)['")\]]*\s*(?:[,:]|\|\||\?\?|or)\s*(?:default=)?['"]?((?:jdbc:)?${anyScheme})`,
  'g',
);

/** A default such as `getenv('DB_ENGINE', 'sqlite')` shows how a variable spells the kind of database. */
const defaultEngine = /\b(\w*ENGINE)['"]\s*,\s*(?:default=)?['"]([\w.]+)['"]/g;

/** A real `.env` file is never read, because its secrets must not reach the config. */
const examplePath = /^(?=.*\benv\b).*\b(?:example|sample|template|dist)\b[\w.-]*(?<![jt]s)$/;

export function variablesOf(files: ProjectFiles, { sourcePath }: Language, declarations: Declarations): Variables {
  const sources = files.matching(sourcePath).filter((path) => !path.startsWith('ftest.config.'));
  const names = new Set(sources.flatMap((path) => namesIn(path, files.text(path))));
  const schemes = sources
    .flatMap((path) => [defaultUrl, defaultEngine].flatMap((pattern) => [...files.text(path).matchAll(pattern)]))
    .map(([, name, scheme]): Entry => [name!, scheme!]);
  const example = files.find(examplePath, /postgres|5432/) ?? files.find(examplePath);
  const entries = [
    ...[...names].map((name): Entry => [name, '']),
    ...schemes.filter(([name]) => names.has(name)),
    ...[...declarations.variables].map(withoutSecret),
    ...valuesIn(files.text(example)),
  ];
  const variables = new Map<string, string>();
  for (const [name, value] of entries) variables.set(name, value || (variables.get(name) ?? ''));
  return variables;
}

function namesIn(path: string, source: string): readonly string[] {
  if (/\.(?:properties|ya?ml)$/.test(path) && source.includes('${'))
    return capturesOf(source, /\$\{([A-Z][A-Z\d_]+)[:}]/g);
  const reads = readPatterns.flatMap((pattern) => source.match(pattern) ?? []);
  return [
    ...reads.flatMap((read) => read.match(/\b[A-Z][A-Z\d_]*[A-Z\d]\b(?![.[(])/g) ?? []),
    ...capturesOf(source, mixedCaseRead),
    ...(path.endsWith('.py') ? settingsFieldsIn(source) : []),
  ];
}

/** A Compose file is not an example, so its credentials may be real. Its absolute paths exist only in the image. */
function withoutSecret([name, value]: Entry): Entry {
  const databaseScheme = new RegExp(`^(?:jdbc:)?${anyScheme}`).exec(value)?.[0];
  const isPlainSetting = /^[\w.:-]{1,16}$/.test(value) && !/SECRET|PASS|PWD|TOKEN|KEY|SALT|AUTH|CREDENTIAL/i.test(name);
  return [name, databaseScheme ?? (isPlainSetting ? value : '')];
}

function valuesIn(example: string): readonly Entry[] {
  const lines = example.matchAll(/^(?:export )?([A-Za-z]\w*) *= *(?:(["'])(.*)\2|(.*?))(?: +#.*)?\s*$/gm);
  return [...lines].map(([, name, , quotedValue, value]) => [name!, quotedValue ?? value!]);
}
