/**
 * The HTML report for checked history files. It shows each counterexample with a drawing, each transactional anomaly
 * with its cycle, and the linearization of a valid history. The page stays under about 2 MB for any input.
 */

import { type Verdict, worst } from '../../checkers/checker.ts';
import type { KeyFailure, LinearizableVerdict, Linearization } from '../../checkers/linearizable/evidence.ts';
import type { QuotedOp } from '../../harness/explanations/quoted-op.ts';
import type { Headline } from '../../harness/results/results.ts';
import { displayCount, displayMs, displayText, displayValue, plural, truncate } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import type { Value } from '../../history/value.ts';
import { readFaults } from '../explain/fault-windows.ts';
import { asSentence } from '../explain/field-text.ts';
import { nodesIn } from '../explain/finding-trace.ts';
import { isTransactional, summarizeVerdict } from '../explain/verdict.ts';
import { renderQuotes } from '../quotes/quotes-view.ts';
import { type Counterexample, drawingFrame, drawingId, renderCounterexamples, titleOf } from './counterexample.ts';
import { statistics } from './coverage-view.ts';
import { hasDetails, hasFindings, renderDetails } from './details.ts';
import { DrawingBudget, type Drawn, drawnMax, subjectOf, subjectOfOrder } from './drawing.ts';
import type { Backdrop } from './evidence-picture.ts';
import { type Markup, markup, type Part } from './markup.ts';
import {
  builtAssets,
  omissionHint,
  type PageAssets,
  renderPage,
  section,
  table,
  truncationHint,
  wordOf,
} from './page.ts';
import type { ExplainedResults } from './problems.ts';
import { facts, type Pane, panes, renderShell, signed, verdictLabel } from './shell.ts';
import { actions, figures, renderEvidence, renderHeadline } from './summary.ts';
import { embeddedOps, encodeTimeline, importedTimelineOf, timelineView } from './timeline-view.ts';
import { ByteBudget, renderTransactional } from './transactional.ts';

/** A history and the result of checking it. */
export interface CheckedFile {
  /** The name that the caller gave, usually a path. */
  readonly name: string;
  /** The history that the verdict's indexes refer to. */
  readonly history: History;
  readonly verdict: Verdict;
  /** The consistency model, such as `linearizable` or `sequential`. */
  readonly model: string;
  readonly workload: string;
  readonly checkMs: number;
  /** Set if the history is invalid. */
  readonly headline?: Headline;
  readonly quotes?: readonly QuotedOp[];
}

/** Limits for the whole page. */
const counterexamplesMax = 8;
const ordersMax = 8;
const filesMax = 300;
const undecidedFilesMax = 8;
const findingsFilesMax = 20;
/** The limit per file. */
const undecidedMax = 30;
/** Length limits, in characters. */
const nameMax = 120;
const reasonMax = 200;

/** A file and the parts of its verdict that fit on the page. */
interface FileSections {
  readonly file: CheckedFile;
  readonly backdrop: Backdrop;
  readonly failures: readonly KeyFailure[];
  readonly examples: readonly Counterexample[];
  readonly linearizations: readonly Linearization[];
  readonly orders: readonly { readonly name: string; readonly of: Linearization; readonly drawn: Drawn | undefined }[];
  readonly undecided: Undecided;
  readonly findings: Findings;
}

