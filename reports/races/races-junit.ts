/**
 * Renders junit.xml for a search for races. The search, each finding, and each pair without a finding is a test case. An
 * inconclusive search is an `<error>`, and a pair that was not fully tested is `<skipped>`.
 */

import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { describePair } from '../../harness/races/names.ts';
import type { RacePair } from '../../harness/races/results.ts';
import { hasFullyPassed, type RaceResults, type ReportedRace, whyInconclusive } from '../../harness/races/verdict.ts';
import { attribute, documentOf, escapeXml, secondsOf } from '../ci/junit.ts';
import { renderRace, renderRacesSummary } from './races-terminal.ts';

const plain = { colours: false, columns: 120 };

interface TestCase {
  readonly name: string;
  readonly ms?: number;
  /** Absent if the case has passed. */
  readonly problem?: { readonly element: 'failure' | 'error' | 'skipped'; readonly message: string };
  readonly text?: string;
}

export function renderRacesJunit(results: RaceResults): string {
  const { target, findings, pairs, wallMs } = results;
  const cases = withDistinctNames([
    caseOfSearch(results),
    ...findings.map(caseOfFinding),
    ...pairs.filter(({ status }) => status !== 'finding').map(caseOfPair),
  ]);
  const count = (element: string): number => cases.filter(({ problem }) => problem?.element === element).length;
  return documentOf([
    `  <testsuite name="${attribute(target)} races" tests="${cases.length}" failures="${count('failure')}" errors="${count('error')}" skipped="${count('skipped')}" time="${secondsOf(wallMs)}">`,
    ...cases.map((each) => renderCase(`ftest.${target}.races`, each)),
    '  </testsuite>',
  ]);
}

function caseOfSearch(results: RaceResults): TestCase {
  // A stored search keeps the verdict that its version has given.
  const message = results.valid === true ? undefined : whyInconclusive(results);
  const search = { name: 'search', ms: results.wallMs, text: renderRacesSummary(results, plain) };
  return message === undefined ? search : { ...search, problem: { element: 'error', message } };
}

function caseOfFinding(finding: ReportedRace): TestCase {
  const { fails, headline, replay, file } = finding;
  return {
    name: describePair(finding),
    text: `${renderRace(finding, plain)}\nReplay: ${replay === null ? file : asTyped(replay)}`,
    ...(fails && { problem: { element: 'failure', message: headline } }),
  };
}

function caseOfPair(pair: RacePair): TestCase {
  const name = describePair(pair);
  const message = pair.reason ?? 'the search ended before all orders were tested';
  return hasFullyPassed(pair) ? { name } : { name, problem: { element: 'skipped', message } };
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
