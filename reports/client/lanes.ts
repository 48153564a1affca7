/** Draws rows of intervals on a canvas, along a shared time axis. */

import type { PageHead } from '../html/page-data.ts';
import { element } from './elements.ts';
import { type ColorName, font, onThemeChange, palette } from './palette.ts';
import type { Range } from './range.ts';
import { secondsText } from './run.ts';
import { hideTip, showTip } from './tip.ts';

export const gutterPx = 96;
export const marginPx = 16;
const axisPx = 22;

export interface Pen {
  readonly context: CanvasRenderingContext2D;
  readonly range: Range;
  readonly rightPx: number;
  x(ms: number): number;
}

export interface Lane {
  readonly label: string;
  readonly heightPx: number;
  /** Extra space above the lane, which separates groups of lanes. */
  readonly spaceAbovePx: number;
  draw(pen: Pen, y: number): void;
  /** Returns the tooltip for a time and vertical offset in the lane, or null if nothing is there. */
  details(ms: number, toleranceMs: number, yPx?: number): string | null;
  /** Handles a click at a time and vertical offset in the lane. */
  click?(ms: number, toleranceMs: number, yPx: number): void;
}

export interface Interval {
  readonly startMs: number;
  readonly endMs: number;
  readonly label: string;
  /** Used if `label` does not fit. */
  readonly shortLabel?: string;
  readonly details: string;
  /** The color `stopped` is also hatched. */
  readonly color: ColorName;
}

/** Limits drawing to a rectangle until `context.restore()`. */
export function saveAndClip(context: CanvasRenderingContext2D, ...rectangle: [number, number, number, number]): void {
  context.save();
  context.beginPath();
  context.rect(...rectangle);
  context.clip();
}

function hatch({ context }: Pen, left: number, y: number, width: number, height: number): void {
  saveAndClip(context, left, y, width, height);
  context.strokeStyle = palette.muted;
  context.lineWidth = 1;
  context.beginPath();
  for (let x = left - height; x < left + width; x += 6) {
    context.moveTo(x, y + height);
    context.lineTo(x + height, y);
  }
  context.stroke();
  context.restore();
}

/** Draws as many whole words of `text` as fit in the bar. */
export function barLabel(context: CanvasRenderingContext2D, text: string, x: number, y: number, width: number): void {
  const maxWidth = width - 8;
  if (maxWidth < 18) return;
  let visibleText = text;
  const textWidth = context.measureText(text).width;
  if (textWidth > maxWidth) {
    // Estimate the cutoff from the average character width, to save measurements.
    const lengthEstimate = Math.floor((text.length * maxWidth) / textWidth) + 4;
    visibleText = text.slice(0, lengthEstimate);
    while (visibleText !== '' && context.measureText(`${visibleText} …`).width > maxWidth)
      visibleText = visibleText.replace(/[\s,]*[^\s,]*$/, '');
    visibleText = visibleText === '' ? firstWord(text) : `${visibleText} …`;
    if (context.measureText(visibleText).width > maxWidth) return;
  }
  context.fillText(visibleText, x + 4, y);
}

const firstWord = (text: string): string => text.slice(0, text.search(/[\s,:]|$/));

/** Truncates a lane's label to the width of the gutter. */
function truncateLabel(context: CanvasRenderingContext2D, label: string): string {
  const maxWidth = gutterPx - 12;
  let visibleText = label;
  while (visibleText.length > 1 && context.measureText(visibleText).width > maxWidth)
    visibleText = `${visibleText.slice(0, -2)}…`;
  return visibleText;
}

