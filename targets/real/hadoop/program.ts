/** One JVM of a node: the system's jars, and a few classes of ftest's that start and call them. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import { jarVersion, javaCommand } from '../java/java.ts';
import { gatewayPort } from './gateway.ts';

export const volume = '/data';
/** On the class path. */
export const configuration = '/conf';
/** For sources and what is made of them. No volume: faults of disks are for what the system writes. */
export const workshop = '/ftest-java';

/** By system, where its pom.xml puts them. */
export const jarsOf = { hdfs: '/opt/hadoop/jars', spark: '/opt/spark/jars' } as const;

export const versionOf = {
  hdfs: jarVersion(jarsOf.hdfs, 'hadoop-common'),
  spark: jarVersion(jarsOf.spark, 'spark-core_*'),
} as const;

/** Has the node's key, and the authority to trust. The format asks for a password. */
export const keyStore = { path: `${workshop}/node.jks`, password: 'unguarded' };

export const jvmFlags = [
  // Else it would ask the machine's name servers about the addresses of clients.
  `-Djdk.net.hosts.file=${configuration}/hosts`,
  // Saves a fifth of the time that a start takes.
  '-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote',
].join(' ');

export type Settings = Readonly<Record<string, string | number | boolean | undefined>>;

export interface Program {
  readonly system: keyof typeof jarsOf;
  readonly heapMb: number;
  /** The class, with flags of the JVM before it and arguments behind. */
  readonly main: string;
  /** Below targets/real, without `.java`. */
  readonly sources: readonly string[];
  readonly systemProperties?: Settings;
  /** Of one program of a node at most: it writes the key store. */
  readonly tls?: TlsFiles | undefined;
}

const sourcesOf = ({ sources, tls }: Program): readonly string[] => (tls ? [...sources, 'hadoop/Keys'] : sources);
const pathOf = (source: string): string => `${workshop}/${basename(source)}.java`;

/** Paths in the node, and texts. */
export function sourceFilesOf(program: Program): readonly (readonly [string, string])[] {
  const real = join(dirname(createRequire(import.meta.url).resolve('ftest/package.json')), 'targets/real');
  return sourcesOf(program).map((source) => [pathOf(source), readFileSync(join(real, `${source}.java`), 'utf8')]);
}

/** A name node cannot read what df says where a disk has a % in its name, as those have that forget. */
const plainDf = `printf '#!/bin/sh\\n/bin/df "$@" | tr -d %%' > ${workshop}/df; chmod +x ${workshop}/df; PATH=${workshop}:$PATH`;

/** For bash. The sources are compiled at the node's first start, against the jars that it has. */
export function commandOf(program: Program): string {
  const { system, heapMb, main, systemProperties, tls } = program;
  const classes = `${workshop}/${system}`;
  const defined = Object.entries({
    'ftest.port': gatewayPort,
    'ftest.volume': volume,
    ...(tls && { 'javax.net.ssl.keyStore': keyStore.path, 'javax.net.ssl.keyStorePassword': keyStore.password }),
    ...systemProperties,
  }).map(([name, value]) => shellWord(`-D${name}=${value}`));
  const classpath = `${configuration}:${classes}:${jarsOf[system]}/*`;
  const java = (...words: readonly string[]): string =>
    javaCommand([jvmFlags, ...defined, ...words].join(' '), { classpath, heapMb, volume });
  const sources = sourcesOf(program).map(pathOf);
  const preparations = [
    ...(sources.length > 0 ? [java(`com.sun.tools.javac.Main -proc:none -nowarn -d ${classes}`, ...sources)] : []),
    ...(tls ? [java('Keys', tls.caFile, tls.certFile, tls.keyFile)] : []),
  ];
  const once = preparations.map(
    (command, i) => `[ -e ${classes}.${i} ] || { (${command}) && : > ${classes}.${i}; } || exit`,
  );
  return [versionOf[system].command, ...(system === 'hdfs' ? [plainDf] : []), ...once, java(main)].join('\n');
}
