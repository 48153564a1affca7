/** A space-time diagram with one row per node and an arrow for each message. */
import type { RecordedMessages } from '../../harness/recording/message-log.ts';
import { LabelSpace } from './label-space.ts';
import { gutterPx, type Lane, type Pen, saveAndClip } from './lanes.ts';
import { palette } from './palette.ts';
import { secondsText } from './run.ts';
import { type CausalSelection, relationText } from './selection.ts';

/** Arrows get labels if their average spacing exceeds this. */
const labelSpacingMinPx = 30;
const labelHeightPx = 13;

export function messageDetails(messages: RecordedMessages, row: number): string {
  const { places, types, from, to, type, sentUs, tookUs } = messages;
  const latencyUs = tookUs[row] ?? -1;
  return [
    `${types[type[row] ?? 0]}`,
    `${places[from[row] ?? 0]} to ${places[to[row] ?? 0]}`,
    `sent at ${secondsText((sentUs[row] ?? 0) / 1000, 1)}`,
    latencyUs === -1 ? 'never arrived' : `arrived after ${(latencyUs / 1000).toFixed(2)} ms`,
  ].join('\n');
}

/** @param onSelect Called with the row of the clicked message, or -1 if the click hit none. */
export function messageLane(
  messages: RecordedMessages,
  selection: CausalSelection,
  onSelect: (row: number) => void,
): Lane {
  const { places, types, from, to, type, sentUs, tookUs } = messages;
  const shown = [...places.keys()].filter((place) => from.includes(place) || to.includes(place));
  const rowPx = shown.length > 12 ? 14 : 26;
  const rowOf = new Map(shown.map((place, row) => [place, row]));
  const yOf = (place: number | undefined): number => ((rowOf.get(place ?? 0) ?? 0) + 0.5) * rowPx;
  const sentMs = (row: number): number => (sentUs[row] ?? 0) / 1000;
  const isLost = (row: number): boolean => tookUs[row] === -1;
  const endMs = (row: number): number => sentMs(row) + Math.max(0, tookUs[row] ?? 0) / 1000;

  const arrow = ({ context, x }: Pen, row: number, y: number, labels: LabelSpace | undefined): void => {
    const [left, top] = [x(sentMs(row)), y + yOf(from[row])];
    const [right, bottom] = [x(endMs(row)), y + yOf(to[row])];
    // A lost message ends halfway, in a cross.
    const [endX, endY] = isLost(row) ? [left + 4, (top + bottom) / 2] : [right, bottom];
    context.beginPath();
    context.moveTo(left, top);
    context.lineTo(endX, endY);
    if (isLost(row)) {
      context.moveTo(endX - 3, endY - 3);
      context.lineTo(endX + 3, endY + 3);
      context.moveTo(endX - 3, endY + 3);
      context.lineTo(endX + 3, endY - 3);
    } else {
      const angle = Math.atan2(endY - top, endX - left);
      for (const side of [-0.4, 0.4]) {
        context.moveTo(endX, endY);
        context.lineTo(endX - 6 * Math.cos(angle + side), endY - 6 * Math.sin(angle + side));
      }
    }
    context.stroke();
    if (labels === undefined) return;
    const name = types[type[row] ?? 0] ?? '';
    const size = { width: context.measureText(name).width + 6, height: labelHeightPx };
    const along = (part: number) => ({ ...size, x: left + (endX - left) * part + 4, y: top + (endY - top) * part });
    const labelBox = labels.claim(along(0.5), along(0.25), along(0.75));
    if (labelBox !== undefined) context.fillText(name, labelBox.x, labelBox.y);
  };

  /** Returns the row of the message nearest to a point, or -1 if none is close. */
  const nearest = (ms: number, toleranceMs: number, yPx: number): number => {
    let found = -1;
    let distance = 8;
    sentUs.forEach((_, row) => {
      const [begin, end] = [sentMs(row), endMs(row)];
      if (ms < begin - 4 * toleranceMs || ms > end + 4 * toleranceMs) return;
      const share = end > begin ? Math.min(1, Math.max(0, (ms - begin) / (end - begin))) : 0.5;
      const arrowY = yOf(from[row]) + share * (yOf(to[row]) - yOf(from[row]));
      const isSteep = end - begin <= 2 * toleranceMs;
      const isBetweenRows = (yPx - yOf(from[row])) * (yPx - yOf(to[row])) <= 0;
      const candidateDistance = isSteep && isBetweenRows ? Math.abs(ms - begin) / toleranceMs : Math.abs(yPx - arrowY);
      if (candidateDistance >= distance) return;
      distance = candidateDistance;
      found = row;
    });
    return found;
  };

  const applyStyle = (context: CanvasRenderingContext2D, row: number, opacity: number): void => {
    const relation = selection.ofMessage(row);
    const isSelected = selection.isMessage(row);
    context.lineWidth = isSelected ? 3 : relation === 'between' ? 2 : 1;
    context.globalAlpha = relation === 'concurrent' ? 0.25 : relation === undefined ? opacity : 0.9;
    if (relation === 'before') context.strokeStyle = palette.before;
    else if (relation === 'after') context.strokeStyle = palette.after;
    else if (relation === 'between') context.strokeStyle = palette.text;
    else context.strokeStyle = isLost(row) ? palette.invalid : palette.primary;
  };

  return {
    label: '',
    heightPx: shown.length * rowPx,
    spaceAbovePx: 10,
    draw(pen, y) {
      const { context, range, rightPx } = pen;
      context.textAlign = 'right';
      for (const place of shown) {
        context.fillStyle = palette.muted;
        context.fillText(places[place] ?? '', gutterPx - 8, y + yOf(place));
        context.fillStyle = palette.rule;
        context.fillRect(gutterPx, y + yOf(place), rightPx - gutterPx, 1);
      }
      context.textAlign = 'left';
      const rows = sentUs.flatMap((_, row) => (endMs(row) >= range.min && sentMs(row) <= range.max ? [row] : []));
      if (rows.length === 0 && sentUs.length < messages.total) {
        context.fillStyle = palette.muted;
        context.fillText('no messages were kept for this time range', gutterPx + 8, y + yOf(shown[0]) + rowPx / 2);
      }
      const labels = rows.length * labelSpacingMinPx < rightPx - gutterPx ? new LabelSpace() : undefined;
      saveAndClip(context, gutterPx, y, rightPx - gutterPx, shown.length * rowPx);
      const opacity = rows.length > 2000 ? 0.35 : 0.9;
      context.fillStyle = palette.text;
      for (const row of rows) {
        applyStyle(context, row, opacity);
        arrow(pen, row, y, labels);
      }
      context.restore();
    },
    details(ms, toleranceMs, yPx = 0) {
      const row = nearest(ms, toleranceMs, yPx);
      if (row < 0) return null;
      const relation = selection.isMessage(row) ? undefined : selection.ofMessage(row);
      return messageDetails(messages, row) + relationText(relation);
    },
    click: (ms, toleranceMs, yPx) => onSelect(nearest(ms, toleranceMs, yPx)),
  };
}
