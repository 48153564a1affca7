/**
 * Renders the fields of any verdict generically: scalars as a list, arrays and records as tables, and findings as
 * pictures and sentences. Formatting follows the field names (see explain/field-text.ts); for example, `lostCount` is the total for
 * the list `lost`. The output's size is bounded for any verdict.
 */

import type { Verdict } from '../../checkers/checker.ts';
import { groupBy } from '../../checkers/group-by.ts';
import type { Finding } from '../../checkers/properties/findings.ts';
import type { Quantiles } from '../../checkers/properties/quantiles.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { capitalize, displayCount, displayMs, displayText, truncate } from '../../history/display.ts';
import { fromJson, type Json } from '../../history/value.ts';
import {
  type Fields,
  isRecord,
  isScalar,
  labelOf,
  lineFields,
  type Scalar,
  scalarText,
} from '../explain/field-text.ts';
import { hasTrace, traceOfFinding } from '../explain/finding-trace.ts';
import { type Lines, spansOf } from '../explain/spans.ts';
import { displayJson } from '../explain/transaction-text.ts';
import { annotate } from './evidence-notes.ts';
import { type Backdrop, renderOps } from './evidence-picture.ts';
import { renderPhases, renderWindows } from './latency-charts.ts';
import { type Markup, markup, type Part } from './markup.ts';
import { classOf, explanationItems, omissionHint, table, truncationHint, wordOf } from './page.ts';
import { facts as factList, panes, withCount } from './shell.ts';

/** Limits on the size of the output. */
const factsMax = 40;
const elementsMax = 24;
const tablesMax = 12;
const rowsMax = 30;
const columnsMax = 10;
const kindsMax = 12;
const findingsMax = 10;
const keysMax = 6;
const elementLengthMax = 40;
const textLengthMax = 300;

/** Fields that have their own rendering. */
const specialFields: ReadonlySet<string> = new Set([
  'valid',
  'reason',
  'findings',
  'results',
  'phases',
  'longestOutage',
  'windows',
  'windowNs',
]);

/** Whether a verdict has more to show than its one-line summary. Counterexamples are rendered separately. */
export function hasDetails(verdict: Verdict): boolean {
  if (Array.isArray(verdict.failures) || verdict.failure !== undefined) return false;
  return Object.values(verdict).some((field) =>
    Array.isArray(field) ? field.length > 0 : isRecord(field) && Object.keys(field).length > 0,
  );
}

/** Whether a verdict comes from a property checker, whose details are its evidence. */
export const hasFindings = (verdict: Verdict): boolean =>
  ['findings', 'results', 'phases', 'windows'].some((name) => Array.isArray(verdict[name]));

/** Renders the details without a heading. `id` is a prefix for element IDs. */
export function renderDetails(id: string, verdict: Verdict, backdrop: Backdrop): Markup {
  const { lines } = backdrop;
  const { results, phases, windows, windowNs } = verdict;
  const tables = Object.entries(verdict)
    .filter(([name]) => !specialFields.has(name))
    .flatMap(([name, field]) => renderField(name, field, lines) ?? []);
  const fields = markup`${renderFacts(factsOf(verdict, lines))}${latencies(verdict)}${tables.slice(0, tablesMax)}${omissionHint(tables.length - tablesMax, 'table')}`;
  const findings = renderFindings(id, verdict, backdrop);
  return markup`${findings}${
    findings === null || fields.text === ''
      ? fields
      : markup`<details><summary>Counts and other fields</summary>${fields}</details>`
  }${
    Array.isArray(phases) ? renderPhases(phases, verdict.longestOutage, lines) : null
  }${Array.isArray(windows) ? renderWindows(id, windows, typeof windowNs === 'number' ? windowNs : 0) : null}${
    Array.isArray(results) ? renderKeys(id, results, backdrop) : null
  }`;
}

function factsOf(verdict: Verdict, lines: Lines): [string, Part][] {
  const facts: [string, Part][] = [];
  for (const [name, field] of Object.entries(verdict)) {
    if (specialFields.has(name) || field === undefined) continue;
    if (isScalar(field)) {
      const base = name.replace(/Count$/, '');
      const listField = verdict[base];
      const text = scalarText(name, field, lines);
      const hasList = isListOfScalars(listField) && listField.length > 0;
      facts.push([
        labelOf(hasList ? base : name),
        hasList ? [text, ': ', listText(base, listField, lines, Number(field))] : text,
      ]);
    } else if (isListOfScalars(field) && field.length > 0 && !isScalar(verdict[`${name}Count`])) {
      facts.push([labelOf(name), listText(name, field, lines)]);
    } else if (isShortRecord(field)) facts.push([labelOf(name), cellText(name, field, lines)]);
  }
  return facts;
}

