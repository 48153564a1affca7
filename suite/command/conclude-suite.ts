/** Gives the search of a suite its verdict, and stores it with a file for each finding. */

import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { Options } from '../../engine/options/table.ts';
import type { Session } from '../../engine/progress.ts';
import { searchKinds } from '../../engine/search-kinds.ts';
import { tryWriting } from '../../engine/searches/store-failures.ts';
import { createSearchFolder, findingsFolder, storeSearch } from '../../engine/searches/stored-search.ts';
import { build, version } from '../../engine/version.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { shellWord } from '../../harness/diagnostics/shell-word.ts';
import { describeUse, UnmodelledFeatures } from '../../harness/results/unmodelled.ts';
import { withSecretsMasked } from '../../harness/secrets/secrets.ts';
import { plural } from '../../history/display.ts';
import { fileName, replaceFile } from '../../reports/store/store.ts';
import { describeTest, type SuiteFinding, type SuiteResults, type TestResult } from '../model/results.ts';
import { verdictOfSuite } from '../model/verdict.ts';
import { headlineOf } from '../report/suite-text.ts';
import type { NativeSuite } from '../run/native-suite.ts';
import { shellPath } from '../run/test-programs.ts';
import { runsMin, type TestSearch } from '../search/test-search.ts';
import { formatSuiteFinding } from './finding-file.ts';

interface FinishedSearch {
  readonly suite: NativeSuite;
  readonly command: string;
  readonly searches: readonly TestSearch[];
  readonly results: readonly TestResult<SuiteFinding>[];
  readonly seed: number;
  readonly startedAt: string;
  readonly options: Options<'explore'>;
  readonly session: Session;
}

const nameLengthMax = 80;

export const replayCommandOf = (file: string, suite: string): string =>
  `ftest replay ${shellWord(file)} --suite ${shellWord(suite)}`;

function storeFindings({ suite, command, results, session }: FinishedSearch, folder: string): readonly TestResult[] {
  const names = new Set<string>();
  return results.map(({ test, findings, ...result }) => {
    const stem = fileName(test.name || test.program)
      .replace(/^[._]+/, '')
      .slice(0, nameLengthMax);
    const stored = findings.map((finding) => {
      let name = stem;
      for (let number = 2; names.has(name.toLowerCase()); number++) name = `${stem}-${number}`;
      names.add(name.toLowerCase());
      const file = join(folder, findingsFolder, `${name}.yaml`);
      const kept = { ...finding, suite: command, test, build: suite.programs.get(test.program)!.digest };
      const text = formatSuiteFinding(kept, `${describeTest(test)} ${headlineOf(finding)}`);
      tryWriting(session, () => replaceFile(file, text));
      return { ...finding, file, reproduce: asTyped(replayCommandOf(file, command)) };
    });
    return { test, ...result, findings: stored };
  });
}

/** A tool on the way to a test is of no interest if that test has places, and neither is the shell if it has started a program. */
function withoutPlacesIn(searches: readonly TestSearch[]): SuiteResults['withoutPlaces'] {
  const unstalled = searches.filter(({ planner }) => planner.places.length === 0);
  const reasons = new Map(unstalled.flatMap(({ withoutPlaces }) => Object.entries(withoutPlaces)));
  if (reasons.size > 1) reasons.delete(realpathSync(shellPath));
  return [...reasons].map(([path, reason]) => ({ path, reason }));
}

/** Estimates the duration that a suite needs, if most of its tests have had too few runs. */
function describeShortage({ searches, options: { rounds, forMs }, session }: FinishedSearch): readonly string[] {
  const unfinished = searches.filter(({ isSufficient }) => !isSufficient);
  if (rounds !== undefined || session.signal.aborted || 2 * unfinished.length <= searches.length) return [];
  const missingRuns = unfinished.reduce((sum, { all }) => sum + runsMin - all.runs, 0);
  const doneShare = 1 - missingRuns / (runsMin * searches.length);
  if (doneShare === 0) return [];
  const minutes = Math.ceil(forMs / doneShare / 60_000);
  const needed = `at this pace, ${runsMin} runs of each test take about ${plural(minutes, 'minute')}`;
  return [`${needed}: raise --for, or choose fewer tests with the command's own filter`];
}

export async function concludeSuite(search: FinishedSearch): Promise<SuiteResults> {
  const { suite, searches, seed, startedAt, options, session } = search;
  const hasFinding = search.results.some(({ findings }) => findings.length > 0);
  const path = createSearchFolder(
    options.store,
    { series: 'suite', startedAt, seed },
    hasFinding ? session : undefined,
  );
  const tests = storeFindings(search, path);
  const features = new UnmodelledFeatures();
  for (const { harmlessFeatures } of searches) features.add(...harmlessFeatures.all);
  const unmodelled = new Set(features.all.map((use) => `a test ${describeUse(use)}`));
  const results: SuiteResults = withSecretsMasked({
    ...verdictOfSuite(tests, suite.omissions),
    suite: search.command,
    seed,
    runs: tests.reduce((sum, { runs }) => sum + runs, 0),
    tests,
    withoutPlaces: withoutPlacesIn(searches),
    warnings: [...describeShortage(search), ...suite.omissions, ...suite.warnings, ...unmodelled],
    path,
    ...(options.report && { report: join(path, 'index.html') }),
  });
  const stored = { results, startedAt, commandLine: session.commandLine, versions: { ftest: version, build } };
  const hasReport = await storeSearch(
    searchKinds.suite,
    path,
    stored,
    { report: options.report, junit: options.junit },
    session,
  );
  const { report: _, ...withoutReport } = results;
  return hasReport ? results : withoutReport;
}
