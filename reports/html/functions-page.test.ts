import { expect, test } from 'vitest';
import { renderFunctionsPage } from './functions-page.ts';

const packages = [
  { name: 'main', isDependency: false, functions: 2, unreached: ['never'] },
  { name: 'example.org/log', isDependency: true, functions: 5, unreached: ['Rotate'] },
];
const executables = [{ path: '/app', packages, timeline: [{ afterS: 1, own: 1, dependencies: 4 }] }];
const pageWith = (fields) => renderFunctionsPage('app', { executables, unmeasured: [], ...fields }, '');

test('says on how many runs the list of the dependencies rests, unless those are all', () => {
  const page = pageWith({ dependencyRuns: { measured: 4, total: 26 } });
  expect(page).toContain('4 of 5 in its dependencies, which only 4 of the 26 runs measured.');
  expect(page).toContain('<h3>Unreached functions of its dependencies, in 4 of the 26 runs</h3>');
  expect(page).toContain('<h3>Unreached functions of the program</h3>');
  expect(pageWith({})).toContain('<h3>Unreached functions of its dependencies</h3>');
});
