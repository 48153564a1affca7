/** Renders the table of availability by phase, with a bar for the outcomes of each phase. */
import type { AvailabilityPhase } from '../../checkers/properties/availability.ts';
import type { Outage } from '../../checkers/properties/outages.ts';
import { displayCount, displayMs, displayText, truncate } from '../../history/display.ts';
import { isRecord, lineText } from '../explain/field-text.ts';
import type { Lines } from '../explain/spans.ts';
import { type Markup, markup, type Part } from './markup.ts';
import { round, table, truncationHint } from './page.ts';

const phasesMax = 100;
const barWidth = 180;
const barHeight = 12;

/** Ignores malformed phases, and returns null if none are left. */
export function renderPhases(phases: readonly unknown[], outage: unknown, lines: Lines): Part {
  const all = phases.filter(isPhase);
  if (all.length === 0) return null;
  const shown = all.slice(0, phasesMax);
  const rows = shown.map((phase) => [
    phase.after === null ? 'start of run' : truncate(displayText(phase.after), 60),
    bar(phase),
    phase.share === null ? '–' : `${(phase.share * 100).toFixed(1)} %`,
    ...[phase.ok, phase.fail, phase.info].map(displayCount),
    phase.durationNs === undefined ? '' : displayMs(phase.durationNs / 1e6),
    `${lineText(phase.from, lines)} to ${lineText(phase.to, lines)}`,
  ]);
  const title = 'Availability by phase';
  return markup`${isOutage(outage) ? describeOutage(outage, lines) : null}<h3>${title}</h3>${table(title, ['After', 'Outcomes', 'Success rate', 'Ok', 'Fail', 'Info', 'Duration', 'Lines'], rows, 2)}${truncationHint(shown.length, all.length)}`;
}

const isPhase = (phase: unknown): phase is AvailabilityPhase =>
  isRecord(phase) &&
  [phase.ok, phase.fail, phase.info, phase.from, phase.to].every(Number.isFinite) &&
  (phase.share === null || Number.isFinite(phase.share)) &&
  (phase.after === null || typeof phase.after === 'string') &&
  (phase.durationNs === undefined || Number.isFinite(phase.durationNs));

const isOutage = (outage: unknown): outage is Outage =>
  isRecord(outage) && typeof outage.from === 'number' && typeof outage.to === 'number';

function describeOutage({ from, to, durationNs }: Outage, lines: Lines): Markup {
  const durationText = durationNs === undefined ? 'ran' : `lasted ${displayMs(durationNs / 1e6)},`;
  return markup`<p>The longest outage (no successful op) ${durationText} from line ${lineText(from, lines)} to line ${lineText(to, lines)}.</p>`;
}

/** Renders a stacked bar of ok, info, and fail. */
function bar({ ok, fail, info }: AvailabilityPhase): Markup {
  const total = Math.max(1, ok + fail + info);
  let x = 0;
  const parts = Object.entries({ ok, info, fail }).map(([type, count]) => {
    const width = round((count / total) * barWidth);
    const part = markup`<rect class="${type}" x="${x}" y="0" width="${width}" height="${barHeight}"/>`;
    x = round(x + width);
    return width === 0 ? null : part;
  });
  const text = `${displayCount(ok)} ok, ${displayCount(info)} info, ${displayCount(fail)} fail`;
  return markup`<svg class="bar" width="${barWidth}" height="${barHeight}" viewBox="0 0 ${barWidth} ${barHeight}" role="img" aria-label="${text}">${parts}</svg>`;
}
