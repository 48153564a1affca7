/** Timeline lanes for ops, one per client. Only the visible ops are drawn. */

import { barLabel, gutterPx, type Lane, type Pen } from './lanes.ts';
import { palette } from './palette.ts';
import { opDetails, opLabel, type Run } from './run.ts';
import { type CausalSelection, relationText } from './selection.ts';

/** The highlighting state. The timeline mutates it and the lanes read it. */
export interface HighlightState {
  /** The invocation indexes of the counterexample's ops. */
  lines: ReadonlySet<number>;
  /** The invocation index of the impossible op, or -1. */
  impossibleOp: number;
  /** If set, ops on other keys are dimmed. */
  key: string | undefined;
  /** The invocation index of the selected op, or -1. */
  focused: number;
}

const infoType = 2;
/** The number of characters that fit in a lane's label. */
const labelLengthMax = 13;

/** Returns the first index in `rows` whose op starts at or after `ms`. */
function firstFrom(run: Run, rows: Uint32Array, ms: number): number {
  let low = 0;
  let high = rows.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((run.startMs[rows[middle] as number] as number) < ms) low = middle + 1;
    else high = middle;
  }
  return low;
}

interface Highlights {
  readonly emphasis: HighlightState;
  readonly selection: CausalSelection;
}

function drawOp(
  run: Run,
  row: number,
  pen: Pen,
  y: number,
  heightPx: number,
  { emphasis, selection }: Highlights,
): void {
  const { context } = pen;
  const start = Math.max(gutterPx, pen.x(run.startMs[row] as number));
  const end = Math.min(pen.rightPx, pen.x(run.endMs[row] as number));
  const width = Math.max(1.2, end - start);
  const type = run.columns.type[row] as number;
  const line = run.columns.index[row] as number;
  const relation = selection.ofOp(line);
  const isOtherKey = emphasis.key !== undefined && run.text(run.columns.key[row]) !== emphasis.key;
  const dimmed = relation === undefined ? isOtherKey : relation === 'concurrent';
  context.globalAlpha = dimmed ? 0.22 : 1;
  context.fillStyle = palette[run.head.opTypes[type]!];
  if (width < 4) context.fillRect(start, y + 1, width, heightPx - 3);
  else {
    context.globalAlpha = dimmed ? 0.1 : 0.28;
    context.fillRect(start, y + 1, width, heightPx - 3);
    context.globalAlpha = dimmed ? 0.22 : 1;
    context.fillRect(start, y + 1, 2.5, heightPx - 3);
    if (type !== infoType) context.fillRect(start + width - 2.5, y + 1, 2.5, heightPx - 3);
    context.fillStyle = palette.text;
    if (heightPx >= 13) barLabel(context, opLabel(run, row), start + 2, y + heightPx / 2 - 0.5, width - 4);
  }
  context.globalAlpha = 1;
  const impossible = line === emphasis.impossibleOp;
  if (relation === 'before' || relation === 'after') {
    context.fillStyle = palette[relation];
    context.fillRect(start, y + heightPx - 3, width, 2);
  }
  if (!impossible && !emphasis.lines.has(line) && line !== emphasis.focused) return;
  context.strokeStyle = impossible ? palette.invalid : palette.text;
  context.lineWidth = impossible || line === emphasis.focused ? 2 : 1.25;
  context.strokeRect(start - 1, y, width + 2, heightPx - 1);
}

/** Labels a client's lane. A client gets a new process number after each `info` op, so it may have several. */
function nameOf({ columns }: Run, rows: Uint32Array, client: number): string {
  const processes = [...new Set(Array.from(rows, (row) => columns.process[row] as number))];
  if (processes.length < 2) return `process ${processes[0] ?? client}`;
  const fullLabel = `process ${processes.join(', ')}`;
  return processes.length === 2 && fullLabel.length <= labelLengthMax ? fullLabel : `process ${processes[0]} …`;
}

/** Returns a memoized getter for a client's rows and longest op. It recomputes them when other ops are loaded. */
function laneRows(run: Run, client: number): () => { readonly rows: Uint32Array; readonly longestMs: number } {
  let last: { readonly rows: Uint32Array; readonly longestMs: number } | undefined;
  return () => {
    const rows = run.clients[client] as Uint32Array;
    if (last?.rows === rows) return last;
    let longestMs = 0;
    for (const row of rows) longestMs = Math.max(longestMs, (run.endMs[row] as number) - (run.startMs[row] as number));
    last = { rows, longestMs };
    return last;
  };
}

/** @param onSelect Called with the invocation index of the clicked op, or -1 if the click hit none. */
export function opLanes(run: Run, highlights: Highlights, onSelect: (line: number) => void): Lane[] {
  const { emphasis, selection } = highlights;
  const { concurrency } = run.head;
  const heightPx = concurrency > 40 ? 10 : concurrency > 20 ? 15 : 21;
  return run.clients.map((clientRows, client) => {
    const visibleRows = laneRows(run, client);
    const opAt = (ms: number, toleranceMs: number): number => {
      const { rows, longestMs } = visibleRows();
      let found = -1;
      for (let at = firstFrom(run, rows, ms - longestMs - toleranceMs); at < rows.length; at++) {
        const row = rows[at] as number;
        if ((run.startMs[row] as number) > ms + toleranceMs) break;
        if ((run.endMs[row] as number) >= ms - toleranceMs) found = row;
      }
      return found;
    };
    return {
      label: heightPx > 10 || client % 5 === 0 ? nameOf(run, clientRows, client) : '',
      heightPx,
      spaceAbovePx: client === 0 ? 12 : 0,
      draw(pen, y) {
        const { range } = pen;
        const { rows, longestMs } = visibleRows();
        let lastPx = -1;
        for (let at = firstFrom(run, rows, range.min - longestMs); at < rows.length; at++) {
          const row = rows[at] as number;
          if ((run.startMs[row] as number) > range.max) break;
          const end = run.endMs[row] as number;
          if (end < range.min) continue;
          // Skip ops that fall within the previous op's pixel, unless they are highlighted.
          const endPx = pen.x(end);
          const line = run.columns.index[row] as number;
          const standsOut = line === emphasis.impossibleOp || line === emphasis.focused || emphasis.lines.has(line);
          if (endPx < lastPx + 0.5 && !standsOut) continue;
          lastPx = endPx;
          drawOp(run, row, pen, y, heightPx, highlights);
        }
      },
      details(ms, toleranceMs) {
        const row = opAt(ms, toleranceMs);
        if (row < 0) return null;
        const line = run.columns.index[row] as number;
        return opDetails(run, row) + relationText(line === emphasis.focused ? undefined : selection.ofOp(line));
      },
      click(ms, toleranceMs) {
        const row = opAt(ms, toleranceMs);
        onSelect(row < 0 ? -1 : (run.columns.index[row] as number));
      },
    };
  });
}
