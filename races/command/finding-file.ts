/** The file that keeps a finding as a test. It names the test, the requests, and their order, but no seed. */

import { type GivenOptions, type Option, optionsOf } from '../../engine/options/table.ts';
import { formatFinding, readFinding } from '../../engine/searches/finding-file.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { maskSecrets, secretMask } from '../../harness/secrets/secrets.ts';
import type { YamlValue } from '../../harness/support/yaml-file.ts';
import { formNames } from '../model/forms.ts';
import type { RaceFinding, RaceIdentity, RaceOrder } from '../model/results.ts';
import { readIdentity } from './accepted-file.ts';

const formatVersion = 1;
const nameLengthMax = 80;

/** The options that decide what a search tests. The others control its extent and its output. */
const testFields = [
  'config',
  'compose',
  'service',
  'profile',
  'image',
  'dockerfile',
  'imageArchive',
  'workload',
  'test',
  'harvest',
  'har',
  'harOrigin',
  'runtime',
  'supervised',
  'yieldAt',
  'startTime',
  'nodes',
  'targetOption',
  'audit',
  'strict',
  'acceptedFile',
];

const testOptions = (): readonly Option[] => optionsOf('races').filter(({ field }) => testFields.includes(field));

export interface KeptFinding {
  readonly target: string;
  readonly options: GivenOptions<'races'>;
  readonly race: RaceIdentity & Pick<RaceFinding, 'form' | 'order' | 'tests'>;
}

/** Returns the flag names and the values of the options that decide what is tested, without secrets. */
export function testOptionsIn(options: Readonly<Record<string, unknown>>): readonly (readonly [string, unknown])[] {
  return testOptions().flatMap(({ name, field }) => {
    const value = options[field];
    if (value === undefined || value === false) return [];
    if (Array.isArray(value)) return [[name, value.join(',')] as const];
    return [[name, ['test', 'harvest', 'targetOption'].includes(field) ? maskSecrets(String(value)) : value] as const];
  });
}

/** Returns a distinct file name for each finding, such as `state-post-orders-id-pay.yaml`. */
export function fileNamesOf(findings: readonly RaceIdentity[]): readonly string[] {
  const names = new Set<string>();
  for (const { kind, requests } of findings) {
    const words = [kind, ...new Set(requests)]
      .join(' ')
      .toLowerCase()
      .match(/[a-z\d]+/g)!;
    const stem = words.join('-').slice(0, nameLengthMax);
    let name = `${stem}.yaml`;
    for (let number = 2; names.has(name); number++) name = `${stem}-${number}.yaml`;
    names.add(name);
  }
  return [...names];
}

/** Selects the source of a finding's requests, among those of its search. */
export const sourceOptionsOf = (
  { test, harvest, harOrigin }: GivenOptions<'races'>,
  { scenario, recording, tests }: RaceFinding,
): GivenOptions<'races'> => ({
  workload: scenario,
  test: (scenario ?? recording ?? tests) === undefined ? test : undefined,
  harvest: tests === undefined ? undefined : harvest,
  har: recording,
  harOrigin: recording === undefined ? undefined : harOrigin,
});

/** A test may have no name, or a name with a masked credential. A replay then harvests the whole suite. */
const canSelect = (test: string): boolean => test !== '' && !test.includes(secretMask);

export function formatFindingFile(target: string, options: GivenOptions<'races'>, finding: RaceFinding): string {
  const { kind, requests, places, form, order, headline, tests } = finding;
  const test = Object.fromEntries(testOptionsIn({ ...options, ...sourceOptionsOf(options, finding) }));
  const content = {
    version: formatVersion,
    target,
    ...test,
    race: { kind, requests, places, form, order, ...(tests?.every(canSelect) && { tests }) },
  };
  return formatFinding(content, headline);
}

/** Throws a BadInput that names the line. */
export function readFindingFile(path: string): KeptFinding {
  const root = readFinding(path, formatVersion);
  const fields = root.fields(['version', 'target', 'race', ...testOptions().map(({ name }) => name)]);
  const given = testOptions().filter(({ name }) => !fields[name]!.isAbsent);
  const race = fields.race!.fields(['kind', 'requests', 'places', 'form', 'order', 'tests']);
  return {
    target: fields.target!.text(),
    options: Object.fromEntries(given.map((option) => [option.field, readOption(option, fields[option.name]!)])),
    race: {
      ...readIdentity(race),
      form: race.form.oneOf(formNames),
      order: readOrder(race.order),
      ...(!race.tests.isAbsent && { tests: race.tests.items().map((name) => name.text()) }),
    },
  };
}

function readOption({ type, name }: Option, value: YamlValue): unknown {
  const word = value.word();
  try {
    return type.parse(word, name);
  } catch (error) {
    if (!(error instanceof BadInput)) throw error;
    return value.refuse(error.message);
  }
}

function readOrder(value: YamlValue): RaceOrder {
  const { first, holds, copies } = value.fields(['first', 'holds', 'copies']);
  const points = holds.items().map((hold) => hold.fields(['site', 'skip', 'isResponse', 'isInside', 'startsLockstep']));
  return {
    first: first.oneOf([0, 1]),
    holds: points.map(({ site, skip, isResponse, isInside, startsLockstep }) => ({
      site: site.text(),
      skip: skip.count(),
      ...(!isResponse.isAbsent && { isResponse: isResponse.oneOf([true]) }),
      ...(!isInside.isAbsent && { isInside: isInside.oneOf([true]) }),
      ...(!startsLockstep.isAbsent && { startsLockstep: startsLockstep.oneOf([true]) }),
    })),
    copies: copies.oneOf([1, 2]),
  };
}
