/**
 * The message diagram: a column for each node and a row for each message, in the order of sending. Rows follow the order
 * of events instead of time, and each has its own label, so neither latency nor the number of nodes crowds them.
 */
import type { RecordedMessages } from '../../harness/message-log.ts';
import { button, element, svg } from './elements.ts';
import { messageDetails } from './message-lane.ts';
import { arrivalOf, messageOfProblem } from './message-order.ts';
import { numberIn, onRoute, writeRoute } from './router.ts';
import { opLabel, type Run } from './run.ts';
import { CausalSelection } from './selection.ts';

const id = 'message-diagram';
const rowPx = 22;
const headPx = 30;
const letterPx = 7.3;
const columnPx = { least: 39, most: 150 };
/** The number of rows that are drawn above and below the visible ones. */
const overscanRows = 4;
/** An arrow is drawn only if its message was sent at most this many rows above the visible ones. */
const arrowRowsMax = 600;

class Sequence {
  readonly #host: HTMLElement;
  readonly #status: HTMLElement;
  readonly #run: Run;
  readonly #messages: RecordedMessages;
  readonly #selection: CausalSelection;
  /** The invocation indexes of the evidence. */
  readonly #evidence: ReadonlySet<number>;
  readonly #head = svg('svg', { class: 'figure heads', height: headPx, 'aria-hidden': 'true' });
  readonly #body = svg('svg', { class: 'figure', 'aria-hidden': 'true' });
  readonly nodeChoice = element('select', { class: 'field' });
  /** The rows of the log that pass the filter, and the places that they connect. */
  #rows: number[] = [];
  #places: number[] = [];
  /** The place whose messages are shown, or -1 for all. */
  #filter = -1;
  #selected = -1;

