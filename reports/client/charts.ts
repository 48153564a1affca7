/** The latency and throughput charts, with faults shaded in the background. */

import uPlot from 'uplot';
import { element } from './elements.ts';
import { gutterPx, marginPx, saveAndClip } from './lanes.ts';
import { font, onThemeChange, palette } from './palette.ts';
import type { Range } from './range.ts';
import { opDetails, type Run, secondsText } from './run.ts';
import { hideTip, showTip } from './tip.ts';

const lowestMs = 0.01;
const infoType = 2;
const failType = 1;

function shadeFaults(run: Run, hasLabels: boolean): uPlot.Plugin {
  return {
    hooks: {
      drawClear: (plot) => {
        const { ctx, bbox } = plot;
        saveAndClip(ctx, bbox.left, 0, bbox.width, bbox.top + bbox.height);
        ctx.font = `${11 * devicePixelRatio}px system-ui, sans-serif`;
        ctx.textBaseline = 'top';
        // Drawing the axes changes the alignment.
        ctx.textAlign = 'left';
        let nextLabelX = Number.NEGATIVE_INFINITY;
        for (const { color, label, startMs, endMs } of run.head.faults) {
          const left = plot.valToPos(startMs, 'x', true);
          const width = Math.max(devicePixelRatio, plot.valToPos(endMs, 'x', true) - left);
          ctx.globalAlpha = 0.45;
          ctx.fillStyle = palette[`fault-${color}`];
          ctx.fillRect(left, bbox.top, width, bbox.height);
          ctx.globalAlpha = 1;
          const textLeft = Math.max(left, bbox.left) + 4 * devicePixelRatio;
          const isVisible = left + width >= bbox.left && left <= bbox.left + bbox.width;
          if (!hasLabels || !isVisible || textLeft < nextLabelX) continue;
          ctx.fillStyle = palette.muted;
          ctx.fillText(label, textLeft, bbox.top - 15 * devicePixelRatio);
          nextLabelX = textLeft + ctx.measureText(label).width + 8 * devicePixelRatio;
        }
        ctx.fillStyle = palette.muted;
        for (const { startMs } of run.head.phases.slice(1)) {
          const x = plot.valToPos(startMs, 'x', true);
          for (let y = bbox.top; y < bbox.top + bbox.height; y += 6 * devicePixelRatio) {
            ctx.fillRect(x, y, devicePixelRatio, 3 * devicePixelRatio);
          }
        }
        ctx.fillStyle = palette.invalid;
        // The headline's problem gets a band over its evidence and a solid line. The others get a faint line.
        run.head.problems.forEach(({ startMs, endMs, atMs }, rank) => {
          const x = (ms: number): number => plot.valToPos(ms, 'x', true);
          ctx.globalAlpha = rank === 0 ? 1 : 0.3;
          ctx.fillRect(x(atMs), bbox.top, 1.5 * devicePixelRatio, bbox.height);
          if (rank === 0) ctx.fillRect(x(startMs), bbox.top, x(endMs) - x(startMs), 3 * devicePixelRatio);
        });
        ctx.restore();
      },
    },
  };
}

/**
 * Draws the points of one op type. Shapes supplement color: crosses for fail, triangles for info, and squares for the
 * rest.
 */
function drawPoints(plot: uPlot, run: Run, type: number, fillColor: string, from: number, to: number): void {
  const { ctx } = plot;
  const types = run.columns.type;
  const ys = plot.data[1] as unknown as Float64Array;
  const size = (type === failType || type === infoType ? 6 : 2.5) * devicePixelRatio;
  const half = size / 2;
  ctx.fillStyle = fillColor;
  ctx.strokeStyle = fillColor;
  ctx.lineWidth = 1.5 * devicePixelRatio;
  ctx.beginPath();
  for (let row = from; row <= to; row++) {
    if (types[row] !== type) continue;
    const x = plot.valToPos(run.startMs[row] as number, 'x', true);
    const y = plot.valToPos(ys[row] as number, 'y', true);
    if (type === failType) {
      ctx.moveTo(x - half, y - half);
      ctx.lineTo(x + half, y + half);
      ctx.moveTo(x + half, y - half);
      ctx.lineTo(x - half, y + half);
    } else if (type === infoType) {
      ctx.moveTo(x, y - half);
      ctx.lineTo(x + half, y + half);
      ctx.lineTo(x - half, y + half);
    } else ctx.fillRect(x - half, y - half, size, size);
  }
  if (type === failType) ctx.stroke();
  else if (type === infoType) ctx.fill();
}

