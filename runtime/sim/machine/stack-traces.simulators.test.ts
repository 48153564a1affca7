import { relative } from 'node:path';
import { runInThisContext } from 'node:vm';
import { expect, onTestFinished, test } from 'vitest';
import { callSiteOf } from './stack-traces.ts';

const stateOf = (create) => create();
const harness = { stateOf, world: { stateOf } };
const file = '/project/my rule.ts';

test.each([
  ['no formatter', undefined, 3],
  ['a formatter that maps a named frame', () => `Error\n    at send (${file}:7:2)`, 7],
  ['a formatter that maps an anonymous frame', () => `Error\n    at async file://${file}:8:2`, 8],
  ['a formatter of another form', () => 'text', 3],
])('a call site has the right line with %s', (_, formatter, line) => {
  const { prepareStackTrace } = Error;
  onTestFinished(() => void Object.assign(Error, { prepareStackTrace }));
  Error.prepareStackTrace = formatter;
  const call = runInThisContext('\n\n(action) => action()', { filename: file });
  expect(call(() => callSiteOf(harness)).own).toBe(`${relative('', file)}:${line}`);
});
