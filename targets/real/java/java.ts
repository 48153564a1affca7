/** This machine's Java, for systems that are made of jars. */
import { existsSync } from 'node:fs';
import { machine } from 'node:os';
import { dirname, join } from 'node:path';
import type { Installation } from '../../../harness/systems/container-system.ts';
import { onPath } from '../on-path.ts';

/** Native libraries in jars ask for these, though libc has long had all that was in them. */
const stubs = ['libdl.so.2', 'libpthread.so.0', 'librt.so.1'].map((name) => `/usr/lib/${machine()}-linux-gnu/${name}`);

/** What an image needs of it; undefined where there is none. */
export function javaFiles(): readonly string[] | undefined {
  const java = onPath('java');
  if (java === undefined) return undefined;
  const home = dirname(dirname(java));
  return [java, join(home, 'lib'), join(home, 'conf'), ...stubs].filter((path) => existsSync(path));
}

/** Describes jars that need at least this version of Java. */
export const javaInstallation = (jars: string, javaFrom: number): Installation => ({
  server: jars,
  version: { command: [onPath('java') ?? 'java', '-version'], from: String(javaFrom) },
});

/**
 * For servers whose protocol has no version. `command` logs the name of the jar `ARTIFACT-VERSION.jar` on a node, and
 * `pattern` finds the version in that line.
 */
export const jarVersion = (folder: string, artifact: string) => ({
  command: `echo jar: ${folder}/${artifact}-[0-9]*.jar`,
  pattern: new RegExp(`jar: ${folder}/${artifact.replace('*', '\\S*?')}-(\\d\\S*)\\.jar`),
});

interface JavaOptions {
  readonly classpath: string;
  readonly heapMb: number;
  /** For what it writes by itself. */
  readonly volume: string;
  /** Classes as they are in memory, which save half of the time that a start takes. Nothing happens where there is no such file. */
  readonly archive?: string;
}

/** For a shell: starts a program in its place, by the Java of an image, or else by this machine's. */
export function javaCommand(main: string, { classpath, heapMb, volume, archive }: JavaOptions): string {
  const options = [
    // Made to start soon, not to run for days.
    ...[`-Xmx${heapMb}m`, '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-XX:-UsePerfData'],
    ...['-XX:+UnlockDiagnosticVMOptions', '-XX:-BytecodeVerificationRemote'],
    ...(archive === undefined ? [] : [`-XX:SharedArchiveFile=${archive}`]),
    `-Djava.io.tmpdir=${volume}`,
  ];
  return `PATH=$PATH:${dirname(onPath('java') ?? '/')}
exec java ${options.join(' ')} -cp "${classpath}" ${main}`;
}