/** Renders the report, by default with the built assets. Linear in the total length of the histories. */
export function historyReport(files: readonly CheckedFile[], assets: PageAssets = builtAssets()): string {
  const onlyFile = files.length === 1 ? files[0] : undefined;
  const timeline = onlyFile && importedTimelineOf(onlyFile.history, explained(onlyFile));
  let examplesLeft = counterexamplesMax;
  let ordersLeft = ordersMax;
  let undecidedLeft = undecidedFilesMax;
  let findingsLeft = findingsFilesMax;
  const budget = new ByteBudget();
  const drawings = new DrawingBudget();
  const shown = files.map((file, i): FileSections => {
    const number = i + 1;
    const backdrop = timeline ?? backdropOf(file);
    const failures = failuresOf(file.verdict);
    const linearizations = (file.verdict as Partial<LinearizableVerdict>).linearizations ?? [];
    const named = failures.slice(0, examplesLeft).map((failure, j) => ({ name: `${number}-${j + 1}`, failure }));
    const ordered = linearizations.slice(0, ordersLeft).map((of, j) => ({ name: `${number}-order-${j + 1}`, of }));
    examplesLeft -= named.length;
    ordersLeft -= ordered.length;
    const drawn = drawings.draw(backdrop, [
      ...named.map(({ name, failure }) => subjectOf(drawingId(name), backdrop.lines, failure)),
      ...ordered.map(({ name, of }) => subjectOfOrder(drawingId(name), of)),
    ]);
    const examples = named.map((each, j) => ({ ...each, title: titleOf(file.model, each.failure), drawn: drawn[j] }));
    const orders = ordered.map((each, j) => ({ ...each, drawn: drawn[named.length + j] }));
    const undecided = undecidedLeft > 0 ? undecidedOf(file.verdict) : [];
    if (undecided.length > 0) undecidedLeft--;
    const findings = findingsLeft > 0 ? findingsOf(number, file, backdrop, budget) : noFindings;
    if (findings.found !== null || findings.sections.length > 0) findingsLeft--;
    return { file, backdrop, failures, examples, linearizations, orders, undecided, findings };
  });
  const valid = worst(files.map(({ verdict }) => verdict.valid));
  const undrawn = shown.filter(({ failures, examples }) => failures.length > 0 && examples.length === 0).length;
  const details = new Map<CheckedFile, Pane>();
  for (const [number, one] of shown.entries()) {
    const { file, backdrop } = one;
    const id = `history-${number + 1}`;
    const content = renderFile(one, number + 1, onlyFile !== undefined);
    if (content === null) continue;
    const isExplained = onlyFile === undefined && file.headline !== undefined;
    const top = isExplained ? budget.fit(renderFileHeadline(id, file, backdrop)) : null;
    const label = signed(file.verdict.valid, onlyFile === undefined ? nameOf(file) : 'Details');
    details.set(file, { id, label, content: [top, content] });
  }
  const summary =
    onlyFile === undefined
      ? [renderHeadline('headline', countVerdicts(files), {}), totals(files), fileList(files, details, undrawn)]
      : [
          renderFileHeadline('summary', onlyFile, shown[0]!.backdrop),
          actions([
            [details.get(onlyFile)?.id, valid === true ? 'Details' : 'Full explanation'],
            [timeline && 'op-timeline', valid === false ? 'Show in the timeline' : 'Open the timeline'],
          ]),
          totals(files),
        ];
  const findings = panes('Findings', 'side', [
    { id: 'summary', label: 'Summary', content: summary },
    ...details.values(),
  ]);
  const name = onlyFile === undefined ? `${displayCount(files.length)} histories` : nameOf(onlyFile);
  const [workloads, models] = [distinct(files, 'workload'), distinct(files, 'model')];
  const setup = facts([
    ['history', name],
    ['workload', workloads],
    ['model', models],
  ]);
  const views: Pane[] = [
    { id: 'findings', label: 'Findings', content: findings },
    ...(timeline === undefined
      ? []
      : [timelineView(timeline, false), { id: 'coverage', label: 'Coverage', content: statistics(timeline.measured) }]),
    { id: 'setup', label: 'Setup', content: section('check', 'Check', setup) },
  ];
  const data = new Map([['drawings', drawings.encode()]]);
  if (timeline !== undefined) data.set('data', encodeTimeline(timeline, embeddedOps(timeline)));
  const shell = renderShell({ valid, identity: [name, workloads, models], views });
  return renderPage({ title: `${wordOf[`${valid}`]}: ${name}`, ...shell, data }, assets);
}

const distinct = (files: readonly CheckedFile[], field: 'workload' | 'model'): string =>
  [...new Set(files.map((file) => file[field]))].join(', ');

/** Returns a file's verdicts under the names that its headline uses. */
const explained = ({ verdict, workload, headline }: CheckedFile): ExplainedResults => ({
  checkers: (verdict.checkers ?? { [workload]: verdict }) as ExplainedResults['checkers'],
  headline,
});

