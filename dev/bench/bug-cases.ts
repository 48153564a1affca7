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

/** Moves drizzle's BEGIN into the `try` that follows it, whose `finally` releases the connection. */
const drizzlePatch = `sed -i '/tx.execute(sql.begin/{h;d};/^    try {$/{G;x;s/.*//;x}' node_modules/drizzle-orm/node-postgres/session.js`;

/**
 * Each target has a server in testdata/libraries/, whose header cites the report. A release is the library, followed by
 * any other packages that its server needs. The fixed release is another version, or a command that patches the library.
 */
const libraries: readonly (readonly [target: string, report: string, release: string, fixed?: string])[] = [
  ['aedes', 'qos2', 'aedes@1.2.0 aedes-persistence@11.0.0 mqtt@5.17.0'],
  ['bullmq', '2466', 'bullmq@5.7.13 ioredis@5.4.1', '5.7.14'],
  ['bullmq', '4585', 'bullmq@6.1.2 ioredis@5.11.1', '6.9.0'],
  ['drizzle-orm', '6114', 'drizzle-orm@0.45.2 pg@8.23.1', drizzlePatch],
  ['graphile-worker', '496', 'graphile-worker@0.16.6 pg@8.23.1', '0.17.3'],
  ['node-json-db', '484', 'node-json-db@2.1.1', '2.1.3'],
  ['node-persist', '31', 'node-persist@3.1.3', '4.0.4'],
  ['pg-boss', '535', 'pg-boss@10.1.5 pg@8.23.1', '10.4.2'],
  ['postgres-js', '1192', 'postgres@3.4.9', '4.3.0'],
  ['postgres-js-transactions', '1208', 'postgres@3.4.9', '4.3.0'],
  ['proper-lockfile', '121', 'proper-lockfile@4.1.2'],
  ['typeorm', '5999', 'typeorm@0.2.25 pg@8.23.1', '0.2.45'],
  ['write-file-atomic', '22', 'write-file-atomic@2.1.0', '2.3.0'],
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

function library(target: string, packages: string, fix?: string): Version {
  const [, name = '', affected, others] = /^(.+?)@(\S+)(.*)$/.exec(packages)!;
  const isPatch = fix?.includes(' ');
  const version = isPatch ? `${affected}-patched` : (fix ?? affected!);
  const { script, origin } = npm(name, `${isPatch ? affected : version}${others}`);
  const release = { name, version, origin, script: isPatch ? `${script} && ${fix}` : script };
  return {
    name: `${target} ${version}`,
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

const libraryCases = libraries.map(([target, report, release, fix]): BugCase => {
  const versions = { affected: library(target, release), fixed: fix ? library(target, release, fix) : undefined };
  return { group: target === 'aedes' ? 'unreported' : 'published', target, name: `${target}-${report}`, ...versions };
});

const serverCases = servers.map((name): BugCase => {
  const { affected, fixed } = entries.find((entry) => entry.name === name)!;
  const target = name.split('-')[0]!;
  const versions = { affected: server(target, affected), fixed: fixed && server(target, fixed) };
  return { group: 'published', target, name, ...versions };
});

export const bugCases: readonly BugCase[] = [...namedCases, ...patchedCases, ...libraryCases, ...serverCases];
