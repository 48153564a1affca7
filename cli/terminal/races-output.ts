/** Prints a search for races: its progress, each finding with strong evidence as soon as it is confirmed, and the summary. */

import type { GivenOptions } from '../../engine/options/table.ts';
import type { ProgressEvent } from '../../engine/progress.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { describePair } from '../../races/model/names.ts';
import type { RaceFinding } from '../../races/model/results.ts';
import type { RaceResults } from '../../races/model/verdict.ts';
import type { RemediesOf } from '../../races/report/failed-replays.ts';
import { hasStrongEvidence, prominentFindingsMax, prominentOf } from '../../races/report/finding-groups.ts';
import { type RacesSnapshot, startRacesDisplay } from '../../races/report/races-progress.ts';
import { renderRaceScreen, renderRacesScreen } from '../../races/report/races-screen.ts';
import { renderRace, renderRacesSummary } from '../../races/report/races-terminal.ts';
import { rowCountOf } from '../../reports/terminal/screen.ts';
import { longerSearchOf } from '../commands/longer-search.ts';
import { withoutWorkflowCommands } from './annotations.ts';
import type { GithubReport } from './github.ts';
import { LiveDisplay } from './live-display.ts';
import { printJson, printProgress } from './output.ts';
import { isInteractive, plainTerminal, terminal } from './terminal.ts';

const updateEveryMs = 250;
/** Any earlier progress may scroll off the screen. */
const progressRowsMax = 16;

export class RacesOutput {
  readonly #options: GivenOptions<'races'>;
  readonly #display = new LiveDisplay<RacesSnapshot>();
  /** The text of the findings so far. A finding is printed again at the end only if its text has changed. */
  readonly #printed = new Set<string>();
  #progress: Omit<RacesSnapshot, 'elapsedMs'> = { counts: undefined };
  /** The rows of the latest finding. */
  #findingRows = 0;
  #progressRows = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: GivenOptions<'races'>) {
    this.#options = options;
  }

  async onEvent(event: ProgressEvent): Promise<void> {
    if (this.#options.quiet) return;
    if (['start', 'notice', 'warning', 'runtime'].includes(event.type)) this.#progressRows++;
    if (event.type === 'start') await this.#start(event.spec);
    else if (event.type === 'races') this.#progress = event;
    else if (event.type === 'runtime') this.#display.print(event.message);
    else if (event.type === 'race' && this.#isShownAtOnce(event.finding))
      this.#printFinding(event.finding, this.#options.json || isInteractive());
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await this.#display.stop();
  }

  printResults(results: RaceResults, remediesOf?: RemediesOf): void {
    if (this.#options.json) {
      printJson(results);
      return;
    }
    for (const finding of prominentOf(results.findings)) this.#printFinding(finding, false);
    const context = {
      remediesOf,
      longerSearch: longerSearchOf(process.argv.slice(2), results.wallMs),
      rowsUsed: this.#rowsAbove(results),
    };
    const summary = this.#options.verbose
      ? renderRacesSummary(results, terminal(), remediesOf)
      : renderRacesScreen(results, terminal(), context);
    process.stdout.write(withoutWorkflowCommands(`\n${summary}`));
  }

  async #start({ target, seed, runtime }: TestSpec): Promise<void> {
    printProgress(`searching ${target} for races, seed ${seed}${runtime === 'sim' ? '' : `, ${runtime} runtime`}`);
    const startMs = performance.now();
    const update = (): void => this.#display.update({ ...this.#progress, elapsedMs: performance.now() - startMs });
    this.#timer ??= setInterval(update, updateEveryMs).unref();
    await this.#display.start(() => startRacesDisplay(process.stderr, isInteractive(), () => this.#progressRows++));
  }

  /** Counts the rows that share the summary's screen, including the empty one before it. Several findings fill a screen anyway. */
  #rowsAbove({ findings }: RaceResults): number {
    if (findings.length > 1) return 1;
    return 1 + this.#findingRows + Math.min(this.#progressRows, progressRowsMax);
  }

  #isShownAtOnce(finding: RaceFinding): boolean {
    if (this.#printed.size === 0 && finding.changedRequests !== undefined) return true;
    return hasStrongEvidence(finding) && this.#printed.size < prominentFindingsMax;
  }

  #printFinding(finding: RaceFinding, isProgress: boolean): void {
    const render = this.#options.verbose ? renderRace : renderRaceScreen;
    const text = withoutWorkflowCommands(`\n${render(finding, terminal())}`);
    this.#findingRows = rowCountOf(text, terminal());
    if (this.#printed.has(text)) return;
    this.#printed.add(text);
    if (isProgress) this.#display.print(text.trimEnd());
    else process.stdout.write(text);
  }
}

export function githubReportOf(results: RaceResults): GithubReport {
  const { valid, reason, findings } = results;
  const textOf = (finding: RaceFinding): string => renderRace(finding, plainTerminal).trimEnd();
  const failures = findings
    .filter(({ fails }) => fails)
    .map((finding) => ({ title: describePair(finding), message: textOf(finding) }));
  return {
    valid,
    results: [renderRacesSummary(results, plainTerminal), ...prominentOf(findings).map(textOf)],
    problems: valid === 'unknown' ? [{ message: `unknown ? ${reason}` }] : failures,
  };
}
