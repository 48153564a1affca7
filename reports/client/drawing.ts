/**
 * Draws the ops around a violation, or the linearization of a valid history. Ops are bars in one lane per process, and
 * each candidate order is a path through the bars.
 */
import type { Drawing, DrawnOp, DrawnOrder } from '../html/drawing-data.ts';
import { button, element, svg } from './elements.ts';
import { hideTip, showTip } from './tip.ts';

const laneHeight = 40;
const barHeight = 24;
const axisHeight = 22;
const faultsHeight = 22;
const letterWidth = 7.3;
const reasonWidth = 240;

/** Draws a number in a pill that is wide enough for its digits. */
function drawStepNumber(number: string, x: number, y: number): SVGElement[] {
  const width = Math.max(pointHeight, 6 + digitWidth * number.length);
  return [
    svg('rect', {
      class: 'numbered',
      x: x - width / 2,
      y: y - pointHeight / 2,
      width,
      height: pointHeight,
      rx: pointHeight / 2,
    }),
    svg('text', { x, y: y + 4 }, number),
  ];
}

const pointHeight = 15;
const digitWidth = 6.7;

interface SlidingText {
  readonly text: SVGElement;
  readonly from: number;
  readonly to: number;
}

const margin = 6;

/**
 * Moves a label as close to `left` as its bounds allow and returns its x. Hides it and returns undefined if it has
 * scrolled out.
 */
function slideTo(left: number, { text, from, to }: SlidingText): number | undefined {
  const x = Math.min(to, Math.max(from, left));
  const hasRoom = to >= left - margin;
  text.setAttribute('x', String(x));
  text.setAttribute('visibility', hasRoom ? 'visible' : 'hidden');
  return hasRoom ? x : undefined;
}

