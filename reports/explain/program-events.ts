/** Turns the requests between simulated programs into events of a trace. */
import { firstWhere } from '../../checkers/binary-search.ts';
import type { ProgramStep } from '../../harness/program-steps.ts';
import { maskSecrets } from '../../harness/secrets.ts';
import { displayTime, truncate } from '../../history/display.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Lines } from './spans.ts';
import { type TraceEvent, weights } from './trace-event.ts';

const lengthsMax = { request: 110, response: 60 };

/** A request that took longer says when it was sent. */
const slowNs = 20 * nsPerMs;

/** Each connection has its own column, if there are at most this many. */
const columnsMax = 3;
const columnWidth = 24;

const shortened = (text: string, lengthMax: number): string =>
  truncate(maskSecrets(text).replace(/\s+/g, ' ').trim(), lengthMax);

function describeOutcome({ sentNs, response }: ProgramStep, scale: number): string {
  if (response === undefined) return 'no response';
  const wait = response.sentNs - sentNs > slowNs ? `, sent at ${displayTime(sentNs)}` : '';
  const loss = response.hasArrived ? '' : ', but this response never arrived';
  return `${shortened(response.text, scale * lengthsMax.response)}${wait}${loss}`;
}

/**
 * A request is placed at its response, because a statement that waits for a lock takes effect only then.
 *
 * @param end The position in the history after which requests are left out.
 */
export function programEvents(steps: readonly ProgramStep[], history: Lines, end: number): readonly TraceEvent[] {
  const placed = steps
    .map((step) => ({ step, atNs: step.response?.sentNs ?? step.sentNs }))
    .sort((a, b) => a.atNs - b.atNs)
    .map(({ step, atNs }, i) => {
      const linesBefore = firstWhere(0, history.length, (line) => history.op(line).time > atNs);
      return { step, atNs, position: linesBefore - 1 + (i + 1) / 2 ** 24 };
    })
    .filter(({ position }) => position <= end);
  const connections = [...new Set(placed.map(({ step }) => step.connection))];
  return placed.map(({ step, atNs, position }) => {
    const { from, to, connection, request, site, response } = step;
    const column = connections.indexOf(connection);
    const indent = ' '.repeat(connections.length > columnsMax ? 0 : column * columnWidth);
    const lines = (scale: number): readonly string[] => [
      `${indent}${from} → ${to} #${column + 1}: ${shortened(request, scale * lengthsMax.request)}`,
      `${indent}→ ${describeOutcome(step, scale)}${site === undefined ? '' : `  (${site})`}`,
    ];
    return { position, atNs, lines, weight: response?.hasArrived ? weights.notable : weights.near };
  });
}
