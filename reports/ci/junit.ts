/**
 * Renders junit.xml, with one test suite per run and one test case per checker. An invalid verdict is a `<failure>`. An
 * unknown verdict is an `<error>`, because an inconclusive run must not count as a pass.
 *
 * GitLab shows only one of several test cases with the same class and name, so the name includes every option that
 * distinguishes runs.
 */

import type { Verdict } from '../../checkers/checker.ts';
import { explanationOf } from '../../checkers/explained.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { optionsOf, type Results } from '../../harness/results/results.ts';
import { maskOutput } from '../../harness/secrets/secrets.ts';
import { maskedSpec } from '../../harness/secrets/spec-secrets.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { displayValue } from '../../history/display.ts';
import { causeLines } from '../application/cause-text.ts';
import { sentencesOf } from '../explain/headline.ts';
import {
  describeCost,
  describeCoverage,
  describeExpected,
  describeRun,
  describeServers,
  summarizeVerdict,
  violationsOf,
  worstAnomaly,
} from '../explain/verdict.ts';
import { escapeHtml } from '../html/markup.ts';
import { describeQuotes } from '../quotes/quotes-text.ts';

/** Escapes text for XML 1.0. Characters that XML forbids even as references become U+FFFD. */
export function escapeXml(text: string): string {
  return (
    escapeHtml(text)
      .replace(/\p{Surrogate}/gu, '\ufffd')
      // biome-ignore lint/suspicious/noControlCharactersInRegex: XML forbids them
      .replace(/[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]/g, '\ufffd')
      .replaceAll('&#39;', '&apos;')
      .replace(/\r/g, '&#13;')
  );
}

/** Escapes an attribute value, including line breaks and tabs, which parsers would normalize to spaces. */
export const attribute = (text: string): string => escapeXml(text).replace(/\n/g, '&#10;').replace(/\t/g, '&#9;');

/** The maximum length of an anomaly's explanation, in sentences. */
const sentencesMax = 20;

function evidence(name: string, verdict: Verdict, results: Results, spec: TestSpec): string {
  const explanations = violationsOf(results)
    .filter(({ checker }) => checker === name)
    .map(({ failure }) => {
      const title = failure.key === null ? [] : [`key ${displayValue(failure.key)}:`];
      return [...title, ...explanationOf(failure)].join('\n');
    });
  const anomaly = worstAnomaly(verdict);
  if (anomaly !== undefined) {
    const sentences = explanationOf(anomaly.evidence).slice(0, sentencesMax);
    explanations.push(
      [`${anomaly.anomaly}:`, ...sentences, `Ruled out: ${anomaly.verdict.not.join(', ')}.`].join('\n'),
    );
  }
  if (name === 'scenario' && String(verdict.message).includes('\n')) explanations.push(String(verdict.message));
  if (results.cause !== undefined && results.headline?.checker === name)
    explanations.push(causeLines(results.cause, { colours: false, columns: 120 }, Number.POSITIVE_INFINITY).join('\n'));
  const expected = describeExpected(results);
  const { headline } = results;
  const headlineText =
    headline?.checker === name
      ? [[`${headline.line}.`, ...sentencesOf(headline), ...describeQuotes(results, 120)].join('\n')]
      : [];
  return [
    ...headlineText,
    sentence(summarizeVerdict(verdict)),
    ...explanations,
    `${describeRun(results, spec)}.`,
    ...(expected === undefined ? [] : [expected]),
    `Reproduce: ${asTyped(results.reproduce)}`,
    ...(results.report === null ? [] : [`Report: ${results.report}`]),
  ].join('\n\n');
}

/** Adds a period unless the text already ends in punctuation. */
const sentence = (text: string): string => (/[.!?]$/.test(text) ? text : `${text}.`);

export const secondsOf = (ms: number): string => (ms / 1000).toFixed(3);

/** Lists the options that differ from their defaults, as in `nemesis partition, seed 7`. */
const describeOptions = (spec: TestSpec): string =>
  optionsOf(spec)
    .filter(([option]) => option !== 'workload')
    .map(([option, value]) => (value === true ? option : `${option} ${value}`))
    .join(', ');

