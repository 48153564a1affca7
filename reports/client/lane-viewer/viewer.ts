/** The lane viewer. It decides which steps are visible, and which one is selected. */

import type { LaneStep, LaneTrace, PackedTrace, StepRange } from '../../html/lane-trace.ts';
import { button, element } from '../elements.ts';
import { numberIn, onRoute, whenShown, writeRoute } from '../router.ts';
import { inflate } from '../run.ts';
import { causesOf } from './causes.ts';
import { Overview } from './overview.ts';
import { stepDetails } from './step-details.ts';
import { countOf, StepTable } from './step-table.ts';

/** The most steps that one click or one search reveals. */
const revealedMax = 200;
/** A trace of up to this many steps can be unfolded at once. */
const unfoldedMax = 2000;
/** A shorter trace needs no overview. */
const overviewStepsMin = 30;

/** Mounts every viewer that html/lane-view.ts has put into the page. */
export async function mountLaneViewers(): Promise<void> {
  for (const host of document.querySelectorAll<HTMLElement>('.lane-viewer')) {
    const bytes = await inflate(document.getElementById(`${host.id}-data`)?.textContent ?? '');
    whenShown(host.id, () => {
      const trace = unpack(JSON.parse(new TextDecoder().decode(bytes)));
      if (trace.steps.length > 0) new LaneViewer(host, trace).mount();
    });
  }
}

function unpack({ shared, ...trace }: PackedTrace): LaneTrace {
  const steps = trace.steps.map((step) => ({
    ...step,
    text: shared[step.text],
    frames: shared[step.frames],
    facts: shared[step.facts],
    rows: step.rows && { ...step.rows, columns: shared[step.rows.columns] },
  }));
  return { ...trace, steps: steps as readonly LaneStep[] };
}

function searchTextOf({ label, summary, text, parameters, response, rows, source, frames }: LaneStep): string {
  const calls = frames?.map(({ name, location }) => [name, location]);
  return [label, summary, text, parameters, response, rows?.columns, rows?.values, source, calls].flat(2).join('\n');
}

