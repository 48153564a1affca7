/** The bugs on which the search is measured: named bugs, patches, and bugs of released libraries and servers. */
import { cpSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { targets } from '../../targets/reference/index.ts';
import { entries } from '../track-record/entries.ts';
import { folderNameOf, install, npm, type Release } from '../track-record/releases.ts';
import type { SearchRequest } from './bug-search.ts';
import { root } from './measured.ts';
import { buildPatched, readPatches } from './patches.ts';

/** A system to search, with or without a bug. */
export interface Version {
  readonly name: string;
  /** Installs the system, using the empty folder in which the search will run. `build` is a patched copy of ftest. */
  prepare(folder: string): { readonly options: SearchRequest['options']; readonly build?: string };
}

export interface BugCase {
  readonly group: 'named' | 'patched' | 'published' | 'unreported';
  readonly target: string;
  readonly name: string;
  readonly affected: Version;
  readonly fixed: Version | undefined;
}

interface LibraryBug extends Pick<BugCase, 'group' | 'target' | 'name'> {
  readonly affected: string;
  readonly fixed?: string;
}

/** Each has a server in testdata/libraries/, whose header cites the report. */
const libraries: readonly LibraryBug[] = [
  { name: 'proper-lockfile-121', group: 'published', target: 'proper-lockfile', affected: '4.1.2' },
  { name: 'aedes-qos2', group: 'unreported', target: 'aedes', affected: '1.2.0 aedes-persistence@11.0.0 mqtt@5.17.0' },
];

/** Entries of the track record. A search ends at its first finding, so each affected release appears only once. */
const servers = ['postgres-serializable', 'etcd-14370', 'nats-6888', 'zookeeper-4925', 'zookeeper-4643'];

/** The bugs on which changes to the search are tuned. The others show whether a change generalizes. */
export const tuningSubset: readonly string[] = [
  'learn-joins-earlier-phase-1',
  'recovering-acks-precommit',
  'prepared-loses-locks-on-timeout',
  'diverges-by-offset-only',
  'late-reply-of-earlier-term',
  'read-joins-earlier-round',
  'promise-of-earlier-ballot',
  'majority-back-decides',
  'aedes-qos2',
];

const installed = (release: Release): string => install(release, process.env.FTEST_RELEASES ?? '/opt/ftest-releases');

const reference = (options: SearchRequest['options']): Version => ({
  name: Object.values(options).join(' '),
  prepare: () => ({ options }),
});

/** @param versions the library's version, followed by any other packages that its server needs */
function library(target: string, versions: string): Version {
  const release = { ...npm(target, versions), version: versions.split(' ')[0]! };
  return {
    name: folderNameOf(release),
    prepare(folder) {
      cpSync(installed(release), folder, { recursive: true });
      cpSync(join(root, 'dev/bench/testdata/libraries'), folder, { recursive: true });
      symlinkSync(root, join(folder, 'node_modules/ftest'));
      return { options: { target, runtime: 'sim', config: 'ftest.config.mjs' } };
    },
  };
}

const server = (target: string, release: Release): Version => ({
  name: folderNameOf(release),
  prepare: () => ({ options: { target, runtime: 'namespace', programDir: installed(release) } }),
});

const namedCases = [...targets.values()].flatMap(({ name: target, bugs }) =>
  bugs.map(({ name }): BugCase => {
    return { group: 'named', target, name, affected: reference({ target, bug: name }), fixed: reference({ target }) };
  }),
);

const patchedCases = [...readPatches().values()].map((patch): BugCase => {
  const { name, target } = patch;
  const prepare = (folder: string) => ({ options: { target }, build: buildPatched(patch, folder) });
  const affected = { name: `${target} ${name}`, prepare };
  return { group: 'patched', target, name, affected, fixed: reference({ target }) };
});

const libraryCases = libraries.map((each): BugCase => {
  const fixed = each.fixed ? library(each.target, each.fixed) : undefined;
  return { ...each, affected: library(each.target, each.affected), fixed };
});

const serverCases = servers.map((name): BugCase => {
  const { affected, fixed } = entries.find((entry) => entry.name === name)!;
  const target = name.split('-')[0]!;
  const versions = { affected: server(target, affected), fixed: fixed && server(target, fixed) };
  return { group: 'published', target, name, ...versions };
});

export const bugCases: readonly BugCase[] = [...namedCases, ...patchedCases, ...libraryCases, ...serverCases];