/** Draws a latency quantile. It is computed from all ops, including those that the page does not embed. */
function drawQuantile(plot: uPlot, run: Run, values: readonly (number | null)[], dash: readonly number[]): void {
  const { ctx } = plot;
  const { binMs } = run.head.throughput;
  ctx.beginPath();
  let isDrawing = false;
  values.forEach((value, bin) => {
    if (value === null) {
      isDrawing = false;
      return;
    }
    const x = plot.valToPos((bin + 0.5) * binMs, 'x', true);
    const y = plot.valToPos(Math.max(lowestMs, value), 'y', true);
    if (isDrawing) ctx.lineTo(x, y);
    else ctx.moveTo(x, y);
    isDrawing = true;
  });
  ctx.lineJoin = 'round';
  // Stroke a wider line in the background color first, so that the line is visible among the points.
  for (const [fillColor, width] of [
    [palette.raised, 4],
    [palette.text, 1.5],
  ] as const) {
    ctx.setLineDash(width === 4 ? [] : dash.map((length) => length * devicePixelRatio));
    ctx.strokeStyle = fillColor;
    ctx.lineWidth = width * devicePixelRatio;
    ctx.stroke();
  }
  ctx.setLineDash([]);
}

function nearestRow(plot: uPlot, run: Run, left: number, top: number): number {
  const ys = plot.data[1] as unknown as Float64Array;
  const radiusPx = 8;
  const from = plot.posToIdx(left - radiusPx);
  const to = plot.posToIdx(left + radiusPx);
  let bestDistance = radiusPx * radiusPx;
  let nearest = -1;
  for (let row = from; row <= to; row++) {
    const dx = plot.valToPos(run.startMs[row] as number, 'x') - left;
    const dy = plot.valToPos(ys[row] as number, 'y') - top;
    if (dx * dx + dy * dy < bestDistance) {
      bestDistance = dx * dx + dy * dy;
      nearest = row;
    }
  }
  return nearest;
}

function axes({ yLabel, ySplits, xLabels }: ChartOptions): uPlot.Axis[] {
  const common = {
    font,
    stroke: () => palette.muted,
    grid: { stroke: () => palette.rule, width: 1 },
    ticks: { show: false },
  };
  return [
    {
      ...common,
      size: xLabels ? 26 : 6,
      space: 110,
      values: (plot, values) => {
        const spanMs = (plot.scales.x?.max ?? 0) - (plot.scales.x?.min ?? 0);
        return values.map((value) => (xLabels ? secondsText(value, spanMs) : ''));
      },
    },
    {
      ...common,
      size: gutterPx,
      space: 32,
      values: (_, values) => values.map((value) => (value === null ? '' : yLabel(value))),
      ...(ySplits === undefined ? {} : { splits: () => ySplits, filter: () => ySplits }),
    },
  ];
}

interface ChartOptions {
  readonly title: string;
  readonly heightPx: number;
  readonly data: uPlot.AlignedData;
  readonly series: uPlot.Series[];
  readonly y: uPlot.Scale;
  readonly yLabel: (value: number) => string;
  /** The positions of the grid lines. By default uPlot chooses them. */
  readonly ySplits?: number[];
  readonly xLabels: boolean;
  readonly onCursor?: (plot: uPlot) => void;
}

function mount(host: HTMLElement, run: Run, range: Range, parts: ChartOptions): uPlot {
  const block = element('div', { 'aria-hidden': 'true' });
  host.append(element('h3', {}, parts.title), block);
  const plot: uPlot = new uPlot(
    {
      width: host.clientWidth,
      height: parts.heightPx,
      padding: [parts.xLabels ? 6 : 20, marginPx, 0, 0],
      legend: { show: false },
      scales: { x: { time: false, range: () => [range.min, range.max] }, y: parts.y },
      axes: axes(parts),
      series: [{}, ...parts.series],
      cursor: {
        y: false,
        points: { show: false },
        sync: { key: 'run' },
        drag: { x: true, y: false, setScale: false },
        bind: {
          dblclick: () => () => {
            range.reset();
            return null;
          },
        },
      },
      plugins: [shadeFaults(run, !parts.xLabels)],
      hooks: {
        setCursor: parts.onCursor === undefined ? [] : [parts.onCursor],
        setSelect: [
          ({ select, posToVal }) => {
            if (select.width > 4) range.set(posToVal(select.left, 'x'), posToVal(select.left + select.width, 'x'));
            plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
          },
        ],
      },
    },
    parts.data,
    block,
  );
  range.onChange(() => plot.setScale('x', { min: range.min, max: range.max }));
  new ResizeObserver(() => plot.setSize({ width: host.clientWidth, height: parts.heightPx })).observe(host);
  return plot;
}

