import { expect, test } from 'vitest';
import { nextAdjustment } from './adjustments.ts';

const none = { withheldVariables: [], defaultVariables: [], hasSchema: false, application: undefined };
const all = {
  withheldVariables: ['APP_ENV', 'WORKERS'],
  defaultVariables: ['API_KEY'],
  hasSchema: true,
  application: 'shop:app',
};

test('gives a withheld variable only to a server whose error names it', () => {
  const variablesAfter = (text, current = {}) =>
    nextAdjustment(current, { text }, { ...none, withheldVariables: all.withheldVariables })?.adjustments.variables;
  expect(variablesAfter("KeyError: 'WORKERS'")).toEqual(['WORKERS']);
  expect(variablesAfter('app_env\n  Field required', { variables: ['WORKERS'] })).toEqual(['WORKERS', 'APP_ENV']);
  expect(variablesAfter('no workers have MY_APP_ENV')).toBeUndefined();
  expect(variablesAfter('WORKERS is invalid', { variables: ['WORKERS'] })).toBeUndefined();
});

/** Returns the field that each adjustment adds, if the server keeps failing in the same way. */
function stepsAfter(failure, current = {}) {
  const next = nextAdjustment(current, failure, all);
  if (next === undefined) return [];
  return [Object.keys(next.adjustments).find((field) => !(field in current)), ...stepsAfter(failure, next.adjustments)];
}

test('follows the evidence before it experiments, and ends', () => {
  expect(stepsAfter({ text: '' })).toEqual(['usesSuiteSchema', 'application', 'usesDefaults']);
  expect(stepsAfter({ text: 'API_KEY is not set' })).toEqual(['usesDefaults', 'usesSuiteSchema', 'application']);
});

test('keeps the schema of a server that has not reached its database', () =>
  expect(stepsAfter({ text: '', start: { hasReachedDatabase: false } })).toEqual(['application', 'usesDefaults']));

test('ends if the served application fails at the listener of the command', () => {
  const start = { hasReachedDatabase: false, listener: { address: '::', port: 81 } };
  expect(stepsAfter({ text: '', start })).toEqual(['listener', 'application', 'listener', 'usesDefaults']);
});
