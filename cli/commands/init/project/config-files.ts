/** Finds the database settings that a project keeps in its files, where no variable can change them. */

import type { ProjectFiles } from './files.ts';
import { anyScheme, anyServerName } from './sql-servers.ts';

export interface SampleConfig {
  readonly path: string;
  /** The path at which the application expects a copy. */
  readonly copy: string;
  /** Whether it has settings of a database. */
  readonly hasDatabase: boolean;
}

const configPath =
  /^(?!docs?\/|examples?\/|contrib\/)(?=.*(?:config|settings|database)).*\.(?:[cm]?[jt]s|py|rb|php|json|ya?ml|toml|ini|properties)\b/;
const sampleMarker = /[._-](?:sample|example|dist|template)(?=(?:\.\w+)?$)/;
const databaseSetting = new RegExp(String.raw`\b(?:\w+_)?(?:db|database|dsn)|${anyServerName}`, 'i');

const localhost = String.raw`(?:localhost|127\.0\.0\.1)`;

/** Settings that do not work with ftest's databases. */
const fixedSettings = {
  localhost: new RegExp(
    String.raw`${anyScheme}\S*${localhost}|@tcp\(${localhost}|host(?:name)?['"]?\s*[:=,]>?\s*['"]?${localhost}`,
    'i',
  ),
  tls: /\bsslmode=(?:require|verify)|\bssl_require=True/,
};

const locationsMax = 3;
const comment = /^\s*(?:#|\/\/|\/?\*)/;

/** Lists the samples of config files that have no copy yet. */
export function uncopiedSamplesOf(files: ProjectFiles): readonly SampleConfig[] {
  return files
    .matching(configPath)
    .filter((path) => sampleMarker.test(path))
    .map((path) => ({
      path,
      copy: path.replace(sampleMarker, ''),
      hasDatabase: databaseSetting.test(files.text(path)),
    }))
    .filter(({ copy }) => !files.has(copy))
    .slice(0, locationsMax);
}

/** Lists the lines of the config files and the source that have a database setting of that kind, as `path:number`. */
export function locationsOf(
  kind: keyof typeof fixedSettings,
  files: ProjectFiles,
  sourcePath: RegExp,
): readonly string[] {
  const isSetting = (line: string): boolean => fixedSettings[kind].test(line) && !comment.test(line);
  return [...new Set([...files.matching(configPath), ...files.matching(sourcePath)])]
    .filter((path) => !sampleMarker.test(path) && !path.startsWith('ftest.config.'))
    .filter((path) => databaseSetting.test(files.text(path)))
    .flatMap((path) =>
      files
        .text(path)
        .split('\n')
        .flatMap((line, i) => (isSetting(line) ? [`${path}:${i + 1}`] : [])),
    )
    .slice(0, locationsMax);
}
