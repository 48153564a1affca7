import { describe, expect, test } from 'vitest';
import { findProgram } from '../../../runtime/installed.ts';
import { canSimulate, folderWith } from '../../../targets/real/databases/testing/target.ts';
import { generateDesigns, traitsOf } from './designs.ts';
import { gradeService } from './grades.ts';
import { searchServices } from './search.ts';
import { establishTruth, isAsDesigned } from './truth.ts';

const sample = generateDesigns(1, 16);

describe.skipIf(!canSimulate || !findProgram('mariadbd')).each([
  ['postgres', 8],
  ['mysql', 4],
  ['redis', 4],
])('generated services on %s', (database, count) => {
  const designs = sample.filter((design) => design.database === database);

  test('break their invariants on a real server only if they have a race', async () => {
    const truths = await establishTruth(designs, 20);
    expect(truths).toHaveLength(count);
    expect(truths.filter((truth) => !isAsDesigned(truth))).toEqual([]);
  });

  test('have a finding only if they have a race', async () => {
    const results = await searchServices(designs, { folder: folderWith({}) });
    for (const design of designs) {
      const { grade, notes } = gradeService(design, results);
      expect.soft(grade, [...traitsOf(design), ...notes].join(' ')).toBe(design.hasRace ? 'found' : 'passed');
    }
  });
});
