/** Renders a transaction dependency cycle as an inline, static SVG. */

import type { Evidence, StepEvidence, StepKind } from '../../checkers/transactional/evidence.ts';
import { truncate } from '../../history/display.ts';
import { lineText } from '../explain/field-text.ts';
import type { Lines, Span } from '../explain/spans.ts';
import { displayJson, keyText, microOpsOf } from '../explain/transaction-text.ts';
import { type Markup, markup, type Part } from './markup.ts';
import { round, scrollable } from './page.ts';
import { type Arrow, type Box, layOutRing, type Size } from './ring-layout.ts';

/** Larger cycles are not drawn, because their list of steps is easier to read. */
export const drawnTransactionsMax = 60;

/** Limits on the micro-ops shown per transaction and on the length of labels. */
const microOpsMax = 4;
const microOpsMaxOfMany = 2;
const manyTransactions = 12;
const lineLengthMax = 34;
const labelLengthMax = 22;

const letterWidth = 7.3;
const lineHeight = 17;
const padding = 10;
const labelHeight = 20;
const arrowLength = 9;

/** The kinds of edge, in legend order. */
const kinds: Readonly<Record<StepKind, { readonly name: string; readonly meaning: string }>> = {
  ww: { name: 'ww', meaning: "the second transaction overwrote the first one's write" },
  wr: { name: 'wr', meaning: "the second transaction read the first one's write" },
  rw: { name: 'rw', meaning: "the first transaction did not see the second one's write" },
  process: { name: 'process', meaning: 'the same process ran the first transaction before the second' },
  realtime: { name: 'real time', meaning: 'the first transaction completed before the second began' },
};

const orderNames = { process: 'process', realtime: 'real time' } as const;

/** Whether the evidence contains a complete cycle that is small enough to draw. */
export const canBeDrawn = ({ steps, length }: Evidence): boolean =>
  steps !== undefined && steps.length > 1 && steps.length === length && length <= drawnTransactionsMax;

interface Node extends Size {
  readonly lines: readonly string[];
}

/**
 * Renders the graph and its legend. The cycle must satisfy `canBeDrawn`.
 *
 * @param id A prefix for element IDs.
 * @param spans The cycle's transactions, by invocation index.
 */
export function renderCycle(
  id: string,
  anomaly: string,
  steps: readonly StepEvidence[],
  spans: ReadonlyMap<number, Span>,
  lines: Lines,
): Markup {
  const nodes = steps.map((step, position) =>
    nodeOf(position, step, steps.at(position - 1)!, spans, lines, steps.length),
  );
  const graph = draw(id, anomaly, steps, nodes);
  return markup`${scrollable(`${anomaly} cycle`, graph)}${legend(steps)}`;
}

function nodeOf(
  position: number,
  next: StepEvidence,
  last: StepEvidence,
  spans: ReadonlyMap<number, Span>,
  lines: Lines,
  transactions: number,
): Node {
  const span = spans.get(next.from);
  const title = `T${position + 1}`;
  if (span === undefined) return nodeWithSize([title]);
  const keys = new Set([next, last].flatMap(({ key }) => (key === undefined ? [] : [keyText(key)])));
  const all = microOpsOf(span);
  const shownMax = transactions > manyTransactions ? microOpsMaxOfMany : microOpsMax;
  const isRelevant = all.map(({ key }) => key !== undefined && keys.has(key));
  const relevant = all.filter((_, i) => isRelevant[i]).length;
  let others = Math.max(0, shownMax - relevant);
  let slotsLeft = shownMax;
  const shown = all.filter((_, i) => (isRelevant[i] ? slotsLeft-- > 0 : others-- > 0));
  const left = all.length - shown.length;
  return nodeWithSize([
    `${title}  process ${span.process}, line ${lineText(span.index, lines)}`,
    ...shown.map(({ text }) => truncate(text, lineLengthMax)),
    ...(left > 0 ? [`… and ${left} more`] : []),
  ]);
}

const nodeWithSize = (lines: readonly string[]): Node => ({
  lines,
  width: Math.max(...lines.map((line) => line.length)) * letterWidth + 2 * padding,
  height: lines.length * lineHeight + padding,
});

