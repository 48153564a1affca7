/** The arguments of `npm run bugs`. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { integer } from '../../harness/options/value-types.ts';
import { type BugCase, bugCases, halfOf, idOf } from './bug-cases.ts';
import { defaultResultsFile } from './bug-results.ts';
import { root } from './measured.ts';

const kindsOfName: readonly ((bug: BugCase) => readonly string[])[] = [
  (bug) => [bug.name, bug.target, idOf(bug)],
  (bug) => [bug.group],
  (bug) => [halfOf(bug)],
];

/** Names of one kind are alternatives, and each further kind narrows the selection. */
export function selectCases(names: readonly string[]): readonly BugCase[] {
  const known = [...new Set(kindsOfName.flatMap((namesOf) => bugCases.flatMap(namesOf)))];
  for (const name of names) if (!known.includes(name)) throw new Error(unknownName('bug', name, known));
  const selections = kindsOfName
    .map((namesOf) => bugCases.filter((bug) => namesOf(bug).some((name) => names.includes(name))))
    .filter(({ length }) => length > 0);
  const selected = bugCases.filter((bug) => selections.every((selection) => selection.includes(bug)));
  if (selected.length === 0) throw new Error(`no bug matches all of ${names.join(', ')}`);
  return selected;
}

export function readArguments(args: readonly string[] = process.argv.slice(2), usualFile = defaultResultsFile) {
  const text = { type: 'string' } as const;
  const ofSearch = { seeds: text, limit: text, shrink: text, build: text, without: text, store: text };
  const options = { ...ofSearch, only: text, first: text, record: text, results: text, compare: text };
  const { values, positionals } = parseArgs({ args: [...args], allowPositionals: true, options });
  const { seeds = '1,2,3', limit, shrink = '0', only, first, build = root, results = usualFile } = values;
  if (![undefined, 'affected', 'fixed'].includes(only))
    throw new Error(`--only expects affected or fixed, got ${only}`);
  if (!existsSync(join(build, 'dist/index.js'))) throw new Error(`${build} has no dist/index.js: build it first`);
  const seconds = integer('seconds', 0, 86_400);
  const count = first === undefined ? undefined : integer('bugs', 1, 10_000).parse(first, '--first');
  return {
    cases: selectCases(positionals).slice(0, count),
    only,
    seeds: seeds.split(',').map((seed) => integer('a seed', 0, 2 ** 32 - 1).parse(seed, '--seeds')),
    limitS: limit === undefined ? undefined : seconds.parse(limit, '--limit'),
    shrinkS: seconds.parse(shrink, '--shrink'),
    build: resolve(build),
    without: values.without,
    store: values.store && resolve(values.store),
    label: values.record,
    comparedLabel: values.compare,
    resultsFile: resolve(results),
  };
}

export type BugArguments = ReturnType<typeof readArguments>;