  constructor(host: HTMLElement, status: HTMLElement, run: Run, messages: RecordedMessages) {
    this.#host = host;
    this.#status = status;
    this.#run = run;
    this.#messages = messages;
    this.#selection = new CausalSelection(run.head);
    this.#evidence = new Set(run.head.problems[0]?.ops);
    this.nodeChoice.append(new Option('all', ''), ...messages.places.map((place) => new Option(place)));
    this.nodeChoice.addEventListener('change', () => this.go(this.#selected, this.nodeChoice.value));
    host.append(this.#head, this.#body);
    host.addEventListener('scroll', () => this.#draw(), { passive: true });
    new ResizeObserver(() => this.#draw()).observe(host);
    this.#body.addEventListener('click', ({ clientY }) => {
      const row = this.#rows[Math.floor((clientY - this.#body.getBoundingClientRect().top) / rowPx)];
      if (row !== undefined) this.go(row);
    });
    host.addEventListener('keydown', (event) => {
      const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
      if (event.key === 'Escape') this.go(-1);
      if (step === undefined) return;
      event.preventDefault();
      const place = this.#selected < 0 ? Math.ceil(host.scrollTop / rowPx) : this.#rows.indexOf(this.#selected) + step;
      this.go(this.#rows[place] ?? this.#selected, undefined, 'replace');
    });
  }

  /** Shows a message, and writes it to the address. */
  go(row: number, node = this.nodeChoice.value, step: 'push' | 'replace' = 'push'): void {
    this.show(row, node);
    writeRoute(id, { message: this.#selected, node: this.nodeChoice.value }, step);
  }

  /** Selects the message in `row`, or none if it is -1, among the messages that `node` sent or received. */
  show(row: number, node: string): void {
    const { places, from, to } = this.#messages;
    const filter = places.indexOf(node);
    const isRefiltered = this.#rows.length === 0 || this.#filter !== filter;
    this.#filter = filter;
    this.nodeChoice.value = filter < 0 ? '' : node;
    this.#rows = [...from.keys()].filter((at) => filter < 0 || from[at] === filter || to[at] === filter);
    const used = new Set(this.#rows.flatMap((at) => [from[at], to[at]]));
    this.#places = [...places.keys()].filter((place) => used.has(place));
    this.#selected = from[row] === undefined ? -1 : row;
    if (this.#selected < 0) this.#selection.clear();
    else this.#selection.selectMessage(row);
    const details = this.#selected < 0 ? '' : messageDetails(this.#messages, row).replaceAll('\n', ' · ');
    this.#status.textContent = details && `${details}. ${this.#selection.summary()}.`;
    this.#body.setAttribute('height', String(this.#rows.length * rowPx + rowPx));
    const { scrollTop, clientHeight } = this.#host;
    const y = this.#rows.findLastIndex((at) => at <= row) * rowPx;
    const isVisible = y >= scrollTop && y + rowPx + headPx <= scrollTop + clientHeight;
    // The causes of a message precede it, so it goes near the bottom.
    if (this.#selected >= 0 && (isRefiltered || !isVisible)) this.#host.scrollTop = y - 0.75 * clientHeight;
    this.#draw();
  }

  #label(row: number): string {
    const { types, type, op, to } = this.#messages;
    const opRow = this.#run.rowOf(op[row] as number);
    if (opRow < 0) return types[type[row] as number] ?? '';
    const label = opLabel(this.#run, opRow);
    const outcome = this.#run.head.opTypes[this.#run.columns.type[opRow] as number];
    // Place 0 represents the clients. An op may have several replies, and only the last has its outcome.
    if (to[row] !== 0) return label.split(' → ')[0] as string;
    return op.lastIndexOf(op[row] as number) === row ? `${outcome}: ${label}` : (types[type[row] as number] ?? '');
  }

  #draw(): void {
    const { scrollTop, clientHeight, clientWidth } = this.#host;
    const { places, from, to, sentUs, tookUs, op } = this.#messages;
    const isNarrow = clientWidth < 640;
    const [timePx, labelPx] = isNarrow ? [8, 130] : [104, 236];
    const gutterPx = timePx + labelPx;
    const availablePx = (clientWidth - gutterPx - 8) / Math.max(1, this.#places.length);
    const column = Math.min(columnPx.most, Math.max(columnPx.least, availablePx));
    const width = Math.max(clientWidth, gutterPx + column * this.#places.length);
    const x = (place: number | undefined): number => gutterPx + (this.#places.indexOf(place as number) + 0.5) * column;
    const first = Math.max(0, Math.floor(scrollTop / rowPx) - overscanRows);
    const end = Math.min(this.#rows.length, Math.ceil((scrollTop + clientHeight) / rowPx) + overscanRows);
    const shapes: SVGElement[] = [];
    for (let place = Math.max(0, first - arrowRowsMax); place < end; place++) {
      const row = this.#rows[place] as number;
      const isLost = tookUs[row] === -1;
      const arrival = isLost ? place : arrivalOf(this.#messages, this.#rows, place);
      if (arrival < first) continue;
      const y = (place + 0.5) * rowPx;
      const [x1, receiverX] = [x(from[row]), x(to[row])];
      const [x2, y2] = isLost
        ? [receiverX - Math.sign(receiverX - x1) * 0.3 * column, y]
        : [receiverX, (arrival + 0.85) * rowPx];
      const angle = (Math.atan2(y2 - y, x2 - x1) * 180) / Math.PI;
      const classNames = [
        'sent',
        row === this.#selected ? 'selected' : (this.#selection.ofMessage(row) ?? ''),
        isLost ? 'lost' : '',
        this.#evidence.has(op[row] as number) ? 'evidence' : '',
      ];
      const text = place < first ? '' : this.#label(row);
      shapes.push(
        svg(
          'g',
          { class: classNames.join(' ') },
          svg('title', {}, `${text}\n${messageDetails(this.#messages, row)}`),
          svg('rect', { x: 0, y: place * rowPx, width, height: rowPx }),
          isNarrow
            ? ''
            : svg('text', { class: 'time', x: 10, y: y + 4 }, `${((sentUs[row] as number) / 1e6).toFixed(6)} s`),
          svg('text', { class: 'label', x: timePx, y: y + 4 }, truncateToWidth(text, labelPx)),
          svg('circle', { cx: x1, cy: y, r: 2.5 }),
          svg('line', { x1, y1: y, x2, y2 }),
          svg('path', {
            d: isLost ? 'M-4,-4 4,4 M-4,4 4,-4' : 'M-7,-3.5 0,0 -7,3.5',
            transform: `translate(${x2} ${y2}) rotate(${angle})`,
          }),
        ),
      );
    }
    for (const part of [this.#head, this.#body]) part.setAttribute('width', String(width));
    this.#head.replaceChildren(
      ...this.#places.map((place) => {
        const name = places[place] as string;
        // The first column may extend into the gutter.
        return svg('text', { x: x(place), y: 20 }, truncateToWidth(name, place === 0 ? 2 * column : column));
      }),
    );
    const [y1, y2] = [first * rowPx, (end + 1) * rowPx];
    const lifelines = this.#places.map((place) =>
      svg('line', { class: 'lifeline', x1: x(place), x2: x(place), y1, y2 }),
    );
    this.#body.replaceChildren(...lifelines, ...shapes);
  }
}

function truncateToWidth(text: string, px: number): string {
  const lengthMax = Math.floor(px / letterPx);
  return text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1)}…`;
}

/** The number of the evidence's ops that get a button. */
const buttonsMax = 4;

/** Mounts the diagram, if the page has one. It opens at the evidence. */
export function mountSequence(run: Run): void {
  const [host, tools, status] = ['sequence', 'sequence-tools', 'sequence-said'].map((name) =>
    document.getElementById(name),
  );
  const { messages, problems } = run.head;
  if (!host || !tools || !status || messages === undefined) return;
  const sequence = new Sequence(host, status, run, messages);
  const [problem] = problems;
  const opening = problem === undefined ? -1 : messageOfProblem(messages, problem);
  const requests = (problem?.ops ?? []).slice(-buttonsMax).flatMap((line) => {
    const [row, opRow] = [messages.op.indexOf(line), run.rowOf(line)];
    if (row < 0 || opRow < 0) return [];
    return [button(`Request of process ${run.columns.process[opRow]}`, () => sequence.go(row, ''))];
  });
  const choice = element('label', {}, 'Messages of ', sequence.nodeChoice);
  tools.append(...requests, ...(opening < 0 ? [] : [button('Violation', () => sequence.go(opening, ''))]), choice);
  onRoute(id, (params) => sequence.show(numberIn(params, 'message') ?? opening, params.get('node') ?? ''));
}
