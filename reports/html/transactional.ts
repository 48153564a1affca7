/**
 * Renders a transactional verdict: the models that it rules out and, for each anomaly, the definition, explanation,
 * cycle graph, conflicting reads, and transactions involved. The output's size is bounded for any verdict.
 */

import { explanationOf } from '../../checkers/explained.ts';
import type { Evidence, ReadEvidence, TransactionalVerdict } from '../../checkers/transactional/evidence.ts';
import { displayCount, displayText, plural, truncate } from '../../history/display.ts';
import type { Json } from '../../history/value.ts';
import { describeAnomaly, worstFirst } from '../explain/anomaly-definitions.ts';
import { lineText, listAtMost } from '../explain/field-text.ts';
import { describeOutcome, describeWhen, type Lines, type Span, spansOf } from '../explain/spans.ts';
import { displayJson, keyText, microOpsOf } from '../explain/transaction-text.ts';
import { casesOf } from '../explain/verdict.ts';
import { canBeDrawn, drawnTransactionsMax, renderCycle } from './cycle-graph.ts';
import { type Markup, markup, type Part } from './markup.ts';
import { explanationItems, omissionHint, table, truncationHint } from './page.ts';
import { facts, panes, withCount } from './shell.ts';

/** Limits on examples per anomaly, sentences and transactions per example, and micro-ops per transaction. */
const examplesMax = 3;
const sentencesMax = 24;
const lastSentences = 4;
const transactionsMax = 40;
const microOpsMax = 16;
/** In characters. */
const sentenceMax = 500;
/** The maximum number of model names in a list. */
const namesMax = 60;

/** The maximum total size of all anomaly examples on a page. */
const anomalyBytesMax = 500_000;

/** A byte budget, which several verdicts on one page may share. */
export class ByteBudget {
  #bytes: number;

  constructor(bytes = anomalyBytesMax) {
    this.#bytes = bytes;
  }

