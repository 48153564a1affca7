/** Locates PostgreSQL on the host and sets it up to run as a non-root user. */

import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { programIn } from '../../../harness/systems/program-dir.ts';
import {
  type ImageSource,
  installationOnPath,
  type MachineProgram,
  type NodePlan,
} from '../../../harness/systems/server-definition.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import { lacksSetting } from '../known-settings.ts';
import { onPath } from '../on-path.ts';

/** Debian has a folder for each major version. */
const versions = '/usr/lib/postgresql';

/** PostgreSQL refuses to run as root. This is the id of `postgres` in the official image. */
const userId = 999;

/** The plan fields that run a node as the `postgres` user. */
export const asPostgres = {
  user: `${userId}:${userId}`,
  files: { '/etc/passwd': `postgres:x:${userId}:${userId}::/:/bin/sh\n` },
} as const satisfies Partial<NodePlan>;

/** Non-default settings for every server. */
export const serverSettings = {
  unix_socket_directories: '',
  // Clients whose ops timed out may still hold connections.
  max_connections: 500,
  // The image has no JIT compiler.
  jit: 'off',
  // Use files in the volume, because shared memory would survive a kill.
  dynamic_shared_memory_type: 'mmap',
} as const;

/** Returns `serverSettings` without `jit` if the selected release is older than 11. */
export function serverSettingsFor(programDir: string | undefined): Readonly<Record<string, string | number>> {
  const { jit: _, ...withoutJit } = serverSettings;
  const server = programDir === undefined ? undefined : findServer(programDir);
  return lacksSetting(server, 'jit_above_cost', 'max_connections') ? withoutJit : serverSettings;
}

export const tlsSettings = (tls: TlsFiles | undefined) =>
  tls && { ssl: 'on', ssl_cert_file: tls.certFile, ssl_key_file: tls.keyFile, ssl_ca_file: tls.caFile };

/**
 * Returns a pg_hba.conf line that trusts every client, or with TLS every client that has a certificate from this run.
 */
export const hbaLine = (database: string, tls: TlsFiles | undefined): string =>
  tls === undefined ? `host ${database} all all trust` : `hostssl ${database} all all trust clientcert=verify-ca`;

/** The selected `postgres`, or the first on the PATH, or otherwise the newest version in Debian's folders. */
function findServer(programDir: string | undefined): string | undefined {
  if (programDir !== undefined) return programIn(programDir, 'postgres');
  const newestFirst = existsSync(versions) ? readdirSync(versions).sort((a, b) => Number(b) - Number(a)) : [];
  return onPath('postgres') ?? newestFirst.map((each) => `${versions}/${each}/bin/postgres`).find(existsSync);
}

/** For a shell: puts this machine's PostgreSQL first on the PATH. An image that lacks it falls back to its own. */
export function addToPath(programDir?: string): string {
  const server = findServer(programDir);
  return `PATH=${server === undefined ? '' : `${shellWord(dirname(server))}:`}$PATH:$(echo ${versions}/*/bin)`;
}

const programs = [
  'postgres',
  'initdb',
  'pg_ctl',
  'pg_controldata',
  'pg_isready',
  'pg_basebackup',
  'pg_rewind',
  'pg_waldump',
];

/** The modules that initdb, replication, and the operations load. Their folder may also hold unrelated libraries. */
const basicModules = /^(plpgsql|amcheck|dict_snowball|libpqwalreceiver|\w+_and_\w+|euc\w+)\.so$/;

/**
 * Describes an image of this machine's PostgreSQL, with further programs and files.
 *
 * @param from the lowest version that the plan supports.
 * @param modules the names of the loadable modules to include.
 */
export function machineImage(
  from: string,
  programDir?: string,
  others: readonly MachineProgram[] = [],
  files: readonly string[] = [],
  modules = basicModules,
): Extract<ImageSource, { readonly programs: unknown }> {
  const server = findServer(programDir);
  // Naming the missing program produces an error with installation instructions.
  if (server === undefined) return { programs: [{ name: 'postgres', debianPackage: 'postgresql' }] };
  const home = dirname(dirname(server));
  const locate = (file: string, ...folders: readonly string[]): string =>
    join(folders.find((folder) => existsSync(join(folder, file))) ?? (folders[0] as string), file);
  const foldersUnder = (name: string): string[] => ['', 'postgresql', 'pgsql'].map((sub) => join(home, name, sub));
  const catalog = locate(
    'postgres.bki',
    ...foldersUnder('share'),
    join(home, '../../../share/postgresql', basename(home)),
    `/usr/share/postgresql/${basename(home)}`,
  );
  const language = locate('plpgsql.so', ...foldersUnder('lib'), ...foldersUnder('lib64'));
  const serverFiles = [
    ...programs.map((name) => join(dirname(server), name)),
    ...entriesMatching(dirname(language), modules),
    ...entriesMatching(dirname(catalog), /^(?!doc$|man$|info$|locale$|terminfo$)/),
  ];
  return {
    programs: [{ name: 'sh', debianPackage: 'dash' }, ...others],
    files: [...serverFiles.filter((path) => existsSync(path)), ...files],
    installation: {
      ...installationOnPath(server, from),
      layout: [join(dirname(server), 'initdb'), catalog, language],
      // Debian keeps its servers off the PATH, so one that is on it was put there on purpose.
      isSelected: onPath('postgres') !== undefined,
    },
  };
}

/** Returns the absolute paths of a folder's entries whose names match. A missing folder has none. */
export const entriesMatching = (folder: string, names: RegExp): readonly string[] =>
  existsSync(folder)
    ? readdirSync(folder)
        .filter((name) => names.test(name))
        .map((name) => `${folder}/${name}`)
    : [];
