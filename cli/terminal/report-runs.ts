/** Says what many runs came to: on stdout, in junit.xml, to GitHub, and by the exit code. */
import { writeFileSync } from 'node:fs';
import type { Results } from '../../harness/results.ts';
import type { TestSpec } from '../../harness/spec.ts';
import type { RunsResults } from '../../library/runs/runs-results.ts';
import { renderJunit } from '../../reports/junit.ts';
import { renderSeeds } from '../../reports/seeds-summary.ts';
import type { Terminal } from '../../reports/summary-writer.ts';
import { renderSummary, type Summary } from '../../reports/terminal.ts';
import type { ExitCode } from '../exit.ts';
import type { RunOptions } from '../program.ts';
import { exitCodeWanted, expectedOfAll } from './expect.ts';
import { tellGithub } from './github.ts';
import { printJson } from './output.ts';
import { problemsOfRuns } from './problems.ts';
import { plainTerminal, terminal } from './terminal.ts';

export interface DoneRuns {
  /** Of all runs but for the seed. */
  readonly spec: TestSpec;
  readonly results: RunsResults;
  /** The stored run of the lowest failing seed. */
  readonly firstFailure: Summary | undefined;
  /** The runs that count, by seed; only needed for junit.xml. */
  readonly each: readonly Results[];
}

export interface RunsReporting extends Pick<RunOptions, 'runs' | 'strict' | 'expect' | 'junit' | 'json'> {
  readonly keepGoing?: boolean | undefined;
}

export async function reportRuns(
  { spec, results, firstFailure, each }: DoneRuns,
  { runs: asked, keepGoing, strict, expect, junit, json }: RunsReporting,
): Promise<ExitCode> {
  if (junit !== undefined) {
    // The failing run as it was stored, which names its report.
    const stored = each.map((one) => (one.seed === results.firstFailure?.seed ? results.firstFailure : one));
    writeFileSync(junit, renderJunit(stored.map((one) => ({ spec: { ...spec, seed: one.seed }, results: one }))));
  }
  const tell = (to: Terminal): readonly string[] => [
    renderSeeds({ ...results, asked, keepGoing: keepGoing === true, isStrict: strict === true }, to),
    ...(firstFailure === undefined
      ? []
      : [`The first invalid run, seed ${firstFailure.results.seed}:\n\n${renderSummary(firstFailure, to)}`]),
  ];
  if (json) printJson(results);
  else process.stdout.write(tell(terminal()).join('\n'));
  const expected = expectedOfAll(results.failedRuns.map((run) => run.expected));
  const code = exitCodeWanted(results.valid, expected, expect);
  await tellGithub(code, () => ({
    valid: results.valid,
    results: tell(plainTerminal),
    problems: problemsOfRuns(spec, results),
  }));
  return code;
}
