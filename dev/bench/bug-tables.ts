/** Formats the results of `npm run bugs`, for the terminal and for the manual. */
import { groupBy } from '../../checkers/group-by.ts';
import { code, markdownTable, wrapped } from '../docs/markdown.ts';
import { type BugCase, bugCases, excludedBugs, halfOf, idOf } from './bug-cases.ts';
import { type BugResult, readResults } from './bug-results.ts';

type Results = readonly BugResult[];

const casesById = new Map(bugCases.map((each) => [idOf(each), each]));
const caseOf = ({ id }: BugResult): BugCase => casesById.get(id)!;
const withCases = (results: Results): Results => results.filter(({ id }) => casesById.has(id));

const distinct = <Value>(values: readonly Value[]): Value[] => [...new Set(values)];
const labelsOf = (results: Results): string[] => distinct(results.map(({ label }) => label));
const withLabel = (results: Results, label: string): Results => results.filter((each) => each.label === label);
const yesOrNo = (isTrue: boolean): string => (isTrue ? 'yes' : 'no');
const categoryOf = (bug: BugCase): string[] => [bug.group, halfOf(bug), yesOrNo(bug.isTuned)];

/** The manual has no times, because searches may be recorded side by side. */
const describeCount = (results: Results): string =>
  results.length === 0 ? '' : `${results.filter(({ found }) => found).length} of ${results.length}`;

/** The mean is geometric, and counts a miss with its limit. */
function describeTotal(results: Results): string {
  if (results.length === 0) return '';
  const logSum = results.reduce((sum, { found, cpuS, limitS }) => sum + Math.log(found ? cpuS : limitS), 0);
  const meanS = Math.exp(logSum / results.length);
  return `${describeCount(results)}, ${meanS.toFixed(1)} s`;
}

export function totalsTable(results: Results, describe = describeTotal): string {
  const labels = labelsOf(results);
  const categories = groupBy(withCases(results), (each) => categoryOf(caseOf(each)).join());
  const rows = [...categories.values()].map((group) => [
    ...categoryOf(caseOf(group[0]!)),
    ...labels.map((label) => describe(withLabel(group, label))),
  ]);
  return markdownTable([['group', 'half', 'tuned on', ...labels], ...rows.sort()]);
}

/** Returns the searches that both labels have, as they would have ended with the lower of their two limits. */
export function atEqualCpuTime(results: Results, first: string, second: string): Results {
  const both = withCases([...withLabel(results, first), ...withLabel(results, second)]);
  const pairs = [...groupBy(both, ({ id, seed }) => `${id} ${seed}`).values()].filter(({ length }) => length === 2);
  return pairs.flatMap((pair) => {
    const limitS = Math.min(...pair.map((each) => each.limitS));
    return pair.map((each) => ({ ...each, limitS, found: each.found && each.cpuS <= limitS }));
  });
}

/** Compares one label with each other label that shares a search with it. */
export const comparisonTables = (results: Results, label: string): readonly string[] =>
  labelsOf(results)
    .filter((other) => other !== label)
    .map((other) => atEqualCpuTime(results, other, label))
    .filter(({ length }) => length > 0)
    .map((shared) => totalsTable(shared));

function labelsTable(results: Results): string {
  const fields = ['commit', 'seed', 'limitS'] as const;
  const rows = labelsOf(results).map((label) => [
    label,
    ...fields.map((field) => distinct(withLabel(results, label).map((each) => each[field])).join(', ')),
  ]);
  return markdownTable([['label', 'commit', 'seeds', 'limits in CPU seconds'], ...rows]);
}

/** The label of the present search. */
const currentLabel = 'after';

/** The label of the searches with all mechanisms. They are of chosen bugs, so they stay out of the totals. */
const allMechanismsLabel = 'whole';

const ofWholeSearch = (results: Results): Results =>
  results.filter(({ label, without }) => without === undefined && label !== allMechanismsLabel);