class LaneViewer {
  readonly #host: HTMLElement;
  readonly #trace: LaneTrace;
  readonly #table: StepTable;
  readonly #overview: Overview | undefined;
  /** The steps of the cause, or otherwise the faults. */
  readonly #highlights: readonly number[];
  readonly #details = element('div', {
    class: 'step-details',
    role: 'group',
    'aria-label': 'Selected step',
    tabindex: 0,
  });
  readonly #search = element('input', { class: 'field', type: 'search', input: () => this.#refold() });
  readonly #status = element('span', { role: 'status' });
  /** The text of each step in lower case, once there has been a search. */
  #searchTexts: readonly string[] | undefined;
  #visible = new Set<number>();
  #selected = 0;

  constructor(host: HTMLElement, trace: LaneTrace) {
    const { steps } = trace;
    this.#host = host;
    this.#trace = trace;
    this.#table = new StepTable(trace, {
      select: (index) => {
        this.#select(index);
        writeRoute(host.id, { step: index + 1 }, 'replace');
      },
      unfold: (range) => this.#unfold(range),
    });
    if (steps.length >= overviewStepsMin) this.#overview = new Overview(trace, (index) => this.#goTo(index));
    const causes = causesOf(trace);
    this.#highlights = causes.length > 0 ? causes : [...steps.keys()].filter((index) => steps[index]!.kind === 'fault');
  }

  mount(): void {
    const { arrows, steps } = this.#trace;
    this.#host.replaceChildren(
      this.#tools(),
      this.#overview?.element ?? '',
      element('div', { class: 'lane-layout' }, this.#table.element, this.#details),
    );
    addEventListener('keydown', (event) => this.#onKey(event));
    this.#refold();
    this.#select(arrows[0]?.from ?? this.#highlights[0] ?? [...this.#visible][0] ?? 0);
    onRoute(this.#host.id, (params) => {
      const index = (numberIn(params, 'step') ?? 0) - 1;
      if (steps[index] !== undefined) {
        this.#reveal([index]);
        this.#select(index);
      }
      this.#table.scrollToSelection();
    });
  }

  #tools(): HTMLElement {
    const { steps, bands, arrows } = this.#trace;
    const resetTo = (indexes: readonly number[]) => (): void => {
      this.#search.value = '';
      this.#refold();
      this.#reveal(indexes);
      this.#table.scrollToSelection();
    };
    const canUnfold = steps.length <= unfoldedMax && steps.some(({ isFolded }) => isFolded);
    return element(
      'div',
      { class: 'tools' },
      element('label', {}, 'Search steps ', this.#search),
      canUnfold ? button('Unfold all', resetTo([...steps.keys()])) : undefined,
      button('Reset', resetTo([])),
      this.#status,
      arrows.length > 0 ? element('span', { class: 'lane-key arrow-key' }, 'conflict') : undefined,
      bands.length > 0 ? element('span', { class: 'lane-key in-band' }, 'transaction') : undefined,
      steps.some(({ lockWait }) => lockWait)
        ? element('span', { class: 'lane-key in-lock-wait' }, 'lock wait')
        : undefined,
    );
  }

  /** Shows the steps that match the search, or without one those that are not folded. */
  #refold(): void {
    const { steps } = this.#trace;
    const query = this.#search.value.trim().toLowerCase();
    if (query === '') {
      const unfolded = [...steps.keys()].filter((index) => !steps[index]!.isFolded);
      this.#visible = new Set([unfolded, this.#highlights].flatMap((indexes) => indexes.slice(0, revealedMax)));
      this.#status.textContent = countOf(steps.length);
    } else {
      const matches = this.#matchesOf(query);
      const limit = matches.length > revealedMax ? `; showing the first ${revealedMax}` : '';
      this.#visible = new Set(matches.slice(0, revealedMax));
      this.#status.textContent = `Found in ${matches.length} of ${countOf(steps.length)}${limit}`;
    }
    this.#table.show(this.#visible);
  }

  #matchesOf(query: string): readonly number[] {
    const { steps, lanes } = this.#trace;
    this.#searchTexts ??= steps.map((step) => `${lanes[step.lane]}\n${searchTextOf(step)}`.toLowerCase());
    return this.#searchTexts.flatMap((text, index) => (text.includes(query) ? index : []));
  }

  #reveal(indexes: readonly number[]): void {
    const { size } = this.#visible;
    for (const index of indexes) this.#visible.add(index);
    if (this.#visible.size > size) this.#table.show(this.#visible);
  }

  /** A long fold opens at both ends, because the reader may want the context of either neighbour. */
  #unfold({ from, to }: StepRange): void {
    const indexes = Array.from({ length: to - from + 1 }, (_, offset) => from + offset);
    this.#reveal([...indexes.slice(0, revealedMax / 2), ...indexes.slice(-revealedMax / 2)]);
    this.#table.focus(from);
  }

  #goTo(index: number): void {
    this.#reveal([index]);
    this.#table.focus(index);
  }

  #select(index: number): void {
    this.#selected = index;
    this.#table.select(index);
    this.#overview?.select(index);
    this.#details.replaceChildren(...stepDetails(this.#trace, index));
  }

  #onKey(event: KeyboardEvent): void {
    const { key, target, ctrlKey, metaKey, altKey } = event;
    if (ctrlKey || metaKey || altKey || this.#host.closest('[inert]') !== null) return;
    const isTyping = (target as Element).matches('input, select');
    const [firstHighlight] = this.#highlights;
    if (key === 'Enter' && target === this.#search) this.#table.focus(Math.min(...this.#visible));
    else if (key === '/' && !isTyping) this.#search.focus();
    else if (key === 'n' && !isTyping && firstHighlight !== undefined)
      this.#goTo(this.#highlights.find((index) => index > this.#selected) ?? firstHighlight);
    else return;
    event.preventDefault();
  }
}