/** Creates a lane for a small number of sorted, non-overlapping intervals. */
export function intervalLane(label: string, intervals: readonly Interval[], heightPx: number, spaceAbovePx = 0): Lane {
  return {
    label,
    heightPx,
    spaceAbovePx,
    draw(pen, y) {
      const { context, range } = pen;
      for (const one of intervals) {
        if (one.endMs < range.min || one.startMs > range.max) continue;
        const left = Math.max(gutterPx, pen.x(one.startMs));
        const width = Math.max(1.5, Math.min(pen.rightPx, pen.x(one.endMs)) - left);
        context.fillStyle = palette[one.color];
        context.fillRect(left, y + 1, width, heightPx - 2);
        if (one.color === 'stopped') hatch(pen, left, y + 1, width, heightPx - 2);
        context.fillStyle = palette[one.color === 'primary' ? 'on-strong' : 'text'];
        const fits = context.measureText(one.label).width <= width - 8;
        barLabel(context, fits ? one.label : (one.shortLabel ?? one.label), left, y + heightPx / 2 + 0.5, width);
      }
    },
    details: (ms, toleranceMs) =>
      intervals.find(({ startMs, endMs }) => startMs - toleranceMs <= ms && ms <= endMs + toleranceMs)?.details ?? null,
  };
}

function tickMs(spanMs: number, tickCount: number): number {
  const exactStepMs = spanMs / tickCount;
  const power = 10 ** Math.floor(Math.log10(exactStepMs));
  return power * ([1, 2, 5, 10].find((step) => power * step >= exactStepMs) ?? 10);
}

type Behind = Pick<PageHead, 'faults' | 'problems'>;

/**
 * @param behind The faults and the evidence, which are marked behind all lanes.
 * @param drag Whether dragging zooms into the selected range or pans.
 */
