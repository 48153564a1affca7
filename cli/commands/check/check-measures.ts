/** Formats the results of the checkers that only measure: availability, rates, and latencies. */

import type { AvailabilityVerdict } from '../../../checkers/properties/availability.ts';
import type { PerfVerdict } from '../../../checkers/properties/perf.ts';
import { displayCount, displayMs, displayText, truncate } from '../../../history/display.ts';
import type { History } from '../../../history/history.ts';
import { alignColumns } from '../../../reports/explain/field-text.ts';

const phasesMax = 20;
const kindsMax = 20;

/** Returns the lines to print, or none if the evidence has no measurements. */
export function measurementLines(evidence: object, history: History): string[] {
  if ('phases' in evidence && 'share' in evidence) return availabilityLines(evidence as AvailabilityVerdict, history);
  return 'windows' in evidence && 'byF' in evidence ? perfLines(evidence as PerfVerdict) : [];
}

const percent = (share: number | null): string =>
  share === null ? '–' : `${(Math.floor(share * 1000) / 10).toFixed(1)} %`;

const duration = (ns: number | undefined): string => (ns === undefined ? '–' : displayMs(ns / 1e6));

function availabilityLines({ share, ok, phases, longestOutage }: AvailabilityVerdict, history: History): string[] {
  const lines = [`  ${percent(share)} of ops succeeded (${displayCount(ok)}).`];
  if (longestOutage !== undefined) {
    const { from, to, durationNs } = longestOutage;
    const durationText = durationNs === undefined ? '' : `${duration(durationNs)}, `;
    lines.push(`  Longest outage: ${durationText}lines ${history.line(from)} to ${history.line(to)}.`);
  }
  const rows = phases.map((phase) => [
    phase.after === null ? 'the start' : truncate(displayText(phase.after), 30),
    duration(phase.durationNs),
    percent(phase.share),
    ...[phase.ok, phase.fail, phase.info].map(displayCount),
  ]);
  return [...lines, ...aligned(['after', 'duration', 'share', 'ok', 'fail', 'info'], rows, phasesMax)];
}

function perfLines({ byF }: PerfVerdict): string[] {
  const rows = Object.entries(byF).map(([f, { ok, fail, info, okPerSecond, latencyNs }]) => [
    truncate(displayText(f), 30),
    ...[ok, fail, info].map(displayCount),
    okPerSecond === undefined ? '–' : String(Number(okPerSecond.toPrecision(3))),
    ...[latencyNs?.p50, latencyNs?.p95, latencyNs?.p99, latencyNs?.max].map(duration),
  ]);
  return aligned(['op', 'ok', 'fail', 'info', 'ok/s', 'median', '95 %', '99 %', 'slowest'], rows, kindsMax);
}

/** Formats a table whose first column is left-aligned and whose others are right-aligned. */
function aligned(head: readonly string[], rows: readonly (readonly string[])[], rowsMax: number): string[] {
  const lines = alignColumns([head, ...rows.slice(0, rowsMax)], 1);
  const omitted = rows.length - rowsMax;
  return [...lines.map((line) => `  ${line}`), ...(omitted > 0 ? [`  … and ${omitted} more; see --json`] : [])];
}
