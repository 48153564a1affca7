/** Renders junit.xml for the search of a target: one case for the search, and one for each finding. */

import { renderTestCases, type TestCase } from '../../../reports/ci/junit-cases.ts';
import { describeLimit, headlineOf, headlineOfFinding, type Limit, setAsideBy, untestedBy } from './search-claims.ts';
import type { StoredExploration } from './stored-exploration.ts';

export function renderExploreJunit({ results, timeline }: StoredExploration): string {
  const { valid, reason = '', target, findings } = results;
  const labeled = (label: string, limits: readonly Limit[]): readonly string[] =>
    limits.map((limit) => `${label}: ${describeLimit(limit)}`);
  const ms = 1000 * (timeline.at(-1)?.afterS ?? 0);
  const limits = [...labeled('Set aside', setAsideBy(results)), ...labeled('Not tested', untestedBy(results))];
  const search: TestCase = {
    name: 'search',
    ms,
    ...(valid === 'unknown' && { problem: { element: 'error', message: reason } }),
    ...(valid === false && { problem: { element: 'failure', message: headlineOf(results) } }),
    text: [headlineOf(results), ...limits].join('\n'),
  };
  const cases = findings.map(
    (finding): TestCase => ({
      name: finding.violation.checker,
      problem: { element: 'failure', message: headlineOfFinding(finding) },
      text: `${finding.violation.reason}\nSchedule: ${finding.schedule}\nReproduce: ${finding.shrunk?.reproduce ?? finding.reproduce}`,
    }),
  );
  return renderTestCases({ name: target, classname: `ftest.explore.${target}`, ms }, [search, ...cases]);
}
