/** The panel of the lane viewer that describes the selected step. */

import type { Excerpt, LaneTrace } from '../../html/lane-trace.ts';
import { element } from '../elements.ts';

export function stepDetails({ steps, lanes, excerpts }: LaneTrace, index: number): readonly HTMLElement[] {
  const { lane, atMs, label, text, response, facts, source } = steps[index]!;
  const parts: HTMLElement[] = [
    element('h4', {}, `Step ${index + 1} at ${atMs.toFixed(1)} ms${label === undefined ? '' : `: ${label}`}`),
    element('pre', {}, text),
  ];
  if (response !== undefined) parts.push(element('h4', {}, 'Response'), element('pre', {}, response));
  if (source !== undefined) {
    parts.push(element('h4', {}, source));
    if (Object.hasOwn(excerpts, source)) parts.push(excerptView(excerpts[source]!));
  }
  const rows = [['lane', lanes[lane]], ...facts].map(([name, value]) =>
    element('div', {}, element('dt', {}, name), element('dd', {}, value)),
  );
  return [...parts, element('dl', { class: 'facts' }, ...rows)];
}

function excerptView({ firstLine, line, lines }: Excerpt): HTMLElement {
  const indent = Math.min(...lines.map((text) => text.search(/\S/)).filter((column) => column >= 0));
  const rows = lines.map((text, offset) =>
    element(firstLine + offset === line ? 'mark' : 'span', { 'data-line': firstLine + offset }, text.slice(indent)),
  );
  return element('pre', { class: 'excerpt' }, ...rows);
}
