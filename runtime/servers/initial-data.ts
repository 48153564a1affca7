/**
 * Caches the volumes that a plan's `initialize` command fills. An entry is one file that appears by a rename and has a
 * checksum, so neither concurrent nor killed runs can expose a partial one. A database has two entries: its empty data, and
 * the result of applying a schema to a copy of that.
 */

import { mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import { gunzip, gzip } from 'node:zlib';
import type { Announce } from '../../harness/run/interfaces.ts';
import { maskSecrets, registerCommand } from '../../harness/secrets/secrets.ts';
import { cacheFolder } from '../../harness/support/cache-folder.ts';
import { sha256Of } from '../../harness/support/hashes.ts';
import { writeAtomically } from '../../harness/support/write-atomically.ts';
import type { PreparedData } from '../../harness/systems/databases.ts';
import {
  defaultDataFolder,
  type Endpoint,
  type NodePlan,
  type Preparation,
} from '../../harness/systems/server-definition.ts';
import { tlsFilesBeside } from '../../harness/systems/tls.ts';
import { displayText } from '../../history/display.ts';
import type { TreeEntry } from '../disk/file-tree.ts';
import type { Sandbox } from '../pods/sandbox.ts';
import { withTimeout } from '../with-timeout.ts';
import { CommandOutput } from './command-output.ts';
import { filesOutsideVolumes } from './planned-files.ts';
import { withScratchServers } from './scratch-servers.ts';

const cachedArchivesMax = 32;
export const initializeTimeoutMs = 120_000;

const entryFolder = (): string => cacheFolder('initial-data');

/** Empty data has its own folder, so that the entries of many schemas do not evict it. */
const emptyEntryFolder = (): string => cacheFolder('empty-data');

/** In real time, a command applies a schema again after this time, because its rows may have times such as `now()`. */
const schemaAgeMsMax = 60_000;

export async function removeInitialData(): Promise<void> {
  for (const folder of [entryFolder(), emptyEntryFolder()]) await rm(folder, { recursive: true, force: true });
}

export interface GeneratedFile {
  /** An absolute path. */
  readonly path: string;
  readonly mode: number;
  readonly bytes: Buffer;
}

/** The data of a database after its migration. */
export interface MigratedData {
  readonly volumes: readonly (readonly TreeEntry[])[];
  readonly prepared: PreparedData | undefined;
}

export interface MigrationOutcome {
  /** Whether the migration has got the target's database in place of SQLite. */
  hasReplacedSqlite?: boolean;
}

/** Runs migrations on a private view of the project, whose files are therefore cached with the data. */
export interface IsolatedMigration {
  /** Changes with the project's files. */
  readonly key: string;
  readonly execute: Execute;
  /** `execute` fills it, and it is cached too. */
  readonly outcome: MigrationOutcome;
  /** Returns undefined if they cannot all be cached. */
  generatedFiles(): readonly GeneratedFile[] | undefined;
  restore(file: GeneratedFile): Promise<void>;
}

/** A runtime's access to the volumes of a node that has been created but not started. */
export interface NewVolumes {
  /** Identifies the programs, and changes whenever they do. */
  readonly installation: string;
  readonly announce?: Announce | undefined;
  /** Default: a migration is an ordinary process of this machine. */
  readonly migration?: IsolatedMigration | undefined;
  /** Returns another sandbox with the same volumes. */
  sandboxFor(plan: NodePlan): Sandbox;
  /** Returns an archive of a volume. */
  pack(folder: string): Promise<Buffer>;
  unpack(folder: string, archive: Buffer): Promise<void>;
}

/** Changes with the structure of an entry. */
const entryFormat = 3;

interface Entry {
  readonly archives: readonly Buffer[];
  readonly prepared: PreparedData | undefined;
  readonly createdAtMs: number;
  readonly files?: readonly GeneratedFile[];
  readonly outcome?: MigrationOutcome | undefined;
}

/** A generated file may have a secret, and the GitHub action does not share an entry with this suffix. */
const withFilesSuffix = '.private';

/** An entry lacks the migration's command, because that may have a secret, and CI systems share their caches. */
export function withCommand(
  prepared: PreparedData | undefined,
  migrate: readonly string[] | undefined,
): PreparedData | undefined {
  if (prepared === undefined) return undefined;
  const { migrate: _, ...origin } = prepared.origin;
  return { ...prepared, origin: { ...origin, ...(migrate && { migrate }) } };
}

/** Fills a node's volumes from the cache, or otherwise runs `initialize` and caches its result. */
export async function fillVolumes(
  plan: NodePlan,
  endpoint: Endpoint,
  access: NewVolumes,
): Promise<PreparedData | undefined> {
  const { volumes = [], preparation } = plan;
  const migration = preparation?.migrate && access.migration;
  const unpack = async ({ archives, files = [], outcome }: Entry): Promise<void> => {
    if (migration) Object.assign(migration.outcome, outcome);
    for (const file of files) await migration?.restore(file);
    for (const [i, folder] of volumes.entries()) await access.unpack(folder, archives[i] as Buffer);
  };
  const pack = async (
    prepared: PreparedData | undefined,
    files: readonly GeneratedFile[],
    outcome: MigrationOutcome | undefined,
  ): Promise<Entry> => ({
    files,
    outcome,
    archives: await Promise.all(volumes.map((folder) => access.pack(folder))),
    prepared: withCommand(prepared, undefined),
    createdAtMs: Date.now(),
  });
  const execute: Execute = (command, environment, servers) =>
    withScratchServers(servers, () => (migration?.execute ?? executeHere)(command, environment, servers));
  const create = async (each: NodePlan, path: string): Promise<PreparedData | undefined> => {
    const prepared = await runInitializer(each, access.sandboxFor, endpoint, execute);
    const files = migration && each.preparation ? migration.generatedFiles() : [];
    if (files !== undefined)
      await saveInitialData(
        files.length > 0 ? path + withFilesSuffix : path,
        pack(prepared, files, migration && each.preparation ? migration.outcome : undefined),
      );
    return prepared;
  };

  const path = entryPathOf(plan, migration ? `${migration.key} ${access.installation}` : access.installation);
  const cached = (await loadInitialData<Entry>(path)) ?? (await loadInitialData<Entry>(path + withFilesSuffix));
  if (cached !== undefined && !hasExpired(cached, preparation)) {
    if (preparation?.migrate !== undefined) access.announce?.(reuseNotice(cached, migration !== undefined));
    await unpack(cached);
    return withCommand(cached.prepared, preparation?.migrate);
  }
  if (cached === undefined && preparation?.activity) access.announce?.(preparingNotice(plan));
  const empty = emptyDataOf(plan, access.installation);
  if (empty !== undefined) {
    const cachedEmpty = await loadInitialData<Entry>(empty.path);
    await (cachedEmpty === undefined ? create(empty.plan, empty.path) : unpack(cachedEmpty));
  }
  return create(plan, path);
}

/** An entry does not expire during a command, whose runs may be compared. A migration is too slow to repeat. */
function hasExpired({ createdAtMs, prepared }: Entry, preparation: Preparation | undefined): boolean {
  if (!prepared?.origin.schemaFiles.length || preparation?.migrate !== undefined) return false;
  const commandStartMs = Date.now() - 1000 * process.uptime();
  return commandStartMs - createdAtMs > schemaAgeMsMax;
}

const reuseNotice = ({ createdAtMs }: Entry, isIsolated: boolean): string =>
  `reusing the result of an earlier migration, which ran at ${new Date(createdAtMs).toISOString().slice(0, 16)}Z; the ${isIsolated ? "repository's files" : "database's inputs"} decide when it runs again\n`;

/** @param changedPath The path that has made the cached data obsolete, if it is known. */
export function preparingNotice({ preparation }: NodePlan, changedPath?: string): string {
  const activity = preparation?.activity ? `: ${preparation.activity}` : '';
  const reason = changedPath === undefined ? '' : `, because ${changedPath} has changed`;
  registerCommand(activity);
  return `${displayText(maskSecrets(`preparing the initial data, which later runs reuse${activity}${reason}`))}\n`;
}

const entryNameOf = (installation: string, key: unknown): string =>
  sha256Of(JSON.stringify([entryFormat, installation, key]));

/** A prepared plan has its own key, because its ports and folder may differ in each run. */
export const entryPathOf = (plan: NodePlan, installation: string, seesReads = false): string =>
  join(entryFolder(), entryNameOf(installation, plan.preparation?.key(seesReads) ?? initializerOf(plan)));

/** Returns the plan that creates a database's empty data, and the path of its entry. */
export function emptyDataOf(
  { preparation, ...plan }: NodePlan,
  installation: string,
): { readonly plan: NodePlan; readonly path: string } | undefined {
  if (preparation === undefined) return undefined;
  const { command, key } = preparation.emptyData;
  return { plan: { ...plan, initialize: command }, path: join(emptyEntryFolder(), entryNameOf(installation, key)) };
}

export type Execute = Parameters<Preparation['run']>[1];

/** The log of a command that fails is stored with the entries, so that it is removed like them. */
export const newCommandOutput = (): CommandOutput => new CommandOutput(entryFolder());

const executeHere: Execute = async ([program = '', ...args], env) => {
  const options = {
    env,
    preferLocal: true,
    all: true,
    reject: false,
    stdin: 'ignore',
    timeout: initializeTimeoutMs,
  } as const;
  // Simulator threads import this module too, and execa takes a tenth of a second to load.
  const { execa } = await import('execa');
  const { failed, timedOut, exitCode, all, stderr, shortMessage } = await execa(program, args, options);
  if (!failed) return;
  const output = newCommandOutput();
  const stderrLines = new Set(stderr?.split('\n'));
  for (const line of (all || `${shortMessage}`).split('\n')) output.add(line, stderrLines.has(line));
  if (timedOut) throw output.failure([program, ...args], `did not end within ${initializeTimeoutMs / 1000} s`);
  throw output.failure([program, ...args], exitCode ? `exited with code ${exitCode}` : 'failed');
};

/** The certificates are left out, because they differ in each run. */
function initializerOf(plan: NodePlan): NodePlan {
  const { initialize = [], processes: _, files = {}, ...rest } = plan;
  const certificates = Object.values(tlsFilesBeside(defaultDataFolder));
  const paths = filesOutsideVolumes(plan).filter((path) => !certificates.includes(path));
  const visible = Object.entries(files).filter(([path]) => paths.includes(path));
  return { ...rest, entrypoint: initialize, command: [], files: Object.fromEntries(visible) };
}

/** Runs the plan's `initialize` command to its end, together with its preparation. */
export async function runInitializer(
  plan: NodePlan,
  sandboxFor: NewVolumes['sandboxFor'],
  server: Parameters<Preparation['run']>[0],
  execute: Execute,
  onCreated?: () => void,
): Promise<PreparedData | undefined> {
  const output = newCommandOutput();
  const failed = (reason: string) => output.failure(["the plan's initialize command"], reason);
  const sandbox = sandboxFor(initializerOf(plan));
  const exited = new AbortController();
  await sandbox.create();
  onCreated?.();
  const { ended } = await sandbox.attach((line) => output.add(line));
  await sandbox.start();
  void ended.finally(() => exited.abort()).catch(() => {});
  let prepared: PreparedData | undefined;
  try {
    prepared = await plan.preparation?.run(server, execute, exited.signal);
  } catch (error) {
    // If the server has exited, its log has the cause.
    if (exited.signal.aborted) throw failed(`exited with code ${await sandbox.wait()}`);
    await sandbox.kill();
    throw error;
  }
  await withTimeout(initializeTimeoutMs, () => ended).catch((error: Error) => {
    throw failed(`did not end (${error.message})`);
  });
  const code = await sandbox.wait();
  await sandbox.remove?.();
  if (code !== 0) throw failed(`exited with code ${code}`);
  return prepared;
}

/** Resolves with undefined if the cache has no intact entry. */
export const loadInitialData = <Data>(path: string): Promise<Data | undefined> =>
  readFile(path)
    .then(async (bytes) => deserialize(await promisify(gunzip)(bytes)))
    .catch(() => undefined);

/** Never rejects, because a cache that cannot be written only costs time. */
export const saveInitialData = (path: string, data: Promise<unknown>): Promise<void> =>
  data.then((value) => save(path, value)).catch(() => {});

/** Adds an entry, and removes the oldest ones, including the partial files of killed runs. */
async function save(entry: string, data: unknown): Promise<void> {
  const folder = dirname(entry);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  writeAtomically(entry, await promisify(gzip)(serialize(data), { level: 1 }));
  const paths = (await readdir(folder)).map((name) => join(folder, name));
  const entries = await Promise.all(paths.map(async (path) => ({ path, time: (await stat(path)).mtimeMs })));
  for (const { path } of entries.sort((a, b) => b.time - a.time).slice(cachedArchivesMax))
    await rm(path, { force: true });
}
