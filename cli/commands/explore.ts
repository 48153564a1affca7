import { availableParallelism } from 'node:os';
import { explore } from '../../engine/explore/explore.ts';
import type { ExploreFinding } from '../../engine/explore/explore-results.ts';
import { renderFindingScreen } from '../../engine/explore/finding-screen.ts';
import { describeFinding, isApplicationFinding } from '../../engine/explore/finding-text.ts';
import { renderSearchFooter, renderSearchScreen } from '../../engine/explore/report/explore-terminal.ts';
import { type GivenOptions, libraryOptions } from '../../engine/options/table.ts';
import type { ProgressEvent } from '../../engine/progress.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { noActivity, testsApplication } from '../../harness/results/activity.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { displayText, plural } from '../../history/display.ts';
import { describeSearch, type SearchSnapshot, startSearchDisplay } from '../../reports/terminal/search-progress.ts';
import { type ExitCode, exitCodeOf } from '../exit.ts';
import { refuseExtraWords } from '../parsing/extra-words.ts';
import { reportToGithub } from '../terminal/github.ts';
import { LiveDisplay } from '../terminal/live-display.ts';
import { printJson, printProgress, Transcript } from '../terminal/output.ts';
import { obtainPrivileges } from '../terminal/privileges.ts';
import { inTerminal } from '../terminal/session.ts';
import { isInteractive, terminal } from '../terminal/terminal.ts';
import { describeDetails, describeUnusedPackages, describeViolation } from './explore-details.ts';
import { longerSearchOf } from './longer-search.ts';

export async function exploreCommand(args: readonly string[], options: GivenOptions<'explore'>): Promise<ExitCode> {
  const { suite } = options;
  if (suite !== undefined) return (await import('./explore-suite.ts')).exploreSuiteCommand(args, { ...options, suite });
  if (options.bin === undefined) await refuseExtraWords(args, options);
  const transcript = new Transcript(options.json);
  const display = new LiveDisplay<SearchSnapshot>();
  let coveragePoints: Readonly<Record<string, string>> = {};
  const beganMs = performance.now();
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
      if (options.verbose) transcript.write(`${describeSearch(counted(event.progress))}\n`);
      if (hasFinding && !options.quiet && !interrupt?.aborted)
        printProgress('shrinking; Ctrl-C stops this and stores the smallest run so far');
    } else if (event.type === 'shrunk' && !options.verbose) {
      transcript.write(`\n${renderFindingScreen(event.shrunk, terminal())}`);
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
  const { valid, findings } = results;
  if (options.verbose) transcript.write(describeDetails(results, coveragePoints, options));
  else if (findings.length > 0 && !options.keepGoing) transcript.write(renderSearchFooter(results, terminal()));
  else {
    const longerSearch = longerSearchOf(process.argv.slice(2), performance.now() - beganMs);
    const screen = renderSearchScreen(results, terminal(), longerSearch);
    transcript.write(`${describeUnusedPackages(results, options.cover)}${findings.length > 0 ? '\n' : ''}${screen}`);
  }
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

/** Leaves out the message, which follows with its line breaks after shrinking. */
function nameViolation(violation: ExploreFinding['violation']): string {
  const { checker, kind } = violation;
  if (checker === 'scenario') return displayText(`the scenario failed${kind === '' ? '' : ` at ${kind}`}`);
  if (checker === 'assertions') return 'a rule or an assertion does not hold';
  return describeViolation({ ...violation, reason: violation.reason.split('. ', 1)[0]! });
}

const describeFound = ({ foundAfterS, violation }: ExploreFinding): string =>
  `Found after ${foundAfterS} s (before shrinking): ${describeViolation(violation)}`;
