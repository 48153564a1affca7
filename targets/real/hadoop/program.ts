/** One JVM on a node: the system's jars, plus a few ftest classes that start and call them. */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import { jarsIn } from '../java/jars.ts';
import { jarVersion, javaCommand } from '../java/java.ts';
import { gatewayPort } from './gateway.ts';

export const volume = '/data';
/** The configuration folder, which is on the class path. */
export const configuration = '/conf';
/** The folder for ftest's sources and classes. It is not a volume, so that disk faults hit only the system's data. */
export const buildFolder = '/ftest-java';

/** The folders into which each system's pom.xml copies its jars. */
export const jarsOf = { hdfs: '/opt/hadoop/jars', spark: '/opt/spark/jars' } as const;

/** Returns the folder of a program's jars. */
export const jarsFor = ({ system, programDir }: Pick<Program, 'system' | 'programDir'>): string =>
  programDir === undefined ? jarsOf[system] : jarsIn(programDir, system === 'hdfs' ? 'hadoop-hdfs' : 'spark-core');

export const versionOf = {
  hdfs: jarVersion('hadoop-common'),
  spark: jarVersion('spark-core_*'),
} as const;

/** Holds the node's key and the trusted CA. The format requires a password. */
export const keyStore = { path: `${buildFolder}/node.jks`, password: 'unguarded' };

export const jvmFlags = [
  // Otherwise the JVM would look up client addresses with the host's DNS servers.
  `-Djdk.net.hosts.file=${configuration}/hosts`,
  // Cuts startup time by a fifth.
  '-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote',
].join(' ');

/**
 * A data node waits for another thread in a loop without system calls, in which the interpreter counts its passes. With this flag the
 * thread waits for the loop to be compiled, so that the simulator can run the other one.
 */
const simulatorFlags = ['-Xbatch'];

export type Settings = Readonly<Record<string, string | number | boolean | undefined>>;

export interface Program {
  readonly system: keyof typeof jarsOf;
  /** The folder of `--program-dir`, if it selects the jars of this program. */
  readonly programDir?: string | undefined;
  readonly isSimulated?: true | undefined;
  readonly heapMb: number;
  /** The main class, preceded by JVM flags and followed by arguments. */
  readonly main: string;
  /** Paths relative to targets/real, without `.java`. */
  readonly sources: readonly string[];
  readonly systemProperties?: Settings;
  /** Set this on at most one program per node, because that program writes the key store. */
  readonly tls?: TlsFiles | undefined;
}

const sourcesOf = ({ sources, tls }: Program): readonly string[] => (tls ? [...sources, 'hadoop/Keys'] : sources);
const pathOf = (source: string): string => `${buildFolder}/${basename(source)}.java`;

/** Returns each source file's path on the node and its contents. */
export function sourceFilesOf(program: Program): readonly (readonly [string, string])[] {
  const real = join(dirname(createRequire(import.meta.url).resolve('ftest/package.json')), 'targets/real');
  return sourcesOf(program).map((source) => [pathOf(source), readFileSync(join(real, `${source}.java`), 'utf8')]);
}

/**
 * Wraps df to strip "%". The name node cannot parse a device name that contains one, as those of the fault-injecting
 * disks do.
 */
const plainDf = `printf '#!/bin/sh\\n/bin/df "\${@}" | tr -d %%' > ${buildFolder}/df; chmod +x ${buildFolder}/df; PATH=${buildFolder}:$PATH`;

/** Returns a bash script that starts the program. On first start it compiles the sources against the node's jars. */
export function commandOf(program: Program): string {
  const { system, heapMb, main, systemProperties, tls, isSimulated } = program;
  const classes = `${buildFolder}/${system}`;
  const propertyFlags = Object.entries({
    'ftest.port': gatewayPort,
    'ftest.volume': volume,
    ...(tls && { 'javax.net.ssl.keyStore': keyStore.path, 'javax.net.ssl.keyStorePassword': keyStore.password }),
    ...systemProperties,
  }).map(([name, value]) => shellWord(`-D${name}=${value}`));
  const classpath = `${configuration}:${classes}:${jarsFor(program)}/*`;
  const java = (...args: readonly string[]): string =>
    javaCommand([jvmFlags, ...propertyFlags, ...args].join(' '), { classpath, heapMb, volume });
  const sources = sourcesOf(program).map(pathOf);
  const preparations = [
    ...(sources.length > 0 ? [java(`com.sun.tools.javac.Main -proc:none -nowarn -d ${classes}`, ...sources)] : []),
    ...(tls ? [java('Keys', tls.caFile, tls.certFile, tls.keyFile)] : []),
  ];
  const guarded = preparations.map(
    (command, i) => `[ -e ${classes}.${i} ] || { (${command}) && : > ${classes}.${i}; } || exit`,
  );
  return [
    versionOf[system].command(jarsFor(program)),
    ...(system === 'hdfs' ? [plainDf] : []),
    ...guarded,
    java(...(isSimulated ? simulatorFlags : []), main),
  ].join('\n');
}