function mountDrawing(host: HTMLElement, drawing: Drawing): void {
  const orderLabel = element('span', { class: 'chosen' });
  const path = svg('g', { class: 'order' });
  /** Labels that must not overlap the lane names while scrolling, with their allowed ranges. */
  const slidingTexts: SlidingText[] = [];
  /** The labels of fault bands. Bands may overlap, so their labels are placed side by side. */
  const bandLabels: (SlidingText & { readonly width: number })[] = [];
  /** Maps an op's index to its step in the current order. */
  let stepOf = new Map<number, number>();
  let orderIndex = 0;
  let focused = -1;
  const frame = host.querySelector<HTMLElement>('.frame') as HTMLElement;
  const status = host.querySelector<HTMLElement>('.said') as HTMLElement;
  const top = drawing.faults.length > 0 ? faultsHeight : 0;
  const bottom = top + drawing.lanes.length * laneHeight + 6;
  const impossibleOp = drawing.ops.findIndex(({ impossible }) => impossible);
  const namesWidth = 24 + letterWidth * Math.max(...drawing.lanes.map((name) => name.length));
  const groups = drawing.ops.map((op, opIndex) => drawOp(op, opIndex));
  frame.replaceChildren(drawNames(), drawAll());
  host.querySelector('.tools')?.replaceChildren(...createTools());
  frame.addEventListener('keydown', (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (onKey(event.key)) event.preventDefault();
  });
  frame.addEventListener('scroll', () => slide(), { passive: true });
  showOrder(0);
  showViolation();

  function currentOrder(): DrawnOrder | undefined {
    return drawing.orders[orderIndex];
  }

  function createTools(): Element[] {
    const { orders } = drawing;
    const tools: Element[] = [];
    if (impossibleOp >= 0) tools.push(button('Go to violation', () => showViolation()));
    if (orders.some(({ steps }) => steps.length > 0)) {
      tools.push(
        button('Previous step', () => step(-1)),
        button('Next step', () => step(1)),
      );
    }
    if (orders.length > 1) {
      tools.push(
        button('Previous order', () => showOrder((orderIndex + orders.length - 1) % orders.length)),
        button('Next order', () => showOrder((orderIndex + 1) % orders.length)),
      );
    }
    return [...tools, orderLabel];
  }

  function yOf(op: DrawnOp): number {
    return top + op.lane * laneHeight + 8;
  }

  function drawNames(): SVGElement {
    const height = bottom + axisHeight;
    return svg(
      'svg',
      { class: 'figure names', width: namesWidth, height, 'aria-hidden': 'true' },
      ...drawing.lanes.map((name, lane) =>
        svg('text', { class: 'lane', x: 12, y: top + lane * laneHeight + 24 }, name),
      ),
    );
  }

  function drawAll(): SVGElement {
    const { width, times, faults, window, gaps, lanes } = drawing;
    const right = width + (impossibleOp >= 0 ? reasonWidth : 24);
    return svg(
      'svg',
      { class: 'figure', width: right, height: bottom + axisHeight, 'aria-hidden': 'true' },
      ...faults.flatMap(({ color, label, from, to }) => [
        svg('rect', { class: `band fault-${color}`, x: from, y: 0, width: Math.max(2, to - from), height: bottom }),
        ...labelOf(label, from, to),
      ]),
      ...times.flatMap(({ x, text }) => [
        svg('line', { class: 'tick', x1: x, x2: x, y1: top, y2: bottom }),
        addSlidingText(svg('text', { class: 'time', x, y: bottom + 15 }, text), x, x),
      ]),
      ...lanes.map((_, lane) => {
        const y = top + (lane + 1) * laneHeight + 2;
        return svg('line', { class: 'rule', x1: 0, x2: right, y1: y, y2: y });
      }),
      ...gaps.map((x) => svg('line', { class: 'gap', x1: x - 8, x2: x - 8, y1: top, y2: bottom })),
      ...(window === null
        ? []
        : [
            svg('rect', {
              class: 'window',
              x: window.from - 4,
              y: top + 1,
              width: window.to - window.from + 8,
              height: bottom - top - 2,
              rx: 5,
            }),
          ]),
      ...groups,
      path,
    );
  }

  /** Creates a band's label, which stays visible as long as the band is. */
  function labelOf(label: string, from: number, to: number): SVGElement[] {
    const width = label.length * letterWidth + 12;
    if (from + width >= to) return [];
    const text = svg('text', { class: 'fault', x: from + 6, y: 15 }, label);
    bandLabels.push({ text, from: from + 6, to: to - width, width });
    return [text];
  }

  function addSlidingText(text: SVGElement, from: number, to: number): SVGElement {
    slidingTexts.push({ text, from, to });
    return text;
  }

  /** Repositions the labels after scrolling and hides those that no longer fit. */
  function slide(): void {
    const left = frame.scrollLeft + margin;
    for (const text of slidingTexts) slideTo(left, text);
    let nextLabelX = left;
    for (const name of bandLabels) {
      const x = slideTo(nextLabelX, name);
      if (x !== undefined) nextLabelX = x + name.width;
    }
  }

  function drawOp(op: DrawnOp, opIndex: number): SVGElement {
    const { x, width, next, type, label, impossible, isConflicting, line } = op;
    const y = yOf(op);
    const middle = y + barHeight / 2;
    const classNames = ['op', type, ...(impossible ? ['impossible'] : []), ...(isConflicting ? ['told'] : [])];
    const group = svg(
      'g',
      { class: classNames.join(' '), 'data-op': line },
      ...(type === 'info' && next > x + width
        ? [svg('line', { class: 'later', x1: x + width, x2: next - 6, y1: middle, y2: middle })]
        : []),
      svg('rect', { x, y, width, height: barHeight, rx: 4 }),
      svg('text', { x: x + 7, y: y + 16 }, label),
      ...(impossible ? [svg('text', { class: 'cross', x: x + width + 5, y: y + 17 }, '✗ impossible')] : []),
    );
    group.addEventListener('pointermove', (event) =>
      showTip(describe(opIndex), (event as PointerEvent).clientX, (event as PointerEvent).clientY),
    );
    group.addEventListener('pointerleave', hideTip);
    return group;
  }

  /** Returns an op's tooltip, including its position in the current order. */
  function describe(opIndex: number): string {
    const { details, impossible } = drawing.ops[opIndex] as DrawnOp;
    const order = currentOrder();
    if (order === undefined || order.steps.length === 0) return details;
    const step = stepOf.get(opIndex);
    if (step === undefined) {
      if (impossible && order.end) return `${details}\nIn this order: ${order.end}.`;
      return `${details}\nNot part of this order${order.skipped > 0 ? ', or earlier than the steps shown' : ''}.`;
    }
    const before = step === 0 ? order.start : order.steps[step - 1]?.[2];
    const after = order.steps[step]?.[2];
    const states =
      after === ''
        ? ''
        : before === after
          ? `: the state stays ${before}`
          : `: the state changes from ${before} to ${after}`;
    return `${details}\nStep ${order.skipped + step + 1} of this order${states}.`;
  }

  function showOrder(number: number): void {
    orderIndex = number;
    const order = currentOrder();
    if (order === undefined) return;
    stepOf = new Map(order.steps.map(([op], step) => [op, step]));
    const { ops, orders } = drawing;
    const points = order.steps.map(([op, x]) => ({ x, y: yOf(ops[op] as DrawnOp) + barHeight + 3 }));
    const last = points.at(-1);
    const deadEnd = order.end === null ? undefined : ops[impossibleOp];
    const total = order.skipped + order.steps.length;
    path.replaceChildren(
      svg('polyline', { class: 'path', points: points.map(({ x, y }) => `${x},${y}`).join(' ') }),
      ...(last === undefined || deadEnd === undefined
        ? []
        : [
            svg('line', {
              class: 'dead',
              x1: last.x,
              y1: last.y,
              x2: Math.min(deadEnd.x + deadEnd.width - 8, Math.max(deadEnd.x + 8, last.x)),
              y2: yOf(deadEnd) + (last.y > yOf(deadEnd) + barHeight ? barHeight : 0),
            }),
          ]),
      ...points.map(({ x, y }, step) =>
        svg('g', { class: 'point' }, ...drawStepNumber(String(order.skipped + step + 1), x, y)),
      ),
    );
    const orderText = orders.length > 1 ? `Order ${number + 1} of ${orders.length}: ` : '';
    const size = total === 1 ? '1 op' : `${total} ops`;
    orderLabel.textContent = total === 0 ? '' : `${orderText}${size}${order.end === null ? '' : ', then a dead end'}`;
    status.textContent = order.end === null || order.end === '' ? '' : `Dead end: ${order.end}.`;
  }

  function showViolation(): void {
    if (impossibleOp >= 0) focus(impossibleOp, false);
  }

  function step(by: number): void {
    const steps = currentOrder()?.steps ?? [];
    const current = stepOf.get(focused);
    const from = current ?? (by > 0 ? -1 : steps.length);
    const op = steps[Math.min(steps.length - 1, Math.max(0, from + by))]?.[0];
    if (op !== undefined) focus(op, true);
  }

  function onKey(key: string): boolean {
    const { ops } = drawing;
    const current = ops[focused];
    const inLane = (lane: number): number[] => ops.flatMap((op, opIndex) => (op.lane === lane ? [opIndex] : []));
    if (key === 'ArrowLeft' || key === 'ArrowRight') {
      const lane = inLane(current?.lane ?? 0);
      const at = lane.indexOf(focused) + (key === 'ArrowRight' ? 1 : -1);
      focus(lane[Math.min(lane.length - 1, Math.max(0, at))] ?? -1, true);
      return true;
    }
    if (key !== 'ArrowUp' && key !== 'ArrowDown') return false;
    const lanes = drawing.lanes.length;
    const lane = inLane(((current?.lane ?? 0) + (key === 'ArrowDown' ? 1 : lanes - 1)) % lanes);
    const distance = (opIndex: number): number => Math.abs((ops[opIndex] as DrawnOp).x - (current?.x ?? 0));
    focus(lane.sort((a, b) => distance(a) - distance(b))[0] ?? -1, true);
    return true;
  }

  /** Scrolls an op into view. If `aloud`, also writes its description to the live region. */
  function focus(opIndex: number, announce: boolean): void {
    const op = drawing.ops[opIndex];
    if (op === undefined) return;
    groups[focused]?.classList.remove('focused');
    groups[opIndex]?.classList.add('focused');
    focused = opIndex;
    const visibleWidth = frame.clientWidth - namesWidth;
    const end = op.x + op.width;
    if (end < frame.scrollLeft + 40 || end > frame.scrollLeft + visibleWidth - 40 || !announce) {
      frame.scrollLeft = Math.max(0, end - visibleWidth * 0.6);
    }
    if (announce) status.textContent = describe(opIndex).replaceAll('\n', ' · ');
  }
}

/** Renders the first drawing immediately, and the others as they approach the viewport. */
export function mountDrawings(drawings: readonly Drawing[]): void {
  const byHost = new Map<Element, Drawing>();
  const observer = new IntersectionObserver(
    (entries) => {
      for (const { target, isIntersecting } of entries) {
        const drawing = byHost.get(target);
        if (!isIntersecting || drawing === undefined) continue;
        observer.unobserve(target);
        mountDrawing(target as HTMLElement, drawing);
      }
    },
    { rootMargin: '600px' },
  );
  drawings.forEach((drawing, number) => {
    const host = document.getElementById(drawing.id);
    if (host === null) return;
    byHost.set(host, drawing);
    if (number === 0) mountDrawing(host, drawing);
    else observer.observe(host);
  });
}