  /** Charges `part` to the budget and returns it, or returns null if it does not fit. */
  fit(part: Markup): Markup | null {
    const bytes = Buffer.byteLength(part.text);
    if (bytes > this.#bytes) return null;
    this.#bytes -= bytes;
    return part;
  }
}

/** One example of an anomaly and its element ID. */
interface Example {
  readonly id: string;
  readonly anomaly: string;
  readonly evidence: Evidence;
}

/**
 * Renders the verdict without a heading, with a pane for each anomaly. `id` is a prefix for element IDs.
 *
 * @param headlineAnomaly The anomaly to show first. By default that is the worst one.
 */
export function renderTransactional(
  id: string,
  verdict: TransactionalVerdict,
  lines: Lines,
  budget: ByteBudget,
  headlineAnomaly?: string,
): Markup {
  const prohibited = worstFirst(verdict.anomalies)
    .filter((anomaly) => casesOf(verdict, anomaly).length > 0)
    .sort((a, b) => Number(b === headlineAnomaly) - Number(a === headlineAnomaly));
  const allowed = worstFirst(verdict.otherAnomalies).filter((anomaly) => casesOf(verdict, anomaly).length > 0);
  const examples = [...prohibited, ...allowed].map((anomaly, number) =>
    casesOf(verdict, anomaly)
      .slice(0, examplesMax)
      .map((evidence, exampleIndex): Example => ({ id: `${id}-${number + 1}-${exampleIndex + 1}`, anomaly, evidence })),
  );
  const involvedSpans = spansOf(
    lines,
    examples.flat().flatMap(({ evidence }) => linesShown(evidence)),
  );
  const spans = new Map(involvedSpans.map((span) => [span.index, span]));
  const rendered = examples.map((): (Markup | null)[] => []);
  // Spend the budget on the first example of every anomaly before the second of any.
  for (let exampleIndex = 0; exampleIndex < examplesMax; exampleIndex++) {
    for (const [number, anomalyExamples] of examples.entries()) {
      const one = anomalyExamples[exampleIndex];
      if (one !== undefined) rendered[number]!.push(budget.fit(renderExample(one, spans, lines)));
    }
  }
  const anomalies = [...prohibited, ...allowed].map((anomaly, number) => ({
    id: `${id}-anomaly-${number + 1}`,
    label: number < prohibited.length ? displayText(anomaly) : withCount(displayText(anomaly), 'allowed'),
    content: renderAnomaly(`${id}-${number + 1}`, verdict, anomaly, rendered[number]!),
  }));
  // A single pane has no link, which would say that its anomaly is allowed.
  const allAllowed = prohibited.length === 0 && allowed.length > 0;
  return markup`${renderModels(verdict)}${
    allAllowed ? markup`<p>The requested models allow the following.</p>` : null
  }${panes(`Anomalies of ${id}`, 'row', anomalies)}`;
}

const linesShown = ({ minimal, steps = [] }: Evidence): number[] => [
  ...minimal.slice(0, transactionsMax),
  ...steps.map(({ from }) => from),
];

function renderModels({ models, not, alsoNot, undecided, transactions }: TransactionalVerdict): Markup {
  const rows: [string, Part][] = [
    ['Requested models', nameList(models)],
    ['Ruled out', not.length === 0 ? 'none' : nameList(not)],
    ...(alsoNot.length === 0 ? [] : [['Stronger models also ruled out', nameList(alsoNot)] as [string, Part]]),
    ...(undecided.length === 0 ? [] : [['Undecided', nameList(undecided)] as [string, Part]]),
    ['Transactions', displayCount(transactions)],
  ];
  return facts(rows);
}

const nameList = (names: readonly string[]): string =>
  listAtMost(
    names.map((name) => truncate(displayText(name), 60)),
    namesMax,
  );

function renderAnomaly(
  id: string,
  verdict: TransactionalVerdict,
  anomaly: string,
  rendered: readonly (Markup | null)[],
): Markup {
  const [first, ...rest] = rendered;
  const more = rest.filter((one) => one !== null);
  const omitted = casesOf(verdict, anomaly).length - (first == null ? 0 : 1) - more.length;
  const meaning = describeAnomaly(anomaly);
  return markup`<article class="anomaly" aria-labelledby="${id}"><h3 id="${id}">${displayText(anomaly)}</h3>${
    meaning === undefined ? null : markup`<p class="meaning">${meaning}</p>`
  }${first ?? null}${
    more.length === 0
      ? null
      : markup`<details><summary>${plural(more.length, 'more example')}</summary>${more.map(
          (one, i) => markup`<h4>Example ${i + 2}</h4>${one}`,
        )}</details>`
  }${omissionHint(omitted, 'example')}</article>`;
}

function renderExample({ id, anomaly, evidence }: Example, spans: ReadonlyMap<number, Span>, lines: Lines): Markup {
  const graph = canBeDrawn(evidence) ? renderCycle(id, anomaly, evidence.steps!, spans, lines) : null;
  return markup`<div class="case">${renderExplanation(evidence)}${graph ?? describeCycle(evidence)}${
    evidence.reads === undefined ? null : renderReads(evidence.reads, evidence.ops)
  }${renderMinimal(evidence, spans, lines)}</div>`;
}

function renderExplanation(evidence: Evidence): Markup {
  const sentences = explanationOf(evidence).map((text) => truncate(displayText(text), sentenceMax));
  if (sentences.length <= sentencesMax) return markup`<ol class="story">${explanationItems(sentences)}</ol>`;
  const head = sentences.slice(0, sentencesMax - lastSentences).map((text) => markup`<li>${text}</li>`);
  const tail = explanationItems(sentences.slice(-lastSentences));
  const omitted = omissionHint(sentences.length - sentencesMax, 'sentence');
  return markup`<ol class="story">${head}</ol>${omitted}<ol class="story" start="${sentences.length - lastSentences + 1}">${tail}</ol>`;
}

/** Renders a note in place of a cycle that is too long to draw. */
function describeCycle({ steps, length = 0 }: Evidence): Part {
  if (steps === undefined || length <= drawnTransactionsMax) return null;
  return markup`<p class="hint">The cycle has ${displayCount(length)} transactions, which is more than the ${drawnTransactionsMax} that can be drawn.</p>`;
}

function renderMinimal(
  { minimal, ops, steps, length }: Evidence,
  spans: ReadonlyMap<number, Span>,
  lines: Lines,
): Part {
  if (minimal.length === 0) return null;
  // A long cycle omits some steps, so each transaction's name is taken from its step's explanation.
  const names = new Map(
    steps === undefined
      ? ops.map((line, i) => [line, `T${i + 1}`])
      : steps.map(({ from, because }) => [from, /^T\d+/.exec(because)?.[0] ?? '']),
  );
  const hasAllSteps = steps === undefined || steps.length === length;
  const shown = minimal.slice(0, transactionsMax).flatMap((line) => spans.get(line) ?? []);
  const hasNodes = shown.some(({ node }) => node !== undefined);
  const hasTimes = shown.every(({ startNs }) => Number.isFinite(startNs));
  const rows = shown.map((span) => [
    names.get(span.index) ?? (hasAllSteps ? 'establishes order' : ''),
    `${span.process}`,
    ...(hasNodes ? [displayText(span.node ?? '')] : []),
    markup`<span class="unbroken">${describeLines(span, lines)}</span>`,
    ...(hasTimes ? [markup`<span class="unbroken">${describeWhen(span, lines)}</span>`] : []),
    markup`<code>${transactionText(span)}</code>`,
    describeOutcome(span),
  ]);
  const title = 'Transactions involved';
  const head = [
    ...['Transaction', 'Process', ...(hasNodes ? ['Node'] : []), 'Lines', ...(hasTimes ? ['When'] : [])],
    ...['Micro-ops', 'Outcome'],
  ];
  return markup`<h4>${title}</h4>${table(title, head, rows)}${truncationHint(shown.length, minimal.length)}`;
}

const describeLines = ({ index, completion = index }: Span, lines: Lines): string =>
  [...new Set([index, completion])].map((line) => lineText(line, lines)).join(', ');

function transactionText(span: Span): string {
  const all = microOpsOf(span);
  const omitted = all.length - microOpsMax;
  const shown = all.slice(0, microOpsMax).map(({ text }) => text);
  return `${shown.join('; ')}${omitted > 0 ? `; … and ${omitted} more` : ''}`;
}

/** Limits on the reads and positions shown. `positionsBefore` is the context before the first difference. */
const readsMax = 8;
const positionsMax = 16;
const positionsBefore = 5;
const elementLengthMax = 16;

/**
 * Returns null unless there are at least two reads and all are lists. Transactions are named T1, T2, and so on by their
 * position in `ops`.
 *
 * Renders conflicting reads of a list side by side, to show where neither is a prefix of the other.
 */
function renderReads(reads: readonly ReadEvidence[], ops: readonly number[]): Part {
  const lists = reads.slice(0, readsMax).map(({ value }) => value);
  if (lists.length < 2 || !lists.every(isList)) return null;
  const longest = Math.max(...lists.map((list) => list.length));
  const differs = (position: number): boolean => {
    const elements = lists.flatMap((list) => (position < list.length ? [keyText(list[position]!)] : []));
    return new Set(elements).size > 1;
  };
  const positions = Array.from({ length: longest }, (_, position) => position);
  const first = positions.find(differs) ?? 0;
  const from = Math.max(0, Math.min(first - positionsBefore, longest - positionsMax));
  const shown = positions.slice(from, from + positionsMax);
  const rows = lists.map((list, i) => [
    `T${ops.indexOf(reads[i]!.op) + 1}`,
    ...shown.map((position) => cellOf(list[position], differs(position) && position < list.length)),
  ]);
  const omitted = longest - shown.length;
  return markup`<h4>Conflicting reads, by list position</h4>${table(
    'Conflicting reads, by list position',
    ['Read', ...shown.map((position) => displayCount(position + 1))],
    rows,
  )}<p class="hint">≠ marks the positions that differ.${
    omitted > 0 ? ` ${plural(omitted, 'more position')} omitted.` : ''
  }${reads.length > lists.length ? ` ${plural(reads.length - lists.length, 'more read')} omitted.` : ''}</p>`;
}

const isList = (json: Json): json is readonly Json[] => Array.isArray(json);

function cellOf(element: Json | undefined, differs: boolean): Part {
  if (element === undefined) return '';
  const text: Markup = markup`<code>${displayJson(element, elementLengthMax)}</code>`;
  return differs ? markup`<span class="differs">≠ ${text}</span>` : text;
}