/** Compares each measurement that turns mechanisms off with the one that still has the last of them, on the searches that both have. */
export function mechanismsTable(results: Results): string {
  const partial = results.filter(({ without }) => without !== undefined);
  const rows = [...groupBy(partial, ({ label }) => label)].flatMap(([label, [first]]) => {
    const parts = first!.without!.split(',');
    const others = parts.slice(0, -1);
    const base =
      others.length === 0 ? allMechanismsLabel : partial.find(({ without }) => without === `${others}`)?.label;
    if (base === undefined) return [];
    const shared = atEqualCpuTime(results, base, label);
    const counts = [label, base].map((each) => describeCount(withLabel(shared, each)));
    return [[code(parts.at(-1)!), others.map(code).join(', ') || 'none', ...counts]];
  });
  if (rows.length === 0) return 'No such results are recorded.';
  return markdownTable([['mechanism', 'also turned off', 'found without it', 'found with it'], ...rows]);
}

function describeFindings({ found, checker, unmatched = [], problem }: BugResult): string {
  if (problem !== undefined) return 'the search failed';
  const checkers = found ? [checker!] : distinct(unmatched.map((each) => each.checker));
  return checkers.map(code).join(', ') || 'none';
}

function fixedVersionsTable(results: Results): string {
  const prefix = 'fixed/';
  const rows = withLabel(results, currentLabel)
    .filter(({ id }) => id.startsWith(prefix))
    .map((each) => [each.id.slice(prefix.length), `${each.limitS}`, `${each.runs}`, describeFindings(each)]);
  return markdownTable([['version', 'CPU seconds', 'runs', 'checkers with a finding'], ...rows.sort()]);
}

function missesTable(results: Results): string {
  const misses = groupBy(
    results.filter(({ found }) => !found),
    ({ id }) => id,
  );
  const rows = [...misses].map(([id, missed]) => [code(id), halfOf(caseOf(missed[0]!)), labelsOf(missed).join(', ')]);
  return markdownTable([['bug', 'half', 'missed by'], ...rows.sort()]);
}

function describeOutcome({ found, runs, problem }: BugResult): string {
  if (found) return `found in run ${runs}`;
  return problem === undefined ? `missed in ${runs} runs` : 'the search failed';
}

function serversTable(results: Results): string {
  const isServer = ({ group }: BugCase): boolean => group === 'simulated' || group === 'cluster-file';
  const labels = labelsOf(results.filter((each) => isServer(caseOf(each))));
  const rows = bugCases.filter(isServer).map((bug) => {
    const searches = results.filter(({ id }) => id === idOf(bug));
    const outcomes = labels.map((label) => withLabel(searches, label).map(describeOutcome).join(', ') || 'not run');
    return [code(bug.name), bug.affected.release ?? '', halfOf(bug), yesOrNo(bug.isTuned), ...outcomes];
  });
  return markdownTable([['bug', 'release', 'half', 'tuned on this bug', ...labels], ...rows.sort()]);
}

const exclusionList = (): string =>
  [...groupBy(excludedBugs, ({ reason }) => reason)]
    .map(([reason, bugs]) => `These are left out, because ${reason}: ${bugs.map(({ name }) => code(name)).join(', ')}.`)
    .map(wrapped)
    .join('\n\n');

/** Returns the generated part of this name, or undefined if it is not one of the benchmark's. */
export function bugsPart(name: string): string | undefined {
  if (!name.startsWith('bugs-')) return undefined;
  const results = withCases(readResults());
  if (name === 'bugs-excluded') return exclusionList();
  if (name === 'bugs-servers') return serversTable(ofWholeSearch(results));
  if (results.length === 0) return 'No results are recorded.';
  if (name === 'bugs-mechanisms') return mechanismsTable(results);
  if (name === 'bugs-fixed') return fixedVersionsTable(readResults());
  const whole = ofWholeSearch(results);
  if (name === 'bugs-misses') return missesTable(whole);
  return name === 'bugs-totals' ? `${labelsTable(whole)}\n\n${totalsTable(whole, describeCount)}` : undefined;
}
