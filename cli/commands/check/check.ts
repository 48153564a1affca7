/** `ftest check`: prints the verdicts on recorded histories. */
import { fstatSync } from 'node:fs';
import type { Validity } from '../../../checkers/checker.ts';
import { checkFiles } from '../../../engine/check/check-files.ts';
import { type GivenOptions, libraryOptions } from '../../../engine/options/table.ts';
import type { ProgressEvent } from '../../../engine/progress.ts';
import { displayText, plural } from '../../../history/display.ts';
import { type ExitCode, exitCodeOf, exitCodes } from '../../exit.ts';
import { isOnGithub } from '../../terminal/annotations.ts';
import { reportToGithub } from '../../terminal/github.ts';
import { print } from '../../terminal/output.ts';
import { ProgressLine } from './check-progress.ts';
import { describeChecked, describeTotals } from './check-text.ts';

/** The output for one history, kept for the summary of a GitHub job. */
interface PrintedVerdict {
  readonly valid: Validity;
  readonly text: string;
  readonly headline?: string | undefined;
}

export async function checkCommand(files: readonly string[], options: GivenOptions<'check'>): Promise<ExitCode> {
  if (options.follow) return (await import('./follow-history.ts')).followCommand(files, options);
  const { json, quiet = false, html } = options;
  // Only a character device can be a terminal, and asking the stream would create it.
  const line = new ProgressLine(
    quiet || process.env.CI || !fstatSync(2).isCharacterDevice() ? undefined : process.stderr,
  );
  const printed: PrintedVerdict[] = [];

  function onProgress(event: ProgressEvent): void {
    if (event.type === 'reading' || event.type === 'checking') showProgress(line, event);
    else line.end();
    if (event.type === 'warning' || event.type === 'notice') process.stderr.write(`${displayText(event.message)}\n`);
    if (event.type === 'refused') {
      const text = `ftest: ${event.refused.error}`;
      process.stderr.write(`${text}\n`);
      printed.push({ valid: 'unknown', text });
    }
    if (event.type !== 'checked' || (json && !isOnGithub())) return;
    const { checked, history, judge: checker = workloadWording } = event;
    const text = describeChecked(checked, history, checker, quiet);
    if (!json) print(`${text}\n`);
    printed.push({ valid: checked.valid, text, headline: checked.headline?.line });
  }

  // A report and JSON show the evidence even if the terminal does not.
  const evidence = json || html !== undefined || (!quiet && ('explanation' as const));
  const input = { ...libraryOptions('check', options), files, evidence, onProgress };
  const results = await checkFiles(input).finally(() => line.close());
  const all = 'files' in results ? results.files : [results];
  const verdicts = all.filter((one) => !('error' in one)).map(({ valid }) => valid);
  const refused = all.length - verdicts.length;
  if (json) printExact(results);
  else if ('files' in results) print(`${describeTotals(verdicts, refused)}\n`);
  const code = refused > 0 ? exitCodes.badInput : exitCodeOf(results.valid);
  await reportToGithub(code, () => {
    const sorted = [false, 'unknown', true].flatMap((each) => printed.filter(({ valid }) => valid === each));
    const problems = sorted
      .filter(({ valid }) => valid !== true)
      .map(({ text, headline }) => ({ message: `${text.split('\n', 1)[0]}${headline ? `: ${headline}` : ''}` }));
    return { valid: results.valid, results: sorted.map(({ text }) => text), problems };
  });
  return code;
}

function showProgress(line: ProgressLine, event: Extract<ProgressEvent, { readonly file: string }>): void {
  if (event.type === 'reading') {
    const activity = (): string => `reading ${event.file}: ${Math.floor(event.bytes / 1e6)} MB`;
    if (event.bytes === 0) line.begin(activity);
    else line.setActivity(activity);
  } else {
    const { file, lines, share } = event;
    line.setActivity(
      () =>
        `checking ${file}${share === undefined ? '' : `: ${Math.floor(share * 100)} % of ${plural(lines, 'line')}`}`,
    );
  }
  line.update();
}

/** The wording for a stored run that is checked by its workload's checkers instead of a model. */
const workloadWording = { property: 'the properties of its workload', breach: 'is invalid', model: null } as const;

/**
 * Prints JSON that any parser can read. Bigints become strings, because many parsers round integers above 2^53. Lone
 * surrogates, which appear when a client truncates text, become U+FFFD.
 */
function printExact(value: unknown): void {
  const text = JSON.stringify(value, (_, field: unknown) => (typeof field === 'bigint' ? String(field) : field));
  print(
    `${text.replace(/\\(?:(u[dD][89a-fA-F][0-9a-fA-F]{2})|.)/g, (all, surrogate) => (surrogate === undefined ? all : '\ufffd'))}\n`,
  );
}