function labelOf({ kind, key, restsOn }: StepEvidence): string {
  const keyLabel = key === undefined ? '' : ` ${truncate(displayJson(key), labelLengthMax)}`;
  const orderLabel = restsOn === undefined ? '' : ` (${orderNames[restsOn]})`;
  return `${kinds[kind].name}${keyLabel}${orderLabel}`;
}

const labelWidthOf = (step: StepEvidence): number => labelOf(step).length * letterWidth + 10;

function draw(id: string, anomaly: string, steps: readonly StepEvidence[], nodes: readonly Node[]): Markup {
  const layout = layOutRing(nodes, Math.max(...steps.map(labelWidthOf)));
  const [width, height] = [Math.ceil(layout.width) + 2, Math.ceil(layout.height) + 2];
  const relevant = steps.map((step, i) => `T${i + 1} to T${((i + 1) % steps.length) + 1}: ${labelOf(step)}`).join('; ');
  return markup`<svg class="figure graph" width="${width}" height="${height}" viewBox="-1 -1 ${width} ${height}" role="img" aria-labelledby="${id}-title ${id}-description"><title id="${id}-title">${anomaly} cycle: ${steps.length} transactions</title><desc id="${id}-description">${relevant}.</desc>${layout.arrows.map((arrow, i) => drawEdge(steps[i]!, arrow))}${layout.boxes.map((box, i) => drawNode(nodes[i]!, box))}</svg>`;
}

function drawNode({ lines }: Node, { x: left, y: top, width, height }: Box): Markup {
  const [heading = '', ...rest] = lines;
  const [name = '', ...where] = heading.split('  ');
  const text = (y: number, part: Part): Markup =>
    markup`<text x="${round(left + padding)}" y="${round(y)}" xml:space="preserve">${part}</text>`;
  const first = top + lineHeight;
  return markup`<g class="node"><rect class="box" x="${round(left)}" y="${round(top)}" width="${round(width)}" height="${round(height)}" rx="6"/>${text(
    first,
    markup`<tspan class="name">${name}</tspan><tspan class="where">${where.map((part) => `  ${part}`)}</tspan>`,
  )}${rest.map((line, i) => text(first + (i + 1) * lineHeight, line))}</g>`;
}

function drawEdge(step: StepEvidence, { x, fromY, toY }: Arrow): Markup {
  const at = (distanceBack: number, sideOffset: number): string =>
    `${round(x + sideOffset)} ${round(toY - Math.sign(toY - fromY) * distanceBack)}`;
  // End the line inside the arrowhead so that it does not blunt the tip.
  const path = `M${round(x)} ${round(fromY)}L${at(arrowLength - 2, 0)}`;
  const label = { x, y: (fromY + toY) / 2 };
  const text = labelOf(step);
  const width = labelWidthOf(step);
  const { name } = kinds[step.kind];
  return markup`<g class="edge ${step.kind}"><path d="${path}"/><polygon points="${at(0, 0)} ${at(arrowLength, arrowLength / 2.2)} ${at(arrowLength, -arrowLength / 2.2)}"/><rect class="ground" x="${round(label.x - width / 2)}" y="${round(label.y - labelHeight / 2)}" width="${round(width)}" height="${labelHeight}" rx="4"/><text x="${round(label.x - width / 2 + 5)}" y="${round(label.y + 4)}" xml:space="preserve"><tspan class="name">${name}</tspan>${text.slice(name.length)}</text></g>`;
}

function legend(steps: readonly StepEvidence[]): Markup {
  const shown = (Object.keys(kinds) as StepKind[]).filter((kind) => steps.some((step) => step.kind === kind));
  const orders = (['process', 'realtime'] as const).filter((order) => steps.some(({ restsOn }) => restsOn === order));
  return markup`<ul class="edges">${shown.map(
    (kind) =>
      markup`<li><svg class="graph" width="34" height="10" viewBox="0 0 34 10" aria-hidden="true"><g class="edge ${kind}"><path d="M0 5H27"/><polygon points="34 5 25 1 25 9"/></g></svg><b>${kinds[kind].name}</b> ${kinds[kind].meaning}</li>`,
  )}${orders.map(
    (order) =>
      markup`<li><b>(${orderNames[order]})</b> this edge holds only if ${order === 'process' ? 'process' : 'real-time'} order is required</li>`,
  )}</ul>`;
}
