/** Reports the results of many runs: on stdout, to GitHub, and in the exit code. */

import type { Validity } from '../../checkers/checker.ts';
import type { GivenOptions } from '../../engine/options/table.ts';
import type { ProgressEvent, StartEvent } from '../../engine/progress.ts';
import type { ListedRun, Results, RunsResults } from '../../harness/results/results.ts';
import { describeVerdict, verdictSign, verdictWord } from '../../reports/explain/verdict.ts';
import { describeMissing, renderSeeds } from '../../reports/terminal/seeds-summary.ts';
import type { Terminal } from '../../reports/terminal/summary-writer.ts';
import { renderSummary, type Summary } from '../../reports/terminal/terminal.ts';
import type { ExitCode } from '../exit.ts';
import type { Problem } from './annotations.ts';
import { exitCodeWanted, expectedOfAll } from './expect.ts';
import { reportToGithub } from './github.ts';
import { printJson } from './output.ts';
import { plainTerminal, terminal } from './terminal.ts';

export class RunsReport {
  #start: StartEvent | undefined;
  #firstFailure: Summary | undefined;

  /** Collects the parts of the summary that the results do not contain. */
  onEvent(event: ProgressEvent): void {
    if (event.type === 'start') this.#start = event;
    if (event.type === 'failure') this.#firstFailure = event.run;
  }

  async print(results: RunsResults, { strict = false, expect, json }: GivenOptions<'merge'>): Promise<ExitCode> {
    const { spec, runs: requestedRuns, keepGoing = false } = this.#start!;
    const failure = this.#firstFailure;
    const render = (output: Terminal): readonly string[] => [
      renderSeeds({ ...results, requestedRuns, keepGoing, isStrict: strict }, output),
      ...(failure === undefined
        ? []
        : [`The first invalid run, seed ${failure.results.seed}:\n\n${renderSummary(failure, output)}`]),
    ];
    if (json) printJson(results);
    else process.stdout.write(render(terminal()).join('\n'));
    const code = exitCodeWanted(results.valid, expectedOfAll(results.failedRuns.map((run) => run.expected)), expect);
    await reportToGithub(code, () => ({
      valid: results.valid,
      results: render(plainTerminal),
      problems: problemsOfRuns(spec, results),
    }));
    return code;
  }
}

type Of = Pick<Results, 'target' | 'workload'>;

const problemOf = ({ target, workload }: Of, valid: Validity, { seed, reason }: Omit<ListedRun, 'reproduce'>) => ({
  title: `${target}, ${workload}, seed ${seed}`,
  message: `${verdictWord(valid)} ${verdictSign(valid)} ${reason}.`,
});

/** Returns the problem of one run, or none if it is valid. */
export function problemsOfRun(results: Results): readonly Problem[] {
  const { valid, seed } = results;
  return valid === true ? [] : [problemOf(results, valid, { seed, reason: describeVerdict(results) })];
}

/** Returns the problems of many runs, worst first. */
function problemsOfRuns(test: Of, results: RunsResults): readonly Problem[] {
  const { valid, failedRuns, unknownRuns, untested, interrupted, missingShards = [] } = results;
  const runs = [
    ...failedRuns.map((run) => problemOf(test, false, run)),
    ...unknownRuns.map((run) => problemOf(test, 'unknown', run)),
  ];
  if (runs.length > 0 || valid === true) return runs;
  const why = [
    ...(interrupted ? ['The runs were interrupted.'] : []),
    ...(missingShards.length > 0 ? [describeMissing(missingShards)] : []),
    ...untested,
  ].join(' ');
  return [{ title: `${test.target}, ${test.workload}`, message: `${verdictWord(valid)} ${verdictSign(valid)} ${why}` }];
}
