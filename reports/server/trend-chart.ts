/** Renders a series of values as a static SVG chart whose points can be links. */

import { type Markup, markup } from '../html/markup.ts';
import { round, scrollable } from '../html/page.ts';

export interface TrendPoint {
  readonly value: number;
  readonly name: string;
  readonly url?: string;
  readonly kind: 'valid' | 'invalid' | 'unknown' | 'plain';
}

const [width, height, left, top] = [1080, 150, 100, 14];
const signs = { valid: '✓', invalid: '✗', unknown: '?', plain: '' } as const;
/** Only this many of the latest points are shown. */
const pointsMax = 300;

export function renderTrend(title: string, all: readonly TrendPoint[], format: (value: number) => string): Markup {
  const points = all.slice(-pointsMax);
  if (points.length === 0) return markup`<h3>${title}</h3><p class="hint">No data yet.</p>`;
  const highest = Math.max(...points.map(({ value }) => value), Number.MIN_VALUE);
  const x = (position: number): number => round(left + ((position + 0.5) * (width - left)) / points.length);
  const y = (value: number): number => round(top + (1 - value / highest) * (height - top - 6));
  const line = points.map(({ value }, position) => `${x(position)},${y(value)}`).join(' ');
  const markers = points.map(({ value, name, url, kind }, position) => {
    const marker =
      kind === 'plain'
        ? markup`<circle class="trend-run" cx="${x(position)}" cy="${y(value)}" r="2"><title>${name}</title></circle>`
        : markup`<g><title>${name}</title><circle class="trend-${kind}" cx="${x(position)}" cy="${y(value)}" r="8"/><text class="trend-sign" x="${x(position)}" y="${y(value) + 4}">${signs[kind]}</text></g>`;
    return url === undefined ? marker : markup`<a href="${url}" aria-label="${name}">${marker}</a>`;
  });
  return markup`<h3>${title}</h3>${scrollable(title, markup`<svg class="trend" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="group" aria-label="${title}"><text class="trend-label" x="12" y="${top + 4}">${format(highest)}</text><text class="trend-label" x="12" y="${height - 4}">0</text><line class="trend-line" x1="${left}" x2="${width}" y1="${height - 6}" y2="${height - 6}"/><polyline class="trend-line" points="${line}"/>${markers}</svg>`)}`;
}
