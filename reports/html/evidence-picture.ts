import { groupBy } from '../../checkers/group-by.ts';
import type { NodeChange } from '../../harness/results/execution.ts';
import { displayMs, displayText, displayTime, displayValue, plural } from '../../history/display.ts';
import type { FaultWindow } from '../explain/fault-windows.ts';
import { describeOutcome, describeWhen, type Lines, lastLineAt, type Span } from '../explain/spans.ts';
import type { AnnotatedOp } from './evidence-notes.ts';
import { faultColor } from './fault-color.ts';
import { type Markup, markup, type Part } from './markup.ts';

/** The history and the events in the cluster that surround the ops of a picture. */
export interface Backdrop {
  readonly lines: Lines;
  readonly faults: readonly FaultWindow[];
  readonly nodeChanges: readonly NodeChange[];
  /** Whether the page has a timeline that ops can link to. */
  readonly hasTimeline: boolean;
}

/**
 * A bar between two positions in the history. A position is an index, or a fraction for an event between two entries.
 * It is infinite if the bar has no start or no end.
 */
interface Bar {
  readonly from: number;
  readonly to: number;
  readonly style: string;
  readonly content: Part;
}

interface Lane {
  readonly name: Part;
  /** In order, and without overlap. */
  readonly bars: readonly Bar[];
}

const opsMax = 24;
/** With more faults than this, each kind is drawn as one bar. */
const separateFaultBarsMax = 4;
/** With more terms of office than this, leaders are not drawn. */
const leadersMax = 4;
/** The number of role changes before a violation that has no ops. */
const changesMax = 7;
/** A fault's detail is left out if it has more characters. */
const detailMax = 48;
const never = Number.POSITIVE_INFINITY;

/**
 * Draws ops, which must be in order of invocation. Returns null if there are none.
 *
 * @param fromNs Where the picture starts, if that is before the first op.
 */
export function renderOps(all: readonly AnnotatedOp[], backdrop: Backdrop, fromNs = never): Markup | null {
  if (all.length === 0) return null;
  const ops = all.length <= opsMax ? all : [...all.slice(0, opsMax / 2), ...all.slice(-opsMax / 2)];
  const spans = ops.map(({ span }) => span);
  const from = fromNs < spans[0]!.startNs ? lastLineAt(backdrop.lines, fromNs) : spans[0]!.index;
  const to = Math.max(...spans.map(({ index, completion = index }) => completion));
  const leaders = roleLanes(backdrop, from, to, ({ primary }) => primary);
  const lanes = [
    ...faultLanes(backdrop, from, to),
    ...(leaders.flatMap(({ bars }) => bars).length > leadersMax ? [] : leaders),
    ...opLanes(ops, backdrop),
  ];
  const omitted = all.length > ops.length ? ` ${plural(all.length - ops.length, 'op')} in the middle omitted.` : '';
  return draw(lanes, gapsBetween(spans), { from, to }, `Overlapping ops are concurrent.${omitted}`);
}

/** Draws the last role changes before a violation that was found inside `nodes`, without a client's op. */
export function renderRoles(timeNs: number, nodes: readonly string[], label: string, backdrop: Backdrop): Markup {
  const past = backdrop.nodeChanges.filter(({ time }) => time <= timeNs);
  const before = { ...backdrop, nodeChanges: past };
  const positions = positionsOf(before);
  const at = lastLineAt(backdrop.lines, timeNs) + 0.9;
  const from = positions.at(-changesMax) ?? positions[0] ?? at;
  const changed = new Set([...nodes, ...past.slice(-changesMax).map(({ node }) => node)]);
  const where = nodes.length === 0 ? '' : ` on ${displayText(nodes.join(', '))}`;
  const content = markup`<b>✗ ${displayText(label)}</b><small>${displayTime(timeNs)}${where}</small>`;
  const lanes = [
    ...faultLanes(backdrop, from, at),
    ...roleLanes(before, from, at, ({ node }) => changed.has(node)),
    { name: 'violation', bars: [{ from: at, to: at + 0.05, style: 'call wrong', content }] },
  ];
  return draw(lanes, [], { from, to: at + 0.05 }, '');
}

function opLanes(ops: readonly AnnotatedOp[], { lines, hasTimeline }: Backdrop): Lane[] {
  return [...groupBy(ops, ({ span }) => span.process)].map(([process, processOps]) => ({
    name: `process ${process}`,
    bars: processOps.flatMap(({ span, text, note, isWrong, lasting }, i): Bar[] => {
      const { index, completion = never, node, key, type } = span;
      const where = [key === undefined ? '' : `key ${displayValue(key, 40)}`, node === undefined ? '' : `on ${node}`];
      const details = [[describeOutcome(span), ...where].filter(Boolean).join(' · '), describeWhen(span, lines)];
      const barContent = markup`<code>${text}</code>${note === undefined ? null : markup`<b>✗ ${note}</b>`}<small>${details.map((part) => markup`<span>${displayText(part)}</span> `)}</small>`;
      const content = hasTimeline ? markup`<a href="#op-timeline?op=${index}">${barContent}</a>` : barContent;
      const next = processOps[i + 1]?.span.index ?? never;
      const bar = {
        from: index,
        to: Math.min(completion, next),
        style: `call ${type}${isWrong ? ' wrong' : ''}`,
        content,
      };
      return lasting === undefined ? [bar] : [bar, { from: bar.to, to: next, style: 'lasting', content: lasting }];
    }),
  }));
}

