import { availableParallelism } from 'node:os';
import { join, relative, sep } from 'node:path';
import { explore } from '../../engine/explore/explore.ts';
import type { ExploreFinding, ExploreResults } from '../../engine/explore/explore-results.ts';
import { describeFinding, isApplicationFinding } from '../../engine/explore/finding-text.ts';
import { type GivenOptions, libraryOptions } from '../../engine/options/table.ts';
import type { ProgressEvent } from '../../engine/progress.ts';
import { type InconclusiveRun, runErrorChecker } from '../../explore/runs/job.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { sitesMax } from '../../harness/recording/io-sites.ts';
import { noActivity, testsApplication } from '../../harness/results/activity.ts';
import { describeError, kindOfError } from '../../harness/results/errors-without-faults.ts';
import { describeEvidenceGap } from '../../harness/results/gaps.ts';
import { describeUnreached } from '../../harness/results/tested.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { displayText, plural, truncate } from '../../history/display.ts';
import { describeFunctionCoverage } from '../../reports/terminal/functions-text.ts';
import { describeObservations } from '../../reports/terminal/observations-text.ts';
import { describeSearch, type SearchSnapshot, startSearchDisplay } from '../../reports/terminal/search-progress.ts';
import { describeSituations } from '../../reports/terminal/situations-text.ts';
import { describeStrategies } from '../../reports/terminal/strategies-text.ts';
import { type ExitCode, exitCodeOf } from '../exit.ts';
import { refuseExtraWords } from '../parsing/extra-words.ts';
import { reportToGithub } from '../terminal/github.ts';
import { LiveDisplay } from '../terminal/live-display.ts';
import { printJson, printProgress, Transcript } from '../terminal/output.ts';
import { obtainPrivileges } from '../terminal/privileges.ts';
import { inTerminal } from '../terminal/session.ts';
import { isInteractive, terminal } from '../terminal/terminal.ts';

export async function exploreCommand(args: readonly string[], options: GivenOptions<'explore'>): Promise<ExitCode> {
  const { suite } = options;
  if (suite !== undefined) return (await import('./explore-suite.ts')).exploreSuiteCommand(args, { ...options, suite });
  if (options.bin === undefined) await refuseExtraWords(args, options);
  const transcript = new Transcript(options.json);
  const display = new LiveDisplay<SearchSnapshot>();
  let coveragePoints: Readonly<Record<string, string>> = {};
  let hasFinding = false;
  let isApplication = false;
  // A search has no activity until its first run has ended.
  const counted = <Counts>(counts: Counts): Counts => (isApplication ? { activity: noActivity, ...counts } : counts);
  let interrupt: AbortSignal | undefined;
  const onEvent = async (event: ProgressEvent): Promise<void> => {
    if (event.type === 'start') isApplication = testsApplication(event.spec);
    if (event.type === 'start' && !options.quiet) {
      const { queue, workers = availableParallelism() } = options;
      const workerText = queue === undefined ? plural(workers, 'worker') : 'queue workers';
      const runnerText = capabilitiesOf(event.spec.runtime).deterministic
        ? workerText
        : `${event.spec.runtime} runtime`;
      printProgress(`exploring ${event.spec.target}, seed ${event.spec.seed}, ${runnerText}`);
      await display.start(() => startSearchDisplay(process.stderr, isInteractive()));
    } else if (event.type === 'search') display.update(counted(event.snapshot));
    else if (event.type === 'reproducible') {
      hasFinding = true;
      const violation = (isApplication ? nameViolation : describeViolation)(event.violation);
      if (!options.quiet) display.print(`violation: ${violation}\n  reproduce  ${asTyped(event.reproduce)}`);
    } else if (event.type === 'searched') {
      void display.stop();
      coveragePoints = event.coveragePoints;
      transcript.write(`${describeSearch(counted(event.progress))}\n`);
      if (hasFinding && !options.quiet && !interrupt?.aborted)
        printProgress('shrinking; Ctrl-C stops this and stores the smallest run so far');
    } else if (event.type === 'shrunk') {
      const found = `\n${describeFound(event.finding!)}\n  found by  ${asTyped(event.finding!.reproduce)}\n`;
      transcript.write((isApplicationFinding(event.shrunk) ? '\n' : found) + describeFinding(event.shrunk, terminal()));
    }
  };
  const subject = options.bin === undefined ? { target: args[0]! } : { bin: options.bin, args };
  const input = { ...libraryOptions('explore', options), ...subject, loadsDefaultConfig: true };
  const results = await inTerminal(
    (controls) => {
      interrupt = controls.signal;
      return explore({ ...input, ...controls });
    },
    'stopping and reporting the findings so far; press Ctrl-C again to quit immediately',
    onEvent,
    // A user namespace cannot reach the queue.
    options.queue === undefined ? obtainPrivileges : undefined,
  ).finally(() => display.stop());
  const { valid, reason, findings, unreached } = results;
  if (findings.length === 0) {
    transcript.write(
      valid === true ? 'no violation found\n' : `no violation found, but the search is inconclusive: ${reason}\n`,
    );
    for (const gap of results.gaps ?? []) transcript.write(`Set aside: ${describeEvidenceGap(gap)}\n`);
    for (const warning of results.warnings ?? []) transcript.write(`Warning: ${displayText(warning)}\n`);
    transcript.write(describeInconclusiveRuns(results));
    if (unreached.length > 0) transcript.write(describeCoveragePoints(unreached, coveragePoints));
    transcript.write(describeCodeCoverage(results.unreachedCode));
    transcript.write(describeUnusedPackages(results, options.cover));
    transcript.write(describeSites(results));
  }
  transcript.write(describeAllFindings(results));
  if (findings.length === 0 || options.keepGoing) {
    transcript.write(describeFunctionCoverage(results.functionCoverage));
    transcript.write(describeStrategies(results.strategies));
    transcript.write(describeObservations(results.observations));
    transcript.write(describeSituations(results.situations, results.untriedSituations));
  }
  transcript.write(describeAbortedRuns(results));
  transcript.write(describeNearMisses(results));
  transcript.write(describeErrors(results));
  transcript.write(describeCorpus(results));
  if (results.path !== undefined) transcript.write(`  search    ${displayText(results.report ?? results.path)}\n`);
  if (options.json) printJson(results);
  const code = exitCodeOf(valid);
  const messages = findings.length > 0 ? findings.map(describeFound) : ['unknown ? no violation found'];
  await reportToGithub(code, () => ({
    valid,
    results: transcript.texts,
    problems: messages.map((message) => ({ message })),
  }));
  return code;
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

function describeUnusedPackages({ unreachedCode = [] }: ExploreResults, packages: readonly string[] = []): string {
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

const describeViolation = ({ checker, reason, hasHalfOpenConnection }: ExploreFinding['violation']): string =>
  `${checker}${hasHalfOpenConnection ? ', with a half-open connection' : ''}: ${displayText(reason)}`;

/** Leaves out the message, which follows with its line breaks after shrinking. */
function nameViolation(violation: ExploreFinding['violation']): string {
  const { checker, kind } = violation;
  if (checker === 'scenario') return displayText(`the scenario failed${kind === '' ? '' : ` at ${kind}`}`);
  if (checker === 'assertions') return 'a rule or an assertion does not hold';
  return describeViolation({ ...violation, reason: violation.reason.split('. ', 1)[0]! });
}

const describeFound = ({ foundAfterS, violation }: ExploreFinding): string =>
  `Found after ${foundAfterS} s (before shrinking): ${describeViolation(violation)}`;
