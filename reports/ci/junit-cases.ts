/** Renders junit.xml for a search, which is one list of test cases. */
import { attribute, documentOf, escapeXml, secondsOf } from './junit.ts';

export interface TestCase {
  readonly name: string;
  readonly ms?: number;
  /** Absent if the case has passed. */
  readonly problem?: { readonly element: 'failure' | 'error' | 'skipped'; readonly message: string };
  readonly text?: string;
}

export function renderTestCases(
  { name, classname, ms = 0 }: { readonly name: string; readonly classname: string; readonly ms?: number },
  all: readonly TestCase[],
): string {
  const cases = withDistinctNames(all);
  const count = (element: string): number => cases.filter(({ problem }) => problem?.element === element).length;
  return documentOf([
    `  <testsuite name="${attribute(name)}" tests="${cases.length}" failures="${count('failure')}" errors="${count('error')}" skipped="${count('skipped')}" time="${secondsOf(ms)}">`,
    ...cases.map((each) => renderCase(classname, each)),
    '  </testsuite>',
  ]);
}

/** GitLab shows only one of several test cases with the same name. */
function withDistinctNames(cases: readonly TestCase[]): readonly TestCase[] {
  const counts = new Map<string, number>();
  return cases.map((each) => {
    const count = (counts.get(each.name) ?? 0) + 1;
    counts.set(each.name, count);
    return count === 1 ? each : { ...each, name: `${each.name} (${count})` };
  });
}

function renderCase(classname: string, { name, ms = 0, problem, text = '' }: TestCase): string {
  const openingTag = `    <testcase classname="${attribute(classname)}" name="${attribute(name)}" time="${secondsOf(ms)}"`;
  if (problem === undefined && text === '') return `${openingTag}/>`;
  const element = problem?.element ?? 'system-out';
  const message = problem === undefined ? '' : ` message="${attribute(problem.message)}"`;
  return `${openingTag}>\n      <${element}${message}>${escapeXml(text)}</${element}>\n    </testcase>`;
}
