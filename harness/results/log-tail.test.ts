import { expect, test } from 'vitest';
import { LogTail, quoteLog } from './log-tail.ts';

function quoted(lines: readonly string[]): string {
  const tail = new LogTail();
  for (const line of lines) tail.push(line);
  return quoteLog(tail.lines);
}

const frames = (count: number): string[] => Array.from({ length: count }, (_, i) => `f${i}`);

test.each([
  'panic: nil map',
  'fatal error: concurrent map writes',
  "thread 'main' (7) panicked at src/main.rs:2:5:",
  'Exception in thread "main" java.lang.Error',
])('quotes the beginning of a crash report of any length: %s', (first) => {
  for (const count of [4, 19, 20, 22, 24, 25, 1000]) {
    expect(quoted(['started', first, ...frames(count)]).endsWith(`: ${first} | f0 | f1 | f2 | f3`)).toBe(true);
  }
});

test("quotes an error's message instead of the properties that Node.js prints", () => {
  const properties = ['  length: 99,', "  code: '42P07',", ...frames(20).map((name) => `  ${name}: undefined,`), '}'];
  expect(quoted(['error: it exists', '    at main (a.js:1) {', ...properties])).toMatch(/log: error: it exists$/);
});

test('otherwise quotes the last lines, and calls only an empty log empty', () => {
  expect(quoted([...frames(30), '    at main (a.js:1)'])).toMatch(/: f25 \| f26 \| f27 \| f28 \| f29$/);
  expect(quoted(['    at main (a.js:1)'])).toMatch(/: at main \(a\.js:1\)$/);
  expect(quoted([])).toContain('empty');
});

test('leaves out color codes', () => {
  expect(quoted(['\u001b[1;33m[WARN]\u001b[39m late'])).toMatch(/: \[WARN\] late$/);
});
