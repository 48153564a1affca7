/** The end of a search as `explore --verbose` prints it. */

import { join, relative, sep } from 'node:path';
import type { ExploreFinding, ExploreResults } from '../../engine/explore/explore-results.ts';
import { describeContext, describeTriedPoints } from '../../engine/explore/report/crash-points-text.ts';
import { headlineOf, selfChecksOf } from '../../engine/explore/report/search-claims.ts';
import type { GivenOptions } from '../../engine/options/table.ts';
import { type InconclusiveRun, runErrorChecker } from '../../explore/runs/job.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { sitesMax } from '../../harness/recording/io-sites.ts';
import { describeError, kindOfError } from '../../harness/results/errors-without-faults.ts';
import { describeEvidenceGap } from '../../harness/results/gaps.ts';
import { describeUnreached } from '../../harness/results/tested.ts';
import { capitalize, displayText, plural, truncate } from '../../history/display.ts';
import { describeFunctionCoverage } from '../../reports/terminal/functions-text.ts';
import { describeObservations } from '../../reports/terminal/observations-text.ts';
import { describeSituations } from '../../reports/terminal/situations-text.ts';
import { describeStrategies } from '../../reports/terminal/strategies-text.ts';

export function describeDetails(
  results: ExploreResults,
  coveragePoints: Readonly<Record<string, string>>,
  options: GivenOptions<'explore'>,
): string {
  const { findings, unreached, path, report } = results;
  const withoutFinding = [
    `${headlineOf(results)}\n`,
    ...selfChecksOf(results).map(([label, text]) => `${capitalize(label)}: ${text}.\n`),
    ...(results.gaps ?? []).map((gap) => `Set aside: ${describeEvidenceGap(gap)}\n`),
    ...(results.warnings ?? []).map((warning) => `Warning: ${displayText(warning)}\n`),
    describeInconclusiveRuns(results),
    unreached.length === 0 ? '' : describeCoveragePoints(unreached, coveragePoints),
    describeCodeCoverage(results.unreachedCode),
    describeUnusedPackages(results, options.cover),
    describeSites(results),
    describeCrashPoints(results),
  ];
  const coverage = [
    describeFunctionCoverage(results.functionCoverage),
    describeStrategies(results.strategies),
    describeObservations(results.observations),
    describeSituations(results.situations, results.untriedSituations),
  ];
  return [
    ...(findings.length === 0 ? withoutFinding : []),
    describeAllFindings(results),
    ...(findings.length === 0 || options.keepGoing ? coverage : []),
    describeAbortedRuns(results),
    describeNearMisses(results),
    describeErrors(results),
    describeCorpus(results),
    path === undefined ? '' : `  search    ${displayText(report ?? path)}\n`,
  ].join('');
}

const describeCoveragePoints = (
  unreached: readonly string[],
  coveragePoints: Readonly<Record<string, string>>,
): string =>
  [
    describeUnreached('No run has', unreached),
    ...unreached.map((name) => (name in coveragePoints ? `  ${name}: ${coveragePoints[name]}` : `  ${name}`)),
  ]
    .map((line) => `${displayText(line)}\n`)
    .join('');

/** Returns nothing if each finding has already been printed in full. */
function describeAllFindings({ findings }: ExploreResults): string {
  if (!findings.some(({ isUnshrunk }) => isUnshrunk)) return '';
  const rows = findings.map(({ violation, shrunk, schedule, isUnshrunk }) => {
    const summary = truncate(describeViolation(violation), summaryLengthMax);
    const remedy = violation.effect === 'stale-read' ? shrunk?.headline?.weakerGuarantee : undefined;
    const note = remedy === undefined ? '' : `    No fault is needed. ${displayText(remedy)}\n`;
    return `  ${summary}\n${note}    ${isUnshrunk ? 'not shrunk' : 'shrunk    '}  ${shrunk?.store ?? schedule}\n`;
  });
  return `\nThe search saw ${plural(findings.length, 'violation')}. ${asTyped('ftest shrink FOLDER')} shrinks a run's worst one.\n${rows.join('')}`;
}

function describeCorpus({ corpus }: ExploreResults): string {
  if (corpus === undefined) return '';
  const { file, isStored, earlierSearches, earlierRuns, earlierFailures, passingFailures, programChanges } = corpus;
  const coverage = programChanges
    ? 'but dropped the coverage, because the program has changed'
    : 'and kept the coverage';
  const sentences = [
    earlierSearches === 0
      ? 'The search started a new corpus.'
      : `The search continued from ${plural(earlierRuns, 'earlier run')}, ${coverage}.`,
    ...(earlierFailures > 0
      ? [
          `It began with ${plural(earlierFailures, 'failed run')}, of which ${passingFailures || 'none'} passed this time.`,
        ]
      : []),
  ];
  return `${sentences.join(' ')}\n${isStored ? `  corpus  ${displayText(file)}\n` : ''}`;
}

function describeAbortedRuns({ abortedRuns }: ExploreResults): string {
  if (abortedRuns === undefined) return '';
  const rows = abortedRuns.map(
    ({ reason, store, reproduce }) =>
      `  ${displayText(reason)}\n    store      ${store}\n    reproduce  ${asTyped(reproduce)}\n`,
  );
  return `These runs ended in an error instead of a verdict:\n${rows.join('')}`;
}

