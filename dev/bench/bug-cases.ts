/** The bugs on which the search is measured: named bugs, patches, and bugs of released libraries and servers. */
import { createHash } from 'node:crypto';
import { cpSync, existsSync, readdirSync, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { join, parse, resolve } from 'node:path';
import { targets } from '../../targets/reference/index.ts';
import { entries } from '../track-record/entries.ts';
import { type LibraryBug, librariesFolder, libraryBugs, releaseOf } from '../track-record/libraries.ts';
import { folderNameOf, install, type Release } from '../track-record/releases.ts';
import type { SearchRequest } from './bug-search.ts';
import type { Symptoms } from './bug-symptoms.ts';
import { root } from './measured.ts';
import { writeOpaqueProject } from './opaque/project.ts';
import { applyPatch, buildPatched, type Patch, readPatches } from './patches.ts';
import { affectedReleases, clusterFileBugs, newestReleases, tunedServerBugs } from './server-bugs.ts';

export interface PreparedVersion {
  readonly options: SearchRequest['options'];
  /** A patched copy of the measured build. */
  readonly build?: string;
}

/** A system to search, with or without bugs. Cases that share this object share their searches. */
export interface Version {
  readonly name: string;
  /** The version or commit of a server. */
  readonly release?: string;
  readonly symptoms?: Symptoms;
  /** Installs the system, using the empty folder in which the search of `build` will run. May throw `NotInstalled`. */
  prepare(folder: string, build: string): PreparedVersion;
}

export class NotInstalled extends Error {}

export interface BugCase {
  readonly group:
    | 'named'
    | 'patched'
    | 'opaque'
    | 'published'
    | 'unreported'
    | 'example'
    | 'simulated'
    | 'cluster-file';
  readonly target: string;
  readonly name: string;
  /** Whether the search was developed on this case, whichever half it is in. */
  readonly isTuned: boolean;
  readonly affected: Version;
  readonly fixed: Version | undefined;
}

export const idOf = ({ group, target, name }: BugCase): string => `${group}/${target}/${name}`;

const hashOf = (text: string): number => createHash('sha256').update(text).digest().readUInt32BE();

/** Depends only on the name, so that a bug is in the same half in every group and target. */
export const halfOf = ({ name }: Pick<BugCase, 'name'>): 'tuning' | 'held-out' =>
  hashOf(name) % 2 === 0 ? 'tuning' : 'held-out';

/** Entries of the track record. A search in real time ends at its first finding, so each affected release appears only once. */
const realTimeServers = ['postgres-serializable', 'etcd-14370', 'nats-6888', 'zookeeper-4925', 'zookeeper-4643'];

const releasesFolder = resolve(process.env.FTEST_RELEASES ?? '/opt/ftest-releases');

function installed(release: Release): string {
  try {
    return install(release, releasesFolder);
  } catch (error) {
    throw new NotInstalled((error as Error).message);
  }
}

const reference = (options: SearchRequest['options']): Version => ({
  name: Object.values(options).join(' '),
  prepare: () => ({ options }),
});

function library(bug: LibraryBug, target: string, fix = ''): Version {
  const release = releaseOf(bug, /^\d\S*/.exec(fix)?.[0]);
  return {
    name: `${target} ${release.version}${fix.endsWith('patch') ? ' patched' : ''}`,
    prepare(folder, build) {
      cpSync(installed(release), folder, { recursive: true });
      cpSync(librariesFolder, folder, { recursive: true });
      if (fix.endsWith('patch')) applyPatch({ name: bug.name, target, path: `fixes/${bug.name}.patch` }, folder);
      symlinkSync(build, join(folder, 'node_modules/ftest'));
      const { scenario, keepGoing = false } = bug;
      const test = scenario ? { config: 'scenarios.mjs', workload: scenario } : { config: 'ftest.config.mjs' };
      return { options: { target, runtime: 'sim', keepGoing, ...test } };
    },
  };
}

const server = (release: Release, options: SearchRequest['options']): Version => ({
  name: `${folderNameOf(release)} ${options.runtime}`,
  release: release.version,
  prepare: () => ({ options: { ...options, programDir: installed(release) } }),
});

const namedBugs = [...targets.values()].flatMap(({ name: target, bugs }) => bugs.map((bug) => ({ ...bug, target })));
const patches = [...readPatches().values()];

const namedCases = namedBugs.map(({ target, name }): BugCase => {
  const affected = reference({ target, bug: name });
  return { group: 'named', target, name, isTuned: true, affected, fixed: reference({ target }) };
});

const patchedCases = patches.map((patch): BugCase => {
  const { name, target } = patch;
  const affected: Version = {
    name: `${target} ${name}`,
    prepare: (folder, build) => ({ options: { target }, build: buildPatched(patch, folder, build) }),
  };
  return { group: 'patched', target, name, isTuned: true, affected, fixed: reference({ target }) };
});

const opaque = (target: string, bug: string | Patch | null): Version => ({
  name: `opaque ${target}`,
  prepare: (folder) => ({ options: writeOpaqueProject(folder, target, bug) }),
});

function opaqueCase(target: string, name: string, bug: string | Patch): BugCase {
  const isTuned = halfOf({ name }) === 'tuning';
  return { group: 'opaque', target, name, isTuned, affected: opaque(target, bug), fixed: opaque(target, null) };
}

/** The nemeses that only the state machines have. */
const unavailableNemeses = ['membership', 'any-order'];

const unavailableNemesisOf = ({ nemesis = [] }: (typeof namedBugs)[number]): string | undefined =>
  nemesis.find((name) => unavailableNemeses.includes(name));

/** The named bugs that the group `opaque` lacks. */
export const excludedBugs = namedBugs.filter(unavailableNemesisOf).map((bug) => ({
  name: `${bug.target}/${bug.name}`,
  reason: `they declare that they need the ${unavailableNemesisOf(bug)} nemesis`,
}));

const opaqueCases = [
  ...namedBugs.filter((bug) => !unavailableNemesisOf(bug)).map(({ target, name }) => opaqueCase(target, name, name)),
  ...patches.map((patch) => opaqueCase(patch.target, patch.name, patch)),
];

const libraryCases = libraryBugs.map((bug): BugCase => {
  const { name, report, fixed } = bug;
  const target = bug.scenario ?? name.replace(/-\w+$/, '');
  const versions = { affected: library(bug, target), fixed: fixed ? library(bug, target, fixed) : undefined };
  return { group: report ? 'published' : 'unreported', target, name, isTuned: true, ...versions };
});

const entryOf = (name: string) => entries.find((entry) => entry.name === name);
const isTunedOn = (name: string): boolean => entryOf(name)?.tuning !== undefined || tunedServerBugs.includes(name);

function serverCase(name: string, affected: Version, options: SearchRequest['options']): Omit<BugCase, 'group'> {
  const fixed = entryOf(name)?.fixed;
  return { target: options.target, name, isTuned: isTunedOn(name), affected, fixed: fixed && server(fixed, options) };
}

const realTimeCases = realTimeServers.map((name): BugCase => {
  const options = { target: name.split('-')[0]!, runtime: 'namespace' };
  return { ...serverCase(name, server(entryOf(name)!.affected, options), options), group: 'published' };
});

const simulatedCases = affectedReleases.flatMap(({ target, release, config, bugs }) => {
  const options = { target, runtime: 'sim', ...(config && { config: join(root, config) }) };
  const affected = { ...server(release, options), symptoms: bugs };
  const newest = newestReleases[target];
  // Without a symptom to look for, the search goes on after each finding, and lists them all.
  const fixed = newest && { fixed: { ...server(newest, options), symptoms: {} } };
  return Object.keys(bugs).map(
    (name): BugCase => ({ ...serverCase(name, affected, options), ...fixed, group: 'simulated' }),
  );
});

/** The benchmark never builds these servers, because they have no releases in a registry. */
function clusterFileServer(name: string, symptoms: Symptoms): Version {
  const file = join(root, 'dev/track-record/clusters', `${name}.yaml`);
  const [, repository, commit = ''] = /^# (\S+) at (\w+)/.exec(readFileSync(file, 'utf8'))!;
  const built = join(releasesFolder, `${name}-${commit}`);
  const config = 'ftest.cluster.yaml';
  return {
    name,
    release: commit,
    symptoms,
    prepare(folder) {
      if (!existsSync(built)) throw new NotInstalled(`build ${repository} at ${commit} in ${built}`);
      cpSync(realpathSync(built), folder, { recursive: true, verbatimSymlinks: true });
      cpSync(file, join(folder, config));
      return { options: { target: 'cluster', runtime: 'sim', config } };
    },
  };
}

const clusterFileCases = Object.entries(clusterFileBugs).flatMap(([target, bugs]) => {
  const affected = clusterFileServer(target, bugs);
  return Object.keys(bugs).map(
    (name): BugCase => ({ ...serverCase(name, affected, { target }), group: 'cluster-file' }),
  );
});

/** An example's bug and its fix are both selected by a target option. */
function example(folder: string, target: string, bug: string, fix = 'bug=none'): BugCase {
  const config = join(root, 'examples', folder, 'ftest.config.ts');
  const audit = join(root, 'examples', folder, `rules/${target}.sql`);
  const version = (targetOption: string): Version => ({
    name: `${target} ${targetOption}`,
    prepare: () => ({ options: { target, targetOption, config, ...(existsSync(audit) && { audit }) } }),
  });
  return { group: 'example', target, name: target, isTuned: true, affected: version(bug), fixed: version(fix) };
}

const exampleCases = [
  example('9-express-store', 'express-store', 'bug=race'),
  example('10-shop', 'shop', 'bug=lost-update'),
  example('10-shop', 'visits', 'bug=expired-lock'),
  ...readdirSync(join(root, 'examples/11-ten-bugs/fixed')).map((file) =>
    example('11-ten-bugs', parse(file).name, 'version=original', 'version=fixed'),
  ),
  ...['go-bank', 'python-bank'].map((target) => example('12-native-bank', target, 'bug=lost-update')),
];

/** In the order of a hash, so that any prefix is a fair sample. */
export const bugCases: readonly BugCase[] = [
  ...namedCases,
  ...patchedCases,
  ...opaqueCases,
  ...libraryCases,
  ...realTimeCases,
  ...simulatedCases,
  ...clusterFileCases,
  ...exampleCases,
].sort((a, b) => hashOf(idOf(a)) - hashOf(idOf(b)));
