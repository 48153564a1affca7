/** The op timeline. It opens at the headline's evidence, if there is any. */

import type { FoundOps } from '../html/page-data.ts';
import { nemesisLanes, nodeLanes } from './cluster-lanes.ts';
import { button } from './elements.ts';
import { mountLanes } from './lanes.ts';
import { messageDetails, messageLane } from './message-lane.ts';
import { type HighlightState, opLanes } from './op-lanes.ts';
import { Range } from './range.ts';
import { numberIn, whenShown, writeRoute } from './router.ts';
import { opDetails, opLabel, type Run } from './run.ts';
import { CausalSelection } from './selection.ts';

/** Labels the first problem, which is the headline's, in full, and further counterexamples with just their number. */
function problemButton(label: string, place: number, onClick: () => void): HTMLButtonElement {
  const [, number] = /^Counterexample (\d+)$/.exec(label) ?? [];
  return button(place > 1 && number !== undefined ? number : label, onClick, { 'aria-label': label });
}

const id = 'op-timeline';

/** The approximate number of ops to show on each side of a search result. */
const opsAround = 200;
/** More nodes than this go below the ops, which they would otherwise push off the screen. */
const nodesAboveMax = 9;
/** The number of messages in the initial view. */
const messagesShown = 40;

/** A sequence that the arrow keys move along: one client's ops, or one sender's messages. */
interface Track {
  readonly kind: 'ops' | 'messages';
  rows(): ArrayLike<number>;
}

export class Timeline {
  readonly #run: Run;
  readonly range: Range;
  readonly #lanes: ReturnType<typeof mountLanes>;
  readonly #status: HTMLElement;
  readonly #emphasis: HighlightState = { lines: new Set(), impossibleOp: -1, key: undefined, focused: -1 };
  readonly #selection: CausalSelection;
  /** The clients' tracks, followed by the senders' tracks. */
  readonly #tracks: readonly Track[];
  #track = 0;
  /** The row of the selected message, or -1. */
  #message = -1;
  /** The place of the highlighted problem, or -1. */
  #problem = -1;
  /** Whether the state is being read from the address, which must then stay as it is. */
  #isRestoring = false;
  /** Whether a key is moving the selection. Such steps are too many for the browser's history. */
  #isStepping = false;