/** Returns the run's headline if it came from this checker, or otherwise the checker's summary. */
const messageOf = (checker: string, verdict: Verdict, { headline }: Results): string =>
  headline?.checker === checker ? headline.line : summarizeVerdict(verdict);

function testcase(checker: string, verdict: Verdict, results: Results, spec: TestSpec, ms: number): string {
  const classname = `ftest.${results.target}.${results.workload}`;
  const name = `${checker}, ${describeOptions(spec)}`;
  const openingTag = `    <testcase classname="${attribute(classname)}" name="${attribute(name)}" time="${secondsOf(ms)}"`;
  if (verdict.valid === true) return `${openingTag}/>`;
  const kind = verdict.valid === false ? 'failure' : 'error';
  const type = verdict.valid === false ? 'invalid' : 'unknown';
  const text = escapeXml(evidence(checker, verdict, results, spec));
  return `${openingTag}>\n      <${kind} type="${type}" message="${attribute(messageOf(checker, verdict, results))}">${text}</${kind}>\n    </testcase>`;
}

function testsuite(results: Results, spec: TestSpec): string {
  const verdicts = Object.entries(results.checkers);
  // An inconclusive run must not pass, even if every checker did, as can happen after an interrupt.
  if (results.valid === 'unknown' && verdicts.every(([, { valid }]) => valid === true)) {
    verdicts.push([
      'run',
      { valid: 'unknown', reason: results.interrupted ? 'interrupted' : 'the run was inconclusive' },
    ]);
  }
  const count = (valid: false | 'unknown'): number => verdicts.filter(([, verdict]) => verdict.valid === valid).length;
  // Viewers sum the test cases' times, so the run's time is split evenly among the checkers.
  const { wallMs } = results;
  const doneMs = (cases: number): number => Math.floor((wallMs * cases) / verdicts.length);
  const name = [results.target, results.workload, ...results.nemesis].join(' ');
  const properties = {
    seed: results.seed,
    runtime: results.runtime,
    ...(results.servers === undefined ? {} : { server: describeServers(results) }),
    bug: results.bug ?? '',
    tested: describeCoverage(results),
    cost: describeCost(results),
    reproduce: asTyped(results.reproduce),
  };
  return [
    `  <testsuite name="${attribute(name)}" tests="${verdicts.length}" failures="${count(false)}" errors="${count('unknown')}" skipped="0" time="${secondsOf(wallMs)}">`,
    '    <properties>',
    ...Object.entries(properties).map(
      ([key, value]) => `      <property name="${key}" value="${attribute(String(value))}"/>`,
    ),
    '    </properties>',
    ...verdicts.map(([checker, verdict], i) => testcase(checker, verdict, results, spec, doneMs(i + 1) - doneMs(i))),
    '  </testsuite>',
  ].join('\n');
}

export const documentOf = (suites: readonly string[]): string =>
  `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites name="ftest">\n${suites.join('\n')}\n</testsuites>\n`;

/** Renders a complete document with the runs in the given order. */
export const renderJunit = (runs: readonly { readonly results: Results; readonly spec: TestSpec }[]): string =>
  documentOf(runs.map(({ results, spec }) => testsuite(results, maskedSpec(spec))));

/** Renders a complete document for a test that ended with an error instead of a verdict. */
export function renderJunitError(spec: TestSpec, error: unknown): string {
  const text = maskOutput(error instanceof Error ? error.message : String(error));
  const suite = [spec.target, spec.workload, ...spec.nemesis].join(' ');
  const classname = `ftest.${spec.target}.${spec.workload}`;
  return documentOf([
    `  <testsuite name="${attribute(suite)}" tests="1" failures="0" errors="1" skipped="0">`,
    `    <testcase classname="${attribute(classname)}" name="${attribute(`run, ${describeOptions(maskedSpec(spec))}`)}">`,
    `      <error type="error" message="${attribute(text.split('\n')[0] as string)}">${escapeXml(text)}</error>`,
    '    </testcase>',
    '  </testsuite>',
  ]);
}
