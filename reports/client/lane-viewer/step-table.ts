/**
 * Draws steps in columns, with time running downwards. Only visible steps have elements, so the size of the trace hardly
 * affects the time to open it.
 */

import type { LaneBand, LaneTrace, StepRange } from '../../html/lane-trace.ts';
import { type Child, element, svg } from '../elements.ts';
import { causesOf } from './causes.ts';
import { columnsOf, extentsOf } from './columns.ts';

export const countOf = (steps: number): string => (steps === 1 ? '1 step' : `${steps.toLocaleString('en')} steps`);

/** The distance from a step to the middle of the gap between two columns, in pixels. */
const gapMiddle = 18;

interface Listener {
  select(index: number): void;
  unfold(range: StepRange): void;
}

export class StepTable {
  readonly element = element('div', { class: 'lane-table' });
  readonly #trace: LaneTrace;
  readonly #listener: Listener;
  readonly #causes: ReadonlySet<number>;
  readonly #lockWaits: readonly LaneBand[];
  readonly #titles = element('div', { class: 'lane-row lane-titles' });
  readonly #rows = element('div', { role: 'group', 'aria-label': 'Steps' });
  readonly #arrows = svg('svg', { class: 'lane-arrows', 'aria-hidden': 'true' });
  /** The buttons of the visible steps, by ascending index. */
  readonly #buttons = new Map<number, HTMLElement>();
  /** The lanes of each column. A lane that shows nothing but faults has none, so its faults span all columns. */
  #columns: readonly (readonly number[])[] = [];
  #selected = 0;

  constructor(trace: LaneTrace, listener: Listener) {
    this.#trace = trace;
    this.#listener = listener;
    this.#causes = new Set(causesOf(trace));
    this.#lockWaits = trace.steps.flatMap(({ lane, lockWait }, from) =>
      lockWait ? { lane, from, to: lockWait.to ?? from } : [],
    );
    this.element.append(this.#titles, element('div', { class: 'lane-body' }, this.#rows, this.#arrows));
    this.#rows.addEventListener('keydown', (event) => this.#onKey(event));
    new ResizeObserver(() => this.#drawArrows()).observe(this.#rows);
  }

  /** Shows the steps with these indexes, and folds the others. */
  show(visible: ReadonlySet<number>): void {
    const { steps } = this.#trace;
    const inColumns = [...visible].map((index) => steps[index]!).filter(({ kind }) => kind !== 'fault');
    const lanesToStart = new Set(inColumns.map(({ lane }) => lane));
    this.#arrangeColumns(lanesToStart);
    const rows: HTMLElement[] = [];
    this.#buttons.clear();
    let next = 0;
    for (const index of [...visible, steps.length].sort((a, b) => a - b)) {
      if (index > next) rows.push(this.#foldRow({ from: next, to: index - 1 }));
      if (index < steps.length) rows.push(this.#stepRow(index, lanesToStart.delete(steps[index]!.lane)));
      next = index + 1;
    }
    this.#rows.replaceChildren(...rows);
    this.select(this.#selected);
    this.#drawArrows();
  }

  /** The steps are one tab stop, within which the arrow keys move. */
  select(index: number): void {
    this.#buttons.get(this.#selected)?.removeAttribute('aria-current');
    this.#selected = index;
    this.#buttons.get(index)?.setAttribute('aria-current', 'step');
    this.#rows.querySelector('[tabindex="0"]')?.setAttribute('tabindex', '-1');
    (this.#buttons.get(index) ?? this.#rows.querySelector('button'))?.setAttribute('tabindex', '0');
  }

  focus(index: number): void {
    this.#buttons.get(index)?.focus();
  }

  /** Scrolls only the table, because the page must open at the failure. */
  scrollToSelection(): void {
    const step = this.#buttons.get(this.#selected)?.getBoundingClientRect();
    const table = this.element.getBoundingClientRect();
    if (step === undefined) return;
    if (step.top < table.top || step.top > table.top + table.height / 2)
      this.element.scrollTop += step.top - table.top - table.height / 5;
    if (step.right > table.right) this.element.scrollLeft += step.right - table.right + gapMiddle;
  }

  #arrangeColumns(used: ReadonlySet<number>): void {
    this.#columns = columnsOf(new Map([...extentsOf(this.#trace)].filter(([lane]) => used.has(lane))));
    this.element.style.setProperty('--columns', `${Math.max(1, this.#columns.length)}`);
    this.#titles.hidden = this.#columns.some((lanes) => lanes.length > 1);
    const titles = this.#columns.map(([lane]) => element('div', {}, this.#trace.lanes[lane!]));
    this.#titles.replaceChildren(element('span', {}), ...titles);
  }

  #columnOf(index: number): number {
    return this.#columns.findIndex((lanes) => lanes.includes(this.#trace.steps[index]!.lane));
  }

  /** Creates the empty cells of some steps. A cell shows a transaction or a lock wait that spans all of them. */
  #cells({ from, to }: StepRange): HTMLElement[] {
    const spans = (range: StepRange): boolean => range.from <= from && to <= range.to;
    const bands = this.#trace.bands.filter(spans);
    const lockWaits = this.#lockWaits.filter(spans);
    return this.#columns.map((lanes, column) => {
      const isHere = ({ lane }: LaneBand): boolean => lanes.includes(lane);
      const cell = element('div', {});
      cell.style.gridArea = `1 / ${column + 2}`;
      const band = bands.find(isHere);
      cell.classList.toggle('in-band', band !== undefined);
      cell.classList.toggle('band-start', band?.from === from);
      cell.classList.toggle('band-end', band?.to === to);
      cell.classList.toggle('in-lock-wait', lockWaits.some(isHere));
      return cell;
    });
  }

