/**
 * The message diagram: a column for each node and a row for each message, in the order of sending. Rows follow the order
 * of events instead of time, and each has its own label, so neither latency nor the number of nodes crowds them.
 */
import type { RecordedMessages } from '../../harness/recording/message-log.ts';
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

function createSequence(host: HTMLElement, status: HTMLElement, run: Run, messages: RecordedMessages) {
  const head = svg('svg', { class: 'figure heads', height: headPx, 'aria-hidden': 'true' });
  const body = svg('svg', { class: 'figure', 'aria-hidden': 'true' });
  const nodeChoice = element('select', { class: 'field' });
  /** The rows of the log that pass the filter, and the places that they connect. */
  let rows: number[] = [];
  let shownPlaces: number[] = [];
  /** The place whose messages are shown, or -1 for all. */
  let filteredPlace = -1;
  let selected = -1;
  const selection = new CausalSelection(run.head);
  /** The invocation indexes of the evidence. */
  const evidence = new Set(run.head.problems[0]?.ops);
  nodeChoice.append(new Option('all', ''), ...messages.places.map((place) => new Option(place)));
  nodeChoice.addEventListener('change', () => go(selected, nodeChoice.value));
  host.append(head, body);
  host.addEventListener('scroll', () => draw(), { passive: true });
  new ResizeObserver(() => draw()).observe(host);
  body.addEventListener('click', ({ clientY }) => {
    const row = rows[Math.floor((clientY - body.getBoundingClientRect().top) / rowPx)];
    if (row !== undefined) go(row);
  });
  host.addEventListener('keydown', (event) => {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (event.key === 'Escape') go(-1);
    if (step === undefined) return;
    event.preventDefault();
    const place = selected < 0 ? Math.ceil(host.scrollTop / rowPx) : rows.indexOf(selected) + step;
    go(rows[place] ?? selected, undefined, 'replace');
  });

  /** Shows a message, and writes it to the address. */
  function go(row: number, node = nodeChoice.value, step: 'push' | 'replace' = 'push'): void {
    show(row, node);
    writeRoute(id, { message: selected, node: nodeChoice.value }, step);
  }

  /** Selects the message in `row`, or none if it is -1, among the messages that `node` sent or received. */
  function show(row: number, node: string): void {
    const { places, from, to } = messages;
    const filter = places.indexOf(node);
    const isRefiltered = rows.length === 0 || filteredPlace !== filter;
    filteredPlace = filter;
    nodeChoice.value = filter < 0 ? '' : node;
    rows = [...from.keys()].filter((at) => filter < 0 || from[at] === filter || to[at] === filter);
    const used = new Set(rows.flatMap((at) => [from[at], to[at]]));
    shownPlaces = [...places.keys()].filter((place) => used.has(place));
    selected = from[row] === undefined ? -1 : row;
    if (selected < 0) selection.clear();
    else selection.selectMessage(row);
    const details = selected < 0 ? '' : messageDetails(messages, row).replaceAll('\n', ' · ');
    status.textContent = details && `${details}. ${selection.summary()}.`;
    body.setAttribute('height', String(rows.length * rowPx + rowPx));
    const { scrollTop, clientHeight } = host;
    const y = rows.findLastIndex((at) => at <= row) * rowPx;
    const isVisible = y >= scrollTop && y + rowPx + headPx <= scrollTop + clientHeight;
    // The causes of a message precede it, so it goes near the bottom.
    if (selected >= 0 && (isRefiltered || !isVisible)) host.scrollTop = y - 0.75 * clientHeight;
    draw();
  }

  function labelOf(row: number): string {
    const { types, type, op, to } = messages;
    const opRow = run.rowOf(op[row] as number);
    if (opRow < 0) return types[type[row] as number] ?? '';
    const label = opLabel(run, opRow);
    const outcome = run.head.opTypes[run.columns.type[opRow] as number];
    // Place 0 represents the clients. An op may have several replies, and only the last has its outcome.
    if (to[row] !== 0) return label.split(' → ')[0] as string;
    return op.lastIndexOf(op[row] as number) === row ? `${outcome}: ${label}` : (types[type[row] as number] ?? '');
  }

  function draw(): void {
    const { scrollTop, clientHeight, clientWidth } = host;
    const { places, from, to, sentUs, tookUs, op } = messages;
    const isNarrow = clientWidth < 640;
    const [timePx, labelPx] = isNarrow ? [8, 130] : [104, 236];
    const gutterPx = timePx + labelPx;
    const availablePx = (clientWidth - gutterPx - 8) / Math.max(1, shownPlaces.length);
    const column = Math.min(columnPx.most, Math.max(columnPx.least, availablePx));
    const width = Math.max(clientWidth, gutterPx + column * shownPlaces.length);
    const x = (place: number | undefined): number => gutterPx + (shownPlaces.indexOf(place as number) + 0.5) * column;
    const first = Math.max(0, Math.floor(scrollTop / rowPx) - overscanRows);
    const end = Math.min(rows.length, Math.ceil((scrollTop + clientHeight) / rowPx) + overscanRows);
    const shapes: SVGElement[] = [];
    for (let place = Math.max(0, first - arrowRowsMax); place < end; place++) {
      const row = rows[place] as number;
      const isLost = tookUs[row] === -1;
      const arrival = isLost ? place : arrivalOf(messages, rows, place);
      if (arrival < first) continue;
      const y = (place + 0.5) * rowPx;
      const [x1, receiverX] = [x(from[row]), x(to[row])];
      const [x2, y2] = isLost
        ? [receiverX - Math.sign(receiverX - x1) * 0.3 * column, y]
        : [receiverX, (arrival + 0.85) * rowPx];
      const angle = (Math.atan2(y2 - y, x2 - x1) * 180) / Math.PI;
      const classNames = [
        'sent',
        row === selected ? 'selected' : (selection.ofMessage(row) ?? ''),
        isLost ? 'lost' : '',
        evidence.has(op[row] as number) ? 'evidence' : '',
      ];
      const text = place < first ? '' : labelOf(row);
      shapes.push(
        svg(
          'g',
          { class: classNames.join(' ') },
          svg('title', {}, `${text}\n${messageDetails(messages, row)}`),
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
    for (const part of [head, body]) part.setAttribute('width', String(width));
    head.replaceChildren(
      ...shownPlaces.map((place) => {
        const name = places[place] as string;
        // The first column may extend into the gutter.
        return svg('text', { x: x(place), y: 20 }, truncateToWidth(name, place === 0 ? 2 * column : column));
      }),
    );
    const [y1, y2] = [first * rowPx, (end + 1) * rowPx];
    const lifelines = shownPlaces.map((place) =>
      svg('line', { class: 'lifeline', x1: x(place), x2: x(place), y1, y2 }),
    );
    body.replaceChildren(...lifelines, ...shapes);
  }

  return { nodeChoice, go, show };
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
  const sequence = createSequence(host, status, run, messages);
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
