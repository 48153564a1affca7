/** Renders a scorecard, which shows the consistency models that a system satisfied under each nemesis. */
import type { Validity } from '../../checkers/checker.ts';
import { displayList, displayText, plural } from '../../history/display.ts';
import { verdictSign } from '../explain/verdict.ts';
import { SummaryWriter, styleOf, type Terminal } from '../terminal/summary-writer.ts';
import { type Markup, markup } from './markup.ts';
import { classOf, type PageAssets, renderPage, section, table } from './page.ts';

/** The result for one consistency model under one nemesis. */
export interface ScorecardCell {
  /** The name of the consistency model. */
  readonly model: string;
  /** False if some run violated the model, and `unknown` if none did but some run was inconclusive. */
  readonly valid: Validity;
  /** The first seed that violated the model. */
  readonly seed?: number;
  /** A one-line description of that violation. */
  readonly why?: string;
  /** The path of that run's HTML report, or null if it has none. */
  readonly report?: string | null;
}

/** The results under one nemesis. */
export interface ScorecardRow {
  /** The name of the nemesis. */
  readonly nemesis: string;
  /** The number of runs completed under it. */
  readonly runs: number;
  /** The strongest models that every run satisfied. There are several if they are incomparable. */
  readonly strongest: readonly string[];
  /** One result per model, in the order of `Scorecard.models`. */
  readonly cells: readonly ScorecardCell[];
  /** The names of other checks that failed in at least one run. */
  readonly otherFailures: readonly string[];
}

/** The consistency models that a target satisfied under each nemesis. */
export interface Scorecard {
  /** The name of the target. */
  readonly target: string;
  /** The name of the workload. */
  readonly workload: string;
  /** The enabled bug, or null. */
  readonly bug: string | null;
  /** The name of the runtime. */
  readonly runtime: string;
  /** The first seed. */
  readonly seed: number;
  /** The number of runs requested per nemesis. */
  readonly runs: number;
  /** The consistency models that were checked. */
  readonly models: readonly string[];
  /** One row per nemesis. */
  readonly rows: readonly ScorecardRow[];
  /** Whether the scorecard was interrupted before all runs finished. */
  readonly interrupted: boolean;
}

const titleOf = ({ target, bug }: Scorecard): string =>
  displayText(bug === null ? target : `${target} with the bug ${bug}`);

const strongestOf = ({ strongest, cells }: ScorecardRow): string => {
  if (strongest.length > 0) return displayList(strongest);
  return cells.some(({ valid }) => valid === 'unknown') ? 'unknown' : 'none of these';
};

const legendOf = ({ runs, seed }: Scorecard): string =>
  `✓ held in ${plural(runs, 'run')} starting at seed ${seed}, ✗ violated, ? inconclusive in some runs`;

/** Renders the scorecard for a terminal, with a trailing newline. */
export function renderScorecard(card: Scorecard, terminal: Terminal): string {
  const writer = new SummaryWriter(terminal);
  writer.line(writer.styled('bold', `${titleOf(card)}, ${card.workload}`));
  writer.paragraph(`${legendOf(card)}.`);
  writer.line();
  const width = Math.max(8, ...card.rows.map(({ nemesis }) => nemesis.length));
  // Stagger the column headings, one per line, so that the table stays narrow.
  card.models.forEach((model, column) => {
    writer.line(`${' '.repeat(width + 2)}${'│  '.repeat(column)}${model}`);
  });
  for (const row of card.rows) {
    const cells = row.cells.map(({ valid }) => writer.styled(styleOf(valid), verdictSign(valid))).join('  ');
    const others = row.otherFailures.length === 0 ? '' : `; also failed: ${displayList(row.otherFailures)}`;
    writer.line(`${row.nemesis.padEnd(width)}  ${cells}  ${strongestOf(row)}${others}`);
  }
  // A run that violated several models is listed once.
  const witnesses = card.rows.flatMap(({ nemesis, cells }) =>
    cells
      .filter(({ seed }, i) => seed !== undefined && i === cells.findIndex((cell) => cell.seed === seed))
      .map((cell) => ({ nemesis, ...cell })),
  );
  if (witnesses.length > 0) writer.line();
  for (const { nemesis, seed, why = '', report } of witnesses) {
    writer.paragraph(`${nemesis}, seed ${seed}: ${why}`, '', '  ');
    if (report) writer.line(`  ${report}`);
  }
  return writer.toString();
}

/** @param linkTo Converts a report's path to a URL relative to the page. */
export function scorecardPage(card: Scorecard, linkTo: (report: string) => string, assets: PageAssets): string {
  const cell = ({ valid, seed, why = '', report }: ScorecardCell): Markup => {
    const sign = markup`<span class="verdict ${classOf[`${valid}`]}">${verdictSign(valid)} ${valid === false ? `seed ${seed ?? ''}` : valid === true ? 'held' : 'unknown'}</span>`;
    return typeof report === 'string'
      ? markup`<a href="${linkTo(report)}" title="${displayText(why)}">${sign}</a>`
      : sign;
  };
  const hasOthers = card.rows.some(({ otherFailures }) => otherFailures.length > 0);
  const rows = card.rows.map((row) => [
    row.nemesis,
    strongestOf(row),
    ...row.cells.map(cell),
    ...(hasOthers ? [displayList(row.otherFailures)] : []),
  ]);
  const body = markup`<header><p class="identity">${card.workload}<span>${card.runtime}</span></p><h1>${titleOf(card)}</h1><p class="why">${legendOf(card)}.</p></header>${section(
    'scorecard',
    'Consistency by nemesis',
    markup`<div class="scorecard">${table(
      'Consistency by nemesis',
      ['Nemesis', 'Strongest model that held', ...card.models, ...(hasOthers ? ['Also failed'] : [])],
      rows,
    )}</div>`,
    markup`<p class="hint">Each ✗ links to the report of a run that violated the model.</p>`,
  )}`;
  return renderPage({ title: `Scorecard: ${titleOf(card)}`, body, data: new Map() }, assets);
}
