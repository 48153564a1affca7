import { expect, test } from 'vitest';
import { generateDesigns } from './designs.ts';
import { gradeService } from './grades.ts';

const [design] = generateDesigns(1, 1);
const requests = [`POST /${design.name}/advance`];
const pair = { requests, form: 'twice', status: 'passed' };
const finding = { requests, alsoWith: [], form: 'twice', kind: 'state', fails: true, places: [design.name] };

test.for([
  [{}, 'passed silently', 'passed'],
  [{ findings: [finding] }, 'found', 'false alarm'],
  [{ findings: [{ ...finding, fails: false }] }, 'missed with a notice', 'false alarm'],
  [{ findings: [{ ...finding, form: 'crash' }] }, 'missed with a notice', 'false alarm'],
  [{ findings: [{ ...finding, places: ['other'] }] }, 'missed with a notice', 'false alarm'],
  [{ findings: [{ ...finding, requests: ['POST /other'] }] }, 'passed silently', 'passed'],
  [{ pairs: [] }, 'passed silently', 'left untested'],
  [{ pairs: [pair, { ...pair, status: 'not-tested' }] }, 'missed with a notice', 'left untested'],
  [{ gaps: [{ code: 'hold-missed', subjects: requests }] }, 'missed with a notice', 'passed'],
  [{ gaps: [{ code: 'background-data', subjects: [`${design.name}.val`] }] }, 'passed silently', 'passed'],
  [{ gaps: [{ code: 'hold-missed', subjects: ['POST /other'] }] }, 'passed silently', 'passed'],
])('search %# is graded for a service with a race and for a correct one', ([fields, ...expected]) => {
  const search = { findings: [], pairs: [pair], problems: [], ...fields };
  expect([true, false].map((hasBug) => gradeService({ ...design, hasBug }, search).grade)).toEqual(expected);
});
