/**
 * Renders junit.xml for a search for races. The search, each finding, and each pair without a finding is a test case. An
 * inconclusive search is an `<error>`, and a pair that was not fully tested is `<skipped>`.
 */

import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { renderTestCases, type TestCase } from '../../reports/ci/junit-cases.ts';
import { describePair } from '../model/names.ts';
import type { RacePair } from '../model/results.ts';
import { hasFullyPassed, type RaceResults, type ReportedRace, whyInconclusive } from '../model/verdict.ts';
import { renderRace, renderRacesSummary } from './races-terminal.ts';

const plain = { colours: false, columns: 120 };

export function renderRacesJunit(results: RaceResults): string {
  const { target, findings, pairs, wallMs } = results;
  return renderTestCases({ name: `${target} races`, classname: `ftest.${target}.races`, ms: wallMs }, [
    caseOfSearch(results),
    ...findings.map(caseOfFinding),
    ...pairs.filter(({ status }) => status !== 'finding').map(caseOfPair),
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
