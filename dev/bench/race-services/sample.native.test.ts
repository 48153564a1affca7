import { describe, expect, test } from 'vitest';
import { findProgram } from '../../../runtime/installed.ts';
import { canSimulate, folderWith } from '../../../targets/real/databases/testing/target.ts';
import { sampled } from '../../testing/cases.ts';
import { generateDesigns, inBatches, traitsOf } from './designs.ts';
import { gradeService } from './grades.ts';
import { searchServices } from './search.ts';
import { establishTruth, isAsDesigned } from './truth.ts';

const services = generateDesigns(1, 10);

/** Such a service may overwrite a random number, and is then rightly left untested. */
const hasTicket = ({ noise = [] }) => noise.includes('ticket');

/** Each has a service with a bug and one without, on the same database. */
const pairs = services.flatMap((faulty, index) =>
  faulty.hasBug && !hasTicket(services[index + 1])
    ? [{ name: faulty.name, designs: [faulty, services[index + 1]] }]
    : [],
);

describe.skipIf(!canSimulate || !findProgram('mariadbd')).each(sampled(pairs, 1))(
  'generated services from $name',
  ({ designs }) => {
    test('break their invariants on a real server only if they have a bug', async () => {
      const truths = await establishTruth(designs, 20);
      expect(truths).toHaveLength(2);
      expect(truths.filter((truth) => !isAsDesigned(truth))).toEqual([]);
    });

    test('have a finding only if they have a bug', async () => {
      for (const batch of inBatches(designs, 2)) {
        const results = await searchServices(batch, { folder: folderWith({}) });
        for (const design of batch) {
          const { grade, notes } = gradeService(design, results);
          expect.soft(grade, [...traitsOf(design), ...notes].join(' ')).toBe(design.hasBug ? 'found' : 'passed');
        }
      }
    });
  },
);
