import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { hasSupervisor } from '../../../runtime/sim/linux/testing/machines.ts';
import { bugNames } from './bugs.ts';
import { correctTwinOf } from './design.ts';
import { generateDesigns } from './generate.ts';
import { programOf } from './program.ts';
import { establishTruth, isConfirmed } from './truth.ts';

const store = mkdtempSync(join(tmpdir(), 'ftest-generated-stores-'));
afterAll(() => rmSync(store, { recursive: true, force: true }));

const designs = generateDesigns(1, 40);

test('a seed decides the set, and the next seed shares no store with it', () => {
  expect(generateDesigns(1, 40)).toEqual(designs);
  const choicesOf = ({ id, ...choices }) => JSON.stringify(choices);
  expect(new Set([...designs, ...generateDesigns(2, 40)].map(choicesOf)).size).toBe(80);
});

test('a set has every bug, and each changes the program', () => {
  expect(new Set(designs.map(({ bug }) => bug))).toEqual(new Set(bugNames));
  for (const design of designs) expect(programOf(design)).not.toBe(programOf(correctTwinOf(design)));
});

test.skipIf(!hasSupervisor)('a schedule fails on a store, and passes on its twin', async () => {
  const design = designs.find(({ bug }) => bug === 'journal-removed-before-rename');
  const settings = { ...design.settings, protocol: 'line', unit: 'writes', every: 20 };
  expect(await establishTruth({ ...design, language: 'python', settings }, store)).toSatisfy(isConfirmed);
});
