import { expect, test } from 'vitest';
import { AdjustmentSearch } from './adjustment-search.ts';

const remedies = {
  shellVariables: ['SHOP_REGION'],
  withheldVariables: ['APP_ENV', 'WORKERS'],
  defaultVariables: ['API_KEY'],
  hasSchema: true,
  usesSqlite: true,
  application: 'shop:app',
};

const exit = (text, start = {}) => ({
  text,
  symptom: text,
  hasStarted: false,
  start: { hasReachedDatabase: false, ...start },
});
const reply = (text) => ({ text, symptom: text, hasStarted: true });

/** @param failureWith Returns undefined if the server works. */
function searchWith(failureWith) {
  const search = new AdjustmentSearch({}, remedies);
  for (let starts = 1; ; starts++) {
    const failure = failureWith(search.current);
    if (failure === undefined) return { adjustments: search.current, starts };
    if (search.next(failure) === undefined) return { reported: search.reported.text, starts };
  }
}

test.for([
  ["KeyError: 'WORKERS'", { variables: ['WORKERS'] }],
  ['app_env: Field required', { variables: ['APP_ENV'] }],
  ['SHOP_REGION is required', { fromShell: ['SHOP_REGION'] }],
  ['API_KEY is not set', { usesDefaults: true }],
])('follows the evidence in %s at once', ([text, adjustments]) =>
  expect(searchWith((current) => (Object.keys(current).length > 0 ? undefined : exit(text)))).toEqual({
    adjustments,
    starts: 2,
  }),
);

test('gives a withheld variable only to a server whose error names it', () =>
  expect(searchWith(({ variables }) => (variables ? undefined : exit('no workers have MY_APP_ENV')))).toMatchObject({
    reported: expect.any(String),
  }));

test('drops an experiment that changes nothing but a time', () => {
  let time = 0;
  const crash = () => exit(`crashed at ${time++}`, { workerRole: 'worker', hasReachedDatabase: true });
  expect(searchWith(({ idleRoles }) => (idleRoles ? undefined : crash())).adjustments).toEqual({
    idleRoles: ['worker'],
  });
});

test('drops an experiment that makes the server fail earlier', () => {
  const failureWith = ({ usesSuiteSchema, application }) =>
    usesSuiteSchema ? exit('the table exists') : application ? undefined : reply('404');
  expect(searchWith(failureWith).adjustments).toEqual({ application: 'shop:app' });
});

test('tries an experiment again once another has changed the failure', () => {
  const failureWith = ({ usesSuiteSchema, replacesSqlite }) =>
    usesSuiteSchema ? (replacesSqlite ? undefined : reply('wrote nothing')) : reply('no tables');
  expect(searchWith(failureWith).adjustments).toEqual({ usesSuiteSchema: true, replacesSqlite: true });
});

test("reports the target's own failure, unless an experiment has got further", () => {
  expect(searchWith(({ application }) => exit(application ? 'no uvicorn' : 'no module')).reported).toBe('no module');
  expect(searchWith(({ application }) => (application ? reply('401') : exit('no module'))).reported).toBe('401');
});

test('ends even if every start fails in another way', () => {
  let count = 0;
  const listener = { address: '::', port: 81 };
  expect(searchWith(() => exit('x'.repeat(++count), { listener })).starts).toBeLessThan(10);
});
