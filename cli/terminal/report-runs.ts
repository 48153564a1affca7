/** Reports the results of many runs: on stdout, to GitHub, and in the exit code. */
import type { GivenOptions } from '../../engine/options/table.ts';
import type { ProgressEvent, StartEvent } from '../../engine/progress.ts';
import type { RunsResults } from '../../engine/runs/runs-results.ts';
import { renderSeeds } from '../../reports/terminal/seeds-summary.ts';
import type { Terminal } from '../../reports/terminal/summary-writer.ts';
import { renderSummary, type Summary } from '../../reports/terminal/terminal.ts';
import type { ExitCode } from '../exit.ts';
import { exitCodeWanted, expectedOfAll } from './expect.ts';
import { reportToGithub } from './github.ts';
import { printJson } from './output.ts';
import { problemsOfRuns } from './problems.ts';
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
