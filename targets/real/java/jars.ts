/** Images for systems whose jars Maven installs from the pom.xml in the system's folder. */

import { existsSync, readdirSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { foldersIn, missingFileError } from '../../../harness/systems/program-dir.ts';
import type { ImageSource } from '../../../harness/systems/server-definition.ts';
import { javaFiles, javaInstallation } from './java.ts';

interface Jars {
  /** The name of the system's folder in targets/real. */
  readonly system: string;
  /** The folder into which its pom.xml copies the jars. */
  readonly jars: string;
  readonly official: string;
  /** The folder of `--program-dir`, which may have its own Java. */
  readonly programDir?: string | undefined;
  /** The minimum Java version. Defaults to 17. */
  readonly javaFrom?: number;
  /** Additional host files to include if they exist. */
  readonly extraFiles?: readonly string[];
}

/** Returns the folder of `--program-dir` that has a jar of these artifacts. Throws a `SpecError` if none has it. */
export function jarsIn(programDir: string, ...artifacts: readonly string[]): string {
  const folders = foldersIn(programDir, ['lib', 'libs', 'jars', 'usr/share/java']);
  const name = new RegExp(`^(${artifacts.join('|')})([-_]\\d.*)?\\.jar$`);
  const found = folders
    .filter((folder) => existsSync(folder) && statSync(folder).isDirectory())
    .find((folder) => readdirSync(folder).some((file) => name.test(file)));
  if (found === undefined)
    throw missingFileError(folders, artifacts.map((artifact) => `${artifact}-VERSION.jar`).join(' or '));
  return found;
}

function installCommand(system: string): string {
  const root = dirname(createRequire(import.meta.url).resolve('ftest/package.json'));
  return `apt-get install maven && mvn -f ${shellWord(join(root, 'targets/real', system))}`;
}

/**
 * Describes an image of the host's shell, Java, and jars. If Java or the jars are missing, it names the official image
 * and the command that installs the jars.
 */
export function imageOfJars({ system, jars, official, programDir, javaFrom = 17, extraFiles = [] }: Jars): ImageSource {
  const java = javaFiles(programDir);
  if (java === undefined && programDir !== undefined)
    return { programs: [{ name: 'java', debianPackage: 'default-jre-headless' }], installation: { server: jars } };
  if (java === undefined || !existsSync(jars))
    return { programs: [{ name: `jars of ${system}`, toHaveIt: installCommand(system) }], official };
  const files = [...java, jars, ...extraFiles.filter((path) => existsSync(path))];
  return {
    programs: [{ name: 'sh', debianPackage: 'dash' }],
    files,
    official,
    installation: javaInstallation(jars, javaFrom, programDir),
  };
}
