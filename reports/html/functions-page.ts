/** Renders the function coverage of a search as one self-contained file. */
import type { ExecutableCoverage, FunctionCoverage, PackageCoverage } from '../../harness/results/function-coverage.ts';
import { displayCount, displayText } from '../../history/display.ts';
import { describeDependencyRuns, describeTotals, describeUnmeasured } from '../terminal/functions-text.ts';
import { renderChart } from './latency-charts.ts';
import { markup, type Part } from './markup.ts';
import { builtAssets, renderPage, section, table } from './page.ts';

const groups = [
  { field: 'own', name: 'the program', isDependency: false },
  { field: 'dependencies', name: 'its dependencies', isDependency: true },
] as const;

type Group = (typeof groups)[number];

function chartOf({ timeline }: ExecutableCoverage, { field, name }: Group, id: string): Part {
  const steps = timeline.flatMap((point, index) =>
    [timeline[index - 1]?.[field] ?? 0, point[field]].map((count) => [point.afterS * 1e9, count] as const),
  );
  return renderChart({
    id: `${id}-${field}`,
    title: `Reached functions of ${name}`,
    series: [{ name: 'reached', style: 'first', points: [[0, 0], ...steps] }],
    startNs: 0,
    endNs: steps.at(-1)?.[0] ?? 0,
    logarithmic: false,
    textOf: displayCount,
  });
}

function rowOf({ name, functions, unreached }: PackageCoverage): readonly Part[] {
  const list = markup`<details><summary>${displayText(name)}</summary><pre class="trace">${unreached.map((each) => displayText(each)).join('\n')}</pre></details>`;
  return [unreached.length === 0 ? displayText(name) : list, displayCount(unreached.length), displayCount(functions)];
}

function executableView(executable: ExecutableCoverage, index: number, coverage: FunctionCoverage): Part {
  const id = `executable-${index + 1}`;
  const packagesOf = (group: Group): readonly PackageCoverage[] =>
    executable.packages.filter(({ isDependency }) => isDependency === group.isDependency);
  const present = groups.filter((group) => packagesOf(group).length > 0);
  return section(
    id,
    `Functions of ${displayText(executable.path)}`,
    markup`<p>${displayText(describeTotals(executable, coverage))}</p>`,
    markup`<div class="charts">${present.map((group) => chartOf(executable, group, id))}</div>`,
    present.map((group) => {
      const runs = group.isDependency ? describeDependencyRuns(coverage) : undefined;
      const title = `Unreached functions of ${group.name}${runs === undefined ? '' : `, in ${runs}`}`;
      return markup`<h3>${title}</h3>${table(title, ['Package', 'Unreached', 'Functions'], packagesOf(group).map(rowOf), 1)}`;
    }),
  );
}

export const functionCoverageView = (coverage: FunctionCoverage): Part => [
  coverage.executables.map((executable, index) => executableView(executable, index, coverage)),
  markup`<p class="context">Shared libraries are not measured. In C, C++, and Rust, a function that ran only as an inlined copy counts as unreached.</p>`,
  describeUnmeasured(coverage).map((line) => markup`<p class="context">${displayText(line)}</p>`),
];

export function renderFunctionsPage(
  target: string,
  coverage: FunctionCoverage,
  style: string = builtAssets().style,
): string {
  const title = `Function coverage of ${displayText(target)}`;
  const body = [markup`<h1>${title}</h1>`, functionCoverageView(coverage)];
  return renderPage({ title, body, data: new Map() }, { script: '', style });
}