const backdropOf = ({ history, verdict }: CheckedFile): Backdrop => ({
  lines: history,
  faults: readFaults(history, verdict.valid === false ? nodesIn(history) : []).windows,
  nodeChanges: [],
  hasTimeline: false,
});

/** Renders a file's headline and the picture of its evidence. */
function renderFileHeadline(id: string, file: CheckedFile, backdrop: Backdrop): Markup {
  const { headline, verdict } = file;
  const summaryText = summarizeVerdict(verdict);
  const line =
    headline?.line ?? (verdict.valid === true ? `No violation found${summaryText && `: ${summaryText}`}` : summaryText);
  const picture = headline === undefined ? null : renderEvidence(id, explained(file), backdrop);
  return markup`${renderHeadline(`${id}-headline`, line, file)}${picture}${renderQuotes(file)}`;
}

/**
 * Collects the counterexamples in a verdict's `failures` or `failure`. Only the explanation is required; other fields get
 * defaults.
 */
function failuresOf(verdict: Verdict): KeyFailure[] {
  const candidates = Array.isArray(verdict.failures) ? verdict.failures : [verdict.failure];
  return candidates
    .filter((failure): failure is Partial<KeyFailure> => Array.isArray(failure?.explanation ?? failure?.story))
    .map((failure) => {
      const minimal = failure.minimal ?? [];
      const conflictingOps = failure.conflict ?? minimal;
      const span = { from: Math.min(...conflictingOps), to: Math.max(...conflictingOps) };
      return {
        key: null as Value,
        completion: -1,
        minimal,
        window: span,
        basis: 'history' as const,
        prefix: [],
        configurations: [],
        paths: [],
        story: [],
        ...failure,
      };
    });
}

function countVerdicts(files: readonly CheckedFile[]): string {
  const count = (valid: Verdict['valid']): string =>
    displayCount(files.filter(({ verdict }) => verdict.valid === valid).length);
  return `${displayCount(files.length)} histories: ${count(true)} valid, ${count(false)} invalid, ${count('unknown')} unknown`;
}

function totals(files: readonly CheckedFile[]): Markup {
  const sum = (field: string): number =>
    files.reduce(
      (total, { verdict }) => total + (typeof verdict[field] === 'number' ? (verdict[field] as number) : 0),
      0,
    );
  return figures([
    [displayCount(sum('ops')), 'ops'],
    ...(['key', 'transaction'] as const).flatMap((noun): [string, string][] => {
      const count = sum(`${noun}s`);
      const isCounted = files.some(({ verdict }) => typeof verdict[`${noun}s`] === 'number');
      return isCounted ? [[displayCount(count), count === 1 ? noun : `${noun}s`]] : [];
    }),
    [displayMs(files.reduce((total, { checkMs }) => total + checkMs, 0)), 'check time'],
  ]);
}

const nameOf = ({ name }: Pick<CheckedFile, 'name'>): string => truncate(displayText(name), nameMax);

/** @param undrawn The number of invalid histories whose counterexamples did not fit. */
function fileList(files: readonly CheckedFile[], details: ReadonlyMap<CheckedFile, Pane>, undrawn: number): Markup {
  const rows = files.slice(0, filesMax).map((file) => {
    const { verdict, model, workload, checkMs, headline } = file;
    const name = markup`<code>${nameOf(file)}</code>`;
    return [
      details.has(file) ? markup`<a href="#${details.get(file)!.id}">${name}</a>` : name,
      verdictLabel(verdict.valid),
      workload,
      model,
      asSentence(truncate(displayText(headline?.line ?? summarizeVerdict(verdict)), reasonMax)),
      displayMs(checkMs),
    ];
  });
  return section(
    'files',
    'Histories',
    table('Histories', ['History', 'Verdict', 'Workload', 'Model', 'Findings', 'Time'], rows, 5),
    truncationHint(filesMax, files.length),
    undrawn > 0
      ? markup`<p class="hint">Only the first invalid histories are drawn. The table lists ${displayCount(undrawn)} more; check one on its own to see its counterexample.</p>`
      : null,
  );
}