const latencyText = (ms: number): string => (ms >= 1000 ? `${ms / 1000} s` : `${ms} ms`);

const latenciesOf = ({ startMs, endMs }: Run): Float64Array =>
  endMs.map((end, row) => Math.max(lowestMs, end - (startMs[row] as number)));

function latencyChart(run: Run): ChartOptions {
  const ys = latenciesOf(run);
  const highest = ys.reduce((most, ms) => Math.max(most, ms), 1);
  const lowest = ys.reduce((least, ms) => Math.min(least, ms), Number.POSITIVE_INFINITY);
  const lowPower = Math.floor(Math.log10(Math.min(lowest, highest)));
  const highPower = Math.ceil(Math.log10(highest * 1.2));
  return {
    title: 'Latency (solid line: median of ok ops; dashed line: 99th percentile)',
    heightPx: 244,
    data: [run.startMs, ys],
    y: { distr: 3, range: () => [10 ** lowPower, 10 ** highPower] },
    ySplits: Array.from({ length: highPower - lowPower + 1 }, (_, i) => Number(`1e${lowPower + i}`)),
    yLabel: latencyText,
    xLabels: false,
    series: [
      {
        label: 'latency',
        points: { show: false },
        paths: (plot, _, from, to) => {
          const { ctx, bbox } = plot;
          saveAndClip(ctx, bbox.left, bbox.top, bbox.width, bbox.height);
          for (const [type, name] of run.head.opTypes.entries()) drawPoints(plot, run, type, palette[name], from, to);
          const { medianMs, p99Ms } = run.head.throughput;
          drawQuantile(plot, run, medianMs, []);
          drawQuantile(plot, run, p99Ms, [5, 4]);
          ctx.restore();
          return null;
        },
      },
    ],
    onCursor: (plot) => {
      const { left = -1, top = -1, event } = plot.cursor;
      if (event === null || event === undefined || left < 0 || top < 0) return;
      const row = nearestRow(plot, run, left, top);
      if (row < 0) hideTip();
      else showTip(opDetails(run, row), event.clientX, event.clientY);
    },
  };
}

const dashes: Readonly<Record<string, number[]>> = { fail: [6, 3], info: [2, 3], refused: [10, 3] };

function throughputChart(run: Run): ChartOptions {
  const { binMs } = run.head.throughput;
  const perSecond = (counts: readonly number[]): number[] => counts.map((count) => (count * 1000) / binMs);
  const binCenters = run.head.throughput.ok.map((_, bin) => Math.min(run.head.durationMs, (bin + 0.5) * binMs));
  const columns = run.head.opTypes.map((type) => perSecond(run.head.throughput[type]));
  const highest = Math.max(1, ...columns.flat());
  return {
    title: 'Throughput',
    heightPx: 170,
    data: [binCenters, ...columns],
    y: { range: () => [0, highest * 1.1] },
    yLabel: (value) => `${value} /s`,
    xLabels: true,
    series: run.head.opTypes.map((label) => ({
      label,
      width: 1.75,
      points: { show: false },
      stroke: () => palette[label],
      ...(dashes[label] === undefined ? {} : { dash: dashes[label] }),
    })),
  };
}

/** Mounts both charts on a shared time range. */
export function mountCharts(host: HTMLElement, run: Run, range: Range): void {
  const charts = [latencyChart(run), throughputChart(run)].map((parts) => mount(host, run, range, parts));
  run.onOpsChange(() => charts[0]?.setData([run.startMs, latenciesOf(run)]));
  onThemeChange(() => {
    for (const chart of charts) chart.redraw(false);
  });
  host.addEventListener('mouseleave', hideTip);
}