function describeNearMisses({ nearMisses }: ExploreResults): string {
  if (nearMisses === undefined) return '';
  const rows = nearMisses.map(({ reason, store }) => `  ${displayText(reason)}\n    ${store}\n`);
  return `These runs are not findings, but were stored because they came close:\n${rows.join('')}`;
}

/** Lists the errors that are not findings themselves. */
function describeErrors({ errorsWithoutFaults = [], findings }: ExploreResults): string {
  const errors = errorsWithoutFaults.filter(
    (error) => !findings.some(({ violation }) => violation.kind === kindOfError(error)),
  );
  if (errors.length === 0) return '';
  const rows = errors.map((error) => `  ${describeError(error)}\n    ${asTyped(error.reproduce)}\n`);
  return `Warning: clients threw these errors before any fault was injected. With --strict, they are findings.\n${rows.join('')}`;
}

const summaryLengthMax = 200;
const filesListedMax = 20;
const rangesListedMax = 12;

/** Lists the files with the most unreached lines. `--json` has all of them. */
function describeCodeCoverage(files: ExploreResults['unreachedCode']): string {
  if (files === undefined) return '';
  const sum = (field: 'lines' | 'unreachedLines'): number => files.reduce((total, each) => total + each[field], 0);
  const gaps = files.filter(({ ranges }) => ranges.length > 0).sort((a, b) => b.unreachedLines - a.unreachedLines);
  const more = (count: number): string[] => (count > 0 ? [`and ${count} more`] : []);
  const rows = gaps.slice(0, filesListedMax).map(({ file, ranges }) => {
    const rangeTexts = ranges
      .slice(0, rangesListedMax)
      .map(([first, last]) => (first === last ? first : `${first}-${last}`));
    return `${relative('', file)}: ${[...rangeTexts, ...more(ranges.length - rangesListedMax)].join(', ')}`;
  });
  const total = `The runs reached ${sum('lines') - sum('unreachedLines')} of ${plural(sum('lines'), 'line')} of code.`;
  return [
    `${total}${gaps.length === 0 ? '' : ' No run reached:'}`,
    ...[...rows, ...more(gaps.length - filesListedMax)].map((row) => `  ${displayText(row)}`),
    '',
  ].join('\n');
}

export function describeUnusedPackages(
  { unreachedCode = [] }: ExploreResults,
  packages: readonly string[] = [],
): string {
  const isLoaded = (name: string): boolean =>
    unreachedCode.some(({ file }) => file.includes(join('node_modules', name, sep)));
  const unused = packages.filter((name) => !isLoaded(name));
  return unused
    .map((name) => `--cover had no effect for ${displayText(name)}, which no simulated program loaded.\n`)
    .join('');
}

/** Lists the I/O sites at which no fault was injected. `--json` has all of them. */
function describeSites({ sites }: ExploreResults): string {
  if (sites === undefined) return '';
  const missed = sites.filter(({ faults }) => faults.length === 0);
  const total = `The runs injected faults at ${sites.length - missed.length} of ${plural(sites.length, 'I/O site')}.`;
  const rows = missed.slice(0, filesListedMax).map(({ site }) => `  ${displayText(site)}\n`);
  const limit = sites.length < sitesMax ? '' : ` There may be more, because a run records at most ${sitesMax}.`;
  return `${total}${limit}${missed.length === 0 ? '' : ' Sites without a fault include (--json has all):'}\n${rows.join('')}`;
}

function describeCrashPoints({ crashPoints }: ExploreResults): string {
  if (crashPoints === undefined) return '';
  const untried = crashPoints.filter(({ isTried }) => !isTried).slice(0, filesListedMax);
  const rows = untried.map((point) => `  ${displayText(`${point.site}, ${describeContext(point)}`)}\n`);
  const heading = untried.length === 0 ? '' : ' The others include (--json has all):';
  return `The runs had ${describeTriedPoints(crashPoints)}.${heading}\n${rows.join('')}`;
}

/** One example of each kind of inconclusive run. An error of the test is preferred, and then a failed recovery, which may hide lost data. */
function describeInconclusiveRuns({ progress: { unknown, limits }, doubts }: ExploreResults): string {
  const describe = (kind: InconclusiveRun['kind'], count: number, outcomeText: string): string => {
    const runsOfKind = doubts.filter((each) => each.kind === kind && each.checker !== runErrorChecker);
    const example =
      runsOfKind.find(({ isUnexplained }) => isUnexplained) ??
      runsOfKind.find(({ checker }) => checker === 'recovery') ??
      runsOfKind[0];
    const exampleText =
      example && `, for example ${example.checker}: ${displayText(example.reason)}\n  ${asTyped(example.reproduce)}`;
    const limitationText = example?.limitation && `  The limitation: ${displayText(example.limitation)}.\n`;
    return count === 0 ? '' : `${plural(count, 'run')} ${outcomeText}${exampleText ?? ''}\n${limitationText ?? ''}`;
  };
  return describe('unknown', unknown, 'ended as unknown') + describe('limit', limits, 'hit a known limitation');
}

export const describeViolation = ({ checker, reason, hasHalfOpenConnection }: ExploreFinding['violation']): string =>
  `${checker}${hasHalfOpenConnection ? ', with a half-open connection' : ''}: ${displayText(reason)}`;
