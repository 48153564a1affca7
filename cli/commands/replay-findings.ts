/**
 * `ftest replay findings/`: runs the schedules of a folder, each a violation that was found once. One that no longer shows
 * may only have moved, as any change of the code moves it: so it is looked for under other seeds, too.
 */
import { availableParallelism } from 'node:os';
import type { CommandUnknownOpts as Command } from '@commander-js/extra-typings';
import { type Validity, worst } from '../../checkers/checker.ts';
import type { Violation } from '../../exploring/violation.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { resolveTest } from '../../harness/resolved-test.ts';
import { reproduceCommand } from '../../harness/results.ts';
import { SpecError } from '../../harness/spec.ts';
import { displayText, plural } from '../../history/display.ts';
import { findConfig } from '../../library/config/config.ts';
import { createRegistry } from '../../library/registry.ts';
import { freshSeed } from '../../library/runs/fresh-seed.ts';
import { type RunPool, startRunPool } from '../../library/runs/run-pool.ts';
import { type Replayable, seenAgain } from '../../library/runs/seen-again.ts';
import { readGiven } from '../../library/spec/schedule.ts';
import { createSpec } from '../../library/spec/spec.ts';
import { type ExitCode, exitCodeOf, exitCodes } from '../exit.ts';
import type { ConfigOption, JsonOption } from '../program.ts';
import { tellGithub } from '../terminal/github.ts';
import { onInterrupt } from '../terminal/interrupt.ts';
import { printJson } from '../terminal/output.ts';

/** What `--json` prints of each file. */
interface ReplayedFinding {
  readonly file: string;
  /** False: it still shows. True: it was not seen again, which proves no repair. */
  readonly valid: Validity;
  readonly runs: number;
  readonly violation: Violation | null;
  /** The command that shows it, or that showed it once. */
  readonly reproduce: string;
}

/** One that cannot be run, for instance because an option is gone. */
interface RefusedFinding {
  readonly file: string;
  readonly valid: 'unknown';
  readonly error: string;
}

type Outcome = ReplayedFinding | RefusedFinding;

/** @param newRun gives the options of a run, with their defaults. */
export async function replayFindings(
  files: readonly string[],
  options: JsonOption & ConfigOption,
  newRun: () => Command,
): Promise<ExitCode> {
  const interrupt = onInterrupt(() => process.stderr.write('stopping: says what was seen so far\n'));
  const pool = startRunPool(availableParallelism());
  const findings: Outcome[] = [];
  const told: string[] = [];
  const say = (text: string): void => {
    told.push(text);
    if (!options.json) process.stdout.write(`${text}\n`);
  };
  try {
    for (const file of files) {
      const finding = await outcomeOf(file, options, newRun(), pool, interrupt.signal);
      if (finding === undefined) break;
      findings.push(finding);
      say(describe(finding));
    }
  } finally {
    interrupt.release();
    await pool.close();
  }
  const isWhole = findings.length === files.length;
  const valid = worst([...findings.map((finding) => finding.valid), isWhole ? true : 'unknown']);
  say(describeAll(findings, files.length));
  if (options.json) printJson({ valid, findings });
  const isRefused = findings.some((finding) => 'error' in finding);
  const code = valid !== false && isRefused ? exitCodes.badInput : exitCodeOf(valid);
  const problems = [false, 'unknown'].flatMap((each) => findings.filter((finding) => finding.valid === each));
  await tellGithub(code, () => ({
    valid,
    results: told,
    problems: problems.map((finding) => ({ message: describe(finding).split('\n', 1)[0]! })),
  }));
  return code;
}

/** Undefined where the signal came first. */
async function outcomeOf(
  file: string,
  options: ConfigOption,
  run: Command,
  pool: RunPool,
  signal: AbortSignal,
): Promise<Outcome | undefined> {
  try {
    signal.throwIfAborted();
    const finding = await readFinding(file, options, run);
    const { runs, unknown, violation = null, seed } = await seenAgain(finding, pool, signal);
    const valid = violation !== null ? false : unknown === runs ? 'unknown' : true;
    return { file, valid, runs, violation, reproduce: reproduceCommand({ ...finding.spec, seed }) };
  } catch (error) {
    if (signal.aborted) return undefined;
    if (!(error instanceof BadInput || error instanceof SpecError)) throw error;
    return { file, valid: 'unknown', error: error.message };
  }
}

/** The run of a schedule. Throws a BadInput or a SpecError where there can be none. */
export async function readFinding(file: string, { config: named }: ConfigOption, run: Command): Promise<Replayable> {
  const { options, target, addTo } = readGiven(file, run);
  if (target === undefined) throw new BadInput(`${file} should name its target, as in target: raft, and does not`);
  const config = await findConfig(named ?? options.config);
  const registry = createRegistry({ own: config ?? {} });
  const seed = options.seed ?? freshSeed(1);
  const spec = addTo(await createSpec(target, options, seed, registry, config));
  if (spec.runtime !== 'sim') {
    throw new BadInput(`${file} is for the ${spec.runtime} runtime: only schedules for the simulator are replayed`);
  }
  resolveTest(spec, registry);
  return { spec, registry };
}

function describe(finding: Outcome): string {
  const { file } = finding;
  if ('error' in finding) return displayText(`${file}: refused: ${finding.error}`);
  const { valid, runs, violation, reproduce } = finding;
  if (violation !== null) {
    return `${displayText(`${file}: still shows: ${violation.checker}: ${violation.reason}`)}\n  ${asTyped(reproduce)}`;
  }
  const what = valid === true ? 'not seen again' : 'unknown, as nothing was tested';
  return displayText(`${file}: ${what}, in ${plural(runs, 'run')}`);
}

function describeAll(findings: readonly Outcome[], files: number): string {
  const count = (valid: Validity): number => findings.filter((finding) => finding.valid === valid).length;
  const left = files - findings.length;
  const parts = [`${count(false)} still shown`, `${count(true)} not seen again`, `${count('unknown')} unknown`];
  return `${plural(files, 'finding')}: ${[...parts, ...(left > 0 ? [`${left} not tried`] : [])].join(', ')}`;
}
