/** Gives a search for races its verdict, and writes its files. */

import { join } from 'node:path';
import { type GivenOptions, withDefaults } from '../../engine/options/table.ts';
import type { Session } from '../../engine/progress.ts';
import { searchKinds } from '../../engine/search-kinds.ts';
import { type StoreObserver, tryWriting } from '../../engine/searches/store-failures.ts';
import { createSearchFolder, findingsFolder, storeSearch } from '../../engine/searches/stored-search.ts';
import { build, version } from '../../engine/version.ts';
import { shellWord } from '../../harness/diagnostics/shell-word.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { unnamedStack } from '../../harness/systems/stack.ts';
import { locationsIn, readExcerpts } from '../../reports/explain/source-excerpts.ts';
import { replaceFile } from '../../reports/store/store.ts';
import { failedReplaysFile } from '../model/harvest/failed-replay.ts';
import type { RaceFinding, RaceSearchResults } from '../model/results.ts';
import {
  hasFailedTest,
  isFailing,
  type RaceResults,
  type ReportedRace,
  verdictOfRaces,
  whyInconclusive,
} from '../model/verdict.ts';
import { formatFailedReplays } from '../report/failed-replays.ts';
import { type AcceptedRaces, addAccepted, defaultAcceptedFile, staleEntries } from './accepted-file.ts';
import { fileNamesOf, formatFindingFile, sourceOptionsOf, testOptionsIn } from './finding-file.ts';

/** The input of a search. */
export interface SearchOrigin extends Pick<RaceResults, 'runsAsProcesses' | 'runsInDocker' | 'images'> {
  readonly spec: Pick<TestSpec, 'target' | 'runtime' | 'seed'>;
  readonly given: GivenOptions<'races'>;
  readonly accepted: AcceptedRaces;
  /** Whether a part of the test was passed by value, so that no command line can name it. */
  readonly isByValue: boolean;
  readonly startedAt: Date;
}

export async function concludeSearch(
  found: RaceSearchResults,
  origin: SearchOrigin,
  session: Pick<Session, 'signal' | 'commandLine'> & StoreObserver,
): Promise<RaceResults> {
  const { signal, commandLine } = session;
  const { spec, given } = origin;
  const { store, source, junit } = withDefaults('races', given);
  const startedAt = origin.startedAt.toISOString();
  const isInvalid = found.findings.some((finding) => failsSearch(finding, given));
  const name = { series: `${spec.target}-races`, startedAt, seed: spec.seed };
  const folder = createSearchFolder(store, name, isInvalid ? session : undefined);
  const write = (path: string, text: string): void => tryWriting(session, () => replaceFile(path, text), isInvalid);
  const results = resultsOf(found, origin, folder, signal.aborted);
  const { findings } = results;
  for (const finding of findings) write(finding.file, formatFindingFile(spec.target, given, finding));
  if (results.newlyAccepted > 0) addAccepted(results.acceptedFile, spec.target, findings);
  const locations = findings.flatMap(({ steps }) => locationsIn(steps));
  const search = {
    versions: { ftest: version, ...(build && { build }), node: process.versions.node },
    commandLine: maskSecrets(commandLine ?? results.reproduce ?? ''),
    startedAt,
    results,
    excerpts: source ? readExcerpts(locations) : {},
  };
  if (results.failedReplays) write(join(folder, failedReplaysFile), formatFailedReplays(results.failedReplays));
  const files = { report: results.report !== null, junit };
  return (await storeSearch(searchKinds.races, folder, search, files, session))
    ? results
    : { ...results, report: null };
}

const failsSearch = ({ kind }: RaceFinding, { accept, strict }: GivenOptions<'races'>): boolean =>
  !accept && isFailing(kind, strict);

function resultsOf(found: RaceSearchResults, origin: SearchOrigin, folder: string, interrupted: boolean): RaceResults {
  const { spec, given, accepted, isByValue, startedAt } = origin;
  const names = fileNamesOf(found.findings);
  const findings = found.findings.map((finding, index): ReportedRace => {
    const file = join(folder, findingsFolder, names[index]!);
    const fails = failsSearch(finding, given);
    const { test, harvest } = sourceOptionsOf(given, finding);
    return { ...finding, fails, file, replay: isByValue ? null : replayCommandOf(file, { test, harvest }) };
  });
  const search = {
    ...found,
    findings,
    interrupted,
    hasExplicitLimit: given.forMs !== undefined,
    ...(given.minTested !== undefined && { minTested: given.minTested }),
    newlyAccepted: given.accept ? findings.length : 0,
  };
  const isComplete = given.workload === undefined && !hasFailedTest(search) && whyInconclusive(search) === undefined;
  return {
    ...verdictOfRaces(search),
    target: spec.target,
    runtime: spec.runtime,
    seed: spec.seed,
    ...search,
    runsAsProcesses: origin.runsAsProcesses,
    ...(origin.images && { runsInDocker: origin.runsInDocker, images: origin.images }),
    acceptedFile: given.acceptedFile ?? defaultAcceptedFile,
    stale: staleEntries(accepted.entries, found, isComplete),
    ignored: accepted.ignore,
    reproduce: isByValue ? null : searchCommandOf(origin),
    store: folder,
    report: given.report === false ? null : join(folder, 'index.html'),
    wallMs: Date.now() - startedAt.getTime(),
  };
}

const flagsOf = (options: GivenOptions<'races'>): readonly string[] =>
  testOptionsIn(options).map(([name, value]) =>
    value === true ? `--${name}` : `--${name} ${shellWord(String(value))}`,
  );

function searchCommandOf({ spec, given }: SearchOrigin): string {
  const limit = given.forMs === undefined ? [] : [`--for ${given.forMs / 1000}`];
  const floor = given.minTested === undefined ? [] : [`--min-tested ${given.minTested}`];
  const stages = given.stages === undefined ? [] : [`--stages ${given.stages}`];
  const flags = [...flagsOf(given), ...limit, ...stages, ...floor, `--seed ${spec.seed}`];
  return [
    'ftest races',
    ...(spec.target === unnamedStack && given.compose ? [] : [shellWord(spec.target)]),
    ...flags,
  ].join(' ');
}

export const replayCommandOf = (file: string, options: GivenOptions<'races'>): string =>
  ['ftest replay', shellWord(file), ...flagsOf(options)].join(' ');
