/**
 * Shows a trace with a column for each lane, and time running downwards. Only visible steps have elements, so the size of
 * the trace hardly affects the time to open it.
 */

import type { LaneArrow, LaneTrace } from '../../html/lane-trace.ts';
import { button, element, svg } from '../elements.ts';
import { numberIn, onRoute, whenShown, writeRoute } from '../router.ts';
import { inflate } from '../run.ts';
import { stepDetails } from './step-details.ts';

/** The most steps that one click or one search reveals. */
const revealedMax = 200;

/** Mounts every viewer that html/lane-view.ts has put into the page. */
export async function mountLaneViewers(): Promise<void> {
  for (const host of document.querySelectorAll<HTMLElement>('.lane-viewer')) {
    const bytes = await inflate(document.getElementById(`${host.id}-data`)?.textContent ?? '');
    whenShown(host.id, () => new LaneViewer(host.id, JSON.parse(new TextDecoder().decode(bytes))).mount(host));
  }
}

const countOf = (steps: number): string => (steps === 1 ? '1 step' : `${steps} steps`);

class LaneViewer {
  readonly #id: string;
  readonly #trace: LaneTrace;
  readonly #table = element('div', { class: 'lane-table' });
  readonly #rows = element('div', { role: 'group', 'aria-label': 'Steps' });
  readonly #arrows = svg('svg', { class: 'lane-arrows', 'aria-hidden': 'true' });
  readonly #details = element('div', {
    class: 'step-details',
    role: 'group',
    'aria-label': 'Selected step',
    tabindex: 0,
  });
  readonly #search = element('input', { class: 'field', type: 'search', input: () => this.#refold() });
  readonly #status = element('span', { role: 'status' });
  /** The buttons of the visible steps, by index. */
  readonly #buttons = new Map<number, HTMLElement>();
  #visible = new Set<number>();
  #selected: number;

  constructor(id: string, trace: LaneTrace) {
    this.#id = id;
    this.#trace = trace;
    const firstFault = trace.steps.findIndex(({ kind }) => kind === 'fault');
    this.#selected = trace.arrows[0]?.from ?? Math.max(0, firstFault);
  }

  mount(host: HTMLElement): void {
    const { lanes, arrows, bands, steps } = this.#trace;
    if (steps.length === 0) return;
    const reset = button('Reset', () => {
      this.#search.value = '';
      this.#refold();
    });
    const legend = bands.length === 0 ? undefined : element('span', { class: 'band-legend' }, 'transaction');
    const titles = element(
      'div',
      { class: 'lane-row lane-titles' },
      element('span', {}),
      ...lanes.map((title) => element('div', {}, title)),
    );
    const body = element('div', { class: 'lane-body' }, this.#rows, this.#arrows);
    this.#table.append(titles, body);
    host.replaceChildren(
      ...arrows.map(({ text }) => element('p', { class: 'arrow-legend' }, text)),
      element(
        'div',
        { class: 'tools' },
        element('label', {}, 'Search steps ', this.#search),
        reset,
        this.#status,
        legend,
      ),
      element('div', { class: 'lane-layout' }, this.#table, this.#details),
    );
    this.#rows.addEventListener('keydown', (event) => this.#onKey(event));
    this.#refold();
    this.#select(this.#selected);
    new ResizeObserver(() => this.#drawArrows()).observe(this.#rows);
    onRoute(this.#id, (params) => {
      const index = (numberIn(params, 'step') ?? 0) - 1;
      if (steps[index] === undefined) return;
      this.#reveal(index, index);
      this.#select(index);
    });
  }

  /** Shows the steps that match the search, or without one those that are not folded. */
  #refold(): void {
    const { steps } = this.#trace;
    const query = this.#search.value.trim().toLowerCase();
    const matches = steps.flatMap(({ isFolded, label, text, response, source }, index) => {
      const isMatch =
        query === '' ? !isFolded : [label, text, response, source].some((part) => part?.toLowerCase().includes(query));
      return isMatch ? [index] : [];
    });
    this.#visible = new Set(matches.slice(0, revealedMax));
    const limit = matches.length > revealedMax ? `; showing the first ${revealedMax}` : '';
    this.#status.textContent =
      query === '' ? countOf(steps.length) : `Found in ${matches.length} of ${countOf(steps.length)}${limit}`;
    this.#render();
  }

  #reveal(from: number, to: number): void {
    for (let index = from; index <= Math.min(to, from + revealedMax - 1); index++) this.#visible.add(index);
    this.#render();
  }

  #render(): void {
    const { length } = this.#trace.steps;
    const rows: HTMLElement[] = [];
    this.#buttons.clear();
    let next = 0;
    for (const index of [...this.#visible, length].sort((a, b) => a - b)) {
      if (index > next) rows.push(this.#foldRow(next, index - 1));
      if (index < length) rows.push(this.#stepRow(index));
      next = index + 1;
    }
    this.#rows.replaceChildren(...rows);
    this.#sizeLanes();
    this.#markSelection();
    this.#drawArrows();
  }

  /** A lane whose steps are all folded leaves its room to the others. */
  #sizeLanes(): void {
    const { steps, lanes } = this.#trace;
    const used = new Set([...this.#visible].map((index) => steps[index]!.lane));
    const widths = lanes.map((_, lane) => (used.has(lane) ? 'minmax(0, 1fr)' : '110px'));
    this.#table.style.setProperty('--lane-widths', widths.join(' '));
  }

  /** Creates the row of some steps. A lane has a band there if one transaction spans all of them. */
  #row(from: number, to: number, label: string, contentOf: (lane: number) => HTMLElement | undefined): HTMLElement {
    const bands = this.#trace.bands.filter((band) => band.from <= from && to <= band.to);
    const cells = this.#trace.lanes.map((_, lane) => {
      const cell = element('div', {}, contentOf(lane));
      const band = bands.find((each) => each.lane === lane);
      cell.classList.toggle('in-band', band !== undefined);
      cell.classList.toggle('band-start', band?.from === from);
      cell.classList.toggle('band-end', band?.to === to);
      return cell;
    });
    return element('div', { class: 'lane-row' }, element('span', {}, label), ...cells);
  }

  #stepRow(index: number): HTMLElement {
    const { steps, lanes, arrows } = this.#trace;
    const { lane, kind, label, summary, response, source } = steps[index]!;
    const select = (): void => {
      this.#select(index);
      writeRoute(this.#id, { step: index + 1 }, 'replace');
    };
    const control = element(
      'button',
      // Safari does not focus a button that is clicked.
      { type: 'button', class: `lane-step is-${kind}`, tabindex: -1, focus: select, click: select },
      element('span', { class: 'hidden' }, `${lanes[lane]}: `),
      label && element('b', {}, `${label} `),
      element('code', {}, summary),
      response && response !== summary ? element('small', {}, `→ ${response}`) : undefined,
      source && element('small', {}, source.split('/').at(-1)),
    );
    control.classList.toggle(
      'has-arrow',
      arrows.some(({ from, to }) => index === from || index === to),
    );
    this.#buttons.set(index, control);
    return this.#row(index, index, `${index + 1}`, (each) => (each === lane ? control : undefined));
  }

  #foldRow(from: number, to: number): HTMLElement {
    const open = (): void => {
      this.#reveal(from, to);
      this.#buttons.get(from)?.focus();
    };
    const folded = this.#trace.steps.slice(from, to + 1);
    return this.#row(from, to, '', (lane) => {
      const count = folded.filter((step) => step.lane === lane).length;
      return count === 0 ? undefined : button(`+ ${countOf(count)}`, open, { class: 'lane-fold', tabindex: -1 });
    });
  }

  #select(index: number): void {
    this.#selected = index;
    this.#markSelection();
    this.#details.replaceChildren(...stepDetails(this.#trace, index));
  }

  /** The steps are one tab stop, within which the arrow keys move. */
  #markSelection(): void {
    for (const [index, control] of this.#buttons) control.ariaCurrent = index === this.#selected ? 'step' : null;
    this.#rows.querySelector('[tabindex="0"]')?.setAttribute('tabindex', '-1');
    (this.#buttons.get(this.#selected) ?? this.#rows.querySelector('button'))?.setAttribute('tabindex', '0');
  }

  #onKey(event: KeyboardEvent): void {
    const controls = [...this.#rows.querySelectorAll('button')];
    const at = controls.indexOf(event.target as HTMLButtonElement);
    const next = { ArrowUp: at - 1, ArrowDown: at + 1, Home: 0, End: controls.length - 1 }[event.key];
    if (next === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    controls[next]?.focus();
  }

  #drawArrows(): void {
    this.#arrows.replaceChildren(...this.#trace.arrows.flatMap((arrow) => this.#pathOf(arrow) ?? []));
  }

  /** Draws through the gap between two lanes. Returns undefined if either step is hidden. */
  #pathOf({ from, to }: LaneArrow): SVGElement | undefined {
    const [start, end] = [from, to].map((index) => this.#buttons.get(index)?.getBoundingClientRect());
    if (start === undefined || end === undefined) return undefined;
    const origin = this.#rows.getBoundingClientRect();
    const direction = start.left < end.left ? 1 : -1;
    const startX = (direction > 0 ? start.right : start.left) - origin.left;
    const endX = (direction > 0 ? end.left : end.right) - origin.left;
    const [startY, endY] = [start, end].map(({ top, height }) => top + height / 2 - origin.top);
    const curve = `M${startX},${startY} C${endX},${startY} ${startX},${endY} ${endX - 8 * direction},${endY} H${endX}`;
    return svg('path', { d: `${curve} m${-7 * direction},-5 l${7 * direction},5 l${-7 * direction},5` });
  }
}