export function mountLanes(
  host: HTMLElement,
  range: Range,
  lanes: readonly Lane[],
  behind: Behind,
  drag: 'zoom' | 'move',
) {
  const canvas = element('canvas', { 'aria-hidden': 'true' });
  let isStarted = false;
  let isRedrawPending = false;
  let dragged: { fromPx: number; toPx: number } | undefined;
  host.append(canvas);
  range.onChange(() => redraw());
  onThemeChange(() => redraw());
  listen();

  function redraw(): void {
    if (isRedrawPending || !isStarted) return;
    isRedrawPending = true;
    requestAnimationFrame(() => {
      isRedrawPending = false;
      draw();
    });
  }

  function timeAt(px: number): number {
    const width = host.clientWidth - gutterPx - marginPx;
    return range.min + ((px - gutterPx) / width) * range.span;
  }

  function draw(): void {
    const width = host.clientWidth;
    const height = lanes.reduce((sum, { heightPx, spaceAbovePx }) => sum + heightPx + spaceAbovePx, 0) + axisPx;
    const scale = devicePixelRatio;
    canvas.width = Math.round(width * scale);
    canvas.height = Math.round(height * scale);
    canvas.style.width = `${width}px`;
    canvas.style.height = `${height}px`;
    const context = canvas.getContext('2d');
    if (context === null) return;
    context.scale(scale, scale);
    context.font = font;
    context.textBaseline = 'middle';
    const rightPx = width - marginPx;
    const perMs = (rightPx - gutterPx) / range.span;
    const x = (ms: number): number => gutterPx + (ms - range.min) * perMs;
    const pen: Pen = { context, range: range, rightPx, x };
    shadeFaults(pen, height - axisPx);
    drawAxis(pen, height);
    markEvidence(pen, height - axisPx);
    eachLane((lane, y) => {
      context.fillStyle = palette.muted;
      context.textAlign = 'right';
      context.fillText(truncateLabel(context, lane.label), gutterPx - 8, y + lane.heightPx / 2 + 0.5);
      context.textAlign = 'left';
      lane.draw(pen, y);
    });
    if (dragged !== undefined) {
      const { fromPx, toPx } = dragged;
      context.globalAlpha = 0.15;
      context.fillStyle = palette.text;
      context.fillRect(Math.min(fromPx, toPx), 0, Math.abs(toPx - fromPx), height - axisPx);
      context.globalAlpha = 1;
    }
  }

  function shadeFaults({ context, rightPx, x }: Pen, height: number): void {
    context.globalAlpha = 0.22;
    for (const { color, startMs, endMs } of behind.faults) {
      const left = Math.max(gutterPx, x(startMs));
      const right = Math.min(rightPx, x(endMs));
      context.fillStyle = palette[`fault-${color}`];
      if (right > left) context.fillRect(left, 0, right - left, height);
    }
    context.globalAlpha = 1;
  }

  /** Draws a line at the time of the headline's violation, and underlines the time that its evidence covers. */
  function markEvidence({ context, rightPx, x }: Pen, height: number): void {
    const [problem] = behind.problems;
    if (problem === undefined) return;
    const [left, right, at] = [
      Math.max(gutterPx, x(problem.startMs)),
      Math.min(rightPx, x(problem.endMs)),
      x(problem.atMs),
    ];
    context.fillStyle = palette.invalid;
    if (right > left && problem.ops.length > 0) context.fillRect(left, height, right - left, 3);
    if (gutterPx <= at && at <= rightPx) context.fillRect(at, 0, 1, height);
  }

  function drawAxis({ context, range, rightPx, x }: Pen, height: number): void {
    const step = tickMs(range.span, Math.max(2, (rightPx - gutterPx) / 110));
    context.textAlign = 'center';
    for (let at = Math.ceil(range.min / step) * step; at <= range.max; at += step) {
      const px = Math.round(x(at)) + 0.5;
      context.fillStyle = palette.rule;
      context.fillRect(px, 0, 1, height - axisPx);
      context.fillStyle = palette.muted;
      if (px < rightPx - 12) context.fillText(secondsText(at, range.span), px, height - axisPx / 2 + 2);
    }
    context.textAlign = 'left';
  }

  function eachLane(visit: (lane: Lane, y: number) => void): void {
    let y = 0;
    for (const lane of lanes) {
      y += lane.spaceAbovePx;
      visit(lane, y);
      y += lane.heightPx;
    }
  }

  function toleranceMs(): number {
    return (2 / Math.max(1, host.clientWidth - gutterPx - marginPx)) * range.span;
  }

  /** Calls a method of the lane at a point, if there is one. */
  function atPoint(method: 'details' | 'click', px: number, py: number): string | null {
    let details: string | null = null;
    eachLane((lane, y) => {
      if (px < gutterPx || py < y || py >= y + lane.heightPx) return;
      details = lane[method]?.(timeAt(px), toleranceMs(), py - y) ?? null;
    });
    return details;
  }

  function listen(): void {
    let lastPx: number | undefined;
    let hasMoved = false;
    canvas.addEventListener('pointerdown', ({ offsetX, pointerId }) => {
      hasMoved = false;
      canvas.setPointerCapture(pointerId);
      lastPx = offsetX;
      if (drag === 'zoom') dragged = { fromPx: offsetX, toPx: offsetX };
    });
    canvas.addEventListener('pointermove', ({ offsetX, offsetY, clientX, clientY }) => {
      if (lastPx === undefined) {
        const details = atPoint('details', offsetX, offsetY);
        if (details === null) hideTip();
        else showTip(details, clientX, clientY);
        return;
      }
      hideTip();
      hasMoved ||= Math.abs(offsetX - lastPx) > 2;
      if (!hasMoved) return;
      if (dragged !== undefined) {
        dragged.toPx = offsetX;
        redraw();
      } else {
        range.pan((lastPx - offsetX) / (host.clientWidth - gutterPx - marginPx));
        lastPx = offsetX;
      }
    });
    canvas.addEventListener('pointerup', ({ offsetX, offsetY }) => {
      lastPx = undefined;
      if (!hasMoved) atPoint('click', offsetX, offsetY);
      const selection = dragged;
      dragged = undefined;
      if (selection === undefined) return;
      const [from, to] = [selection.fromPx, selection.toPx].sort((a, b) => a - b) as [number, number];
      if (to - from > 4) range.set(timeAt(from), timeAt(to));
      else redraw();
    });
    canvas.addEventListener('pointerleave', hideTip);
    canvas.addEventListener('dblclick', () => range.reset());
    canvas.addEventListener(
      'wheel',
      (event) => {
        if (event.ctrlKey) range.zoom(1.002 ** event.deltaY, timeAt(event.offsetX));
        else if (Math.abs(event.deltaX) > Math.abs(event.deltaY)) range.pan(event.deltaX / 800);
        else return;
        event.preventDefault();
      },
      { passive: false },
    );
  }

  return {
    /** Starts to draw. The first drawing is immediate, because printing does not wait for a frame. */
    start(): void {
      isStarted = true;
      draw();
      new ResizeObserver(() => redraw()).observe(host);
    },
    redraw,
  };
}
