/** The bugs on which the search is measured: named bugs, patches, and bugs of released libraries and servers. */
import { cpSync, existsSync, readdirSync, symlinkSync } from 'node:fs';
import { join, parse } from 'node:path';
import { targets } from '../../targets/reference/index.ts';
import { entries } from '../track-record/entries.ts';
import { type LibraryBug, librariesFolder, libraryBugs, releaseOf } from '../track-record/libraries.ts';
import { folderNameOf, install, type Release } from '../track-record/releases.ts';
import type { SearchRequest, Symptom } from './bug-search.ts';
import { root } from './measured.ts';
import { applyPatch, buildPatched, readPatches } from './patches.ts';

/** A system to search, with or without a bug. */
export interface Version {
  readonly name: string;
  readonly symptom?: Symptom | undefined;
  /** Installs the system, using the empty folder in which the search will run. `build` is a patched copy of ftest. */
  prepare(folder: string): { readonly options: SearchRequest['options']; readonly build?: string };
}

export interface BugCase {
  readonly group: 'named' | 'patched' | 'published' | 'unreported' | 'example' | 'simulated';
  readonly target: string;
  readonly name: string;
  readonly affected: Version;
  readonly fixed: Version | undefined;
}

/** Entries of the track record. A search in real time ends at its first finding, so each affected release appears only once. */
const realTimeServers = ['postgres-serializable', 'etcd-14370', 'nats-6888', 'zookeeper-4925', 'zookeeper-4643'];

/** Entries of the track record. If a release has several bugs, a symptom says which findings count. */
const simulatedServers: readonly (readonly [name: string, symptom?: Symptom])[] = [
  ['postgres-serializable'],
  ['etcd-14370', { checker: 'set', nodes: 1 }],
  ['etcd-14685', { checker: 'convergence' }],
  ['etcd-15220', { checker: 'watch', kind: 'wrong-progress' }],
  ['etcd-15271', { checker: 'watch', kind: 'duplicate' }],
  ['etcd-18089', { checker: 'watch', kind: 'skipped' }],
  ['nats-6888'],
  ['zookeeper-4643'],
  ['zookeeper-4925', { checker: 'set', nodes: 5 }],
];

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
  'nedb-92',
  'steno-11',
  'drizzle-orm-6114',
  'bullmq-4585',
];

const installed = (release: Release): string => install(release, process.env.FTEST_RELEASES ?? '/opt/ftest-releases');

const reference = (options: SearchRequest['options']): Version => ({
  name: Object.values(options).join(' '),
  prepare: () => ({ options }),
});

function library(bug: LibraryBug, target: string, fix = ''): Version {
  const release = releaseOf(bug, /^\d\S*/.exec(fix)?.[0]);
  return {
    name: `${target} ${release.version}${fix.endsWith('patch') ? ' patched' : ''}`,
    prepare(folder) {
      cpSync(installed(release), folder, { recursive: true });
      cpSync(librariesFolder, folder, { recursive: true });
      if (fix.endsWith('patch')) applyPatch({ name: bug.name, target, path: `fixes/${bug.name}.patch` }, folder);
      symlinkSync(root, join(folder, 'node_modules/ftest'));
      const { scenario, keepGoing = false } = bug;
      const test = scenario ? { config: 'scenarios.mjs', workload: scenario } : { config: 'ftest.config.mjs' };
      return { options: { target, runtime: 'sim', keepGoing, ...test } };
    },
  };
}

const server = (target: string, release: Release, runtime: string): Version => ({
  name: `${folderNameOf(release)} ${runtime}`,
  prepare: () => ({ options: { target, runtime, programDir: installed(release) } }),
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

const libraryCases = libraryBugs.map((bug): BugCase => {
  const { name, report, fixed } = bug;
  const target = bug.scenario ?? name.replace(/-\w+$/, '');
  const versions = { affected: library(bug, target), fixed: fixed ? library(bug, target, fixed) : undefined };
  return { group: report ? 'published' : 'unreported', target, name, ...versions };
});

function serverCase(name: string, runtime: string): Omit<BugCase, 'group'> {
  const { affected, fixed } = entries.find((entry) => entry.name === name)!;
  const target = name.split('-')[0]!;
  return { target, name, affected: server(target, affected, runtime), fixed: fixed && server(target, fixed, runtime) };
}

const serverCases = [
  ...realTimeServers.map((name): BugCase => ({ ...serverCase(name, 'namespace'), group: 'published' })),
  ...simulatedServers.map(([name, symptom]): BugCase => {
    const bug = serverCase(name, 'sim');
    const affected = { ...bug.affected, name: `${bug.affected.name}, ${name}`, symptom };
    return { ...bug, group: 'simulated', name: `${name}-sim`, affected };
  }),
];

/** An example's bug and its fix are both selected by a target option. */
function example(folder: string, target: string, bug: string, fix = 'bug=none'): BugCase {
  const config = join(root, 'examples', folder, 'ftest.config.ts');
  const audit = join(root, 'examples', folder, `rules/${target}.sql`);
  const version = (targetOption: string): Version => ({
    name: `${target} ${targetOption}`,
    prepare: () => ({ options: { target, targetOption, config, ...(existsSync(audit) && { audit }) } }),
  });
  return { group: 'example', target, name: target, affected: version(bug), fixed: version(fix) };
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

export const bugCases: readonly BugCase[] = [namedCases, patchedCases, libraryCases, serverCases, exampleCases].flat();
