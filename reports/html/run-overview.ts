/** Draws the throughput of a whole run over its faults, for the first screen of a valid run. */
import { displayCount, displayText, displayTime, plural } from '../../history/display.ts';
import { faultColor } from './fault-color.ts';
import { markup, type Part } from './markup.ts';
import { round } from './page.ts';
import type { Timeline } from './timeline-view.ts';

/** The picture is stretched to the width of the page, so its units are percentages. */
const size = 100;
const faultsMax = 500;

export function renderOverview({ measured: { throughput }, faults }: Timeline): Part {
  const { binMs, ok, refused } = throughput;
  const rates = ok.map((count, i) => (1000 * (count + (refused[i] ?? 0))) / binMs);
  const [peak, endNs] = [Math.max(...rates), rates.length * binMs * 1e6];
  if (peak === 0 || rates.length < 2) return null;
  const xOf = (timeNs: number): number => round((size * Math.min(timeNs, endNs)) / endNs);
  const shown = faults.slice(0, faultsMax);
  const bands = shown.map(({ f, startNs, endNs: healedNs, healed }) => {
    const width = Math.max(0.2, xOf(healed ? healedNs : endNs) - xOf(startNs));
    return markup`<rect class="fault-${faultColor(f)}" x="${xOf(startNs)}" width="${round(width)}" height="${size}"/>`;
  });
  const steps = rates.map((rate, i) => `V${round(size - (0.9 * size * rate) / peak)}H${xOf((i + 1) * binMs * 1e6)}`);
  const legend = [...new Set(shown.map(({ f }) => f))].map(
    (f) => markup` <span class="swatch fault-${faultColor(f)}"></span>${displayText(f)}`,
  );
  const summary = `Answered ops per second from 0 to ${displayTime(endNs)}, at most ${displayCount(Math.round(peak))}`;
  return markup`<figure class="overview figure"><svg role="img" aria-label="${summary}, with ${plural(faults.length, 'fault')}" viewBox="0 0 ${size} ${size}" preserveAspectRatio="none">${bands}<path d="M0 ${size}${steps.join('')}"/></svg><figcaption><a href="#over-time">${summary}</a>${legend}</figcaption></figure>`;
}
