/** Summarizes the function coverage of a search. */
import { basename } from 'node:path';
import type { ExecutableCoverage, FunctionCoverage, PackageCoverage } from '../../harness/results/function-coverage.ts';
import { displayCount, displayText } from '../../history/display.ts';

const packagesListedMax = 5;
const namesListedMax = 6;

function shareReached(packages: readonly PackageCoverage[]): string {
  const total = packages.reduce((sum, { functions }) => sum + functions, 0);
  const missed = packages.reduce((sum, { unreached }) => sum + unreached.length, 0);
  return `${displayCount(total - missed)} of ${displayCount(total)}`;
}

/** Returns a phrase such as `4 of the 26 runs`, or undefined if all runs measured the dependencies. */
export const describeDependencyRuns = ({ dependencyRuns: runs }: FunctionCoverage): string | undefined =>
  runs && `${displayCount(runs.measured)} of the ${displayCount(runs.total)} runs`;

export function describeTotals({ path, packages }: ExecutableCoverage, coverage: FunctionCoverage): string {
  const own = packages.filter(({ isDependency }) => !isDependency);
  const dependencies = packages.filter(({ isDependency }) => isDependency);
  const runs = describeDependencyRuns(coverage);
  const limit = runs === undefined ? '' : `, which only ${runs} measured`;
  const others = dependencies.length === 0 ? '' : `, and ${shareReached(dependencies)} in its dependencies${limit}`;
  return `The runs reached ${shareReached(own)} functions of ${basename(path)}${others}. The runtime and the standard library are left out.`;
}

/** Returns one line for each reason. */
export function describeUnmeasured({ unmeasured }: FunctionCoverage): readonly string[] {
  return [...new Set(unmeasured.map(({ reason }) => reason))].map((reason) => {
    const names = [...new Set(unmeasured.filter((each) => each.reason === reason).map(({ path }) => basename(path)))];
    const more = names.length > namesListedMax ? `, and ${names.length - namesListedMax} more` : '';
    return `No function coverage of ${names.slice(0, namesListedMax).join(', ')}${more}: ${reason}.`;
  });
}

function describeExecutable(executable: ExecutableCoverage, coverage: FunctionCoverage): readonly string[] {
  const gaps = executable.packages.filter(({ unreached }) => unreached.length > 0).slice(0, packagesListedMax);
  const counts = gaps.map(
    ({ unreached, functions }) => `${displayCount(unreached.length)} of ${displayCount(functions)}`,
  );
  const width = Math.max(...counts.map(({ length }) => length));
  return [
    describeTotals(executable, coverage),
    ...gaps.map(({ name }, i) => `  ${counts[i]!.padStart(width)} unreached in ${name}`),
  ];
}

export function describeFunctionCoverage(coverage: FunctionCoverage | undefined): string {
  if (coverage === undefined) return '';
  const page = coverage.report === undefined ? [] : [`  all unreached functions: ${coverage.report}`];
  const lines = [
    ...coverage.executables.flatMap((each) => describeExecutable(each, coverage)),
    ...page,
    ...describeUnmeasured(coverage),
  ];
  return lines.map((line) => `${displayText(line)}\n`).join('');
}