/** Whether a field is a record of scalars that fits on one line. */
const isShortRecord = (field: unknown): field is Fields =>
  isRecord(field) &&
  !isQuantiles(field) &&
  Object.keys(field).length > 0 &&
  Object.keys(field).length <= columnsMax &&
  Object.values(field).every((value) => isScalar(value));

function renderFacts(facts: readonly [string, Part][]): Part {
  if (facts.length === 0) return null;
  const shown = facts.slice(0, factsMax);
  const labeled = shown.map(([name, text]) => [truncate(displayText(name), 2 * elementLengthMax), text] as const);
  return [factList(labeled), omissionHint(facts.length - shown.length, 'field')];
}

/** @param total The full length of the list, if the checker truncated it. */
function listText(name: string, list: readonly Scalar[], lines: Lines, total = list.length): Markup {
  const isLines = lineFields.has(name);
  const shown = list
    .slice(0, elementsMax)
    .map((element) => (isLines ? scalarText('lines', element, lines) : plainText(element)));
  const omitted = total - shown.length;
  return markup`<code>${shown.join(', ')}</code>${omitted > 0 ? ` and ${displayCount(omitted)} more` : null}`;
}

/** Renders all quantile fields in one table. */
function latencies(verdict: Verdict): Part {
  const rows = Object.entries(verdict).filter((entry): entry is [string, Quantiles] => isQuantiles(entry[1]));
  if (rows.length === 0) return null;
  const ms = (ns: number): string => displayMs(ns / 1e6);
  return table(
    'Durations',
    ['Measure', 'Min', 'Median', 'p95', 'p99', 'Max'],
    rows.map(([name, { min, p50, p95, p99, max }]) => [labelOf(name), ...[min, p50, p95, p99, max].map(ms)]),
    1,
  );
}

const isQuantiles = (field: unknown): field is Quantiles =>
  isRecord(field) && ['min', 'p50', 'p95', 'p99', 'max'].every((name) => typeof field[name] === 'number');

/** Renders a list of records, or a large or nested record, as a table. Returns null for other fields. */
function renderField(name: string, field: unknown, lines: Lines): Part {
  if (field === null || typeof field !== 'object' || isQuantiles(field) || isShortRecord(field)) return null;
  if (Array.isArray(field) && (field.length === 0 || isListOfScalars(field))) return null;
  const rows: [string | null, unknown][] = Array.isArray(field)
    ? field.map((row) => [null, row])
    : Object.entries(field).map(([key, row]) => [key, row]);
  if (rows.length === 0) return null;
  const title = truncate(displayText(capitalize(labelOf(name))), elementLengthMax);
  const shown = rows.slice(0, rowsMax);
  const isNamed = !Array.isArray(field);
  const fields = new Set(shown.flatMap(([, row]) => (isRecord(row) ? Object.keys(row) : [''])));
  const columns = [...fields].slice(0, columnsMax);
  const cells = (row: unknown): Part[] =>
    columns.map((column) => {
      if (column === '') return isRecord(row) ? '' : cellText(name, row, lines);
      return isRecord(row) && row[column] !== undefined ? cellText(column, row[column], lines) : '';
    });
  const head = [
    isNamed ? 'Name' : '#',
    ...columns.map((column) =>
      column === '' ? 'Value' : truncate(displayText(capitalize(labelOf(column))), elementLengthMax),
    ),
  ];
  return markup`<h3>${title}</h3>${table(
    title,
    head,
    shown.map(([key, row], i) => [key === null ? i + 1 : truncate(displayText(key), elementLengthMax), ...cells(row)]),
  )}${truncationHint(shown.length, rows.length)}${omissionHint(fields.size - columns.length, 'column')}`;
}

function cellText(name: string, field: unknown, lines: Lines): Part {
  if (isScalar(field)) return scalarText(name, field, lines);
  if (isQuantiles(field)) {
    return `median ${displayMs(field.p50 / 1e6)}, p99 ${displayMs(field.p99 / 1e6)}, max ${displayMs(field.max / 1e6)}`;
  }
  if (isListOfScalars(field)) return listText(name, field, lines);
  if (!isRecord(field)) return markup`<code>${plainText(field)}</code>`;
  const validFindings = Object.entries(field)
    .slice(0, columnsMax)
    .map(([part, value]) => `${labelOf(part)} ${isScalar(value) ? scalarText(part, value, lines) : plainText(value)}`);
  return truncate(displayText(validFindings.join(', ')), textLengthMax);
}

