/** Locates and starts the host's Java. */

import { existsSync, realpathSync } from 'node:fs';
import { machine } from 'node:os';
import { dirname, join } from 'node:path';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { findIn } from '../../../harness/systems/program-dir.ts';
import type { Installation } from '../../../harness/systems/server-definition.ts';
import { onPath } from '../on-path.ts';

/** Native libraries in jars still link against these, although their contents have moved into libc. */
const stubs = ['libdl.so.2', 'libpthread.so.0', 'librt.so.1'].map((name) => `/usr/lib/${machine()}-linux-gnu/${name}`);

/** Returns the Java of `--program-dir`, since an old release may need an old one, or otherwise this machine's. */
const findJava = (programDir: string | undefined): string | undefined =>
  (programDir && findIn(programDir, 'java')) ?? onPath('java');

/** Returns the Java files that an image needs, or undefined if Java is not installed. */
export function javaFiles(programDir?: string): readonly string[] | undefined {
  const java = findJava(programDir);
  if (java === undefined) return undefined;
  const home = dirname(dirname(realpathSync(java)));
  return [java, realpathSync(java), ...['lib', 'jre', 'conf'].map((name) => join(home, name)), ...stubs].filter(
    (path) => existsSync(path),
  );
}

/** Describes jars that need at least this version of Java. */
export const javaInstallation = (jars: string, javaFrom: number, programDir?: string): Installation => ({
  server: jars,
  version: { command: [findJava(programDir) ?? 'java', '-version'], from: String(javaFrom) },
});

/**
 * For servers whose protocol has no version. `command` logs the name of the jar `ARTIFACT-VERSION.jar` on a node, and
 * `pattern` finds the version in that line.
 */
export const jarVersion = (artifact: string) => ({
  command: (folder: string) => `echo jar: ${shellWord(folder)}/${artifact}-[0-9]*.jar`,
  pattern: new RegExp(`jar: .*/${artifact.replace('*', '\\S*?')}-(\\d\\S*)\\.jar`),
});

interface JavaOptions {
  readonly classpath: string;
  readonly heapMb: number;
  /** The working folder, which also gets the temporary files. */
  readonly volume: string;
  /** A class data sharing archive, which halves startup time. Ignored if the file does not exist. */
  readonly archive?: string | undefined;
}

/**
 * Returns a shell script that execs a Java program. It prefers the image's Java to the host's.
 *
 * The program must not see ftest's working folder. A JVM keeps that path in its heap and its log, so a simulated run would have other
 * timing in another folder.
 */
export function javaCommand(main: string, { classpath, heapMb, volume, archive }: JavaOptions): string {
  const options = [
    // Tuned for fast startup instead of peak performance.
    ...[`-Xmx${heapMb}m`, '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-XX:-UsePerfData'],
    ...['-XX:+UnlockDiagnosticVMOptions', '-XX:-BytecodeVerificationRemote'],
    ...(archive === undefined ? [] : [`-XX:SharedArchiveFile=${archive}`]),
    `-Djava.io.tmpdir=${volume}`,
  ];
  return `PATH=$PATH:${dirname(onPath('java') ?? '/')}
cd ${volume} || exit
unset OLDPWD
exec java ${options.join(' ')} -cp "${classpath}" ${main}`;
}