  constructor(host: HTMLElement, status: HTMLElement, run: Run) {
    this.#run = run;
    this.#status = status;
    this.range = new Range(run.head.durationMs);
    this.#selection = new CausalSelection(run.head);
    const { messages } = run.head;
    const sentBy = (_: string, place: number): number[] =>
      messages?.from.flatMap((from, row) => (from === place ? [row] : [])) ?? [];
    const sent = (messages?.places ?? []).map(sentBy).filter((rows) => rows.length > 0);
    this.#tracks = [
      ...run.clients.map((_, client) => ({ kind: 'ops', rows: () => run.clients[client] as Uint32Array }) as const),
      ...sent.map((rows) => ({ kind: 'messages', rows: () => rows }) as const),
    ];
    const cluster = [
      ...nodeLanes(run.head),
      ...(messages === undefined ? [] : [messageLane(messages, this.#selection, (row) => this.#selectMessage(row))]),
    ];
    const clients = opLanes(run, { emphasis: this.#emphasis, selection: this.#selection }, (line) => this.#focus(line));
    const isCrowded = run.head.nodes.length > nodesAboveMax;
    const lanes = [...nemesisLanes(run.head), ...(isCrowded ? [...clients, ...cluster] : [...cluster, ...clients])];
    this.#lanes = mountLanes(host, this.range, lanes, run.head, 'move');
    this.range.onChange(() => this.#writeRoute('replace'));
    run.onOpsChange(() => this.#lanes.redraw());
    host.addEventListener('keydown', (event) => {
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      if (event.key === 'Escape') this.#focus(-1);
      this.#isStepping = true;
      if (this.#onArrow(event.key) || this.range.onKey(event.key)) event.preventDefault();
      this.#isStepping = false;
    });
  }

  /** Shows the state that a link describes. Without parameters, that is the opening position. */
  restore(params: URLSearchParams): void {
    const [problem = 0, from, to, op, message] = ['problem', 'from', 'to', 'op', 'message'].map((name) =>
      numberIn(params, name),
    );
    const { problems, messages, opsTotal, faults } = this.#run.head;
    this.#isRestoring = true;
    this.showAll();
    if (problems[problem] !== undefined) this.showProblem(problem);
    else if ((messages?.sentUs.length ?? 0) > 0) this.#showMessages();
    else if (this.#run.rows < opsTotal) this.zoomToTime(faults[0]?.startMs ?? 0);
    if (from !== undefined && to !== undefined) this.range.set(from, to);
    if (op !== undefined) this.#focus(op);
    else if (message !== undefined && messages?.from[message] !== undefined) this.#selectMessage(message);
    this.#isRestoring = false;
  }

  #writeRoute(step: 'push' | 'replace'): void {
    if (this.#isRestoring) return;
    const [op, message] = [this.#emphasis.focused, this.#message].map((at) => (at < 0 ? undefined : at));
    const [from, to] = [this.range.min, this.range.max].map((ms) => Number(ms.toFixed(4)));
    const problem = this.#problem === 0 || this.#run.head.problems.length === 0 ? undefined : this.#problem;
    writeRoute(id, { problem, from, to, op, message }, step);
  }

  start(): void {
    this.#lanes.start();
  }

  showAll(): void {
    Object.assign(this.#emphasis, { key: undefined, focused: -1 });
    this.#message = -1;
    this.#problem = -1;
    this.#selection.clear();
    this.#status.textContent = '';
    this.range.reset();
    this.#writeRoute('push');
    this.#lanes.redraw();
  }

  showProblem(number: number): void {
    const problem = this.#run.head.problems[number];
    if (problem === undefined) return;
    const run = this.#run;
    this.#problem = number;
    // The ops of every problem are embedded in the page, so switch back to those.
    run.loadOps();
    const impossibleRow = run.rowOf(problem.impossibleOp);
    const example = impossibleRow >= 0 ? impossibleRow : run.rowOf(problem.ops[0] ?? -1);
    const key = example < 0 ? '' : run.text(run.columns.key[example]);
    Object.assign(this.#emphasis, {
      lines: new Set(problem.ops),
      impossibleOp: problem.impossibleOp,
      key: key === '' ? undefined : key,
      focused: -1,
    });
    this.#message = -1;
    this.#selection.clear();
    const marginMs = Math.max(5, (problem.endMs - problem.startMs) * 0.4);
    this.range.set(problem.startMs - marginMs, problem.endMs + marginMs);
    const node = this.#selection.uninformedNode(problem.impossibleOp, problem.missedWrite);
    const other = run.rowOf(problem.missedWrite);
    this.#status.textContent =
      node === undefined || other < 0
        ? ''
        : `${node} could not have known about ${opLabel(run, other)} when it returned ${opLabel(run, impossibleRow)}, because no chain of messages connects the two.`;
    this.#writeRoute('push');
    this.#lanes.redraw();
  }

  /** Zooms to the middle of the message log, close enough to distinguish individual messages. */
  #showMessages(): void {
    const { sentUs = [] } = this.#run.head.messages ?? {};
    const middle = Math.floor(sentUs.length / 2);
    const first = sentUs[Math.max(0, middle - messagesShown / 2)] ?? 0;
    const last = sentUs[Math.min(sentUs.length - 1, middle + messagesShown / 2)] ?? 0;
    this.range.set(first / 1000, Math.max(last, first + 1000) / 1000);
    this.#lanes.redraw();
  }

  #onArrow(key: string): boolean {
    if (!['ArrowLeft', 'ArrowRight', 'ArrowUp', 'ArrowDown'].includes(key)) return false;
    const current = this.#message >= 0 ? this.#message : this.#run.rowOf(this.#emphasis.focused);
    const middle = (this.range.min + this.range.max) / 2;
    const at =
      current < 0 ? middle : this.#message >= 0 ? this.#sentMs(current) : (this.#run.startMs[current] as number);
    const dy = key === 'ArrowDown' ? 1 : key === 'ArrowUp' ? -1 : 0;
    this.#track = (this.#track + dy + this.#tracks.length) % this.#tracks.length;
    const { kind, rows } = this.#tracks[this.#track] as Track;
    const all = Array.from(rows());
    const timeOf = (row: number): number => (kind === 'ops' ? (this.#run.startMs[row] as number) : this.#sentMs(row));
    // Several items may start at the same time, so continue from the selected row rather than from its time.
    const place = dy === 0 && current >= 0 ? all.indexOf(current) : -1;
    const currentPosition = place >= 0 ? place : all.findIndex((row) => timeOf(row) >= at);
    const from = currentPosition < 0 ? all.length - 1 : currentPosition;
    const step = dy !== 0 || current < 0 ? 0 : key === 'ArrowRight' ? 1 : -1;
    const row = all[Math.min(all.length - 1, Math.max(0, from + step))];
    if (row !== undefined && kind === 'ops') this.#focus(this.#run.columns.index[row] as number);
    else if (row !== undefined) this.#selectMessage(row);
    return true;
  }

  #sentMs(row: number): number {
    return (this.#run.head.messages?.sentUs[row] ?? 0) / 1000;
  }

  /** Selects the op invoked at `line`. Pass -1 to clear the selection. */
  #focus(line: number): void {
    const row = this.#run.rowOf(line);
    this.#emphasis.focused = line;
    this.#message = -1;
    if (row < 0) this.#selection.clear();
    else {
      this.#selection.selectOp(line);
      this.#switchToTrack('ops', row);
    }
    this.#announce(row < 0 ? '' : opDetails(this.#run, row), this.#run.startMs[row]);
  }

  /** Zooms to `ms`, close enough to distinguish individual ops. */
  zoomToTime(ms: number): void {
    const { durationMs, opsTotal } = this.#run.head;
    const aroundMs = Math.min(250, (durationMs * opsAround) / Math.max(1, opsTotal));
    this.range.set(ms - aroundMs, ms + aroundMs);
  }

  /** Jumps to a search result, which may not be loaded yet. */
  find({ line, startMs, text }: FoundOps['ops'][number]): void {
    this.#emphasis.key = undefined;
    this.zoomToTime(startMs);
    this.#focus(line);
    this.#status.textContent ||= text;
  }

  /** Selects a message. Pass -1 to clear the selection. */
  #selectMessage(row: number): void {
    const { messages } = this.#run.head;
    if (row < 0 || messages === undefined) {
      this.#focus(-1);
      return;
    }
    this.#emphasis.focused = -1;
    this.#message = row;
    this.#selection.selectMessage(row);
    this.#switchToTrack('messages', row);
    this.#announce(messageDetails(messages, row), this.#sentMs(row));
  }

  /** Switches to the track that contains `row`, so that the arrow keys continue from a clicked item. */
  #switchToTrack(kind: Track['kind'], row: number): void {
    if (this.#trackContains(this.#track, kind, row)) return;
    this.#track = this.#tracks.findIndex((_, place) => this.#trackContains(place, kind, row));
  }

  #trackContains(place: number, kind: Track['kind'], row: number): boolean {
    const track = this.#tracks[place];
    return track?.kind === kind && Array.prototype.includes.call(track.rows(), row);
  }

  #announce(details: string, atMs: number | undefined): void {
    const summary = this.#selection.summary();
    this.#status.textContent = `${details.replaceAll('\n', ' · ')}${summary === '' ? '' : `. ${summary}.`}`;
    if (atMs !== undefined && (atMs < this.range.min || atMs > this.range.max)) {
      this.range.set(atMs - this.range.span / 2, atMs + this.range.span / 2);
    }
    this.#writeRoute(this.#isStepping ? 'replace' : 'push');
    this.#lanes.redraw();
  }
}

/** Mounts the timeline, or returns undefined if the page has none. */
export function mountTimeline(run: Run): Timeline | undefined {
  const host = document.querySelector<HTMLElement>('#ops');
  const tools = document.querySelector<HTMLElement>('#ops-tools');
  const status = document.querySelector<HTMLElement>('#ops-said');
  if (host === null || tools === null || status === null) return undefined;
  const timeline = new Timeline(host, status, run);
  const { problems } = run.head;
  tools.append(
    ...problems.map(({ label }, i) => problemButton(label, i, () => timeline.showProblem(i))),
    button('Whole run', () => timeline.showAll()),
    button('Zoom in', () => timeline.range.zoom(0.6)),
    button('Zoom out', () => timeline.range.zoom(1 / 0.6)),
  );
  timeline.restore(new URLSearchParams());
  whenShown(id, () => timeline.start());
  return timeline;
}