function faultLanes({ faults }: Backdrop, from: number, to: number): Lane[] {
  const active = faults.filter((fault) => fault.from <= to && (!fault.healed || fault.to >= from));
  const groups =
    active.length <= separateFaultBarsMax ? active.map((one) => [one]) : groupBy(active, ({ f }) => f).values();
  return [...groups].map((group, i) => {
    const { f, label, detail, startNs, from: start } = group[0]!;
    const { endNs, healed, to: end } = group.reduce((last, one) => (one.to > last.to ? one : last));
    const isOne = group.length === 1;
    const name = isOne
      ? `${label}${detail === '' || detail.length > detailMax ? '' : `: ${detail}`}`
      : `${group.length} × ${f}`;
    const times = `${displayTime(startNs)} ${isOne ? 'to' : 'and'} ${healed ? displayTime(endNs) : 'the end'}`;
    const when = Number.isFinite(startNs) ? markup` <small>${isOne ? 'from' : 'between'} ${times}</small>` : null;
    const style = `fault fault-${faultColor(f)}${isOne ? '' : ' several'}`;
    const content = markup`${displayText(name)}${when}`;
    return { name: i === 0 ? 'faults' : '', bars: [{ from: start, to: healed ? end + 0.01 : never, style, content }] };
  });
}

/** Places the role changes between the history's entries, in their order. */
const positionsOf = ({ lines, nodeChanges }: Backdrop): number[] =>
  nodeChanges.map(({ time }, i) => lastLineAt(lines, time) + 0.1 + (0.7 * i) / nodeChanges.length);

/** Returns a lane for each node that had a wanted role between two positions. */
function roleLanes(backdrop: Backdrop, from: number, to: number, isWanted: (change: NodeChange) => boolean): Lane[] {
  const positions = positionsOf(backdrop);
  const placed = backdrop.nodeChanges.map((change, i) => ({ ...change, at: positions[i]! }));
  return [...groupBy(placed, ({ node }) => node)].flatMap(([node, changes]) => {
    const bars = changes.flatMap((change, i): Bar[] => {
      const { at, role, term, primary } = change;
      const end = changes[i + 1]?.at ?? never;
      if (at > to || end <= from || !isWanted(change)) return [];
      const isStopped = role === 'down' || role === 'paused';
      const content = displayText(isStopped || term === 0 ? role : `${role}, term ${term}`);
      return [{ from: at, to: end, style: `role ${isStopped ? 'stopped' : primary ? 'primary' : 'other'}`, content }];
    });
    return bars.length === 0 ? [] : [{ name: displayText(node), bars }];
  });
}

/** Returns a bar for each stretch in which none of the ops is in flight. */
function gapsBetween(spans: readonly Span[]): Bar[] {
  const gaps: Bar[] = [];
  let last = spans[0]!;
  for (const span of spans.slice(1)) {
    const { completion = never, endNs = Number.NaN } = last;
    if (completion < span.index && Number.isFinite(span.startNs - endNs)) {
      gaps.push({ from: completion, to: span.index, style: 'gap', content: displayMs((span.startNs - endNs) / 1e6) });
    }
    if ((span.completion ?? never) > completion) last = span;
  }
  return gaps;
}

/** Bars that extend beyond `range` end in a margin on that side. */
function draw(lanes: readonly Lane[], gaps: readonly Bar[], range: Pick<Bar, 'from' | 'to'>, hint: string): Markup {
  const clamp = (at: number): number => (at < range.from ? -never : at > range.to ? never : at);
  const ends = lanes.flatMap(({ bars }) => bars.flatMap(({ from, to }) => [clamp(from), clamp(to)]));
  const edges = [...new Set([-never, ...ends, never])].sort((a, b) => a - b);
  const columns = edges.length - 1;
  const space = (count: number): Part => (count > 0 ? markup`<td colspan="${count}"></td>` : null);
  const row = ({ name, bars }: Lane): Markup => {
    let column = 0;
    const cells = bars.map(({ from, to, style, content }) => {
      const [first, last] = [edges.indexOf(clamp(from)), edges.indexOf(clamp(to))];
      if (last <= first) return null;
      const before = space(first - column);
      column = last;
      return markup`${before}<td colspan="${last - first}"><div class="${style}">${content}</div></td>`;
    });
    return markup`<tr>${name === '' ? markup`<td></td>` : markup`<th scope="row">${name}</th>`}${cells}${space(columns - column)}</tr>`;
  };
  return markup`<figure class="picture"><div class="scroll" tabindex="0" role="group" aria-label="Counterexample"><table><tbody>${lanes.map(row)}${
    gaps.length === 0 ? null : row({ name: '', bars: gaps })
  }<tr class="steps">${edges.map(() => markup`<td></td>`)}</tr></tbody></table></div><figcaption>Time runs from left to right and is not to scale. ${hint}</figcaption></figure>`;
}
