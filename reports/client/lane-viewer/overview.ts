/** A strip with all steps from left to right, including the folded ones. It shows where the selected step is. */

import type { LaneTrace, StepRange } from '../../html/lane-trace.ts';
import { svg } from '../elements.ts';
import { causesOf } from './causes.ts';
import { columnsOf, extentsOf } from './columns.ts';

/** More steps would be too narrow to tell apart. */
const separateStepsMax = 400;

/** Joins consecutive steps of one lane. */
function runsOf({ steps }: LaneTrace): readonly StepRange[] {
  const starts = [...steps.keys()].filter((index) => steps[index]!.lane !== steps[index - 1]?.lane);
  return starts.map((from, run) => ({ from, to: (starts[run + 1] ?? steps.length) - 1 }));
}

export class Overview {
  readonly element: SVGSVGElement;
  readonly #cursor = svg('path', { class: 'cursor' });
  readonly #height: number;

  /** @param onPick receives the index of the step that was clicked. */
  constructor(trace: LaneTrace, onPick: (index: number) => void) {
    const { steps, bands } = trace;
    const rows = columnsOf(extentsOf(trace));
    const rowOf = new Map(rows.flatMap((lanes, row) => lanes.map((lane) => [lane, row])));
    this.#height = rows.length;
    const box = ({ from, to }: StepRange, inset: number): string =>
      `M${from + 0.1},${rowOf.get(steps[from]!.lane)! + inset} H${to + 0.9} v${1 - 2 * inset} H${from + 0.1} z`;
    const layer = (name: string, ranges: readonly StepRange[], inset: number): SVGElement =>
      svg('path', { class: name, d: ranges.map((range) => box(range, inset)).join('') });
    const all = steps.map((_, index) => ({ from: index, to: index }));
    const faults = all.filter(({ from }) => steps[from]!.kind === 'fault');
    const causes = causesOf(trace).map((index) => all[index]!);
    this.element = svg(
      'svg',
      {
        class: 'lane-overview',
        viewBox: `0 0 ${steps.length} ${rows.length}`,
        preserveAspectRatio: 'none',
        role: 'img',
        'aria-label': 'All steps from left to right',
      },
      layer('transactions', bands, 0.1),
      layer('all', steps.length > separateStepsMax ? runsOf(trace) : all, 0.35),
      layer('faults', faults, 0.2),
      layer('causes', causes, 0.2),
      this.#cursor,
    );
    this.element.addEventListener('click', ({ clientX }) => {
      const { left, width } = this.element.getBoundingClientRect();
      onPick(Math.max(0, Math.min(steps.length - 1, Math.floor(((clientX - left) / width) * steps.length))));
    });
  }

  select(index: number): void {
    this.#cursor.setAttribute('d', `M${index + 0.5},0 V${this.#height}`);
  }
}