  #stepRow(index: number, startsLane: boolean): HTMLElement {
    const { lane, kind } = this.#trace.steps[index]!;
    const select = (): void => this.#listener.select(index);
    const control = element(
      'button',
      // Safari does not focus a button that is clicked.
      { type: 'button', class: `lane-step is-${kind}`, tabindex: -1, focus: select, click: select },
      ...this.#contentOf(index),
    );
    control.classList.toggle('is-cause', this.#causes.has(index));
    this.#buttons.set(index, control);
    const cells = this.#cells({ from: index, to: index });
    const column = this.#columnOf(index);
    if (column === -1) cells.push(element('div', { class: 'across' }));
    const cell = cells.at(column)!;
    if (startsLane && this.#titles.hidden)
      cell.append(element('div', { class: 'lane-title' }, this.#trace.lanes[lane]));
    cell.append(control);
    return element('div', { class: 'lane-row' }, element('span', {}, `${index + 1}`), ...cells);
  }

  #contentOf(index: number): readonly Child[] {
    const { steps, lanes } = this.#trace;
    const { lane, label, summary, response, result = response, source } = steps[index]!;
    const note = this.#causes.has(index) ? ', highlighted' : '';
    return [
      element('span', { class: 'hidden' }, `Step ${index + 1}${note}, ${lanes[lane]}: `),
      element('span', { class: 'step-text' }, label && element('b', {}, `${label} `), element('code', {}, summary)),
      result && result !== summary ? element('small', {}, `→ ${result.slice(0, 200)}`) : undefined,
      source && element('small', {}, source.split('/').at(-1)),
    ];
  }

  /** Each column has the number of its own folded steps. */
  #foldRow(range: StepRange): HTMLElement {
    const counts = new Map<number, number>();
    for (let index = range.from; index <= range.to; index++) {
      const column = this.#columnOf(index);
      counts.set(column, (counts.get(column) ?? 0) + 1);
    }
    const labels = [...counts].map(([column, count]) => {
      const label = element('span', {}, `+ ${countOf(count)}${column === -1 ? ' in other lanes' : ''}`);
      label.style.gridArea = column === -1 ? 'auto / 1 / auto / -1' : `1 / ${column + 1}`;
      return label;
    });
    const click = (): void => this.#listener.unfold(range);
    const control = element('button', { type: 'button', class: 'lane-fold', tabindex: -1, click }, ...labels);
    return element('div', { class: 'lane-row' }, element('span', {}), ...this.#cells(range), control);
  }

  #onKey(event: KeyboardEvent): void {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const controls = [...this.#rows.querySelectorAll('button')];
    const at = controls.indexOf(event.target as HTMLButtonElement);
    const next = { ArrowUp: at - 1, ArrowDown: at + 1, Home: 0, End: controls.length - 1 }[event.key];
    const side = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (next !== undefined) controls[next]?.focus();
    else if (side !== undefined) this.#focusNearestIn(this.#columnOf(this.#selected) + side);
    else return;
    event.preventDefault();
  }

  #focusNearestIn(column: number): void {
    const distanceOf = (index: number): number => Math.abs(index - this.#selected);
    const [nearest] = [...this.#buttons.keys()]
      .filter((index) => this.#columnOf(index) === column)
      .sort((a, b) => distanceOf(a) - distanceOf(b));
    if (nearest !== undefined) this.focus(nearest);
  }

  #drawArrows(): void {
    this.#arrows.replaceChildren(...this.#trace.arrows.flatMap((arrow) => this.#pathOf(arrow) ?? []));
  }

  /** Follows the first step's row and then the gap beside the second, so it covers no step. Undefined if either is folded. */
  #pathOf({ from, to }: StepRange): SVGElement | undefined {
    const [start, end] = [from, to].map((index) => this.#buttons.get(index)?.getBoundingClientRect());
    if (start === undefined || end === undefined) return undefined;
    const origin = this.#rows.getBoundingClientRect();
    const direction = start.right < end.left ? 1 : -1;
    const startX = (start.left > end.right ? start.left : start.right) - origin.left;
    const endX = (direction > 0 ? end.left : end.right) - origin.left;
    const [startY, endY] = [start, end].map(({ top, height }) => top + height / 2 - origin.top);
    // Opposite arrows share a gap, so each keeps to the side of its start.
    const line = `M${startX},${startY} H${endX - (gapMiddle + 4) * direction} V${endY} H${endX}`;
    return svg('path', { d: `${line} m${-7 * direction},-5 l${7 * direction},5 l${-7 * direction},5` });
  }
}