/** Renders the findings for one file, or returns null if it has none. `only` is true if the report has no other files. */
function renderFile(
  { file, backdrop, failures, examples, linearizations, orders, undecided, findings }: FileSections,
  number: number,
  onlyFile: boolean,
): Part {
  const { found, sections } = findings;
  if (examples.length + orders.length + undecided.length === 0 && found === null)
    return sections.length === 0 ? null : sections;
  const fileSection = section(
    `file-${number}`,
    onlyFile ? sectionTitle(failures.length, orders.length, found !== null) : nameOf(file),
    renderCounterexamples(examples, backdrop),
    omissionHint(failures.length - examples.length, 'counterexample'),
    ...orders.map(({ name, of, drawn }) => renderOrder(name, of, drawn)),
    linearizations.length > orders.length
      ? markup`<p class="hint">The orders of ${plural(linearizations.length - orders.length, 'more key')} are omitted.</p>`
      : null,
    undecided.length === 0 ? null : renderUndecided(undecided),
    found,
  );
  return [fileSection, ...sections];
}

function sectionTitle(failures: number, orders: number, found: boolean): string {
  if (found) return 'Results';
  if (failures > 0) return failures === 1 ? 'Counterexample' : plural(failures, 'counterexample');
  return orders === 0 ? 'Inconclusive results' : orders === 1 ? 'Valid order' : 'Valid orders';
}

function renderOrder(name: string, { key, order }: Linearization, drawn: Drawn | undefined): Markup {
  const title = key === null ? 'A valid order of the ops' : `A valid order for key ${displayValue(key, 60)}`;
  const id = `order-${name}`;
  const count = plural(order.length, 'op');
  const text =
    drawn === undefined
      ? `${count}. The drawing is omitted to limit the size of the page.`
      : order.length > drawnMax
        ? `Showing the first ${displayCount(drawnMax)} of ${count}.`
        : `${count}.`;
  return markup`<article aria-labelledby="${id}"><h3 id="${id}">${title}</h3>${
    drawn === undefined ? null : drawingFrame(name, title)
  }<p class="hint">${text}</p></article>`;
}

/**
 * Renders the findings of a transactional or property checker for the file's section. A stored run that was checked
 * with its own checkers gets one section per checker instead.
 */
function findingsOf(
  number: number,
  { name, verdict, history, headline }: CheckedFile,
  backdrop: Backdrop,
  budget: ByteBudget,
): Findings {
  const id = `found-${number}`;
  if (isTransactional(verdict)) {
    return { found: renderTransactional(id, verdict, history, budget, headline?.code), sections: [] };
  }
  if (hasFindings(verdict)) return { found: budget.fit(renderDetails(id, verdict, backdrop)), sections: [] };
  const sections: Markup[] = [];
  for (const [place, [checker, one]] of Object.entries(verdict.checkers ?? {}).entries()) {
    const part = `${id}-${place + 1}`;
    const title = `${displayText(checker)}: ${nameOf({ name })}`;
    if (isTransactional(one)) {
      sections.push(section(part, title, renderTransactional(part, one, history, budget, headline?.code)));
    } else if (hasDetails(one)) {
      const fits = budget.fit(section(part, title, renderDetails(part, one, backdrop)));
      if (fits !== null) sections.push(fits);
    }
  }
  return { found: null, sections };
}

interface Findings {
  readonly found: Markup | null;
  readonly sections: readonly Markup[];
}

const noFindings: Findings = { found: null, sections: [] };

type Undecided = LinearizableVerdict['undecided'];

const undecidedOf = (verdict: Verdict): Undecided =>
  Array.isArray(verdict.undecided) && !isTransactional(verdict) ? (verdict.undecided as Undecided) : [];

function renderUndecided(undecided: Undecided): Markup {
  const rows = undecided
    .slice(0, undecidedMax)
    .map(({ key, reason }) => [
      key === null ? 'the object' : displayValue(key, 60),
      truncate(displayText(reason), reasonMax),
    ]);
  return markup`<h3>Undecided</h3>${table('Undecided', ['Key', 'Reason'], rows)}${truncationHint(undecidedMax, undecided.length)}`;
}
