/** `ftest explore --suite`. */
import { type GivenOptions, libraryOptions } from '../../engine/options/table.ts';
import type { ProgressEvent } from '../../engine/progress.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { displayText, plural } from '../../history/display.ts';
import { isProgressDue } from '../../reports/terminal/screen.ts';
import { exploreSuite } from '../../suite/command/explore-suite.ts';
import type { SuiteProgress } from '../../suite/model/results.ts';
import { renderSuiteScreens } from '../../suite/report/suite-screen.ts';
import { renderSuite } from '../../suite/report/suite-terminal.ts';
import { headlineOf, testNamer } from '../../suite/report/suite-text.ts';
import { type ExitCode, exitCodeOf } from '../exit.ts';
import { withoutWorkflowCommands } from '../terminal/annotations.ts';
import { reportToGithub } from '../terminal/github.ts';
import { printJson, printProgress, Transcript } from '../terminal/output.ts';
import { inTerminal } from '../terminal/session.ts';
import { terminal } from '../terminal/terminal.ts';
import { longerSearchOf } from './longer-search.ts';

const progressEveryMs = 10_000;

const describeProgress = ({ runs, tests, testsReached, testsFailed }: SuiteProgress): string =>
  `${plural(runs, 'run')}; ${testsReached} of ${plural(tests, 'test')} reached, ${testsFailed} with a failure`;

export async function exploreSuiteCommand(
  args: readonly string[],
  options: GivenOptions<'explore'> & { readonly suite: string },
): Promise<ExitCode> {
  if (args.length > 0)
    throw BadInput.conflict(
      `--suite takes no target, but ${displayText(args[0]!)} follows it: put the whole command in quotes, as in --suite 'go test ./...'`,
    );
  let beganMs: number | undefined;
  let printedAtMs = 0;
  const onEvent = (event: ProgressEvent): void => {
    if (event.type !== 'suite' || options.quiet) return;
    beganMs ??= performance.now();
    const elapsedMs = performance.now() - beganMs;
    if (!isProgressDue(elapsedMs, printedAtMs, progressEveryMs)) return;
    printedAtMs = elapsedMs;
    printProgress(describeProgress(event.progress));
  };
  const results = await inTerminal(
    (controls) => exploreSuite({ ...libraryOptions('explore', options), suite: options.suite, ...controls }),
    'stopping and reporting the results so far; press Ctrl-C again to quit immediately',
    onEvent,
  );
  const transcript = new Transcript(options.json);
  const longerSearch = longerSearchOf(process.argv.slice(2), performance.now() - (beganMs ?? performance.now()));
  const text = options.verbose
    ? renderSuite(results, terminal().columns)
    : renderSuiteScreens(results, terminal(), longerSearch);
  transcript.write(withoutWorkflowCommands(text));
  if (options.json) printJson(results);
  const { valid, reason, tests } = results;
  const nameOf = testNamer(results);
  const messages = tests.flatMap((test) => test.findings.map((finding) => `${nameOf(test)} ${headlineOf(finding)}`));
  const code = exitCodeOf(valid);
  await reportToGithub(code, () => ({
    valid,
    results: transcript.texts,
    problems: (messages.length > 0 ? messages : [reason ?? '']).map((message) => ({ message })),
  }));
  return code;
}
