/** Systems whose jars Maven brings onto this machine, by the pom.xml in the system's folder. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import type { ImageSource } from '../../../harness/systems/container-system.ts';
import { javaFiles, javaInstallation } from './java.ts';

interface Jars {
  /** The name of its folder in targets/real. */
  readonly system: string;
  /** Where its pom.xml puts them. */
  readonly jars: string;
  readonly official: string;
  /** The lowest version of Java that runs the jars. Default 17. */
  readonly javaFrom?: number;
  /** Further files of this machine, each taken if it is there. */
  readonly besides?: readonly string[];
}

function toHaveJars(system: string): string {
  const root = dirname(createRequire(import.meta.url).resolve('ftest/package.json'));
  return `apt-get install maven && mvn -f ${shellWord(join(root, 'targets/real', system))}`;
}

/** This machine's shell, Java, and jars; where one is missing the official image, or else the command to have them. */
export function imageOfJars({ system, jars, official, javaFrom = 17, besides = [] }: Jars): ImageSource {
  const java = javaFiles();
  if (java === undefined || !existsSync(jars))
    return { programs: [{ name: `jars of ${system}`, toHaveIt: toHaveJars(system) }], official };
  const files = [...java, jars, ...besides.filter((path) => existsSync(path))];
  return {
    programs: [{ name: 'sh', debianPackage: 'dash' }],
    files,
    official,
    installation: javaInstallation(jars, javaFrom),
  };
}
