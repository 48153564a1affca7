/**
 * `node dev/testing/ci-summary.js REPORT…`: summarizes Vitest's JSON reports of all tests, with the slowest files. Exits with 1
 * if a test failed, if one was skipped that .ci/expected-skips.txt does not list, or if an entry of that list matches no test.
 */
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { currentSample } from './samples.js';

const root = fileURLToPath(new URL('../..', import.meta.url));

const patternOf = (entry) => new RegExp(`^${entry.replace(/[\\^$.+?()[\]{}|]/g, '\\$&').replaceAll('*', '.*')}$`, 's');

/** Returns the problems in the reports' files, and the number of tests with each result. */
export function summarize(files, expectedSkips) {
  const entries = expectedSkips.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  const patterns = entries.map(patternOf);
  const tests = files.flatMap(({ name, assertionResults }) =>
    assertionResults
      .filter(({ meta }) => !meta?.ranInOtherProject)
      .map((test) => ({ ...test, id: `${relative(root, name)}: ${test.fullName}` })),
  );
  const [passed, failed] = ['passed', 'failed'].map((wanted) => tests.filter(({ status }) => status === wanted));
  const skipped = tests.filter(({ status }) => status !== 'passed' && status !== 'failed');
  const problems = [
    ...files.filter(({ message }) => message).map(({ name, message }) => `FAILED ${name}: ${message.slice(0, 1500)}`),
    ...failed.map(({ id, failureMessages }) => `FAILED ${id}\n${failureMessages.join('\n').slice(0, 1500)}`),
    ...skipped.filter(({ id }) => !patterns.some((each) => each.test(id))).map(({ id }) => `UNEXPECTED SKIP ${id}`),
    ...entries.filter((_, i) => !tests.some(({ id }) => patterns[i].test(id))).map((entry) => `NO SUCH TEST ${entry}`),
  ];
  return { problems, passed: passed.length, failed: failed.length, skipped: skipped.length };
}

/** Returns the distinct warnings that tests have put into their `meta`, such as that recorded trials are stale. */
export function warningsOf(files) {
  return [
    ...new Set(files.flatMap(({ assertionResults }) => assertionResults.flatMap(({ meta }) => meta?.warning ?? []))),
  ];
}

/** Returns a line for each of the slowest files. A time runs from the start of the file's first test to the end of its last. */
export function slowestFiles(files, count) {
  return files
    .map(({ name, startTime, endTime }) => ({ path: relative(root, name), seconds: (endTime - startTime) / 1000 }))
    .sort((a, b) => b.seconds - a.seconds)
    .slice(0, count)
    .map(({ path, seconds }) => `${seconds.toFixed(0).padStart(5)} s  ${path}`);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const files = process.argv.slice(2).flatMap((report) => JSON.parse(readFileSync(report, 'utf8')).testResults);
  const { problems, passed, failed, skipped } = summarize(files, readFileSync(`${root}.ci/expected-skips.txt`, 'utf8'));
  console.log(['The slowest files, which ran beside others:', ...slowestFiles(files, 25)].join('\n'));
  console.log(`\nTo test the same sampled cases again, set FTEST_SAMPLE=${currentSample()}.`);
  console.log(
    [...warningsOf(files), ...problems, `ftest: ${passed} passed, ${failed} failed, ${skipped} skipped`].join('\n'),
  );
  process.exitCode = problems.length === 0 ? 0 : 1;
}
