import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { hasSupervisor } from '../../../runtime/sim/linux/testing/machines.ts';
import { bugNames } from './bugs.ts';
import { correctTwinOf, generateDesign } from './generate.ts';
import { gradeSearch, meetsGoal } from './grades.ts';
import { clusterFileOf } from './project.ts';
import { searchCluster } from './search.ts';
import { establishTruth, isAsDesigned } from './truth/experiments.ts';

const store = mkdtempSync(join(tmpdir(), 'ftest-generated-clusters-'));
afterAll(() => rmSync(store, { recursive: true, force: true }));

const generate = (count) => Array.from({ length: count }, (_, index) => generateDesign(index + 1));
const designs = generate(999);

/** Returns a cluster that forms at once, so that the test does not wait for it. */
const quickDesign = (bug, topology) =>
  designs.find((each) => each.bug === bug && each.topology === topology && each.nodes <= 3 && each.formationMs === 0);

describe('the generator', () => {
  test('returns the same design for the same seed', () => {
    expect(generate(100)).toEqual(designs.slice(0, 100));
  });

  test('gives half of 100 clusters a bug, and uses every bug', () => {
    const bugs = generate(100).flatMap(({ bug }) => bug ?? []);
    expect(bugs).toHaveLength(50);
    expect(new Set(bugs)).toEqual(new Set(bugNames));
  });

  test('does not reveal the bug in the cluster file', () => {
    for (const design of designs) expect(clusterFileOf(design)).toBe(clusterFileOf(correctTwinOf(design)));
  });
});

describe('the grades', () => {
  test.each([
    ['late-assertion', 0, '', 'SILENT PASS'],
    ['late-assertion', 1, '', 'found'],
    ['late-assertion', 2, 'n3 exited after its restart', 'flagged'],
    ['late-assertion', 2, 'most runs were inconclusive', 'flagged vaguely'],
    ['never-joins', 254, 'n2 has not joined', 'flagged'],
    [undefined, 0, '', 'valid'],
    [undefined, 1, '', 'FALSE ALARM'],
    [undefined, 2, '', 'unknown'],
    [undefined, 254, '', 'refused'],
    [undefined, 255, '', 'ftest failed'],
  ])('of the bug %s with exit code %i and "%s" are %s', (bug, exitCode, message, grade) => {
    expect(gradeSearch({ bug }, { exitCode, message })).toBe(grade);
  });

  test('meet the goal with one unknown in ten, and without a silent pass', () => {
    const valid = Array(9).fill('valid');
    expect(meetsGoal([...valid, 'unknown', 'found', 'flagged'])).toBe(true);
    expect(meetsGoal([...valid, 'unknown', 'refused'])).toBe(false);
    expect(meetsGoal([...valid, 'SILENT PASS'])).toBe(false);
  });
});

test.concurrent.each([
  ['early-acknowledgment', 'election'],
  ['no-fsync', 'quorum'],
  ['forgotten-dequeue', 'primary'],
])('an experiment confirms %s with %s, and not in the correct twin', async (bug, topology) => {
  expect(await establishTruth(quickDesign(bug, topology), join(store, bug))).toSatisfy(isAsDesigned);
});

test.skipIf(!hasSupervisor)('a search finds a bug, and passes its correct twin', async () => {
  const buggy = quickDesign('no-fsync', 'single');
  for (const design of [buggy, correctTwinOf(buggy)]) {
    const result = await searchCluster(design, { folder: join(store, 'search'), rounds: 1 });
    expect(gradeSearch(design, result), result.message).toBe(design.bug ? 'found' : 'valid');
  }
});
