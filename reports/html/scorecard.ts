/** Which consistency models a system kept under which faults: a table for terminals, and a page. */
import type { Validity } from '../../checkers/checker.ts';
import { displayList, displayText, plural } from '../../history/display.ts';
import { verdictSign } from '../explain/verdict.ts';
import { SummaryWriter, styleOf, type Terminal } from '../terminal/summary-writer.ts';
import { type Markup, markup } from './markup.ts';
import { classOf, type PageAssets, renderPage, section, table } from './page.ts';

export interface ScorecardCell {
  readonly model: string;
  /** False: some run ruled it out. Unknown: none did, but not every run could tell. */
  readonly valid: Validity;
  /** The first seed that ruled it out, what went wrong there, and that run's report. */
  readonly seed?: number;
  readonly why?: string;
  readonly report?: string | null;
}

export interface ScorecardRow {
  readonly nemesis: string;
  readonly runs: number;
  /** The strongest models that all runs kept; several where none is stronger than the others. */
  readonly strongest: readonly string[];
  readonly cells: readonly ScorecardCell[];
  /** Other checks that failed in some run. */
  readonly otherFailures: readonly string[];
}

export interface Scorecard {
  readonly target: string;
  readonly workload: string;
  readonly bug: string | null;
  readonly runtime: string;
  readonly seed: number;
  readonly runs: number;
  readonly models: readonly string[];
  readonly rows: readonly ScorecardRow[];
  readonly interrupted: boolean;
}

const titleOf = ({ target, bug }: Scorecard): string =>
  displayText(bug === null ? target : `${target} with the bug ${bug}`);

const strongestOf = ({ strongest, cells }: ScorecardRow): string => {
  if (strongest.length > 0) return displayList(strongest);
  return cells.some(({ valid }) => valid === 'unknown') ? 'unknown' : 'none of these';
};

const explained = ({ runs, seed }: Scorecard): string =>
  `✓ kept in ${plural(runs, 'run')} from seed ${seed}, ✗ ruled out, ? not every run could tell`;

/** Lines ending with a newline. */
export function renderScorecard(card: Scorecard, terminal: Terminal): string {
  const writer = new SummaryWriter(terminal);
  writer.line(writer.styled('bold', `${titleOf(card)}, ${card.workload}`));
  writer.paragraph(`${explained(card)}.`);
  writer.line();
  const width = Math.max(8, ...card.rows.map(({ nemesis }) => nemesis.length));
  // The names of models stand above each other, so that they fit wherever the table does.
  card.models.forEach((model, column) => {
    writer.line(`${' '.repeat(width + 2)}${'│  '.repeat(column)}${model}`);
  });
  for (const row of card.rows) {
    const cells = row.cells.map(({ valid }) => writer.styled(styleOf(valid), verdictSign(valid))).join('  ');
    const others = row.otherFailures.length === 0 ? '' : `; also failed: ${displayList(row.otherFailures)}`;
    writer.line(`${row.nemesis.padEnd(width)}  ${cells}  ${strongestOf(row)}${others}`);
  }
  const witnesses = witnessesOf(card);
  if (witnesses.length > 0) writer.line();
  for (const { nemesis, seed, why, report } of witnesses) {
    writer.paragraph(`${nemesis}, seed ${seed}: ${why}`, '', '  ');
    if (report !== null) writer.line(`  ${report}`);
  }
  return writer.toString();
}

interface Witness {
  readonly nemesis: string;
  readonly seed: number;
  readonly why: string;
  readonly report: string | null;
}

/** Each run that ruled something out, once. */
function witnessesOf({ rows }: Scorecard): readonly Witness[] {
  return rows.flatMap(({ nemesis, cells }) => {
    const bySeed = new Map<number, Witness>();
    for (const { seed, why = '', report = null } of cells) {
      if (seed !== undefined && !bySeed.has(seed)) bySeed.set(seed, { nemesis, seed, why: displayText(why), report });
    }
    return [...bySeed.values()];
  });
}

/** @param linkTo gives the address of a report, as seen from the page. */
export function scorecardPage(card: Scorecard, linkTo: (report: string) => string, assets: PageAssets): string {
  const cell = ({ valid, seed, why = '', report }: ScorecardCell): Markup => {
    const sign = markup`<span class="verdict ${classOf[`${valid}`]}">${verdictSign(valid)} ${valid === false ? `seed ${seed ?? ''}` : valid === true ? 'kept' : 'unknown'}</span>`;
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
  const body = markup`<header><p class="identity">${card.workload}<span>${card.runtime}</span></p><h1>${titleOf(card)}</h1><p class="why">${explained(card)}.</p></header>${section(
    'scorecard',
    'Consistency by nemesis',
    table(
      'Consistency by nemesis',
      ['Nemesis', 'Strongest kept', ...card.models, ...(hasOthers ? ['Also failed'] : [])],
      rows,
    ),
    markup`<p class="hint">Each ✗ leads to the report of the run that shows it.</p>`,
  )}`;
  return renderPage({ title: `Scorecard: ${titleOf(card)}`, body, data: new Map() }, assets);
}
