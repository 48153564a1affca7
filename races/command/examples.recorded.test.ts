import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { sized } from '../../dev/testing/cases.ts';
import { races } from '../../index.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { useRecordedTrials } from './testing/recorded-races.ts';

const example = (name) => fileURLToPath(new URL(`../../examples/11-ten-bugs/${name}`, import.meta.url));

useRecordedTrials({
  fixtures: ['fixed', 'lib', 'original', 'schemas', 'ftest.config.ts', 'races.config.ts'].map(example),
});

const search = (target, version, stages) =>
  races({
    target,
    config: example('races.config.ts'),
    targetOption: `version=${version}`,
    seed: 1,
    stages: sized(stages, 4),
    workers: 1,
    store: folderWith({}),
    report: false,
  });

describe.each([
  ['shifts', 'state', 'duties.is_on_call'],
  ['prices', 'state', 'redis price:*'],
  ['thumbnails', 'crash', 'redis thumbnails'],
  ['logins', 'crash', 'redis attempts:ann.expires'],
  ['wallet', 'state', 'wallets.balance'],
  ['search', 'state', 'search_index'],
  ['invoices', 'state', 'redis last-invoice.value', 4],
  ['signup', 'crash', 'emails'],
])('the example', (target, kind, place, stages = 1) => {
  test(`${target} has its bug`, async () => {
    const { findings } = await search(target, 'original', stages);
    expect(findings[0]).toMatchObject({ kind, places: expect.arrayContaining([place]) });
  });

  test(`${target} passes after its fix`, async () => {
    expect((await search(target, 'fixed', stages)).valid).toBe(true);
  });
});