/** Renders a pane for each kind of finding. The kinds that the verdict's reason counts as violations come first. */
function renderFindings(id: string, verdict: Verdict, backdrop: Backdrop): Part {
  const validFindings = (Array.isArray(verdict.findings) ? verdict.findings : []).filter(
    (finding): finding is Fields => isRecord(finding) && typeof finding.sentence === 'string',
  );
  if (validFindings.length === 0) return null;
  const reason = verdict.valid === false && typeof verdict.reason === 'string' ? verdict.reason : '';
  const counts = /^(?:[\w-]+ \(\d+\)(?:, )?)+/.exec(reason)?.[0].matchAll(/([\w-]+) \((\d+)\)/g) ?? [];
  const violationCounts = new Map([...counts].map(([, kind, count]) => [kind!, Number(count)]));
  const groups = groupBy(validFindings, ({ kind }) => (typeof kind === 'string' ? kind : ''));
  const kinds = [...new Set([...violationCounts.keys(), ...groups.keys()])].filter((kind) => groups.has(kind));
  const shown = kinds.slice(0, kindsMax).map((kind, i) => {
    const findings = groups.get(kind)!;
    const name = displayText(truncate(kind, elementLengthMax));
    const isViolation = violationCounts.has(kind) || (violationCounts.size === 0 && verdict.valid === false);
    const total = violationCounts.get(kind) ?? findings.length;
    return {
      id: `${id}-kind-${i + 1}`,
      label: withCount(name, isViolation ? displayCount(total) : 'note'),
      content: [
        markup`<h3>${name}${isViolation ? null : ' (not a violation by itself)'}</h3>`,
        isViolation ? renderFirst(findings[0]!, verdict, backdrop) : null,
        isViolation && total === 1 ? null : findingList(findings, total, backdrop.lines),
        renderTrace(findings.find(hasTrace), backdrop.lines),
      ],
    };
  });
  return [panes(`Kinds of ${id}`, 'row', shown), omissionHint(kinds.length - kindsMax, 'kind')];
}

const sentenceOf = ({ sentence }: Fields): string => truncate(displayText(String(sentence)), 2 * textLengthMax);

function renderFirst(finding: Fields, verdict: Verdict, backdrop: Backdrop): Markup {
  const { kind, lines, focus } = finding as Partial<Finding>;
  const spans = spansOf(backdrop.lines, Array.isArray(lines) ? lines : []);
  const picture = renderOps(annotate(spans, { code: String(kind), verdict, focus }), backdrop);
  return markup`<p class="meaning">${sentenceOf(finding)}</p>${picture}`;
}

function findingList(findings: readonly Fields[], total: number, lines: Lines): Markup {
  const rows = findings
    .slice(0, findingsMax)
    .map((finding, i) => [
      i + 1,
      sentenceOf(finding),
      isListOfScalars(finding.lines) ? listText('lines', finding.lines, lines) : '',
    ]);
  return markup`${table('Findings', ['#', 'Description', 'Lines'], rows)}${truncationHint(rows.length, total)}`;
}

function renderTrace(finding: Fields | undefined, lines: Lines): Part {
  if (finding === undefined) return null;
  const sentences = traceOfFinding(finding as unknown as Finding, lines);
  return markup`<h3>Trace: ${displayText(truncate(String(finding.kind), elementLengthMax))}</h3><ol class="story">${explanationItems(sentences.map((sentence) => truncate(displayText(sentence), 2 * textLengthMax)))}</ol>`;
}

function renderKeys(id: string, results: readonly unknown[], backdrop: Backdrop): Markup {
  const keyed = results.filter(
    (result): result is { readonly key: Json; readonly verdict: Verdict } =>
      isRecord(result) && isRecord(result.verdict),
  );
  const shown = keyed.slice(0, keysMax).map(({ key, verdict }, i) => {
    const validity = typeof verdict.valid === 'boolean' ? (`${verdict.valid}` as const) : 'unknown';
    const reason = typeof verdict.reason === 'string' ? verdict.reason : '';
    return markup`<details${i === 0 ? markup` open` : null}><summary>Key ${displayJson(key)}: <span class="verdict ${classOf[validity]}">${wordOf[validity].toLowerCase()}</span></summary>${
      reason === '' ? null : markup`<p>${truncate(displayText(reason), textLengthMax)}</p>`
    }${renderDetails(`${id}-${i + 1}`, { ...verdict, results: undefined }, backdrop)}</details>`;
  });
  return markup`${shown}${omissionHint(keyed.length - shown.length, 'key')}`;
}

const isListOfScalars = (field: unknown): field is readonly Scalar[] => Array.isArray(field) && field.every(isScalar);

const plainText = (field: unknown): string =>
  orUndefined(() => displayJson(fromJson(field) as Json, 2 * elementLengthMax), 'any') ?? '…';
